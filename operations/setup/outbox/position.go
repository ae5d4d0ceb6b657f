package outbox

import (
	"cmp"
	"encoding/json"
	"strconv"

	"deliverystat/codecs/changeevent"
)

// Position is the position of a change in the database log. It is read from Debezium's source block, which the
// connectors of deploy/outbox copy into the header "source".
//
// https://debezium.io/documentation/reference/stable/connectors/postgresql.html#postgresql-create-events
type Position struct {
	log string // positions in different logs are not comparable; "" if unknown

	// PostgreSQL: the end of the last transaction that the connector had seen before, and the position of the
	// change. The change alone does not give the commit order, because concurrent transactions interleave in the
	// log.
	// MySQL: the number of the binlog file, and the position in it.
	major, minor uint64
	row          uint64 // within an entry of MySQL's binlog
	exact        bool   // all of these are known

	connector string // the connector to which major is relative; "" if it is the same for all
	committed int64  // Unix microseconds; orders the changes of different connectors
}

// sourceBlock is the part of Debezium's source block that the check uses.
type sourceBlock struct {
	Connector string          `json:"connector"`
	Name      string          `json:"name"` // the connector's topic.prefix
	Millis    int64           `json:"ts_ms"`
	Micros    int64           `json:"ts_us"` // not before Debezium 2.6
	Database  string          `json:"db"`
	Sequence  json.RawMessage `json:"sequence"` // PostgreSQL: a list, or the text of one
	ServerID  json.Number     `json:"server_id"`
	File      string          `json:"file"` // MySQL's binlog
}

// position returns the log position in b, whose JSON is raw. It is not exact for the first
// change after a PostgreSQL connector starts.
func (b *sourceBlock) position(raw []byte) Position {
	if b.File != "" {
		parsed := changeevent.ParseLogPosition(string(raw))
		at, ok := parsed.Binlog()
		return Position{
			log:   b.Connector + " server " + b.ServerID.String() + " binlog " + at.Name,
			major: uint64(at.File), minor: uint64(at.Pos), row: uint64(at.Row), exact: ok,
		}
	}
	text := []byte(b.Sequence)
	var quoted string
	if json.Unmarshal(text, &quoted) == nil {
		text = []byte(quoted)
	}
	var pair []*string
	if json.Unmarshal(text, &pair) != nil || len(pair) != 2 {
		return Position{}
	}
	p := Position{log: b.Connector + " database " + b.Database, connector: b.Name, committed: cmp.Or(b.Micros, b.Millis*1000)}
	if pair[0] != nil && pair[1] != nil {
		commit, wrongCommit := strconv.ParseUint(*pair[0], 10, 64)
		change, wrongChange := strconv.ParseUint(*pair[1], 10, 64)
		p.major, p.minor, p.exact = commit, change, wrongCommit == nil && wrongChange == nil
	}
	return p
}

// checkable reports whether it is known in which order p and an earlier record at q were
// committed. Where a position is not exact, commit times can confirm the order, but they are too
// coarse to prove a violation.
func (p Position) checkable(q Position) bool {
	_, ok := p.compare(q)
	return ok || p.log == q.log && q.committed > 0 && p.committed >= q.committed
}

// compare orders two positions of one log; ok is false if they are not comparable.
func (p Position) compare(q Position) (order int, ok bool) {
	switch {
	case p.log == "" || p.log != q.log:
		return 0, false
	case p.connector != q.connector:
		return cmp.Compare(p.committed, q.committed), true
	case !p.exact || !q.exact:
		return 0, false
	}
	return cmp.Or(cmp.Compare(p.major, q.major), cmp.Compare(p.minor, q.minor), cmp.Compare(p.row, q.row)), true
}
