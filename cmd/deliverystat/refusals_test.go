package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A topic that is refused whole leaves exact counts of nothing: every replica says so,
// whatever it does, and says so once.
func TestEveryReplicaSaysThatMostEventsAreRefused(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=3", "--replication-factor=1").code)
	var foreign, native []sent
	for i := range 40 {
		id := fmt.Sprintf("D-%d", i)
		foreign = append(foreign, sent{key: id, value: `{"id":"` + id + `","state":"CREATED"}`})
		native = append(native, sent{key: id, value: `{"delivery_id":"` + id + `","status":"CREATED","occurred_at":"` + time.Now().UTC().Format(time.RFC3339) + `"}`})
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

	const finding = "100% of recent events in the input were rejected (missing_field): fields are missing or have the wrong type: map them with --profile"
	const begins, ends = "most events are rejected and not counted", "most events are accepted again"
	for role, r := range replicas {
		eventually(t, role+" is ready, and warns", func() (string, bool) {
			code, body := get(t, "http://"+r.admin+"/readyz")
			return body, code == 200 && strings.Contains(body, "events_accepted: "+finding) && strings.Contains(r.log.String(), begins)
		})
		_, metrics := get(t, "http://"+r.admin+"/metrics")
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="missing_field"} 1`)
		require.Contains(t, metrics, `deliverystat_events_mostly_refused{reason="key_mismatch"} 0`)
	}
	_, body := get(t, "http://"+serving+"/v1/counts")
	require.Contains(t, body, `"warnings":[{"type":"events_refused","reason":"missing_field","share":1,"detail":"`+finding+`"}]`)

	send(t, address, native...)
	for role, r := range replicas {
		eventually(t, role+" says that it is over", func() (string, bool) {
			_, body := get(t, "http://"+r.admin+"/readyz")
			return body, !strings.Contains(body, "refused") && strings.Contains(r.log.String(), ends)
		})
		require.Equal(t, 1, strings.Count(r.log.String(), begins), "once, and not for each event")
		require.Equal(t, 1, strings.Count(r.log.String(), ends))
	}
	_, body = get(t, "http://"+serving+"/v1/counts")
	require.NotContains(t, body, "warnings")
}
