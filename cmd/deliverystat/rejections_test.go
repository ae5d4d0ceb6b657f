package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// Every replica reports rejected events, whatever its role, and logs that once. Good events do not
// end the warning, an acknowledgment does, and a replay of the edited dead letters settles the balance.
func TestRejectedEventsAreOutstandingUntilTheyAreCounted(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=3", "--replication-factor=1").code)
	now := time.Now().UTC().Format(time.RFC3339)
	var foreign, native []sent
	for i := range 40 {
		id := fmt.Sprintf("D-%d", i)
		foreign = append(foreign, sent{key: id, value: `{"delivery_id":"` + id + `","state":"CREATED","occurred_at":"` + now + `"}`})
		native = append(native, sent{key: "N" + id, value: `{"delivery_id":"N` + id + `","status":"CREATED","occurred_at":"` + now + `"}`})
	}
	send(t, address, foreign...)
	type replica struct {
		admin string
		log   *buffer
	}
	serving := freeAddress(t)
	replicas := map[string]replica{}
	for _, role := range []string{"processors", "api"} {
		admin := freeAddress(t)
		_, log, _ := logged(t, "serve", broker, "--allow-unsafe", "--roles="+role, "--instance-id="+role, "--session-timeout=6s",
			"--state-dir="+t.TempDir(), "--http-address="+serving, "--admin-address="+admin)
		replicas[role] = replica{admin, log}
	}
	await := func(live, rejected int64, warnings string) (counts gjson.Result) {
		t.Helper()
		eventually(t, fmt.Sprintf("%d live, %d rejected, warnings %s", live, rejected, warnings), func() (string, bool) {
			_, body := get(t, "http://"+serving+"/v1/counts")
			counts = gjson.Parse(body)
			return body, counts.Get("live").Int() == live && counts.Get("as_of.rejected_events").Int() == rejected && counts.Get("warnings.#.type").Raw == warnings
		})
		return counts
	}

	const finding = "40 events of the input were rejected (missing_field) and are not counted"
	const begins, ends = "counts may be wrong", "warning cleared"
	for role, r := range replicas {
		eventually(t, role+" is ready, and warns", func() (string, bool) {
			code, body := get(t, "http://"+r.admin+"/readyz")
			return body, code == 200 && strings.Contains(body, "events_accepted: "+finding) && strings.Contains(r.log.String(), begins)
		})
		_, metrics := get(t, "http://"+r.admin+"/metrics")
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="missing_field"} 1`)
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="key_mismatch"} 0`)
	}

	send(t, address, native...)
	counts := await(40, 40, `["events_refused"]`)
	require.JSONEq(t, `[{"reason":"missing_field","count":40}]`, counts.Get("as_of.rejected").Raw)
	require.EqualValues(t, 40, counts.Get("warnings.0.count").Int())
	require.Contains(t, invoke(t, "warnings", "list", broker).stdout, "warning events_refused (active): "+finding)
	require.Equal(t, 0, invoke(t, "warnings", "acknowledge", "events_refused", "--by=kim", broker).code)
	await(40, 40, "")

	deadLetters := invoke(t, "dead-letters", "list", "--output=json", broker).stdout
	for range 2 {
		require.Equal(t, 0, feed(t, strings.ReplaceAll(deadLetters, `\"state\"`, `\"status\"`), "dead-letters", "replay", "--from=-", broker).code)
		await(80, 0, "")
	}
	require.Equal(t, "0 sent; skipped: 40 already replayed\n", invoke(t, "dead-letters", "replay", broker).stdout)
	for role, r := range replicas {
		eventually(t, role+" logs that it is over", func() (string, bool) { return r.log.String(), strings.Contains(r.log.String(), ends) })
		require.Equal(t, 1, strings.Count(r.log.String(), begins), "once, and not for each event")
	}
	require.Equal(t, "no recorded warnings\n", invoke(t, "warnings", "list", broker).stdout)
}
