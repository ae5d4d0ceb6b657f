package companytest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
	"deliverystat/processors/processorstest/companytest"
)

// The history includes the change to daylight saving time in Sydney.
var wednesday = time.Date(2026, time.October, 7, 10, 0, 0, 0, time.UTC)

func TestTheTopicOfAHealthyCompanyAgreesWithItsDatabase(t *testing.T) {
	for _, c := range []*companytest.Company{companytest.Meals(), companytest.Parcels()} {
		o := companytest.Options{End: wednesday, Days: 7, PerDay: 50, Repeated: 0.1}
		w := c.Simulate(o)
		require.Equal(t, w.History(), c.Simulate(o).History())
		database := w.Database(wednesday.Add(-time.Second))
		require.NotEmpty(t, database.Live())
		require.Equal(t, database, w.Published(w.History()))

		profile, err := input.ParseProfile([]byte(c.Profile()))
		require.NoError(t, err)
		decoder, err := profile.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		for _, r := range w.History() {
			var out input.Decoded
			decoder.Decode(&input.Record{Key: r.Key, Value: r.Value}, &out)
			require.Equal(t, r.Status, profile.Lifecycle().Name(out.Event.Status), out.Detail)
			require.Equal(t, r.At.UnixNano(), out.Event.OccurredAt)
			require.Equal(t, r.Delivery.PromisedBy.UnixNano(), out.Event.PromisedBy)
			require.Equal(t, r.Delivery.Region, out.Event.Dimensions[model.Region])
			require.NotContains(t, c.DaysOff, r.At.Weekday())
			require.NotContains(t, []int{1, 2, 3, 4, 5}, r.At.Hour())
		}
	}
}

func TestFaultsHaveTheirShares(t *testing.T) {
	w := companytest.Meals().Simulate(companytest.Options{
		End: wednesday, Days: 2, PerDay: 1000, Late: 0.1, Repeated: 0.2, Lost: 0.05, Touched: 0.3, Forgotten: 0.1,
	})
	later := wednesday.AddDate(0, 0, 7)
	records := w.Records(w.Start(), later)
	sent := map[companytest.Event]bool{}
	late := 0
	for _, r := range records {
		if !sent[r.Event] && r.Timestamp.Sub(r.At) > time.Second {
			late++
		}
		sent[r.Event] = true
	}
	require.InEpsilon(t, len(sent)/10, late, 0.15)
	require.InEpsilon(t, len(sent)/5, len(records)-len(sent), 0.15)
	require.InEpsilon(t, len(sent)/19, len(w.LostEvents), 0.15)

	database := w.Database(later)
	require.InEpsilon(t, len(database)/10, len(database.Live()), 0.15)
	require.Greater(t, len(w.Published(records).Live()), len(database.Live()), "closings were lost")
	touched := database.Where(func(r companytest.Row) bool { return r.UpdatedAt.After(r.Since) })
	require.InEpsilon(t, len(database)*15/100, len(touched), 0.2, "half are touched after their last step")
	require.Equal(t, 1+len(touched), strings.Count(w.CSV(touched), "\n"))
}
