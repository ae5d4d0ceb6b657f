package processors_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/processors/processorstest"
)

// deliveredByKim is the beginning of each story in this file and in inheritance_test.go.
func deliveredByKim() []fakeRecord {
	return []fakeRecord{
		wire("a", "CREATED", 0, "region", "osaka", "order_id", "O-1"), carriedBy("Kim", "ASSIGNED", hour), wire("a", "DELIVERED", 2*hour),
	}
}

const paidToKim = "DELIVERED 0-2 osaka O-1 Kim"

// outcomeStory is what follows deliveredByKim, and the report after twelve days, when no delivery is live any more.
type outcomeStory struct {
	profile string // "" for the default settings
	then    []fakeRecord
	want    []string
}

// require tells the story in order with evictions and restarts. It then tells what follows the closing in random orders.
func (c outcomeStory) require(t *testing.T) {
	t.Helper()
	s := reportSettings()
	s.Lifecycle = processorstest.LifecycleOf(cmp.Or(c.profile, "extends: built-in"))
	later := wire("z", "CREATED", 12*day)
	require.Equal(t, c.want, reportAfterRestarts(t, s, append(slices.Concat(deliveredByKim(), withClock(c.then)), later)...))
	random, then := rand.New(rand.NewPCG(1, 2)), slices.Clone(c.then)
	for range 12 {
		random.Shuffle(len(then), func(i, j int) { then[i], then[j] = then[j], then[i] })
		require.Equal(t, c.want, run(t, s, append(arrivingAt(12*day, slices.Concat(deliveredByKim(), then)), later)...).reportOfA())
	}
}

// withClock puts an event of another delivery before each record, so that what is due is evicted first.
func withClock(records []fakeRecord) (all []fakeRecord) {
	for _, r := range records {
		all = append(all, wire("z", "CREATED", r.timestamp.Sub(epochStart).Seconds()), r)
	}
	return all
}

func eventOfA(status string, hours float64, more ...string) fakeRecord {
	return wire("a", status, hours*hour, more...)
}

func TestAnUnlistedStatusAfterAnOutcome(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]outcomeStory{
		"a timely rating":                {then: []fakeRecord{eventOfA("RATED", 3)}, want: []string{paidToKim}},
		"a late rating":                  {then: []fakeRecord{eventOfA("RATED", 72)}, want: []string{paidToKim}},
		"a rating replaces no value":     {then: []fakeRecord{eventOfA("RATED", 3, "region", "web", courierMember, "app")}, want: []string{paidToKim}},
		"a late rating and a settlement": {then: []fakeRecord{eventOfA("RATED", 72), eventOfA("DELIVERED", 80)}, want: []string{paidToKim}},
		"a timely rating and a reused ID": {
			then: []fakeRecord{eventOfA("RATED", 3), eventOfA("CREATED", 72), eventOfA("DELIVERED", 74, courierMember, "Lee")},
			want: []string{paidToKim, "DELIVERED 72-74 Lee"},
		},
		"a payment opens the next delivery": {
			then: []fakeRecord{eventOfA("PAID", 70, "region", "kobe"), eventOfA("CREATED", 72), eventOfA("DELIVERED", 74)},
			want: []string{paidToKim, "DELIVERED 70-74 kobe"},
		},
		"a dispute and a redelivery are one delivery": {
			then: []fakeRecord{eventOfA("DISPUTED", 20), eventOfA("DELIVERING", 30), eventOfA("DELIVERED", 31)}, want: []string{"DELIVERED 0-31 osaka O-1 Kim"},
		},
		"the courier of an unlisted status counts once a listed one follows": {
			then: []fakeRecord{eventOfA("RESCHEDULED", 5, courierMember, "Lee", "region", "kobe"), eventOfA("DELIVERING", 6), eventOfA("DELIVERED", 7)},
			want: []string{"DELIVERED 0-7 kobe O-1 Lee"},
		},
		"another outcome follows": {then: []fakeRecord{eventOfA("DISPUTED", 20), eventOfA("CANCELLED", 40)}, want: []string{"CANCELLED 0-40 osaka O-1 Kim"}},
		"after a final status, the first status opens the next delivery": {
			profile: "final: [DELIVERED]", then: []fakeRecord{eventOfA("PAID", 70), eventOfA("CREATED", 72), eventOfA("DELIVERED", 74)},
			want: []string{paidToKim, "DELIVERED 72-74"},
		},

		// The events cannot tell these from a rating.
		"an open dispute is not live": {then: []fakeRecord{eventOfA("DISPUTED", 20)}, want: []string{paidToKim}},
		"an unlisted redelivery keeps the first time and courier": {
			then: []fakeRecord{eventOfA("REDELIVERING", 5, courierMember, "Lee"), eventOfA("DELIVERED", 6)}, want: []string{paidToKim},
		},
		"a reused ID with only unlisted live statuses is a repeat": {
			then: []fakeRecord{eventOfA("NEW", 72, "region", "kobe"), eventOfA("DELIVERED", 74)}, want: []string{paidToKim},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.require(t)
		})
	}
}

func TestAnUnlistedStatusReopensAnAbandonedDelivery(t *testing.T) {
	t.Parallel()
	f := run(t, reportSettings(), eventOfA("CREATED", 0), wire("z", "CREATED", 8*day), eventOfA("AT_CUSTOMS", 9*24))

	require.Equal(t, "UNKNOWN", f.statuses()["a"])
	require.Empty(t, f.reportOfA())
}

// The status that has reopened the delivery arrives last.
func TestAnUnlistedStatusKeepsItsNameWhileItIsOverruled(t *testing.T) {
	t.Parallel()
	for _, now := range []float64{5 * hour, 3 * day} { // before and after the eviction
		f := run(t, reportSettings(), append(deliveredByKim(), eventOfA("AT_CUSTOMS", 4), wire("z", "CREATED", now))...)

		f.produceWithRestarts(now, eventOfA("RETURNING", 3))

		require.Equal(t, "AT_CUSTOMS", f.deliveries()["a"].RawStatus)
	}
}

func TestARatingFollowsTheClosingByItsSequence(t *testing.T) {
	t.Parallel()
	s := reportSettings()
	s.OrderBy = counting.BySequence
	for _, records := range permutations([]fakeRecord{eventOfA("CREATED", 0).sequenced(1), eventOfA("DELIVERED", 2).sequenced(2), eventOfA("RATED", 1).sequenced(3)}) {
		require.Equal(t, []string{"DELIVERED 0-2"}, run(t, s, arrivingAt(3*hour, records)...).reportOfA())
	}
}

func TestAnEventAfterAFinalStatusReplacesNoValue(t *testing.T) {
	t.Parallel()
	const final = "final: [DELIVERED, RETURNED]"
	for name, c := range map[string]outcomeStory{
		"a depot's scan":         {final, []fakeRecord{eventOfA("DELIVERING", 3, "region", "depot", courierMember, "depot")}, []string{paidToKim}},
		"an outcome that is not": {final, []fakeRecord{eventOfA("FAILED", 3, courierMember, "Lee")}, []string{paidToKim}},
		"an earlier event does":  {final, []fakeRecord{eventOfA("PICKED_UP", 1.5, courierMember, "Lee")}, []string{"DELIVERED 0-2 osaka O-1 Lee"}},
		"the courier of a return between two final statuses": {
			final, []fakeRecord{eventOfA("RETURNING", 3, courierMember, "Lee"), eventOfA("RETURNED", 4)}, []string{"RETURNED 0-4 osaka O-1 Kim"},
		},
		"the next delivery has its courier, however late its first event is": {
			final,
			[]fakeRecord{
				eventOfA("CREATED", 72), eventOfA("ASSIGNED", 73, courierMember, "Park"),
				eventOfA("PICKED_UP", 74, courierMember, "Lee"), eventOfA("DELIVERED", 75),
			},
			[]string{paidToKim, "DELIVERED 72-75 Lee"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.require(t)
		})
	}
}

// A row drops the repeats of a long history. Their values must not count because nothing says any more that they are overruled.
func TestManyOverruledEventsReplaceNoCourier(t *testing.T) {
	t.Parallel()
	records := deliveredByKim()
	for i := range 100 {
		records = append(records, eventOfA("REMINDED", 3+float64(i)/10, courierMember, "app"), eventOfA("DELIVERED", 2))
	}

	f := run(t, reportSettings(), records...)

	require.Equal(t, []string{paidToKim}, f.reportOfA())
	require.Less(t, len(f.table["a"]), 4000, "bytes of the row")
}

// The events cannot tell a stray scan from a withdrawn closing, so only a protection decides.
func TestAListedScanLongAfterASuccess(t *testing.T) {
	t.Parallel()
	const protected = "protect: {DELIVERED: 720h}"
	for name, c := range map[string]outcomeStory{
		"reopens the parcel":         {then: []fakeRecord{eventOfA("DELIVERING", 10)}, want: []string{"ABANDONED 0-178 osaka O-1 Kim"}},
		"or starts another delivery": {then: []fakeRecord{eventOfA("DELIVERING", 72)}, want: []string{paidToKim, "ABANDONED 72-240"}},
		"unless it is protected":     {protected, []fakeRecord{eventOfA("DELIVERING", 10), eventOfA("DELIVERING", 72)}, []string{paidToKim}},
		"which lets an ID be reused": {protected, []fakeRecord{eventOfA("CREATED", 72), eventOfA("DELIVERED", 74)}, []string{paidToKim, "DELIVERED 72-74"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.require(t)
		})
	}
}

// A feed that has only the day of its events is ordered by sequence, so two scans can have one time and one status.
func TestASequenceTellsAScanBeforeAFinalStatusFromOneAfterIt(t *testing.T) {
	t.Parallel()
	s := reportSettings()
	s.Lifecycle, s.OrderBy = processorstest.LifecycleOf("final: [DELIVERED]"), counting.BySequence

	got := reportAfterRestarts(t, s,
		eventOfA("PICKED_UP", 0, "sequence", "1", "region", "osaka", courierMember, "Kim"), eventOfA("DELIVERED", 0, "sequence", "2"),
		eventOfA("PICKED_UP", 0, "sequence", "3", "region", "depot", courierMember, "Lee"), wire("z", "CREATED", 12*day, "sequence", "1"))

	require.Equal(t, []string{"DELIVERED 0-0 osaka Kim"}, got)
}

func TestALateClosingThatPrecedesAReturnByItsSequenceOverrulesNothing(t *testing.T) {
	t.Parallel()
	got := run(t, reportSettings(), arrivingAt(3*day, []fakeRecord{
		eventOfA("RETURNING", 0, "sequence", "4"), eventOfA("AT_CUSTOMS", 2*day, "sequence", "7"), eventOfA("CANCELLED", 0, "sequence", "3"),
	})...).reportOfA()

	require.Empty(t, got, "the parcel is still on its way back")
}

func TestADeleteThatARemovalHasHiddenLeavesTheCourierToItsDelivery(t *testing.T) {
	t.Parallel()
	got := run(t, reportSettings(), arrivingAt(6*day, []fakeRecord{
		deleted("", "key", 5*hour), deleted("CANCELLED", "complete", 37*hour), eventOfA("DELIVERED", 120, courierMember, "Kim"),
		eventOfA("DELIVERING", 0, courierMember, "Lee"), eventOfA("DELIVERING", 7),
	})...).reportOfA()

	require.Equal(t, []string{"CANCELLED 0-37 Lee", "DELIVERED 120-120 Kim"}, got)
}
