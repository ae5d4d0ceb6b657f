//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// The upgrade notes prescribe reread for the rows that release 0.6.0 has counted wrongly.
func TestRereadRepairsTheTiesOfRelease060AndARollbackKeepsTheCounts(t *testing.T) {
	t.Parallel()
	now := time.Now().UTC().Truncate(time.Second)
	c := comparisonOfTies(t, now)
	// If the keep-alive arrives last, the row of 0.6.0 says that the soft delete has ended. The notes then prescribe remove.
	table := tableWithBystanders("kept-alive-last", now)
	records := softDeleteAfter("PICKED_UP", columns{"kind": "reconcile", "last_event_at": now.Add(-lastChange)})(table)
	slices.Reverse(records[len(records)-6:])
	c.streams = append(c.streams, comparedStream{
		name: "kept-alive-last", mapping: c.streams[0].mapping, records: records, want: figures{"CREATED": 2},
	})
	d := c.start(t, release060, binaryOf(t, release060))
	requireRightCounts := func() {
		counts := d.count()
		for _, s := range c.streams {
			require.Equal(t, s.want, counts[s.name], s.name)
		}
	}
	wrong := d.count()

	d.program = harness.Binary
	replaceBinary(d.Deployment, d.served, harness.Binary)

	require.Equal(t, wrong, d.count(), "the upgrade alone changes no row")
	verified := d.invoke(d.Args("verify", "--from", "events")...)
	require.Equal(t, 1, verified.ExitCode, verified.Stdout+verified.Stderr)

	reread := d.invoke(d.Args("reread")...)

	require.Zero(t, reread.ExitCode, reread.Stdout+reread.Stderr)
	for _, row := range table.groups["marked"] {
		removed := d.invoke(d.Args("remove", fmt.Sprint(row["delivery_id"]), "--reason=deleted")...)
		require.Zero(t, removed.ExitCode, removed.Stdout+removed.Stderr)
	}
	requireRightCounts()
	verified = d.invoke(d.Args("verify", "--from", "events")...)
	require.Zero(t, verified.ExitCode, verified.Stdout+verified.Stderr)

	replaceBinary(d.Deployment, d.served, binaryOf(t, release060))

	requireRightCounts()
}

// comparisonOfTies returns the streams in which a delete has the time of another change. Each stream also has two
// deliveries that stay CREATED.
func comparisonOfTies(t *testing.T, now time.Time) comparison {
	t.Helper()
	keepingTime := scenario.ExampleProfile(t, "table",
		[]string{"occurred_at: updated_at", "deleted:", "removed: {is_deleted: [1]}"})
	softDeleted := func(name string, records tableWriter, want, old figures, why string) comparedStream {
		return comparedStream{
			name: name, mapping: keepingTime, records: records(tableWithBystanders(name, now)), want: want,
			earlier: []difference{inBoth(nil, "it lacks the key removed"), {[]string{release060}, old, why}},
		}
	}
	uncounted := figures{"CREATED": 2}
	live := figures{"CREATED": 2, "PICKED_UP": 3}
	const hidden = "its row shows the later correction instead of the soft delete"
	keepAlive := columns{"kind": "reconcile", "last_event_at": now.Add(-lastChange)}
	return comparison{name: "ties", profile: scenario.TableProfile(t) + "final: [CANCELLED]\n", streams: []comparedStream{
		softDeleted("removed", softDeleteAfter("PICKED_UP", columns{"kind": "remove"}), uncounted, live, hidden),
		softDeleted("kept-alive", softDeleteAfter("PICKED_UP", keepAlive), uncounted, live, hidden),
		softDeleted("closed", softDeleteAfter("FAILED", columns{"kind": "close"}),
			figures{"CREATED": 2, "FAILED": 3}, uncounted, "it lets a soft delete take back a closing by hand"),
		softDeleted("reopened", repeatedSoftDeleteAfterReopening,
			uncounted, figures{"CREATED": 2, "FAILED": 3}, "it takes the reopening for the soft delete of the same time"),
		{
			name:    "moved",
			mapping: scenario.ExampleProfile(t, "table", []string{"deleted: CANCELLED"}),
			records: moveWithDelayedDelete(tableWithBystanders("moved", now)),
			want:    figures{"CREATED": 2, "DELIVERING": 3},
			earlier: []difference{{
				[]string{release040, release050, release060},
				figures{"CREATED": 2, "CANCELLED": 3},
				"it lets the final status of a delayed delete win over the insert of the same commit",
			}},
		},
	}}
}

// tableWriter changes a table, and returns all its records in their order of arrival.
type tableWriter func(l *loggedTable) []kafka.Record

// lastChange is how long ago the rows were changed whose soft deletes keep updated_at.
const lastChange = 40 * time.Minute

func tableWithBystanders(name string, now time.Time) *loggedTable {
	l := newLoggedTable(name, now)
	l.insert("bystander", 2, "CREATED", 55*time.Minute)
	return l
}

// softDelete marks the group "marked", and returns the records of that change.
func softDelete(l *loggedTable) []kafka.Record {
	before := len(l.log)
	l.update("marked", 10*time.Minute, columns{"is_deleted": 1}.with(l.dated(lastChange)))
	return changeTool(flattenedDefault).recordsOf(l.log[before:])
}

func softDeleteAfter(status string, correction columns) tableWriter {
	return func(l *loggedTable) []kafka.Record {
		l.insert("marked", 3, "PICKED_UP", lastChange, columns{"is_deleted": 0})
		records := changeTool(flattenedDefault).recordsOf(l.log)
		at := l.ago(20 * time.Minute)
		mark := mustJSON(correction.with(columns{"by": "desk", "reason": "test", "as_of": at}))
		for _, row := range l.groups["marked"] {
			value := fmt.Appendf(nil, `{"deliverystat_correction":%s,"delivery_id":%q,"status":%q,"occurred_at":%s}`,
				mark, row["delivery_id"], status, mustJSON(at))
			records = append(records, kafka.Record{Timestamp: at, Value: value})
		}
		return append(records, softDelete(l)...)
	}
}

func repeatedSoftDeleteAfterReopening(l *loggedTable) []kafka.Record {
	l.insert("marked", 3, "FAILED", 50*time.Minute, columns{"is_deleted": 0})
	l.set("marked", "DELIVERING", lastChange)
	records := changeTool(flattenedDefault).recordsOf(l.log)
	marks := softDelete(l)
	return slices.Concat(records, marks, marks)
}

func moveWithDelayedDelete(l *loggedTable) []kafka.Record {
	l.key = []string{"delivery_id", "depot"}
	l.insert("moved", 3, "CREATED", 50*time.Minute, columns{"depot": "east"})
	l.move("moved", 40*time.Minute, columns{"depot": "west", "status": "PICKED_UP"})
	l.set("moved", "DELIVERING", 20*time.Minute)
	var timely, delayed []rowChange
	for _, change := range l.log {
		if change.op == opDelete {
			delayed = append(delayed, change)
		} else {
			timely = append(timely, change)
		}
	}
	return changeTool(postgresDefault).recordsOf(append(timely, delayed...))
}
