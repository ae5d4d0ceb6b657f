package processors_test

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// withRejectedCopies sends every 250th record a quarter of an hour earlier too. That copy is from the future and
// is rejected, but no event is lost.
func (w *pagingWorld) withRejectedCopies() *pagingWorld {
	for i, r := range slices.Clone(w.records) {
		if i%250 == 249 {
			r.timestamp = r.timestamp.Add(-75 * time.Minute) // even a closing is rejected
			w.records = append(w.records, r)
		}
	}
	slices.SortStableFunc(w.records, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
	return w
}

// Short gaps and rejected records cause doubts without a warning, so a false one would silence pages unnoticed.
func TestACompanyWithoutALossKeepsItsSafeNotifications(t *testing.T) {
	testtier.Slow(t)
	if testing.Short() {
		t.Skip("it computes for minutes with the race detector, and shares no data between goroutines")
	}
	for _, c := range []pagingCompany{pagingMeals, pagingParcels, pagingShop, pagingSmallShop} {
		t.Run(c.name, func(t *testing.T) {
			w := newPagingWorld(c, 0, 0).withRejectedCopies()
			w.end = w.start.AddDate(0, 0, pagingJunkDay)
			m := runPaging(t, w, false)

			safe, lost := 0, 0
			for _, r := range m.written {
				if r.State == "raised" && r.Safe {
					safe++
				} else if r.State == "raised" && !r.Backdated && !slices.ContainsFunc(r.Doubts, hasVisibleCause) {
					lost++
				}
			}
			t.Logf("%d are safe, and %d are not because of a short gap or one of %d rejected events", safe, lost, m.p.counts.RejectedEvents())
			require.Greater(t, m.p.counts.RejectedEvents(), int64(10))
			require.Greater(t, safe, 90)
			require.GreaterOrEqual(t, 100*safe, 99*(safe+lost))
		})
	}
}

var timesOfGap = regexp.MustCompile(`without an event since (\S+) .* stopped at (\S+) `)

// hasVisibleCause reports whether a doubt is that of a warning, or of a long stop such as a company's first night.
func hasVisibleCause(doubt model.Warning) bool {
	times := timesOfGap.FindStringSubmatch(doubt.Detail)
	if times == nil {
		return doubt.Reason != ""
	}
	to, _ := time.Parse(time.RFC3339, times[1])
	from, _ := time.Parse(time.RFC3339, times[2])
	return to.Sub(from) > time.Hour
}
