package counting

import (
	"math"
	"slices"
	"time"

	"deliverystat/model"
)

// FlowReader finds the stays of rows that touch a period. It reuses its memory, so it is not safe for concurrent use.
type FlowReader struct {
	settings *Settings
	period   model.Period

	history model.History
	starts  []model.StatusStart
	stays   []model.FlowStay
	partial bool

	summarizer    Summarizer
	deliveries    []closedDelivery
	oldestClosing int64
}

// NewFlowReader returns the reader of a period. No delivery that closed in the period or later may have been evicted.
func (s *Settings) NewFlowReader(period model.Period) *FlowReader {
	r := &FlowReader{settings: s, period: period, oldestClosing: never}
	r.summarizer.settings = s
	return r
}

// Read calls add for each delivery of the ID of row that contributes to the flow, with the results of [FlowReader.Stays]
// and [FlowReader.Partial]. If the row has dropped an earlier delivery of the period, the oldest one that remains is partial.
func (r *FlowReader) Read(row *model.Row, at StreamTime, add func(delivery *model.Row, stays []model.FlowStay, partial bool)) {
	all := r.summarizer.appendEarlier(r.deliveries[:0], row, nil, r.period.From)
	all = append(all, closedDelivery{Summary: Summary{row, r.settings.RowState(row, at).Closing()}})
	r.deliveries = all
	for i, d := range r.settings.withoutCopiedClosings(all) {
		r.noteClosing(d.Summary)
		stays := r.Stays(d.Row, at)
		lacksEarlier := i == 0 && row.ForgottenUntil != 0 && row.ForgottenUntil >= r.period.From
		if len(stays) > 0 || lacksEarlier {
			add(d.Row, stays, r.partial || lacksEarlier)
		}
	}
}

// OldestClosing returns the earliest closing that an event of the user's systems has caused, among the deliveries that were
// read. It is math.MaxInt64 if there is none.
func (r *FlowReader) OldestClosing() int64 { return r.oldestClosing }

func (r *FlowReader) noteClosing(d Summary) {
	if d.Closing == (model.Closing{}) || d.Closing.ClosedAt >= r.oldestClosing || d.Closing.Status == r.settings.Lifecycle.Abandoned() {
		return
	}
	if c := d.Row.Corrections.OfStatus(r.settings.Lifecycle.Name(d.Closing.Status)); c == nil || c.FromStream() {
		r.oldestClosing = d.Closing.ClosedAt
	}
}

// Stays returns what the current delivery of a row contributes to the flow at a stream time. The result is valid until the next call.
//
// Example: a delivery is CREATED at 9:50, ASSIGNED at 10:10 and DELIVERED at 11:20. In the period from 10:00 to 11:00,
// it is in CREATED at the start, and leaves that status after 20 minutes. It enters ASSIGNED, and is there at the end.
func (r *FlowReader) Stays(row *model.Row, at StreamTime) []model.FlowStay {
	r.stays, r.partial = r.stays[:0], row.Partial()
	state := r.settings.RowState(row, at)
	if state.Evicted || state.Removed || state.Closed && state.ClosedAt < r.period.From {
		return nil
	}
	startsAt := row.Schedule.Times().StartsAt
	if since := row.StatusSince(); !state.Closed && since < r.period.From { // most rows of a short period; their history is not decoded
		return append(r.stays, model.FlowStay{
			Status: state.Status, AtStart: true, AtEnd: true, Seconds: model.NotMeasured, Since: measuredFrom(since, startsAt),
		})
	}
	r.starts = r.settings.stays(r.starts, &r.history, row, state)
	if len(r.starts) > 0 && r.starts[0].Since >= r.period.From && r.isCorrection(row, r.starts[0]) {
		r.partial = true
	}
	for i, start := range r.starts {
		end := int64(model.Unbounded)
		if i+1 < len(r.starts) {
			end = r.starts[i+1].Since
		}
		stay, touches := r.stayBetween(start, end)
		stay.Since = measuredFrom(start.Since, startsAt)
		if stay.Left && r.isRealEvent(row, r.starts[i+1]) {
			stay.Seconds = secondsOfStay(start.Since, end, startsAt)
		}
		if touches {
			r.stays = append(r.stays, stay)
		}
	}
	return r.stays
}

// Partial reports whether the row of the last call of [FlowReader.Stays] may lack stays. That includes a delivery whose
// first stay comes from a correction within the period: an export has only the last status, so nothing shows where the
// delivery was at the start.
func (r *FlowReader) Partial() bool { return r.partial }

func (r *FlowReader) stayBetween(start model.StatusStart, end int64) (stay model.FlowStay, touches bool) {
	p := r.period
	stay = model.FlowStay{Status: start.Status, Entered: p.Contains(start.Since), Seconds: model.NotMeasured}
	// How many deliveries are in a terminal status depends on their eviction.
	if !r.settings.Lifecycle.Terminal(start.Status) {
		stay.AtStart = start.Since < p.From && end >= p.From
		stay.Left = p.Contains(end)
		stay.AtEnd = start.Since < p.To && end >= p.To
	}
	return stay, stay.AtStart || stay.Entered
}

// isRealEvent reports whether the user's systems have started a stay. An abandonment or a correction says when deliverystat
// or a person noticed a change, so a lost parcel would add a stay of a week to the percentiles.
func (r *FlowReader) isRealEvent(row *model.Row, start model.StatusStart) bool {
	return start.Status != r.settings.Lifecycle.Abandoned() && !r.isCorrection(row, start)
}

// isCorrection reports whether a correction has started a stay.
func (r *FlowReader) isCorrection(row *model.Row, start model.StatusStart) bool {
	l := r.settings.Lifecycle
	starts := func(c model.CorrectedEvent) bool {
		status, _ := l.Parse(c.Status) // it may have been renamed
		times := []int64{c.OccurredAt, model.OptionalNanos(c.Since), model.OptionalNanos(c.ClosedAt)}
		return status == start.Status && !c.FromStream() && slices.Contains(times, start.Since)
	}
	if row.History != "" && slices.ContainsFunc(r.history.Corrections.All(), starts) {
		return true
	}
	return slices.ContainsFunc(row.Corrections.All(), starts)
}

// secondsOfStay measures a stay from the scheduled start of its delivery at the earliest. startsAt is 0 if there is none.
func secondsOfStay(since, end, startsAt int64) int32 {
	if end < startsAt {
		return model.NotMeasured
	}
	return int32(min((end-max(since, startsAt))/int64(time.Second), math.MaxInt32))
}

// measuredFrom returns the [model.FlowStay.Since] of a stay.
func measuredFrom(since, startsAt int64) uint32 {
	return uint32(min(max(since, startsAt)/int64(time.Second), math.MaxUint32))
}
