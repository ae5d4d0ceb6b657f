package codecs

import (
	"time"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/codecs/internal/timeparse"
	"deliverystat/internal/changeevent"
)

// A table holds what was committed last, whatever its time columns say: PostgreSQL's now() is the
// start of a transaction, and a delete has no column at all. This file gives changes event times and
// sequences that follow the log.

const (
	// maxCommitDelay limits how far the commit time may move updated_at unless the profile asks for
	// commit order. The limit keeps any order that both times agree on, and keeps old rows old. It is
	// less than the accuracy with which a wrong time zone is recognized.
	maxCommitDelay = int64(time.Minute)

	// In commit order, a closed row keeps its own time if that is older than this. An insert may then be a
	// migration, and an update without the previous row is maintenance. A repeat of a more recent
	// closing is harmless, because the table remembers it.
	maxInsertDelay = int64(time.Hour)
	maxUpdateDelay = int64(7 * 24 * time.Hour)
)

// InCommitOrder returns a decoder like d whose profile has $commit as the first path of occurred_at.
func (d *Decoder) InCommitOrder() *Decoder {
	other := *d
	other.mapping = d.mapping.inherit()
	other.mapping.commitTime = commitFirst
	other.profile = other.mapping
	return &other
}

// changeTime returns the event time of a change. closed says that its status is terminal.
func (f *fields) changeTime(r *Record, closed bool, out *Decoded) (at int64, ok bool) {
	c, ordered := f.change, f.mapping.inCommitOrder()
	hasOwn := !f.occurredAt.Absent()
	if hasOwn && c.Tool == changeevent.Flattened && c.OpName == "" && !f.deleted && f.mapping.commitTime != commitFirst {
		return f.checkTime(r, out) // without __op, it may be a snapshot row, an insert or an update
	}
	if !f.deleted && !ordered && !c.untimed && (hasOwn || !f.mapping.readsCommit()) {
		return f.checkTime(r, out)
	}
	commit, committed := f.commitTime()
	if !committed && ordered {
		c.orderByRecord(r)
	}
	if !f.deleted && !committed {
		return f.checkTime(r, out)
	}
	var own int64
	if hasOwn {
		if own, hasOwn = f.checkTime(r, out); !hasOwn && !f.deleted && (f.mapping == nil || f.mapping.commitTime != commitFirst) {
			return 0, false
		}
		*out = Decoded{}
	}
	if committed && ordered && c.ByConnector && (hasOwn || f.deleted) { // its clock orders, and dates only what has no earlier time
		r, own, committed = &Record{Timestamp: commit}, min(own, commit), false
		if c.orderByRecord(r); closed && !f.deleted && own < commit { // the repeat wins over a transaction that overlaps
			c.repeatAt = min(commit, own+maxCommitDelay)
		}
	}
	if committed {
		c.orderByRow(own, commit)
	}
	switch {
	case !committed && !f.deleted:
		return own, true
	case !committed:
		return f.deleteTime(r, own, out)
	case !hasOwn:
		return commit, true
	case !ordered && f.deleted:
		return max(own, commit), true
	case !ordered:
		return max(own, min(commit, own+maxCommitDelay)), true
	case own-commit > maxCommitDelay && own <= r.Timestamp && c.Op == changeevent.Update && !c.Partial && c.IsDocument():
		return own, true // the document was looked up after a later change
	case !closed || f.deleted || c.closes:
		return commit, true
	case commit-own > maxUpdateDelay:
		return own, true
	case c.Op == changeevent.Insert && commit-own > maxInsertDelay:
		// It may also be an update that has moved the row, or is flattened. The repeat then wins over the earlier commits.
		c.repeatAt = commit
		return own, true
	}
	return commit, true
}

// commitTime returns the commit time of a change, if the record has one.
func (f *fields) commitTime() (int64, bool) {
	c := f.change
	v := jsonvalue.Of(c.Committed)
	if v.Absent() && f.cloud.debezium && c.Op != changeevent.Snapshot {
		v = textValue(f.cloud.time)
	}
	if v.Absent() {
		return 0, false
	}
	at, problem := timeparse.Parser{Zone: f.timeParser().Zone}.Parse(v)
	return at, problem == "" && at >= MinEventTime
}

// deleteTime returns the event time of a delete without a commit time. own is the time of its row, or 0.
//
// The record timestamp is the best closing time, but it is later than the insert that may complete an
// update, as in every update that Flink writes. So those deletes, and removals, keep the row's time.
func (f *fields) deleteTime(r *Record, own int64, out *Decoded) (int64, bool) {
	switch c := f.change; {
	case own != 0 && (c.Tool == changeevent.Debezium || c.removal != ""):
		return own, true
	case max(own, r.Timestamp) < MinEventTime:
		out.reject(MissingField, "occurred_at is missing: the delete has no commit time, and its record no timestamp")
		return 0, false
	case c.mayMove && c.removal != idChanged:
		out.Cause = CauseDeleteWithoutTime
	}
	return max(own, r.Timestamp), true
}

// orderByRow orders the changes of one commit time, often a whole second, by the times of their rows.
// A delete follows the version that it deletes.
func (c *change) orderByRow(own, commit int64) {
	switch {
	case c.Op != changeevent.Delete:
		c.sequence, c.sequenced = own, own != 0
	case own != 0:
		c.sequence, c.sequenced = own+1, true
	default:
		c.sequence, c.sequenced = commit+int64(time.Hour), true
	}
}

// orderByRecord orders the changes of one event time by their record timestamps. Within a millisecond,
// a delete comes last, unless it may be Flink's first half of an update.
func (c *change) orderByRecord(r *Record) {
	c.sequence, c.sequenced = r.Timestamp, true
	if (c.Op == changeevent.Delete) != (c.Tool == changeevent.Debezium) {
		c.sequence++
	}
}

// logPosition returns the position of a change in its log, or what stands in for it.
func (f *fields) logPosition() (int64, bool) {
	n, known := sequenceOf(f.position)
	if known || f.change == nil || f.semantics < Rules4 {
		return n, known
	}
	if n, known = f.change.Sequence(); known {
		return n, true
	}
	return f.change.sequence, f.change.sequenced
}
