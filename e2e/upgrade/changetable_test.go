//go:build e2e

package upgrade_test

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// columns is a row, or the part of a row that a statement sets.
type columns map[string]any

// with returns a copy of c in which the other columns replace those of c.
func (c columns) with(others ...columns) columns {
	merged := maps.Clone(c)
	for _, other := range others {
		maps.Copy(merged, other)
	}
	return merged
}

// rowOp is an operation on a row, under Debezium's letter.
type rowOp string

const (
	opInsert   rowOp = "c"
	opUpdate   rowOp = "u"
	opDelete   rowOp = "d"
	opSnapshot rowOp = "r"
)

// rowChange is an entry in the log of a database.
type rowChange struct {
	op            rowOp
	table         string
	key           columns
	before, after columns // nil for none
	position      int
	committed     time.Time
	read          time.Time // by the connector
}

// row returns the row after the change, or the deleted one.
func (c *rowChange) row() columns {
	if c.op == opDelete {
		return c.before
	}
	return c.after
}

// changed returns the columns of a version of the row that an update has changed.
func (c *rowChange) changed(version columns) columns {
	changed := columns{}
	for name := range c.after {
		if c.before[name] != c.after[name] {
			changed[name] = version[name]
		}
	}
	return changed
}

// loggedTable is a database that logs the changes of groups of rows. Its times are given as durations before now.
type loggedTable struct {
	name string // is in each delivery ID and in the column store_id, which tells its counts from those of other tables
	now  time.Time

	// These apply to the statements that follow.
	table  string
	key    []string
	readAt time.Time // when a stopped connector reads the changes; zero if it keeps up

	groups map[string][]columns
	log    []rowChange
}

func newLoggedTable(name string, now time.Time) *loggedTable {
	return &loggedTable{name: name, now: now, table: "deliveries", key: []string{"delivery_id"}, groups: map[string][]columns{}}
}

func (l *loggedTable) ago(d time.Duration) time.Time { return l.now.Add(-d) }

// dated sets updated_at to another time than that of the commit.
func (l *loggedTable) dated(ago time.Duration) columns { return columns{"updated_at": l.ago(ago)} }

// promised sets promised_by. A negative duration is in the future.
func (l *loggedTable) promised(ago time.Duration) columns { return columns{"promised_by": l.ago(ago)} }

// sharing gives rows the delivery IDs of another group.
func sharing(group string) columns { return columns{sharedIDs: group} }

const sharedIDs = "the IDs of"

// insert adds a group of n rows.
func (l *loggedTable) insert(group string, n int, status string, ago time.Duration, more ...columns) {
	l.add(opInsert, group, n, status, ago, more)
}

// snapshot adds a group of n rows whose last change was before the connector's first start.
func (l *loggedTable) snapshot(group string, n int, status string, ago time.Duration, more ...columns) {
	l.add(opSnapshot, group, n, status, ago, more)
}

func (l *loggedTable) add(op rowOp, group string, n int, status string, ago time.Duration, more []columns) {
	l.groups[group] = nil
	for i := range n {
		row := columns{"store_id": l.name, "status": status, "updated_at": l.ago(ago), sharedIDs: group}.with(more...)
		row["delivery_id"] = fmt.Sprint(l.name, "-", row[sharedIDs], "-", i)
		delete(row, sharedIDs)
		l.groups[group] = append(l.groups[group], row)
		l.append(op, nil, row, ago)
	}
}

// set changes the status of a group.
func (l *loggedTable) set(group, status string, ago time.Duration, more ...columns) {
	l.update(group, ago, columns{"status": status}.with(more...))
}

// update changes columns of a group, and its updated_at.
func (l *loggedTable) update(group string, ago time.Duration, set columns) {
	for i, before := range l.groups[group] {
		l.groups[group][i] = before.with(l.dated(ago), set)
		l.append(opUpdate, before, l.groups[group][i], ago)
	}
}

// move is update for a change of the table's partition, which the log has as a delete and an insert.
func (l *loggedTable) move(group string, ago time.Duration, set columns) {
	for i, before := range l.groups[group] {
		l.groups[group][i] = before.with(l.dated(ago), set)
		l.append(opDelete, before, nil, ago)
		l.append(opInsert, nil, l.groups[group][i], ago)
	}
}

func (l *loggedTable) delete(group string, ago time.Duration) {
	for _, before := range l.groups[group] {
		l.append(opDelete, before, nil, ago)
	}
	delete(l.groups, group)
}

func (l *loggedTable) append(op rowOp, before, after columns, ago time.Duration) {
	c := rowChange{op: op, table: l.table, key: columns{}, before: before, after: after, position: len(l.log) + 1, committed: l.ago(ago)}
	for _, name := range l.key {
		c.key[name] = c.row()[name]
	}
	c.read = c.committed
	if !l.readAt.IsZero() {
		c.read = l.readAt
	}
	c.read = c.read.Add(time.Duration(2*c.position) * time.Millisecond) // a connector reads one change after the other
	l.log = append(l.log, c)
}

// export returns the current rows as lines of a CSV file with exportHeader.
func (l *loggedTable) export() (lines []string) {
	for _, row := range slices.Concat(slices.Collect(maps.Values(l.groups))...) {
		updated, closed := row["updated_at"].(time.Time).Format(time.RFC3339), ""
		if row["status"] == "DELIVERED" {
			closed = updated
		}
		lines = append(lines, fmt.Sprintf("%s,%s,%s,%s\n", row["delivery_id"], row["status"], updated, closed))
	}
	return lines
}

const exportHeader = "delivery_id,status,updated_at,closed_at\n"
