package processorstest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// Start is second 0 of generated inputs.
var Start = time.Date(2026, time.November, 30, 1, 0, 0, 0, time.UTC)

// Record is one record to produce.
type Record struct {
	Key       string
	Value     []byte
	Timestamp time.Time // zero: when it is produced
}

// String shows the record on one line.
func (r Record) String() string {
	return fmt.Sprintf("%s %s %s", r.Timestamp.UTC().Format("15:04:05"), r.Key, r.Value)
}

// GoString formats a generated record in failure reports.
func (r Record) GoString() string { return r.String() }

// Rules generates settings under which deliveries are closed, abandoned and evicted within seconds,
// with both event orders, and with and without dimensions, final statuses and endings.
func Rules() *rapid.Generator[referencemodel.Rules] {
	seconds := func(from, to int) *rapid.Generator[time.Duration] {
		return rapid.Map(rapid.IntRange(from, to), func(n int) time.Duration { return time.Duration(n) * time.Second })
	}
	lifecycles := Lifecycles()
	return rapid.Custom(func(t *rapid.T) referencemodel.Rules {
		rules := referencemodel.Rules{
			Lifecycle:    rapid.SampledFrom(lifecycles).Draw(t, "lifecycle"),
			BySequence:   rapid.IntRange(0, 3).Draw(t, "by sequence") == 3,
			Lateness:     seconds(1, 20).Draw(t, "lateness"),
			AbandonAfter: rapid.OneOf(rapid.Just(time.Duration(0)), seconds(1, 40)).Draw(t, "abandon after"),
			MaxFuture:    seconds(0, 5).Draw(t, "max future"),
			TerminalSkew: rapid.OneOf(rapid.Just(time.Duration(0)), seconds(1, 3)).Draw(t, "terminal skew"),
			Dimensions: rapid.SampledFrom([][]model.Dimension{
				nil, {model.Region}, {model.Region, model.Service},
			}).Draw(t, "dimensions"),
			RememberEndings: rapid.OneOf(rapid.Just(24*time.Hour), seconds(0, 150)).Draw(t, "remember endings"),
		}
		rules.KeepClosed = min(rules.RememberEndings, rapid.OneOf(rapid.Just(time.Duration(0)), seconds(1, 60)).Draw(t, "keep closed"))
		return rules
	})
}

// Lifecycles returns the built-in lifecycle with no, one and two final statuses, and with protections of some seconds.
func Lifecycles() []*model.Lifecycle {
	all := []*model.Lifecycle{model.BuiltinLifecycle()}
	for _, settings := range []string{
		"final: [DELIVERED]", "final: [DELIVERED, CANCELLED]", "protect: {DELIVERED: 3s}", "protect: {DELIVERED: 8s}\nfinal: [CANCELLED]",
	} {
		all = append(all, LifecycleOf(settings))
	}
	return all
}

// LifecycleOf returns the built-in lifecycle with some settings of a profile. It panics if they are invalid.
func LifecycleOf(settings string) *model.Lifecycle {
	p, err := input.ParseProfile([]byte("name: p\n" + settings))
	if err != nil {
		panic(err)
	}
	return p.Lifecycle()
}

// traits are the independently generated parts of one record. Parts that depend on earlier records
// are derived afterwards, so that omitting any record leaves a valid input and failures can shrink.
type traits struct {
	kind     int // of record: see record
	step     int // seconds since the record before
	age      int // seconds from event time to record timestamp
	id       int
	status   string
	sequence int64
	region   string
	service  string
	event    string
	back     int // distance to the record that is repeated
}

const (
	nothing = iota // no record: an irrelevant one shrinks to this
	anEvent
	aRepeat
	aTombstone
	garbage
)

// anyTraits draws the traits of one record. Low values are the plain ones.
func anyTraits() *rapid.Generator[traits] {
	kinds := []int{nothing, anEvent, anEvent, anEvent, anEvent, anEvent, anEvent, anEvent, aRepeat, aRepeat, aTombstone, garbage}
	steps := []int{0, 0, 1, 1, 2, 3, 8, 25, 120}                // the last ones are jumps in stream time
	ages := []int{0, 0, 0, 1, 2, 5, 15, 40, 100, -2, -7, -3603} // the last is about the limit for a closing
	statuses := []string{
		"CREATED", "CREATED", "ASSIGNED", "PICKED_UP", "IN_TRANSIT", "RETURNING",
		"DELIVERED", "DELIVERED", "CANCELLED", "HUB_SCANNED", "SORTING", "ABANDONED",
	}
	return rapid.Custom(func(t *rapid.T) traits {
		return traits{
			kind:     rapid.SampledFrom(kinds).Draw(t, "kind"),
			step:     rapid.SampledFrom(steps).Draw(t, "step"),
			age:      rapid.SampledFrom(ages).Draw(t, "age"),
			id:       rapid.IntRange(0, 4).Draw(t, "delivery"),
			status:   rapid.SampledFrom(statuses).Draw(t, "status"),
			sequence: rapid.SampledFrom([]int64{0, 1, 2, 3, -1}).Draw(t, "sequence"),
			region:   rapid.SampledFrom([]string{"", "seoul", "busan"}).Draw(t, "region"),
			service:  rapid.SampledFrom([]string{"", "courier-a"}).Draw(t, "service"),
			event:    rapid.SampledFrom([]string{"", "x", "y"}).Draw(t, "event"),
			back:     rapid.IntRange(0, 9).Draw(t, "back"),
		}
	})
}

// Records generates up to n records of one partition in log order: events of a few deliveries at a
// few times, with and without sequences, plus duplicates and invalid records. Time advances in
// steps, some long enough to expire everything.
func Records(n int) *rapid.Generator[[]Record] {
	return rapid.Custom(func(t *rapid.T) []Record {
		// Left to itself, rapid draws short lists, in which little happens.
		minRecords := rapid.SampledFrom([]int{0, n / 8, n / 4, n / 2, n / 2}).Draw(t, "min records")
		all := rapid.SliceOfN(anyTraits(), minRecords, n).Draw(t, "records")
		var records []Record
		now := Start
		for _, tr := range all {
			if tr.kind == nothing {
				continue
			}
			now = now.Add(time.Duration(tr.step) * time.Second)
			records = append(records, tr.record(records, now))
		}
		return records
	})
}

func (tr *traits) record(before []Record, now time.Time) Record {
	key := fmt.Sprintf("d%d", tr.id)
	switch {
	case tr.kind == aRepeat && len(before) > 0:
		again := before[max(0, len(before)-1-tr.back)]
		again.Timestamp = now
		return again
	case tr.kind == aTombstone:
		return Record{Key: key, Timestamp: now}
	case tr.kind == garbage:
		return Record{Key: key, Value: []byte(`{"delivery_id":`), Timestamp: now}
	}
	return Record{Key: key, Value: simulator.Encode(tr.toEvent(key, now), model.BuiltinLifecycle()), Timestamp: now}
}

func (tr *traits) toEvent(id string, now time.Time) *model.Event {
	e := &model.Event{
		DeliveryID: id,
		EventID:    tr.event,
		RawStatus:  tr.status, // as sent; the decoder resolves it
		OccurredAt: now.Add(-time.Duration(tr.age) * time.Second).UnixNano(),
		Sequence:   tr.sequence,
		Sequenced:  tr.sequence >= 0,
	}
	e.Dimensions[model.Region], e.Dimensions[model.Service] = tr.region, tr.service
	return e
}

// Describe lists records for a failure report, one per line.
func Describe(records []Record) string {
	var s strings.Builder
	for i, r := range records {
		fmt.Fprintf(&s, "%3d %s\n", i, r)
	}
	return s.String()
}

// Market simulates n records with every kind of defect, over one hour and with six events per
// delivery. Record timestamps follow the event times, so short windows close, abandon and evict
// deliveries.
func Market(t testing.TB, seed uint64, n int) []Record {
	t.Helper()
	m, err := simulator.New(simulator.Options{
		Events: n, Deliveries: max(1, n/6), Seed: seed, End: Start.Add(time.Hour), FirstNumber: int(seed) * 100_000,
		Duplicates: 0.1, OutOfOrder: 0.1, Late: 0.02, Malformed: 0.02, UnknownStatus: 0.02,
	})
	require.NoError(t, err)
	records := make([]Record, 0, n)
	at := Start
	for r, ok := m.Next(); ok; r, ok = m.Next() {
		if r.Kind == simulator.InOrder {
			at = time.Unix(0, max(at.UnixNano(), r.Event.OccurredAt))
		}
		records = append(records, Record{Key: r.Key, Value: r.Value, Timestamp: at})
	}
	require.Len(t, records, n, "records of market %d", seed)
	return records
}
