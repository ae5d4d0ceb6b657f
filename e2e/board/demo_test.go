//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
	"deliverystat/processors/processorstest/companytest"
)

func TestTheBoardOfTheDemoShowsACompanysTopic(t *testing.T) {
	t.Parallel()
	for _, name := range scenario.Companies {
		t.Run(name, func(t *testing.T) {
			c := scenario.NewCompany(harness.NewDeployment(t), name)
			c.Publish(c.World.History())

			demo := c.StartDemo()
			if len(c.World.DaysOff) > 0 { // as the demo advises: on a Saturday, the topic has no earlier weekend
				days := fmt.Sprintf(`{"days":["Mon-Fri"],"zone":%q}`, c.World.Zone)
				code, body := harness.RequestAs(t, demo, "kim", http.MethodPut, "/v1/rules/working-days", days)
				require.Equal(t, http.StatusOK, code, body)
			}
			page := openBoard(t, demo, "?lang=en")

			live := len(c.World.Published(c.World.History()).Live())
			waitValue(t, page, `document.getElementById("total").textContent.replace(",", "")`, strconv.Itoa(live))
			if warnsOfShortTopic(t, demo) {
				require.True(t, includesDayOff(c.World), "four working days are enough for whole deliveries")
				waitText(t, page, "meanings", "Older deliveries are missing")
				waitValue(t, page, texts("#state, #meanings li + li"), "May be wrong") // for no second reason
			} else {
				waitValue(t, page, texts("#state, #meanings li"), "Current")
			}
			require.NoError(t, page.Screenshot("demo-"+name))
			require.Empty(t, page.Problems())
		})
	}
}

// warnsOfShortTopic reports whether the demo has printed that warning. Parcels rest for almost three days over a
// weekend, so a topic of four days is too short from Sunday to Wednesday.
func warnsOfShortTopic(t *testing.T, demo *replica.Replica) bool {
	t.Helper()
	output, err := os.ReadFile(demo.LogFile())
	require.NoError(t, err)
	return strings.Contains(string(output), "is too short for whole deliveries")
}

// includesDayOff reports whether the period of the company's topic touches a day off.
func includesDayOff(w *companytest.World) bool {
	for day := range w.Options.Days + 1 {
		if slices.Contains(w.DaysOff, w.Start().AddDate(0, 0, day).Weekday()) {
			return true
		}
	}
	return false
}

// It does not run in parallel, because a million records keep two cores busy.
func TestTheBoardOfTheDemoSaysFromWhenALargeTopicIsCounted(t *testing.T) {
	harness.AllowLongWaits(t)
	c := scenario.NewCompany(harness.NewDeployment(t), "meals")
	options := c.World.Options
	options.PerDay = 55_000
	c.World = c.World.Simulate(options)
	require.Greater(t, len(c.World.History()), 1_000_000)
	c.Publish(c.World.History())

	page := openBoard(t, c.StartDemo(), "?lang=en")

	require.Regexp(t, `The demo counts only the events since .*\d:\d\d`, waitText(t, page, "meanings", "Older deliveries are missing"))
	require.NoError(t, page.Screenshot("demo-limit"))
}
