package processors_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

func TestALossOf15MinutesMakesNoFalseNotificationSafe(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for seed := range uint64(3) {
		w := newPagingWorld(pagingMeals, seed, 0)
		loss := w.start.Add(13*time.Hour + time.Duration(seed*47)*time.Minute)
		w.records = slices.DeleteFunc(w.records, func(r fakeRecord) bool {
			return !r.timestamp.Before(loss) && r.timestamp.Before(loss.Add(15*time.Minute))
		})
		w.end = loss.Add(3 * time.Hour)

		run := runPaging(t, w, false)

		outcomes := map[string]int{}
		for _, d := range run.Deliveries {
			for _, r := range run.written {
				if r.State == "raised" && r.DeliveryID == d.ID {
					outcomes[fmt.Sprintf("true: %t, safe: %t", slices.ContainsFunc(w.conditionsOf(d), r.reports), r.Safe)]++
				}
			}
		}
		require.Zero(t, outcomes["true: false, safe: true"], outcomes)
		require.Positive(t, outcomes["true: false, safe: false"], outcomes)
		require.Positive(t, outcomes["true: true, safe: true"], outcomes)
	}
}
