package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/terminal"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestANightlyRunKeepsDeliveriesLiveUntilTheNext(t *testing.T) {
	// The value is how long after a run the next one may be.
	for abandonAfter, next := range map[int64]int64{7 * day: 30 * hour, 2 * day: 30 * hour, 36 * hour: 30 * hour, 27 * hour: 26 * hour, day: 23 * hour, 12 * hour: 11 * hour} {
		testtier.Check(t, func(t *rapid.T) {
			p := emptyShop(t, epoch+7*day)
			p.settings.AbandonAfter = time.Duration(abandonAfter)
			var rows []model.Event
			for i, silent := range []int64{abandonAfter - hour/2, abandonAfter - 10*hour, rapid.Int64Range(0, abandonAfter).Draw(t, "silence"), 0} {
				rows = append(rows, model.Event{DeliveryID: fmt.Sprint("D-", i), Status: 1, OccurredAt: p.now - silent})
				p.publish(t, new(rows[i]))
			}
			for range 3 {
				x := &export{at: p.now}
				for _, e := range rows {
					x.add(e)
				}
				x.add(model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now})
				report, _ := p.reconcile(t, x)
				if next < day {
					require.Contains(t, report.Notes, fmt.Sprintf("--repair and --apply keep silent deliveries live for only %v: run the command that often, or raise --abandon-after", time.Duration(next)))
				}
				sent := len(p.published)
				p.reconcile(t, x)
				require.Len(t, p.published, sent, "a second run publishes nothing")

				p.now += next
				p.publish(t, &model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now})
				for _, e := range rows {
					require.Equal(t, "CREATED", p.liveStatus(e.DeliveryID), "%s with --abandon-after=%v", e.DeliveryID, p.settings.AbandonAfter)
				}
			}
		})
	}
}

// The period is that of "reference/corrections.md#deliveries-without-recent-events".
func TestOneRunKeepsASilentDeliveryLiveForSixDays(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+40*day)
		x := &export{at: p.now}
		x.add(model.Event{DeliveryID: "silent", Status: 1, OccurredAt: p.now - rapid.Int64Range(6*day, 30*day).Draw(t, "silence")})
		x.add(model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now})
		p.reconcile(t, x)
		statusAfter := func(period int64) string {
			p.now = x.at + period
			p.publish(t, &model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now})
			return p.liveStatus("silent")
		}

		require.Equal(t, "CREATED", statusAfter(6*day-hour))
		require.Empty(t, statusAfter(6*day+hour))
	})
}

func TestOnlyARunThatKeepsADeliveryLiveSaysForHowLong(t *testing.T) {
	const period = "silent deliveries stay live for at least 30h0m0s after the export; without an event, they are abandoned later\n"
	for name, test := range map[string]struct {
		change    func(*comparer)
		corrected bool
		want      string
	}{
		"--apply":           {func(*comparer) {}, true, period},
		"a failed revival":  {func(*comparer) {}, false, ""},
		"--repair":          {func(c *comparer) { c.repairs = true }, true, period},
		"--abandon-after=0": {func(c *comparer) { c.settings.AbandonAfter = 0 }, true, ""},
	} {
		c := emptyShop(t, epoch+40*day).comparer(&export{at: epoch + 40*day})
		test.change(c)
		report := c.report(model.Position{})
		report.Applied, report.Differences = true, []Difference{{Cause: causeAbandoned, Corrected: test.corrected}}
		var printed strings.Builder

		report.printCorrections(terminal.NewPrinter(&printed))

		require.Equal(t, test.want, printed.String(), name)
	}
}
