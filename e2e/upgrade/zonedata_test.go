//go:build e2e

package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// Release 0.4.0 reads local times in Morocco an hour early outside Ramadan, so these parcels look stuck. In Vancouver
// it reads them an hour late in winter, and rejects them. The upgrade notes prescribe reread for both.
func TestARollingUpgradeRepairsTimesThatOldZoneDataHasMisread(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release040)
	for _, zone := range []string{"Africa/Casablanca", "America/Vancouver"} {
		for _, withSource := range []bool{true, false} {
			if !withSource && zone == "Africa/Casablanca" {
				continue // the input has no copy of the old reading to retract, so the notes prescribe a rebuild
			}
			t.Run(fmt.Sprint(zone, " source ", withSource), func(t *testing.T) {
				c := scenario.NewCorrecting(t, withSource)
				c.Replica = newReplaceable(c.Deployment, "one", nil)
				link := filepath.Join(c.Dir, "one", "deliverystat")
				require.NoError(t, os.Symlink(string(previous), link))
				c.RestartWith("event: {zone: " + zone + "}")
				const age = 13*time.Hour + 20*time.Minute // before start, which is an hour ago; the threshold is 15 hours
				records := c.Parcels("P", 10, "PICKED_UP", age, "")
				for i := range records {
					local := records[i].Timestamp.In(codecs.Zone(zone)).Format(time.DateTime)
					records[i].Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":"PICKED_UP","occurred_at":%q}`, records[i].Key, local)
				}
				c.Produce(records...)
				c.Settled()
				before, err := c.Replica.Get(t.Context(), "/v1/counts?stuck=true")
				require.NoError(t, err)
				t.Logf("0.4.0, whose error depends on the season: %s", before.Body)

				c.Stop()
				require.NoError(t, os.Remove(link))
				require.NoError(t, os.Symlink(string(harness.Binary), link))
				c.Start()
				require.NotContains(t, harness.WarningTypes(c.Settled().Warnings), scenario.ProfileChanged)
				c.Reread([]string{"reread"}, 0)

				c.RequireCorrected([]string{"reread"}, scenario.View{Query: "stuck=true", Path: "[counts.PICKED_UP,stuck_total]"}, "[10,0]", 0)
			})
		}
	}
}
