package input

import (
	"cmp"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// A table holds what was committed last, whatever its time columns say: PostgreSQL's now() is the
// start of a transaction, and a delete has no column at all. This file gives changes event times and
// sequences that follow the log. Where the row's time is the truer one, it dates the change, and the log still orders it:
// see [model.Event.ReportedAt].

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
	return &other
}

// changeTime returns the event time of a change. closed says that its status is terminal.
func (f *fields) changeTime(r *Record, closed bool, out *Decoded) (at int64, ok bool) {
	c, ordered := f.change, f.mapping.inCommitOrder()
	hasOwn := !f.occurredAt.Absent()
	if hasOwn && c.Tool == changeevent.Flattened && c.OpName == "" && !f.deleted && f.mapping.commitTime != commitFirst {
		if commit, committed := f.commitTime(); committed && ordered {
			c.reportedAt = commit
		}
		return f.checkTime(r, out) // without __op, it may be a snapshot row, an insert or an update
	}
	if !f.deleted && !ordered && !c.untimed && (hasOwn || !f.mapping.readsCommit()) {
		return f.checkTime(r, out)
	}
	commit, committed := f.commitTime()
	if f.deleted && !ordered && !f.mapping.readsCommit() && c.removal == model.RowDeleted {
		if committed && c.keepsCommit && !c.ByConnector {
			return f.committedDeleteTime(r, commit), true
		}
		committed = false // the profile dates no change by its commit
	}
	if !committed && ordered {
		c.orderByRecord(r)
	}
	if !f.deleted && !committed {
		if read, known := f.parseLogTime(jsonvalue.Of(c.ReadAt)); known && ordered {
			c.reportedAt = read // of a snapshot row, which the next change must follow
		}
		return f.checkTime(r, out)
	}
	var own int64
	if hasOwn {
		if own, hasOwn = f.checkTime(r, out); !hasOwn && !f.deleted && (f.mapping == nil || f.mapping.commitTime != commitFirst) {
			return 0, false
		}
		*out = Decoded{}
	}
	if committed && ordered && c.ByConnector { // its clock orders, and dates only what has no earlier time
		c.reportedAt = commit
		if hasOwn || f.deleted {
			r, own, committed = &Record{Timestamp: commit}, min(own, commit), false
			c.orderByRecord(r)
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
	case commit-own > maxUpdateDelay, c.Op == changeevent.Insert && commit-own > maxInsertDelay:
		c.reportedAt = commit // it may also close the row late, and must then win over the earlier commits
		return own, true
	}
	return commit, true
}

// committedDeleteTime returns the event time of a delete without a profile. Its commit time orders it against other topics.
// The changes of its own topic have the times of their rows, so only its place in the log can order it among those.
func (f *fields) committedDeleteTime(r *Record, commit int64) int64 {
	f.change.undated, f.change.committedIn = true, streamHash(r.Topic)
	if r.Timestamp >= MinEventTime {
		commit = min(commit, r.Timestamp) // a commit time in a local zone must not get the delete rejected
	}
	if f.occurredAt.Absent() {
		return commit
	}
	own, _ := f.checkTime(r, &Decoded{})
	return max(own, commit)
}

// insertedInStream returns [model.Event.InsertedIn].
func (f *fields) insertedInStream(r *Record) uint32 {
	if c := f.change; c != nil && f.mapping == nil && c.Tool == changeevent.Debezium && (c.Op == changeevent.Insert || c.Op == changeevent.Snapshot) {
		return streamHash(r.Topic)
	}
	if f.insertedIn.Absent() {
		return 0
	}
	hash, _ := strconv.ParseUint(f.insertedIn.Text, 10, 32)
	return uint32(hash)
}

// streamHash returns a hash of a topic that is not 0.
func streamHash(topic string) uint32 { return uint32(xxhash.Sum64String(topic)) | 1 }

// checkReport adds to e what orders it apart from its event time, and passes the times of a change to the trace.
func (f *fields) checkReport(r *Record, e *model.Event) {
	e.Unmarked = f.unmarked || f.unmarkedFlag.Kind == gjson.True
	e.InsertedIn = f.insertedInStream(r)
	switch {
	case f.change != nil && f.change.reportedAt != 0:
		setReport(e, f.change.reportedAt, r.Topic)
	case !f.reportedAt.Absent():
		at, _ := timeparse.ParseRFC3339(f.reportedAt.Text)
		topic, _ := strconv.ParseUint(f.reportedIn.Text, 10, 16)
		e.ReportedAt, e.ReportedIn = max(at, e.OccurredAt), uint16(topic)
	}
	if c := cmp.Or(f.change, f.logged); c != nil && r.Trace != nil {
		r.Trace.Times = f.timesOf(c)
	}
}

// setReport records that a topic has reported e at some time, unless e has a later report.
func setReport(e *model.Event, at int64, topic string) {
	e.ReportedAt, e.ReportedIn = max(e.ReportedAt, e.OccurredAt, at), uint16(xxhash.Sum64String(topic))
}

// timesOf returns the times by which a wrong zone of a change is recognized.
func (f *fields) timesOf(c *change) (times changeevent.Times) {
	commit, committed := f.parseLogTime(jsonvalue.Of(c.Committed))
	if !committed {
		return times
	}
	times.Commit = commit
	if f.occurredAt.Absent() {
		return times
	}
	times.Row, _ = f.checkTime(&Record{}, &Decoded{})
	if v := f.occurredAt; v.Note == jsonvalue.WallClock {
		v.Note = 0
		times.RowAsUTC, _ = f.parseLogTime(v)
	}
	return times
}

// commitTime returns the commit time of a change, if the record has one.
func (f *fields) commitTime() (int64, bool) {
	c := f.change
	v := jsonvalue.Of(c.Committed)
	if v.Absent() && f.cloud.debezium && c.Op != changeevent.Snapshot {
		v = textValue(f.cloud.time)
	}
	return f.parseLogTime(v)
}

func (f *fields) parseLogTime(v jsonvalue.Value) (int64, bool) {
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
	c := f.change
	// Without a mapping, the row's last event may have moved from updated_at towards its commit.
	mayPrecedeRow := f.mapping == nil && c.untimed && c.removal == model.RowDeleted
	switch {
	case own != 0 && !mayPrecedeRow && (c.Tool == changeevent.Debezium || c.removal != ""):
		return own, true
	case max(own, r.Timestamp) < MinEventTime:
		out.reject(model.MissingField, "occurred_at is missing: the delete has no commit time, and its record no timestamp")
		return 0, false
	case c.mayMove && c.removal != idChanged:
		out.Cause = model.CauseDeleteWithoutTime
	}
	// Kafka Connect keeps the changes of a key in the order of the log.
	c.undated = (c.Tool == changeevent.Flattened || !f.mapping.followsDeletes()) && c.keyed && c.reportedAt == 0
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
	if known || f.change == nil {
		return n, known
	}
	if n, known = f.change.Sequence(); known {
		return n, true
	}
	return f.change.sequence, f.change.sequenced
}
