package demo_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestTheEndOfAFileInTheDemoIsNoSilence(t *testing.T) {
	testtier.Slow(t)
	const deliveries = 3 * 24 * 12 // one every five minutes for three days, which is a known past
	var file strings.Builder
	for i := range deliveries {
		at := time.Date(2026, 3, 10, 0, 5*i, 0, 0, time.UTC)
		value := fmt.Sprintf(`{"delivery_id":"D-%d","status":"CREATED","occurred_at":%q}`, i, at.Format(time.RFC3339))
		fmt.Fprintf(&file, `{"topic":"t","partition":0,"offset":%d,"ts":%d,"key":"D-%[1]d","payload":%[3]q}`+"\n", i, at.UnixMilli(), value)
	}
	events, address, admin := filepath.Join(t.TempDir(), "events"), clitest.FreeAddress(t), clitest.FreeAddress(t)
	clitest.WriteFile(t, events, file.String())

	out, stop := clitest.Background(t, "demo", "--events="+events, "--rate=100000", "--http-address="+address, "--admin-address="+admin)

	clitest.Eventually(t, "the report", func() (string, bool) { return out.String(), strings.Contains(out.String(), "events read") })
	var counts gjson.Result
	clitest.Eventually(t, "current counts of the whole file", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+address+"/v1/counts")
		counts = gjson.Parse(body)
		return body, counts.Get("live").Int() == deliveries && counts.Get("as_of.stale").Raw == "false"
	})
	require.Empty(t, counts.Get("warnings").Array())
	_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
	require.Contains(t, metrics, `deliverystat_source_silent{source=""} 0`, "the past is known")
	require.Zero(t, stop().Code)
}
