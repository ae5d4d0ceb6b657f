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

func TestTheHistoryBeginsAfterTheFileIsCounted(t *testing.T) {
	testtier.Slow(t)
	const deliveries = 400 // four seconds at this rate, in which the recorder looks several times
	var file strings.Builder
	for i := range deliveries {
		fmt.Fprintf(&file, `{"delivery_id":"D-%d","status":"CREATED","occurred_at":%q}`+"\n", i, time.Now().Format(time.RFC3339))
	}
	events, address := filepath.Join(t.TempDir(), "events"), clitest.FreeAddress(t)
	clitest.WriteFile(t, events, file.String())

	out, stop := clitest.Background(t, "demo", "--events="+events, "--rate=100", "--http-address="+address, "--admin-address=127.0.0.1:0")

	awaitOutput(t, out, "events read")
	var first gjson.Result
	clitest.Eventually(t, "a point of the history", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+address+"/v1/counts/history?step=1m")
		first = gjson.Get(body, "points.0.live")
		return body, first.Exists()
	})
	require.EqualValues(t, deliveries, first.Int())
	require.Zero(t, stop().Code)
}
