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
	notCompared          // ended too long ago for the table to know, or closed here and not exported
	maybeEvicted         // closed in the export, absent here, and possibly updated long after it ended
	moved                // changed after the export was taken
	tooRecent            // changed so shortly before that the export may not have seen the commit
	missing              // the first of the verdicts that are differences
	liveOnlyHere
	otherStatus
)

func (v verdict) differs() bool { return v >= missing }

// comparer compares deliveries at one position of the table.
type comparer struct {
	*ledger
	times     corrections.StreamTimes
	eventTime int64 // the newest stream time of all partitions
	watermark int64 // the newest eviction watermark
	reach     int64 // the newest reach of the endings
	asOf      int64
	snapshot  int64 // the earliest time at which the export's query may have begun
	inFlight  time.Duration
}

// maxQueryDuration is how long before its file was saved an export may have been taken.
const maxQueryDuration = 15 * time.Minute

func newComparer(l *ledger, times corrections.StreamTimes, asOf int64, inFlight time.Duration) *comparer {
	c := &comparer{ledger: l, times: times, reach: times.Reach(), asOf: asOf, inFlight: inFlight}
	c.eventTime, c.watermark = times.Newest()
	if c.snapshot = asOf; l.finished && l.newest < asOf && l.newest > asOf-int64(maxQueryDuration) {
		c.snapshot = l.newest
	}
	return c
}

// margin keeps decisions away from the end of a period, where clock skew or rounding could tip them.
func margin(period time.Duration) int64 { return int64(min(time.Hour, period/10)) }

// retained reports whether a delivery that ended at this time is certainly still in the table.
func (c *comparer) retained(at int64) bool {
	return at > c.watermark && at+int64(c.settings.Lateness)-margin(c.settings.Lateness) > c.eventTime
}

// reaches reports whether the endings reach back to this time, also after the corrections have advanced stream time.
func (c *comparer) reaches(at int64) bool {
	period := c.settings.RememberEndings
	return c.settings.HasEndings() && at > c.reach && at+int64(period)-margin(period) > max(c.eventTime, c.asOf, c.newest)
}

// known reports whether a delivery that ended at this time certainly has a row or an ending, if the table saw its end.
func (c *comparer) known(at int64) bool { return c.retained(at) || c.reaches(at) && at > c.inputStart }

// state returns the state of a delivery in the table. Forgotten is true if it has neither a row nor an ending.
func (c *comparer) state(h *tableRow) processors.RowState {
	if !h.present {
		return processors.RowState{Forgotten: true}
	}
	if c.settings.HasEndings() && c.settings.Lifecycle.Terminal(h.status) {
		return processors.RowState{Status: h.status, Closed: true}
	}
	row := codecs.Row{Winner: h.key(), Timeline: []codecs.StatusTimes{{Status: h.status, First: h.newest, Last: h.newest}}}
	if h.abandonedAt != 0 {
		row.Summarized = codecs.Closing{Status: c.settings.Lifecycle.Abandoned(), ClosedAt: h.abandonedAt}
	}
	return c.settings.RowState(&row, c.times[h.partition])
}

func (c *comparer) compare(d *delivery) (verdict, processors.RowState) {
	st, lifecycle := c.state(&d.tableRow), c.settings.Lifecycle
	difference := otherStatus
	switch {
	case d.export == nil && (st.Forgotten || st.Closed || c.partial):
		return notCompared, st
	case d.export == nil:
		difference = liveOnlyHere
	case st.Forgotten && lifecycle.Terminal(d.export.Status) && !c.known(d.export.OccurredAt):
		return notCompared, st
	// Its end may be beyond the reach, however recent the update is.
	case st.Forgotten && lifecycle.Terminal(d.export.Status) && c.updatedAt && (c.reach != codecs.None || !c.retained(d.export.OccurredAt)):
		return maybeEvicted, st
	case st.Forgotten:
		return missing, st
	case st.Status == d.export.Status && (st.Status != codecs.Unknown || d.rawStatus == checksum(d.export.Event().RawStatus)):
		return equal, st
	case st.Status == lifecycle.Abandoned() && !lifecycle.Terminal(d.export.Status):
		difference = missing
	}
	switch {
	case d.export != nil && c.order(d) < 0:
	case d.correctedAsOf != 0:
		if d.correctedAsOf > c.asOf {
			return moved, st
		}
	case d.occurredAt > c.asOf:
		return moved, st
	// An event time precedes its commit. Without any later event, nothing was being committed.
	case d.occurredAt > c.snapshot-int64(c.inFlight) && c.eventTime > c.asOf:
		return tooRecent, st
	}
	return difference, st
}

// order compares the latest event in the table with the exported row: negative if it is older,
// positive if it is newer, and 0 if the export's precision cannot order them.
func (c *comparer) order(d *delivery) int {
	switch final, lateness := c.settings.Lifecycle.Final, int64(c.settings.Lateness); {
	case c.settings.HasEndings() && c.settings.Lifecycle.Terminal(d.export.Status) && d.opened > d.export.OccurredAt+lateness:
		return 1 // the ID was used again
	case d.closing != nil && d.export.OccurredAt > max(d.closing.at+lateness, d.occurredAt):
		return -1 // sequences may have begun again
	case final(d.export.Status) && !final(d.status):
		return -1
	}
	ahead := d.occurredAt - d.export.OccurredAt
	if c.settings.OrderBy == processors.BySequence && d.export.Sequenced && d.sequence != d.export.Sequence && (d.sequenced || !d.ended) {
		if d.sequence < d.export.Sequence {
			return -1
		}
		return 1
	}
	switch {
	case ahead >= int64(c.precision):
		return 1
	case ahead <= -int64(c.precision):
		return -1
	}
	return 0
}
