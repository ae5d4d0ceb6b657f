package report

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/processors/processorstest"
)

func december(by Field) *Query {
	return &Query{Period: Month(day(1), time.UTC), By: by, Failed: []string{"FAILED"}, Settings: counting.DefaultSettings()}
}

// day returns a midnight of December 2026.
func day(n int) time.Time { return time.Date(2026, time.December, n, 0, 0, 0, 0, time.UTC) }

func valueOf(t testing.TB, s codecs.Summary) []byte {
	t.Helper()
	value, err := codecs.SummaryCodec{}.Encode(s)
	require.NoError(t, err)
	return value
}

func TestWhatOneSummaryAddsToTheFigures(t *testing.T) {
	early, late := new(-1.0), new(1.0)
	stay := func(status string, first int) []codecs.Stay {
		return []codecs.Stay{{Status: status, First: day(first)}}
	}
	for name, c := range map[string]struct {
		summary codecs.Summary
		want    Figures
	}{
		"exactly at the promise": {
			codecs.Summary{Outcome: "DELIVERED", ArrivedAt: day(5), FirstPromisedBy: day(5), PromisedBy: day(5), DelaySeconds: new(0.0)},
			Figures{Arrived: 1, OnTime: 1, OnTimeByLatest: 1, Attempted: 1, FirstAttempt: 1},
		},
		"rebooked for later": {
			codecs.Summary{Outcome: "DELIVERED", ArrivedAt: day(5), FirstPromisedBy: day(4), PromisedBy: day(6), DelaySeconds: late},
			Figures{Arrived: 1, Late: 1, OnTimeByLatest: 1, Attempted: 1, FirstAttempt: 1},
		},
		"rebooked for earlier": {
			codecs.Summary{Outcome: "DELIVERED", ArrivedAt: day(5), FirstPromisedBy: day(6), PromisedBy: day(4), DelaySeconds: early},
			Figures{Arrived: 1, OnTime: 1, Attempted: 1, FirstAttempt: 1},
		},
		"at a guessed time": {
			codecs.Summary{Outcome: "DELIVERED", ArrivedAt: day(5), FirstPromisedBy: day(6), PromisedBy: day(6)},
			Figures{Arrived: 1, Attempted: 1, FirstAttempt: 1},
		},
		"at the second attempt": {
			codecs.Summary{Outcome: "DELIVERED", ArrivedAt: day(5), Timeline: stay("FAILED", 4)}, Figures{Arrived: 1, Attempted: 1},
		},
		"returned from a locker, with a failure on the way back": {
			codecs.Summary{Outcome: "RETURNED", ArrivedAt: day(5), Timeline: stay("FAILED", 6)}, Figures{Arrived: 1, Attempted: 1, FirstAttempt: 1},
		},
		"failed":                   {codecs.Summary{Outcome: "FAILED", DelaySeconds: early, Timeline: stay("FAILED", 9)}, Figures{Attempted: 1}},
		"cancelled":                {codecs.Summary{Outcome: "CANCELLED", DelaySeconds: early}, Figures{}},
		"delivered to its sender":  {codecs.Summary{Outcome: "DELIVERED", Timeline: stay("RETURNING", 4)}, Figures{}},
		"from an earlier release":  {codecs.Summary{Outcome: "DELIVERED"}, Figures{Arrived: 1, Attempted: 1, FirstAttempt: 1}},
		"with an unlisted outcome": {codecs.Summary{Outcome: "SHREDDED"}, Figures{}},
	} {
		r := newReading(december(""))
		c.summary.DeliveryID, c.summary.ClosedAt = "D-1", day(9)
		require.NoError(t, r.add(valueOf(t, c.summary)))

		got := r.result().Total

		require.EqualValues(t, 1, got.Closed[c.summary.Outcome], name)
		got.Closed, c.want.Deliveries = nil, 1
		require.Equal(t, c.want, got, name)
	}
}

func TestPropertyTheSummariesThatCountAreThoseOfTheManual(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		q := december("region")
		f, want := newFold(q), map[string]int64{}
		for id := range 20 {
			var summaries []codecs.Summary
			for i := range rapid.IntRange(1, 6).Draw(t, "summaries") {
				opened := rapid.IntRange(26, 33).Draw(t, "opened")
				s := codecs.Summary{DeliveryID: fmt.Sprint(id), Outcome: model.ReopenedName, OpenedAt: day(opened), Region: fmt.Sprint(id, "/", i)}
				if rapid.IntRange(0, 3).Draw(t, "kind") > 0 {
					s.Outcome, s.ClosedAt = "DELIVERED", day(opened+rapid.IntRange(0, 1).Draw(t, "days"))
				}
				summaries = append(summaries, s)
				f.add(&s)
			}
			for _, s := range processorstest.Standing(summaries, q.Settings.Lateness) {
				if s.ClosedAt.Month() == time.December {
					want[s.Region]++
				}
			}
		}

		got := map[string]int64{}
		for value, g := range f.groups {
			got[value] = g.Deliveries
		}
		require.Equal(t, want, got)
		require.EqualValues(t, len(want), f.total.Deliveries)
	})
}

func TestOverTenThousandGroupsAreRefused(t *testing.T) {
	r := newReading(december("attr.tracking"))
	add := func(id, value int) error {
		return r.add(valueOf(t, codecs.Summary{
			DeliveryID: fmt.Sprint(id), Outcome: "DELIVERED", OpenedAt: day(1), ClosedAt: day(2), Attributes: map[string]string{"tracking": fmt.Sprint(value)},
		}))
	}
	for n := range 10_000 {
		require.NoError(t, add(n, n))
	}
	require.NoError(t, add(0, -1), "a replaced value is no group")

	err := add(10_000, 10_000)

	require.ErrorContains(t, err, "attr.tracking has over 10,000 values")
	require.Equal(t, exit.Usage, exit.Code(err))
}

func TestTheNamesOfLiveAndFinalStatusesDecideOnFailedAttempts(t *testing.T) {
	l := model.LifecycleOf([]model.StatusInfo{
		{Name: "CREATED"},
		{Name: "ATTEMPT_FAILED"},
		{Name: "RETURN_FAILED"},
		{Name: "DELIVERED", Terminal: true},
		{Name: "NOBODY_THERE", Terminal: true, FailedAttempt: true},
		{Name: "PAYMENT_FAILED", Terminal: true}, // the profile does not list it
		{Name: "UNDELIVERABLE", Terminal: true, Final: true},
	})

	require.Equal(t, []string{"ATTEMPT_FAILED", "NOBODY_THERE", "UNDELIVERABLE"}, FailedAttempts(l))
}

func TestAFailedAttemptAtTheTimeOfTheArrivalIsNoEarlierOne(t *testing.T) {
	r := newReading(december(""))
	require.NoError(t, r.add(valueOf(t, codecs.Summary{
		DeliveryID: "D-1", Outcome: "DELIVERED", ArrivedAt: day(5), ClosedAt: day(5), Timeline: []codecs.Stay{{Status: "FAILED", First: day(5)}},
	})))

	require.EqualValues(t, 1, r.result().Total.FirstAttempt)
}

func TestTheLargestGroupsComeFirstButDaysAreInTheirOrder(t *testing.T) {
	for by, want := range map[Field][]string{"store_id": {"south", "north"}, Day: {"2026-12-01", "2026-12-02"}} {
		r := newReading(december(by))
		for i, store := range []string{"north", "south", "south"} {
			s := codecs.Summary{DeliveryID: fmt.Sprint(i), Outcome: "DELIVERED", ClosedAt: day(min(i+1, 2)), StoreID: store, Region: "jeju"}
			require.NoError(t, r.add(valueOf(t, s)))
		}

		var got []string
		for _, g := range r.result().Groups {
			got = append(got, g.Value)
		}
		require.Equal(t, want, got)
	}
}
