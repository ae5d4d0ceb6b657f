//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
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
			waitValue(t, page, texts("#state, #meanings li"), "Current")
			require.NoError(t, page.Screenshot("demo-"+name))
			require.Empty(t, page.Problems())
		})
	}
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
