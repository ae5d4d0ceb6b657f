//go:build e2e

package board_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestTheBoardOfTheDemoShowsACompanysTopic(t *testing.T) {
	harness.BeforeRelease(t, "TestTheDemoCountsAndFollowsATopicThatItOnlyReads and TestATopicBeyondTheLimit in cmd")
	t.Parallel()
	for _, name := range scenario.Companies {
		t.Run(name, func(t *testing.T) {
			c := scenario.NewCompany(harness.NewDeployment(t), name)
			c.Publish(c.World.History())

			page := openBoard(t, c.StartDemo(), "?lang=en")

			live := len(c.World.Published(c.World.History()).Live())
			waitValue(t, page, `document.getElementById("total").textContent.replace(",", "")`, strconv.Itoa(live))
			waitValue(t, page, texts("#state, #meanings li"), "Current")
			require.NoError(t, page.Screenshot("demo-"+name))
			require.Empty(t, page.Problems())
		})
	}
}
