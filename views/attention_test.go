package views_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// The scan skips rows once a page is full, which needs more deliveries than the property tests have. Times
// are whole hours, so that many tie. The deliveries that became stuck last must be found under every rule.
func TestAttentionFindsTheMostRecentlyStuckAmongMany(t *testing.T) {
	t.Parallel()
	everySecondDay := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Day()%2 == 0 })
	for seed := range testtier.Seeds(t, 12) {
		random := rand.New(rand.NewPCG(seed, 0))
		limits := &model.Limits{
			Status:    map[model.Status]time.Duration{1: 5 * time.Hour, 2: 30 * time.Hour},
			Where:     []model.ValueLimit{{Status: 1, Dimension: model.Region, Value: "b", After: 20 * time.Hour}},
			Silence:   &model.Limits{Status: map[model.Status]time.Duration{2: 25 * time.Hour, 3: 10 * time.Hour}},
			Calendars: []model.ValueCalendar{{Where: &model.DimensionValue{Dimension: model.Region, Value: "a"}, Calendar: everySecondDay}},
		}
		stuckAt := func(m modelled) int64 {
			return limits.StuckAt(m.status, &[model.NumDimensions]string{model.Region: m.region}, m.since, m.since)
		}
		m, now := newMarket(2), epoch+100*hour
		var stuck []modelled
		for i := range 800 {
			row := modelled{
				id: fmt.Sprintf("D-%06d-%d", random.IntN(1e6), i), region: someRegions[random.IntN(len(someRegions))],
				status: model.Status(random.IntN(4)), since: epoch + random.Int64N(100)*hour,
			}
			m.table.write(int32(i%2), row.change(), checkpointRowOf(m.settings, topicA, int64(i+1), epoch))
			if stuckAt(row) < now {
				stuck = append(stuck, row)
			}
		}
		slices.SortFunc(stuck, func(a, b modelled) int { return cmp.Or(cmp.Compare(stuckAt(b), stuckAt(a)), cmp.Compare(a.id, b.id)) })
		require.Greater(t, len(stuck), 300)
		var want, got []string
		for _, row := range stuck {
			want = append(want, row.id)
		}

		order := []model.ListOrder{model.ByUrgency, model.ByPriority}[seed%2]
		q := &model.LiveQuery{Promise: model.NeedsAttention, Order: order, Stuck: limits, Now: now, Limit: 1 + int(seed%12)}
		for more := true; more; more = q.After != nil {
			page, ready := indexed(m.deliveries).List(t.Context(), q)
			require.True(t, ready)
			require.EqualValues(t, len(want), page.Total)
			for _, d := range page.Deliveries {
				got = append(got, d.ID)
			}
			q.After = page.Next
		}
		require.Equal(t, want, got, "seed %d", seed)
	}
}
