package api

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"deliverystat/health/ledger"
	"deliverystat/model"
)

// freshness describes how current a response is.
type freshness struct {
	lag       int64 // records between the position and the end offsets; negative if unknown
	staleness time.Duration
	known     bool // staleness has a known upper bound
	stale     bool // beyond Options.StaleAfter, or unknown
	sources   []model.SourceFreshness
	counts    *model.Counts // for rejected events and the states of sources; may be nil
}

// freshnessOf returns the freshness of p, including sources. Rejected events are those of the newest
// counts.
func (a *API) freshnessOf(p model.Position) freshness { return a.freshnessWith(p, a.completeCounts()) }

func (a *API) freshnessWith(p model.Position, counts *model.Counts) freshness {
	if a.options.Sources == nil {
		f := a.inputFreshnessOf(p)
		f.counts = counts
		return f
	}
	f := a.options.Sources.Of(p)
	return freshness{
		lag: f.Lag, staleness: f.Staleness, known: f.Known, sources: f.Sources, counts: counts,
		stale: !f.Known || f.Interrupted || f.Staleness > a.options.StaleAfter,
	}
}

// inputFreshnessOf returns the freshness of p relative to the input alone. It decides when the stream
// and claims become unavailable: one lagging source must not disable them for all deliveries.
func (a *API) inputFreshnessOf(p model.Position) freshness {
	lag, staleness, known := a.options.Freshness.Of(p)
	return freshness{lag: lag, staleness: staleness, known: known, stale: !known || staleness > a.options.StaleAfter}
}

// appendSeconds appends the staleness in seconds. It rounds up to microseconds, because the value is an
// upper bound.
func (f freshness) appendSeconds(b []byte) []byte {
	us := math.Ceil(float64(f.staleness) / float64(time.Microsecond))
	return strconv.AppendFloat(b, us/1e6, 'f', -1, 64)
}

// asOfHead appends the start of an as_of object, which depends only on the position.
func asOfHead(b []byte, position string, eventTime int64) []byte {
	b = append(b, `{"position":"`...)
	b = append(b, position...) // digits, colons and commas
	b = append(b, `","event_time":`...)
	b = appendTime(b, eventTime)
	return append(b, `,"lag_records":`...)
}

// asOfTail appends the rest of an as_of object, which differs for each response.
func (a *API) asOfTail(b []byte, f freshness) []byte {
	b = f.appendAge(b)
	b = append(b, `,"stale":`...)
	b = strconv.AppendBool(b, f.stale)
	b = append(b, `,"replica":`...)
	b = append(b, a.replicaJSON...)
	if f.counts != nil {
		b = appendRejected(b, f.counts.Rejected)
		b = a.appendInterrupted(b, f.counts)
		b = appendEventsRead(b, ledger.EventsRead(f.counts))
	}
	b = a.appendComparison(b)
	if len(f.sources) > 0 {
		b = append(b, `,"sources":[`...)
		for i := range f.sources {
			b = append(appendSource(b, &f.sources[i], f.counts), ',')
		}
		b[len(b)-1] = ']'
	}
	return append(b, '}')
}

// appendAsOf completes head, an object without its closing brace, with its as_of member.
func (a *API) appendAsOf(head []byte, position string, eventTime int64, f freshness) []byte {
	b := asOfHead(append(head, `,"as_of":`...), position, eventTime)
	return append(a.asOfTail(b, f), "}\n"...)
}

// appendEventsRead appends the member events_read, unless n is 0. Stored counts may lack it.
func appendEventsRead(b []byte, n int64) []byte {
	if n <= 0 {
		return b
	}
	return strconv.AppendInt(append(b, `,"events_read":`...), n, 10)
}

// appendRejected appends the member rejected_events and, unless that is 0, the member rejected.
func appendRejected(b []byte, all []model.Rejected) []byte {
	var total int64
	for _, r := range all {
		total += r.Count
	}
	if b = strconv.AppendInt(append(b, `,"rejected_events":`...), total, 10); total == 0 {
		return b
	}
	b = append(b, `,"rejected":[`...)
	for _, r := range all {
		if b = append(b, '{'); r.Source != "" {
			b = append(append(append(b, `"source":`...), mustMarshal(r.Source)...), ',')
		}
		b = append(append(b, `"reason":`...), mustMarshal(string(r.Reason))...)
		b = append(strconv.AppendInt(append(b, `,"count":`...), r.Count, 10), "},"...)
	}
	b[len(b)-1] = ']'
	return b
}

// appendInterrupted appends the member interrupted, unless no topic is.
func (a *API) appendInterrupted(b []byte, counts *model.Counts) []byte {
	if a.options.Interrupted == nil {
		return b
	}
	all := a.options.Interrupted(counts)
	if len(all) == 0 {
		return b
	}
	return append(append(b, `,"interrupted":`...), mustMarshal(all)...)
}

// appendSource appends an element of as_of.sources. counts may be nil.
func appendSource(b []byte, s *model.SourceFreshness, counts *model.Counts) []byte {
	b = append(append(b, `{"topic":`...), mustMarshal(s.Topic)...)
	b = append(append(b, `,"state":"`...), s.State...)
	b = append(append(b, `","position":"`...), s.Position.String()...)
	b = append(b, `","lag_records":`...)
	b = freshness{lag: s.Lag, staleness: s.Staleness, known: s.Known}.appendAge(b)
	if counts != nil {
		var rejected int64
		for _, r := range counts.Rejected {
			if r.Source == s.Topic {
				rejected += r.Count
			}
		}
		b = appendTime(append(b, `,"event_time":`...), cmp.Or(counts.EventTimes[s.Topic], model.None))
		b = strconv.AppendInt(append(b, `,"rejected_events":`...), rejected, 10)
	}
	return append(b, '}')
}

// appendAge appends the value of lag_records and the member staleness_seconds.
func (f freshness) appendAge(b []byte) []byte {
	if f.lag < 0 {
		b = append(b, "null"...)
	} else {
		b = strconv.AppendInt(b, f.lag, 10)
	}
	b = append(b, `,"staleness_seconds":`...)
	if !f.known {
		return append(b, "null"...)
	}
	return f.appendSeconds(b)
}

// appendTime appends a time in Unix nanoseconds as JSON: RFC 3339 in UTC, or
// null for model.None.
func appendTime(b []byte, ns int64) []byte {
	if ns == model.None {
		return append(b, "null"...)
	}
	b = append(b, '"')
	b = time.Unix(0, ns).UTC().AppendFormat(b, time.RFC3339Nano)
	return append(b, '"')
}
