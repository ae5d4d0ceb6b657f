package market_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

func TestTheMarketHasCouriersAndReasons(t *testing.T) {
	now := time.Date(2026, 3, 2, 22, 30, 0, 0, time.UTC)
	sent := &topic{events: map[string]bool{}, lostFrom: now}
	sent.run(t, now, now.Add(-24*time.Hour)) // the first hour of its past

	regions, reasons := map[string]string{}, map[string]bool{}
	withdrawn := 0
	for event := range sent.events {
		e := gjson.Parse(event).Map()
		courier := e["deliverystat_attr_courier"].Str
		reasons[e["status"].Str+": "+e["deliverystat_attr_reason"].Str] = true
		switch e["status"].Str {
		case "CREATED":
			require.Empty(t, courier)
			if e["sequence"].Int() > 1 {
				require.Equal(t, "courier", e["deliverystat_clear"].Str)
				withdrawn++
			}
		case "PICKED_UP":
			require.Regexp(t, `^C-\d{5}$`, courier)
			require.Contains(t, []string{"", e["region"].Str}, regions[courier], "a courier works in one region")
			regions[courier] = e["region"].Str
		}
	}
	require.Positive(t, withdrawn)
	require.Greater(t, len(regions), 100)
	require.Subset(t, reasons, map[string]bool{"DELIVERING: ": true, "CANCELLED: sold out": true, "CREATED: no courier nearby": true})
}
