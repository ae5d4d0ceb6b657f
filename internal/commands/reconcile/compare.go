package reconcile

import (
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/commands/corrections"
	"deliverystat/processors"
)

// verdict is the result of comparing one delivery.
type verdict uint8

const (
	equal        verdict = iota
	notCompared          // ended too long ago to be in the table, or closed here and not exported
	maybeEvicted         // closed in the export, absent here, and possibly updated long after it ended
	moved                // changed after the export was taken
	tooRecent            // changed so shortly before that the export may not have seen the commit
	missing              // the first of the verdicts that are differences
	liveOnlyHere
	otherStatus
)

func (v verdict) differs() bool { return v >= missing }

// judge compares deliveries at one position of the table.
type judge struct {
	*ledger
	times     corrections.StreamTimes
	eventTime int64 // the newest of all partitions
	watermark int64 // likewise
	asOf      int64
	snapshot  int64 // the earliest time at which the export's query may have begun
	inFlight  time.Duration
}

// longestQuery is how long before its file was saved an export may have been taken.
const longestQuery = 15 * time.Minute

func newJudge(l *ledger, times corrections.StreamTimes, asOf int64, inFlight time.Duration) *judge {
	j := &judge{ledger: l, times: times, asOf: asOf, inFlight: inFlight}
	j.eventTime, j.watermark = times.Newest()
	if j.snapshot = asOf; l.finished && l.newest < asOf && l.newest > asOf-int64(longestQuery) {
		j.snapshot = l.newest
	}
	return j
}

// margin keeps decisions away from the end of a period, where clock skew or rounding could tip them.
func margin(period time.Duration) int64 { return int64(min(time.Hour, period/10)) }

// remembered reports whether a delivery that ended at this time is certainly still in the table.
func (j *judge) remembered(at int64) bool {
	return at > j.watermark && at+int64(j.settings.Lateness)-margin(j.settings.Lateness) > j.eventTime
}

// state returns the state of a delivery in the table. Forgotten is true if it is not there.
func (j *judge) state(h *held) processors.RowState {
	if !h.present {
		return processors.RowState{Forgotten: true}
	}
	row := codecs.Row{Winner: h.key(), Timeline: []codecs.StatusTimes{{Status: h.status, First: h.newest, Last: h.newest}}}
	return j.settings.RowState(&row, j.times[h.partition])
}

func (j *judge) compare(d *delivery) (verdict, processors.RowState) {
	st, lifecycle := j.state(&d.held), j.settings.Lifecycle
	difference := otherStatus
	switch {
	case d.export == nil && (st.Forgotten || st.Closed || j.partial):
		return notCompared, st
	case d.export == nil:
		difference = liveOnlyHere
	case st.Forgotten && lifecycle.Terminal(d.export.Status) && !j.remembered(d.export.OccurredAt):
		return notCompared, st
	case st.Forgotten && lifecycle.Terminal(d.export.Status) && j.updatedAt && j.watermark != codecs.None:
		return maybeEvicted, st
	case st.Forgotten:
		return missing, st
	case st.Status == d.export.Status && (st.Status != codecs.Unknown || d.rawStatus == checksum(d.export.Event().RawStatus)):
		return equal, st
	case st.Status == lifecycle.Abandoned() && !lifecycle.Terminal(d.export.Status):
		difference = missing
	}
	switch {
	case d.export != nil && j.order(d) < 0:
	case d.correctedAsOf != 0:
		if d.correctedAsOf > j.asOf {
			return moved, st
		}
	case d.occurredAt > j.asOf:
		return moved, st
	// An event time precedes its commit. Without any later event, nothing was being committed.
	case d.occurredAt > j.snapshot-int64(j.inFlight) && j.eventTime > j.asOf:
		return tooRecent, st
	}
	return difference, st
}

// order compares the latest event in the table with the exported row: negative if it is older,
// positive if it is newer, and 0 if the precision of the export does not tell.
func (j *judge) order(d *delivery) int {
	if final := j.settings.Lifecycle.Final; final(d.export.Status) && !final(d.status) {
		return -1
	}
	ahead := d.occurredAt - d.export.OccurredAt
	if j.settings.OrderBy == processors.BySequence && d.export.Sequenced && d.sequence != d.export.Sequence {
		if d.sequence < d.export.Sequence {
			return -1
		}
		return 1
	}
	switch {
	case ahead >= int64(j.precision):
		return 1
	case ahead <= -int64(j.precision):
		return -1
	}
	return 0
}
