package serve_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// Every replica reports rejected events, whatever its role, and logs that once. Good events do not
// end the warning, an acknowledgment does, and a replay of the edited dead letters settles the balance.
func TestRejectedEventsAreOutstandingUntilTheyAreCounted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=3", "--replication-factor=1").Code)
	now := time.Now().UTC().Format(time.RFC3339)
	var foreign, native []clitest.Record
	for i := range 40 {
		id := fmt.Sprintf("D-%d", i)
		foreign = append(foreign, clitest.Record{Key: id, Value: `{"delivery_id":"` + id + `","state":"CREATED","occurred_at":"` + now + `"}`})
		native = append(native, clitest.Record{Key: "N" + id, Value: `{"delivery_id":"N` + id + `","status":"CREATED","occurred_at":"` + now + `"}`})
	}
	clitest.Send(t, address, foreign...)
	type replica struct {
		admin string
		log   *clitest.Buffer
	}
	serving := clitest.FreeAddress(t)
	replicas := map[string]replica{}
	for _, role := range []string{"processors", "api"} {
		admin := clitest.FreeAddress(t)
		_, log, _ := clitest.Logged(t, "serve", broker, "--allow-unsafe", "--roles="+role, "--instance-id="+role, "--session-timeout=6s",
			"--state-dir="+t.TempDir(), "--http-address="+serving, "--admin-address="+admin)
		replicas[role] = replica{admin, log}
	}
	await := func(live, rejected int64, warnings string) (counts gjson.Result) {
		t.Helper()
		clitest.Eventually(t, fmt.Sprintf("%d live, %d rejected, warnings %s", live, rejected, warnings), func() (string, bool) {
			_, body := clitest.Get(t, "http://"+serving+"/v1/counts")
			counts = gjson.Parse(body)
			return body, counts.Get("live").Int() == live && counts.Get("as_of.rejected_events").Int() == rejected && counts.Get("warnings.#.type").Raw == warnings
		})
		return counts
	}

	const finding = "40 events of the input were rejected (missing_field) and are not counted"
	const begins, ends = "counts may be wrong", "warning cleared"
	for role, r := range replicas {
		clitest.Eventually(t, role+" is ready, and warns", func() (string, bool) {
			code, body := clitest.Get(t, "http://"+r.admin+"/readyz")
			return body, code == 200 && strings.Contains(body, "events_accepted: "+finding) && strings.Contains(r.log.String(), begins)
		})
		_, metrics := clitest.Get(t, "http://"+r.admin+"/metrics")
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="missing_field"} 1`)
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="key_mismatch"} 0`)
	}

	clitest.Send(t, address, native...)
	counts := await(40, 40, `["events_refused"]`)
	require.JSONEq(t, `[{"reason":"missing_field","count":40}]`, counts.Get("as_of.rejected").Raw)
	require.EqualValues(t, 40, counts.Get("warnings.0.count").Int())
	require.Contains(t, clitest.Invoke(t, "warnings", "list", broker).Stdout, "warning events_refused (active): "+finding)
	require.Equal(t, 0, clitest.Invoke(t, "warnings", "acknowledge", "events_refused", "--by=kim", broker).Code)
	await(40, 40, "")

	deadLetters := clitest.Invoke(t, "dead-letters", "list", "--output=json", broker).Stdout
	for range 2 {
		require.Equal(t, 0, clitest.InvokeWithInput(t, strings.ReplaceAll(deadLetters, `\"state\"`, `\"status\"`), "dead-letters", "replay", "--from=-", broker).Code)
		await(80, 0, "")
	}
	require.Equal(t, "0 sent; skipped: 40 already replayed\n", clitest.Invoke(t, "dead-letters", "replay", broker).Stdout)
	for role, r := range replicas {
		clitest.Eventually(t, role+" logs that it is over", func() (string, bool) { return r.log.String(), strings.Contains(r.log.String(), ends) })
		require.Equal(t, 1, strings.Count(r.log.String(), begins), "once, and not for each event")
	}
	require.Equal(t, "no recorded warnings\n", clitest.Invoke(t, "warnings", "list", broker).Stdout)
}
