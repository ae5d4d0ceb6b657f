package processors_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
	"deliverystat/processors/simulator"
)

// scenario is some months of a deployment with the default durations: its events in order of arrival,
// and what happens to the processors in between. Without any of its steps, it is still a scenario.
type scenario struct {
	settings   *counting.Settings
	partitions int32
	limit      int // of tombstones and summaries in an epoch, and of cached rows
	steps      []step

	aspects    processorstest.Aspects // that are compared
	exemptions []processorstest.Exemption
}

// covered returns the scenario without the events to which an exemption applies, and the names of those exemptions.
func (sc scenario) covered() (_ scenario, applied map[string]bool) {
	rules := versionOf(sc.settings)
	ids, steps, streamTime := map[string]*processorstest.AppliedEvents{}, sc.steps, int64(model.None)
	sc.steps, applied = nil, map[string]bool{}
	for _, st := range steps {
		id := st.event.DeliveryID
		if ids[id] == nil {
			ids[id] = processorstest.NewAppliedEvents(&rules)
		}
		next := processorstest.NextEvent{Event: st.event, StreamTime: max(streamTime, st.event.OccurredAt), Retracts: st.misread}
		if exemption := ids[id].Add(next, sc.aspects, sc.exemptions); exemption != nil {
			applied[exemption.Name] = true
			continue
		}
		sc.steps, streamTime = append(sc.steps, st), next.StreamTime
	}
	return sc, applied
}

// step is the arrival of an event, and what then happens to its partition.
type step struct {
	event   *model.Event
	arrives int // hour
	reread  bool
	// misread is a wrong reading of the event. The step is then a replacement, which takes that reading back.
	misread *model.Event
	then    []action
}

type action string

const (
	endEpoch      action = "end the epoch" // the next records are processed while it commits
	commit        action = "commit"
	crash         action = "crash"
	unknownCommit action = "crash after the broker has committed"
	rebalance     action = "rebalance"
	crashCounting action = "crash count-per-status"
)

func atHour(h int) int64  { return epochStart.Add(time.Duration(h) * time.Hour).UnixNano() }
func hourOf(at int64) int { return int((at - atHour(0)) / int64(time.Hour)) }

func (s step) record(l *model.Lifecycle) fakeRecord {
	encode := simulator.Encode
	if s.event.Correction != nil || s.event.PromisedBy != 0 || s.event.StartsAt != 0 || s.event.Attributes != "" {
		encode = input.EncodeNative
	}
	return fakeRecord{key: s.event.DeliveryID, value: encode(s.event, l), timestamp: time.Unix(0, atHour(s.arrives))}
}

func (s step) entry() referencemodel.Entry {
	return referencemodel.Entry{Timestamp: atHour(s.arrives), Event: s.event}
}

func (sc scenario) String() string {
	var b strings.Builder
	s := sc.settings
	fmt.Fprintf(&b, "order by %s, skew %s, abandon after %s, DELIVERED final %t, CANCELLED final %t, protection %s, %d partitions, limit %d\n", s.OrderBy,
		s.TerminalSkew, s.AbandonAfter, s.Lifecycle.Final(status("DELIVERED")), s.Lifecycle.Final(status("CANCELLED")),
		s.Lifecycle.LongestProtection(), sc.partitions, sc.limit)
	for _, st := range sc.steps {
		e := st.event
		fmt.Fprintf(&b, "hour %4d: %-6s %-10s of hour %4d, sequence %2d, attributes %q %v\n", st.arrives, e.DeliveryID,
			s.Lifecycle.Name(e.Status), hourOf(e.OccurredAt), e.Sequence, e.Dimensions, st.then)
		if e.PromisedBy != 0 || e.StartsAt != 0 {
			fmt.Fprintf(&b, "           is promised by hour %d, starts at hour %d\n", max(0, hourOf(e.PromisedBy)), max(0, hourOf(e.StartsAt)))
		}
		if e.Attributes != "" {
			fmt.Fprintf(&b, "           has the courier %s\n", e.Attributes.Get("courier"))
		}
		if st.misread != nil {
			fmt.Fprintf(&b, "           replaces %s of hour %d\n", s.Lifecycle.Name(st.misread.Status), hourOf(st.misread.OccurredAt))
		}
		if c := e.Correction; c != nil {
			fmt.Fprintf(&b, "           is a correction: %s %s, %d ns after the hour, closed at hour %d, as of hour %d\n", c.Kind,
				c.DeletedRow, e.OccurredAt%int64(time.Hour), max(0, hourOf(c.ClosedAt.UnixNano())), hourOf(c.AsOf.UnixNano()))
		}
	}
	return b.String()
}

// generator draws scenarios. Times are whole hours, so that many are equal or exactly on a limit.
type generator struct{ *rand.Rand }

func newGenerator(seed uint64) generator { return generator{rand.New(rand.NewPCG(seed, 4))} }

func oneOf[T any](g generator, values ...T) T { return values[g.IntN(len(values))] }

func (g generator) percent(n int) bool { return g.IntN(100) < n }

const week = 7 * 24 // hours

// scenario draws events that are delayed for up to weeks, lost, duplicated and read again.
func (g generator) scenario() scenario {
	sc := g.deployment()
	span := oneOf(g, week, 4*week, 9*week)
	events := g.events(sc.settings, span)
	delayed, outage := oneOf(g, 0, 10, 30, 70), g.outage(span)
	for _, e := range events {
		arrives := outage(e)
		if g.percent(delayed) || e.Status == status("RETURNING") { // so that many reopen an evicted delivery
			arrives += g.delay()
		}
		sc.steps = append(sc.steps, step{event: e, arrives: arrives})
		if g.percent(10) {
			sc.steps = append(sc.steps, step{event: e, arrives: arrives + g.delay()})
		}
	}
	for range g.IntN(4) {
		sc.steps = append(sc.steps, g.reread(events, g.IntN(span+2*week))...)
	}
	return g.withActions(sc)
}

func (g generator) deployment() scenario {
	s := counting.DefaultSettings()
	s.Lifecycle = oneOf(g, lifecycles...)
	s.OrderBy = oneOf(g, counting.ByEventTime, counting.ByEventTime, counting.BySequence)
	s.TerminalSkew = oneOf(g, 0, 0, time.Hour, 3*time.Hour)
	s.AbandonAfter = oneOf(g, s.AbandonAfter, s.AbandonAfter, 30*time.Hour, 0)
	s.Dimensions = []model.Dimension{model.Region, model.Service}
	return scenario{
		settings: s, partitions: oneOf[int32](g, 1, 1, 2), limit: oneOf(g, 1, 2, 1000),
		aspects: processorstest.Counts, exemptions: processorstest.Exemptions(),
	}
}

var lifecycles = processorstest.Lifecycles()

// events draws the events of a few eventful IDs, and of short deliveries that keep stream time going.
func (g generator) events(s *counting.Settings, span int) (all []*model.Event) {
	for i := range 3 + g.IntN(6) {
		all = append(all, g.story(s, fmt.Sprint("d", i), g.IntN(span))...)
	}
	for i := range 20 {
		all = append(all, g.numbered(s, []*model.Event{g.event(fmt.Sprint("tick", i), "DELIVERED", g.IntN(span+2*week))})...)
	}
	slices.SortStableFunc(all, func(a, b *model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) })
	return all
}

// story draws the events of one ID: a delivery, and whatever may follow its end.
func (g generator) story(s *counting.Settings, id string, at int) (events []*model.Event) {
	add := func(status string, after int) {
		at += after
		events = append(events, g.event(id, status, at))
	}
	soon := func() int { return oneOf(g, 0, 0, 1, 1, 1, 2, 3, 5) }
	whenever := func() int { return oneOf(g, 0, 1, 2, 11, 13, 22, 23, 24, 25, 26, 48, 72, 120, week+1, week+30) }
	var ended string
	end := func(after int) {
		ended = oneOf(g, "DELIVERED", "DELIVERED", "DELIVERED", "CANCELLED", "FAILED")
		add(ended, after)
	}
	deliver := func(after int) {
		add("CREATED", after)
		for _, status := range []string{"ASSIGNED", "PICKED_UP"} {
			if g.percent(60) {
				add(status, oneOf(g, soon, soon, soon, whenever)())
			}
		}
		for range oneOf(g, 0, 0, 0, 0, 0, 3, 12) {
			add(oneOf(g, "DELIVERING", "DELIVERING", "DELIVERING", "UNKNOWN"), oneOf(g, 1, 6, 20))
		}
		if g.percent(85) {
			end(oneOf(g, soon, soon, soon, whenever)())
		}
	}
	deliver(0)
	if g.percent(15) {
		add("RETURNING", soon())
	}
	for range oneOf(g, 0, 1, 1, 2, 3, 6) {
		switch g.IntN(7) {
		case 0, 1: // a rating or a settlement
			add(cmp.Or(ended, "DELIVERED"), whenever())
		case 2: // a scan
			add(oneOf(g, "PICKED_UP", "DELIVERING", "UNKNOWN"), whenever())
		case 3:
			add("RETURNING", oneOf(g, soon, whenever)())
			if g.percent(60) {
				ended = "RETURNED"
				add(ended, whenever())
			}
		case 4:
			end(whenever())
		default: // the ID is used again
			deliver(whenever())
		}
	}
	return g.numbered(s, g.withClockErrors(s, events))
}

func (g generator) event(id, name string, hour int) *model.Event {
	e := &model.Event{DeliveryID: id, Status: status(name), OccurredAt: atHour(hour)}
	if e.Status == model.Unknown {
		e.RawStatus = "SORTING"
	}
	e.Dimensions[model.Region] = oneOf(g, "", "", "", "seoul", "busan", "jeju")
	e.Dimensions[model.Service] = oneOf(g, "", "", "", "", "", "bike", "van")
	e.Dimensions[model.OrderID] = oneOf(g, "", "O-1", "O-2")
	return e
}

// withClockErrors shifts the times of some events of one ID, so that they contradict the order of the events. Only
// sequences can correct that.
func (g generator) withClockErrors(s *counting.Settings, events []*model.Event) []*model.Event {
	if s.OrderBy != counting.BySequence {
		return events
	}
	share := oneOf(g, 0, 20, 50)
	for _, e := range events {
		if g.percent(share) {
			e.OccurredAt += oneOf[int64](g, -11, -3, -2, -1, 1, 2, 3, 11) * int64(time.Hour)
		}
	}
	return events
}

// numbered completes the events of one ID. Their sequences follow their order.
func (g generator) numbered(s *counting.Settings, events []*model.Event) []*model.Event {
	sequenced, named := s.OrderBy == counting.BySequence || g.percent(30), g.percent(50)
	for i, e := range events {
		if sequenced {
			e.Sequence, e.Sequenced = int64(i+1), true
		}
		if named {
			e.EventID = fmt.Sprint("e", g.Uint32())
		}
		e.Hash = s.Lifecycle.HashEvent(e)
	}
	return events
}

func (g generator) delay() int {
	return oneOf(g, 0, 1, 5, 12, 24, 25, 60, week, 2*week, 3*week) + g.IntN(3)
}

// outage returns the hour at which an event is published, if the producer of some statuses is down for a while.
func (g generator) outage(span int) func(*model.Event) int {
	from, affected := g.IntN(span), g.Uint32()
	until := from + oneOf(g, 0, 60, week, 3*week)
	return func(e *model.Event) int {
		hour := hourOf(e.OccurredAt)
		if affected>>e.Status&1 == 1 && hour >= from {
			return max(hour, until)
		}
		return hour
	}
}

// reread publishes any part of the events up to an hour again, including those that are still delayed.
func (g generator) reread(events []*model.Event, hour int) (steps []step) {
	from, share := hour-g.IntN(4*week), oneOf(g, 100, 100, 50)
	for _, e := range events {
		if at := hourOf(e.OccurredAt); at >= from && at <= hour && g.percent(share) {
			steps = append(steps, step{event: e, arrives: hour, reread: true})
		}
	}
	if g.percent(50) { // as from many partitions
		g.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	}
	return steps
}

// withActions sorts the steps by arrival, and draws epochs and faults.
func (g generator) withActions(sc scenario) scenario {
	slices.SortStableFunc(sc.steps, func(a, b step) int { return cmp.Compare(a.arrives, b.arrives) })
	often := oneOf(g, 10, 30, 60)
	for i := range sc.steps {
		for g.percent(often) {
			sc.steps[i].then = append(sc.steps[i].then,
				oneOf(g, endEpoch, endEpoch, endEpoch, commit, commit, commit, commit, crash, unknownCommit, rebalance, crashCounting))
		}
	}
	return sc
}

// shrink removes steps and actions from a scenario as long as it fails.
func (sc scenario) shrink(fails func(scenario) bool) scenario {
	try := func(change func(*scenario)) bool {
		smaller := sc
		smaller.steps = slices.Clone(sc.steps)
		change(&smaller)
		smaller, _ = smaller.covered()
		if !fails(smaller) {
			return false
		}
		sc = smaller
		return true
	}
	try(func(s *scenario) { s.partitions = 1 })
	for _, n := range []int{32, 8, 2, 1, 1, 1} {
		for i := 0; i < len(sc.steps); {
			if !try(func(s *scenario) { s.steps = slices.Delete(s.steps, i, min(i+n, len(s.steps))) }) {
				i += n
			}
		}
	}
	for i := range sc.steps {
		try(func(s *scenario) { s.steps[i].then = nil })
	}
	return sc
}
