//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/e2e/replica"
)

// Release 0.4.0 reads local times in Morocco an hour early outside Ramadan, so these parcels look stuck. In Vancouver
// it reads them an hour late in winter, and rejects them. The upgrade notes prescribe reread for both.
func TestARollingUpgradeRepairsTimesThatOldZoneDataHasMisread(t *testing.T) {
	beforeRelease(t, "TestLocalTimesFollowTheRulesOfLate2026")
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if filepath.Base(string(previous)) != "5e38299" {
		t.Skip("make upgrade-5e38299 runs it, with the binary of release 0.4.0")
	}
	for _, zone := range []string{"Africa/Casablanca", "America/Vancouver"} {
		for _, withSource := range []bool{true, false} {
			if !withSource && zone == "Africa/Casablanca" {
				continue // the input has no copy of the old reading to retract, so the notes prescribe a rebuild
			}
			t.Run(fmt.Sprint(zone, " source ", withSource), func(t *testing.T) {
				c := newCorrecting(t, withSource)
				c.replica = c.replaceable("one", nil)
				link := filepath.Join(c.dir, "one", "deliverystat")
				require.NoError(t, os.Symlink(string(previous), link))
				c.restartWith("event: {zone: " + zone + "}")
				const age = 13*time.Hour + 20*time.Minute // before start, which is an hour ago; the threshold is 15 hours
				records := c.parcels("P", 10, "PICKED_UP", age, "")
				for i := range records {
					local := records[i].Timestamp.In(codecs.Zone(zone)).Format(time.DateTime)
					records[i].Value = fmt.Appendf(nil, `{"delivery_id":%q,"status":"PICKED_UP","occurred_at":%q}`, records[i].Key, local)
				}
				c.produce(records...)
				c.settled()
				before, err := c.replica.Get(t.Context(), "/v1/counts?stuck=true")
				require.NoError(t, err)
				t.Logf("0.4.0, whose error depends on the season: %s", before.Body)

				c.stop()
				require.NoError(t, os.Remove(link))
				require.NoError(t, os.Symlink(string(binary), link))
				c.start()
				require.NotContains(t, typesOf(c.settled().Warnings), profileChanged)
				c.reread([]string{"reread"}, 0)

				c.requireCorrected([]string{"reread"}, view{"stuck=true", "[counts.PICKED_UP,stuck_total]"}, "[10,0]", 0)
			})
		}
	}
}
