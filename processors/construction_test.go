package processors_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// The reference model states the rule for a reused ID as production does, so it would share a mistake. This test
// needs no such rule: it builds separate deliveries whose outcomes it knows, and only then gives them one ID.
// What it may build is the table in "When a delivery ends" of docs/how-it-works/counting.md.

const allowedLateness = 24 * hour // the default

// builtEvent has times in seconds.
type builtEvent struct {
	id, status, region string
	at, arrives        int
	reopens            bool
}

// truth is what a delivery was built to be.
type truth struct {
	Status, Region     string
	OpenedAt, ClosedAt int64 // ClosedAt is model.None for a live one
}

// builder builds the deliveries of one ID, one after the other.
type builder struct {
	*rand.Rand
	lifecycle *model.Lifecycle
	events    []builtEvent
	now       int
}

func (b *builder) oneOf(all ...string) string { return all[b.IntN(len(all))] }

// after adds an event so many seconds after the last.
func (b *builder) after(seconds int, status string) {
	b.now += seconds
	b.events = append(b.events, builtEvent{status: status, at: b.now})
}

func (b *builder) final(name string) bool {
	status, _ := b.lifecycle.Lookup(name)
	return b.lifecycle.Final(status)
}

// delivery builds one that begins now with the given status, and returns its truth.
func (b *builder) delivery(first, region string, staysLive bool) truth {
	b.after(0, first)
	b.events[len(b.events)-1].region = region
	is := truth{Status: first, Region: region, OpenedAt: sec(float64(b.now)), ClosedAt: model.None}
	for reopened := false; ; reopened = true {
		for range b.IntN(3) {
			is.Status = b.oneOf("ASSIGNED", "PICKED_UP", "DELIVERING")
			b.after(1+b.IntN(30*hour), is.Status)
		}
		if staysLive && (reopened || b.IntN(2) == 0) {
			return is
		}
		outcome := b.oneOf("DELIVERED", "CANCELLED", "RETURNED")
		b.after(1+b.IntN(hour), outcome)
		if b.final(outcome) || reopened || b.IntN(3) > 0 {
			is.Status, is.ClosedAt = outcome, sec(float64(b.now))
			break
		}
		is.Status = b.oneOf("CREATED", "RETURNING") // within the allowed lateness, and often at its very end
		b.after(min(allowedLateness, 1+b.IntN(2*allowedLateness)), is.Status)
		b.events[len(b.events)-1].reopens = true
	}
	for range b.IntN(3) { // settlements, and scans after a final status, come at any time
		if b.final(is.Status) && b.IntN(2) == 0 {
			b.after(1+b.IntN(3*allowedLateness), b.oneOf("ASSIGNED", "DELIVERING", "RETURNING"))
		} else {
			b.after(1+b.IntN(3*allowedLateness), is.Status)
		}
	}
	return is
}

// reusedID builds up to three deliveries under one ID, and returns their events and the truth of the last.
func reusedID(random *rand.Rand, l *model.Lifecycle, id string) ([]builtEvent, truth) {
	b := &builder{Rand: random, lifecycle: l, now: random.IntN(100 * hour)}
	var last truth
	for left, first := b.IntN(3), "CREATED"; ; left-- {
		earlier, start, previous := len(b.events), b.now, last
		last = b.delivery(first, b.oneOf("", "seoul", "busan", "jeju"), left == 0 && b.IntN(2) == 0)
		has := func(statuses ...string) bool {
			return slices.ContainsFunc(b.events[earlier:], func(e builtEvent) bool { return slices.Contains(statuses, e.status) })
		}
		if last.Region == "" && has("RETURNING", "RETURNED") && !has("CREATED") {
			last.Region = previous.Region
		}
		for i := range b.events {
			// The two limits of the manual: the first event of a new delivery arrives before its successors, and those
			// of an earlier delivery before the later one is evicted. Until a reopening arrives, its successors look like a later one.
			switch e := &b.events[i]; {
			case i < earlier:
				e.arrives = min(e.arrives, start+allowedLateness)
			case i == earlier && earlier > 0:
				e.id, e.arrives = id, e.at
			case e.reopens:
				e.id, e.arrives = id, e.at+b.IntN(allowedLateness)
			default:
				e.id, e.arrives = id, e.at+b.IntN(2)*b.IntN(5*allowedLateness)
			}
		}
		if left == 0 {
			return b.events, last
		}
		// The next one begins after the allowed lateness, and often at its first second.
		b.now = max(b.now+1, int((last.ClosedAt-sec(0))/1e9)+allowedLateness+1) + b.IntN(2)*b.IntN(3*allowedLateness)
		if first = "CREATED"; !b.final(last.Status) {
			first = b.oneOf("CREATED", "ASSIGNED")
		}
	}
}

func TestReusedIDsGiveTheDeliveriesThatTheyWereBuiltFrom(t *testing.T) {
	t.Parallel()
	evicted := 0
	for seed := range testtier.Seeds(t, scenarios) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := inHours(int(seed % 3))
		s.AbandonAfter, s.Dimensions = 0, []model.Dimension{model.Region}
		s.RememberEndings *= 3 // longer than any scenario
		want, events := map[string]truth{}, []builtEvent(nil)
		for i := range 8 {
			id := fmt.Sprint("D-", i)
			its, last := reusedID(random, s.Lifecycle, id)
			events, want[id] = slices.Concat(events, its, its[:random.IntN(len(its))]), last // with duplicates
		}
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		if seed%2 == 0 { // delayed, with evictions
			slices.SortStableFunc(events, func(a, b builtEvent) int { return cmp.Compare(a.arrives, b.arrives) })
		} else { // in any order, as an initial load
			for i := range events {
				events[i].arrives = 5000 * hour
			}
		}

		f := newFirstStage(t, s)
		reference := referencemodel.NewUnbounded(referencemodel.Rules{Lifecycle: s.Lifecycle, Lateness: s.Lateness, MaxFuture: s.MaxFuture})
		for _, e := range events {
			record := wire(e.id, e.status, float64(e.at), "region", e.region).arriving(float64(e.arrives))
			f.produce(record)
			var d input.Decoded
			f.cfg.Decoder.Decode(record.decodable(), &d)
			reference.Add(0, referencemodel.Entry{Event: &d.Event, Timestamp: record.timestamp.UnixNano()})
		}
		f.assign()
		f.drain()

		require.Empty(t, f.reasons(), "seed %d", seed)
		rows, endings := f.deliveries(), f.endings()
		for id, is := range want {
			d, kept := rows[id]
			if !kept {
				require.NotNil(t, endings[id], "seed %d: %s has neither a row nor an ending", seed, id)
				d, _ = s.Delivery(id, endings[id], &model.CheckpointRow{StreamTime: model.None})
				evicted++
			}
			require.Equal(t, is, truthOf(s, d), "seed %d: %s differs from the delivery that was built", seed, id)
			modelled, _ := reference.Delivery(id)
			require.Equal(t, is, truthOf(s, modelled), "seed %d: %s in the reference model", seed, id)
		}
	}
	if testtier.Thorough(t) {
		require.Greater(t, evicted, 100)
	}
}

func truthOf(s *counting.Settings, d model.Delivery) truth {
	opened := slices.MinFunc(d.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.First, b.First) })
	return truth{s.Lifecycle.Name(d.Status), d.Dimensions[model.Region], opened.First, d.ClosedAt}
}
