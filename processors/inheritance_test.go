package processors_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAReturnThatStartsANewDeliveryInherits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]outcomeStory{
		"the region and the order ID, and no courier": {
			then: []fakeRecord{eventOfA("RETURNING", 72), eventOfA("RETURNED", 80)}, want: []string{paidToKim, "RETURNED 72-80 osaka O-1"},
		},
		"also if its closing is lost": {then: []fakeRecord{eventOfA("RETURNING", 72)}, want: []string{paidToKim, "ABANDONED 72-240 osaka O-1"}},
		"also if it begins with a pickup": {
			then: []fakeRecord{eventOfA("ASSIGNED", 70, courierMember, "Lee"), eventOfA("RETURNED", 80)}, want: []string{paidToKim, "RETURNED 70-80 osaka O-1 Lee"},
		},
		"only what it lacks": {then: []fakeRecord{eventOfA("RETURNED", 72, "region", "kobe")}, want: []string{paidToKim, "RETURNED 72-72 kobe O-1"}},
		"only from the previous delivery": {
			then: []fakeRecord{eventOfA("CREATED", 48), eventOfA("DELIVERED", 50), eventOfA("RETURNED", 100)}, want: []string{paidToKim, "DELIVERED 48-50", "RETURNED 100-100"},
		},
		"not with the first status": {then: []fakeRecord{eventOfA("CREATED", 72), eventOfA("RETURNED", 80)}, want: []string{paidToKim, "RETURNED 72-80"}},
		"not without a return":      {then: []fakeRecord{eventOfA("ASSIGNED", 72), eventOfA("DELIVERED", 80)}, want: []string{paidToKim, "DELIVERED 72-80"}},

		// The events cannot tell this from the return of the first delivery.
		"and so does a reused ID that lacks its first status": {
			then: []fakeRecord{eventOfA("ASSIGNED", 72), eventOfA("DELIVERING", 73), eventOfA("RETURNED", 80)}, want: []string{paidToKim, "RETURNED 72-80 osaka O-1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.require(t)
		})
	}
}

func TestAReturnInheritsNoPromise(t *testing.T) {
	t.Parallel()
	f := run(t, reportSettings(), eventOfA("DELIVERED", 0, "region", "osaka", "promised_by", epochStart.Format("2006-01-02T15:04:05Z")), eventOfA("RETURNING", 72))

	require.Equal(t, `RETURNING in "osaka" from 72`, f.describe())
	require.Zero(t, f.deliveries()["a"].PromisedBy)
}

// The row forgets the first delivery, because it keeps only 64 events.
func TestAReturnWithManyScansKeepsItsRegionAndTheEarlierSummary(t *testing.T) {
	t.Parallel()
	records := deliveredByKim()
	for i := range 70 {
		records = append(records, eventOfA("RETURNING", 72+float64(i)/10))
	}

	report := reportAfterRestarts(t, reportSettings(), append(records, eventOfA("RETURNED", 80), deliveredByKim()[0])...)

	require.Equal(t, []string{paidToKim, "RETURNED 72-80 osaka O-1"}, report)
}

func TestAReturnKeepsItsRegionWhenThePreviousDeliveryExpires(t *testing.T) {
	t.Parallel()
	later := []fakeRecord{eventOfA("RETURNED", 20*24), wire("z", "CREATED", 35*day), wire("z", "CREATED", 37*day)}

	f := run(t, reportSettings(), slices.Concat(deliveredByKim(), later)...)
	f.produceWithRestarts(39*day, wire("z", "CREATED", 39*day), wire("z", "CREATED", 39*day+1))
	require.NotContains(t, string(f.side["a"]), "Kim", "the first delivery has expired")
	f.produceWithRestarts(39*day+1, eventOfA("RETURNING", 20*24-1))

	require.Equal(t, []string{paidToKim, "RETURNED 479-480 osaka O-1"}, f.reportOfA())
}
