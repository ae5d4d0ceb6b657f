package api

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"deliverystat/model"
)

// encoder writes the numbers of one scope as JSON members. It does not allocate, because a response may
// have 100,000 scopes.
type encoder struct {
	lifecycle      *model.Lifecycle
	live, terminal []encodedStatus // in lifecycle order
	byName         []encodedStatus // all statuses
}

type encodedStatus struct {
	status model.Status
	name   string
	key    string // name as JSON, with a colon
}

func newEncoder(lifecycle *model.Lifecycle) *encoder {
	e := &encoder{lifecycle: lifecycle}
	for i := range lifecycle.Len() {
		s := encodedStatus{status: model.Status(i), name: lifecycle.Name(model.Status(i))}
		if s.key = string(mustMarshal(s.name)) + ":"; lifecycle.Terminal(s.status) {
			e.terminal = append(e.terminal, s)
		} else {
			e.live = append(e.live, s)
		}
	}
	e.byName = slices.Concat(e.live, e.terminal)
	slices.SortFunc(e.byName, func(x, y encodedStatus) int { return cmp.Compare(x.name, y.name) })
	return e
}

// appendScope appends the members counts, live and closed, with a count for every status, including zeros.
func (e *encoder) appendScope(b []byte, scope model.ScopeCounts) []byte {
	var live int64
	for _, c := range scope.Counts {
		live += c.Live
	}
	b = e.appendCounted(append(b, `"counts":{`...), scope, false)
	b = strconv.AppendInt(append(b, `,"live":`...), live, 10)
	return e.appendCounted(append(b, `,"closed":{`...), scope, true)
}

// appendCounted appends the live or the closed counts of a scope, and ends their object. Statuses that the
// lifecycle lacks come last: a partition may still use an older lifecycle, and without them the counts
// would not add up to live.
func (e *encoder) appendCounted(b []byte, scope model.ScopeCounts, closed bool) []byte {
	statuses := e.live
	if closed {
		statuses = e.terminal
	}
	for _, s := range statuses {
		b = append(strconv.AppendInt(append(b, s.key...), countByName(scope, s.name, closed), 10), ',')
	}
	for _, c := range scope.Counts {
		count := c.Live
		if closed {
			count = c.Closed
		}
		if count == 0 {
			continue
		}
		if s, known := e.lifecycle.Lookup(c.Status); !known || e.lifecycle.Terminal(s) != closed {
			b = appendMember(b, c.Status, count)
		}
	}
	return endObject(b)
}

// appendTallies is appendScope for numbers from the index. closed is by rank, or nil if it was not counted.
func (e *encoder) appendTallies(b []byte, count func(model.Status) int64, live int64, closed []model.PromiseCounts) []byte {
	b = appendCounts(append(b, `"counts":`...), e.live, count)
	b = append(strconv.AppendInt(append(b, `,"live":`...), live, 10), `,"closed":`...)
	if closed == nil {
		return append(b, "{}"...)
	}
	return appendCounts(b, e.terminal, func(s model.Status) int64 { return int64(closed[s].Closed) })
}

// appendStats appends the requested members, each after a comma; none if stats is nil.
func (e *encoder) appendStats(b []byte, stats []model.Stays, stuck, durations bool) []byte {
	if stats != nil && stuck {
		b = appendCounts(append(b, `,"stuck":`...), e.live, func(s model.Status) int64 { return int64(stats[s].Stuck) })
		b = strconv.AppendInt(append(b, `,"stuck_total":`...), int64(model.SumStays(stats).Stuck), 10)
	}
	if durations {
		b = e.appendDurations(b, "durations", stats)
	}
	return b
}

// appendDurations appends a comma and a member with the percentiles of the time in status, unless stats is nil.
func (e *encoder) appendDurations(b []byte, member string, stats []model.Stays) []byte {
	if stats == nil {
		return b
	}
	b = append(appendString(append(b, ','), member), ":{"...)
	for _, s := range e.byName {
		if of := stats[s.status]; of.Live > 0 {
			b = strconv.AppendInt(append(append(b, s.key...), `{"median_seconds":`...), int64(of.Median), 10)
			b = append(strconv.AppendInt(append(b, `,"p90_seconds":`...), int64(of.P90), 10), "},"...)
		}
	}
	return endObject(b)
}

func appendCounts(b []byte, statuses []encodedStatus, count func(model.Status) int64) []byte {
	b = append(b, '{')
	for _, s := range statuses {
		b = append(strconv.AppendInt(append(b, s.key...), count(s.status), 10), ',')
	}
	return endObject(b)
}

// appendMember appends a member and a comma.
func appendMember(b []byte, name string, n int64) []byte {
	return append(strconv.AppendInt(append(appendString(b, name), ':'), n, 10), ',')
}

// endObject ends an object whose members are each followed by a comma.
func endObject(b []byte) []byte {
	return append(bytes.TrimSuffix(b, []byte{','}), '}')
}

// appendString appends s as encoding/json would.
func appendString(b []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || strings.IndexByte(`"\<>&`, c) >= 0 {
			return append(b, mustMarshal(s)...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}

// countOf returns the count of s in a scope: of live deliveries, or of closed
// ones if s is terminal.
func countOf(lifecycle *model.Lifecycle, scope model.ScopeCounts, s model.Status) int64 {
	return countByName(scope, lifecycle.Name(s), lifecycle.Terminal(s))
}

func countByName(scope model.ScopeCounts, status string, closed bool) int64 {
	for _, c := range scope.Counts {
		if c.Status == status {
			if closed {
				return c.Closed
			}
			return c.Live
		}
	}
	return 0
}

// appendPromises appends a comma and the member promises, unless counts is nil.
func appendPromises(b []byte, counts *model.PromiseCounts) []byte {
	if counts == nil {
		return b
	}
	b = appendMember(append(b, `,"promises":{`...), "with_promise", int64(counts.WithPromise))
	b = appendMember(b, "overdue", int64(counts.Overdue))
	b = appendMember(b, "at_risk", int64(counts.AtRisk))
	b = appendMember(b, "on_time", int64(counts.OnTime))
	b = appendMember(b, "late", int64(counts.Late))
	if counts.Arrived >= counts.OnTime+counts.Late { // or else the record of the history is older than that count
		b = appendMember(b, "arrived", int64(counts.Arrived))
	}
	return endObject(b)
}
