package main

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestRemoveByCommand(t *testing.T) {
	t.Parallel()
	s := serveFor(t, "1")
	events := []sent{old("evicted", "DELIVERED", 3*day), event("live", "CREATED", time.Hour), event("done", "DELIVERED", time.Hour), event("kept", "CREATED", time.Minute)}
	send(t, s.address, events...)
	remove := []string{"remove", s.broker, "--reason=test orders", "--by=night desk"}

	require.Equal(t, outcome{0, "live: would be removed; it is CREATED\n", ""}, invoke(t, append(remove, "live", "--dry-run")...))
	require.Equal(t, outcome{0, "live: removed\ndone: removed\nevicted: removed\n", ""}, feed(t, "live\ndone\nevicted\n", remove...))

	s.awaitCounts(t, map[string]int{"CREATED": 1})
	got := invoke(t, append(remove, "live", "nobody")...)
	require.Equal(t, 1, got.code)
	require.Equal(t, "live: already removed\nnobody: not found; it was never seen, or ended before the reach of the endings\n", got.stdout)
	require.Equal(t, "live: not changed; it was removed\n", invoke(t, "close", "live", "--status=FAILED", "--reason=lost", s.broker).stdout)
	require.Contains(t, invoke(t, "explain", "done", s.broker).stdout, "row: removed by night desk (test orders)\n")
	code, _ := get(t, "http://"+s.http+"/v1/deliveries/done")
	require.Equal(t, http.StatusNotFound, code)

	send(t, s.address, append(events, event("next", "ASSIGNED", time.Second))...)
	s.awaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1})
	s.requireVerified(t)

	send(t, s.address, event("live", "PICKED_UP", 0))
	got = s.reconcile(t, exportHeader+exported("done", "DELIVERED", time.Hour), "--apply", "--partial", "--as-of=now", "--output=json")
	require.Equal(t, map[string]string{"done": "missing removed"}, causes(t, got))
	s.awaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	s.requireVerified(t)
}

func TestOlderTablesNameTheUpgradeForRemovalsAndClosingTimes(t *testing.T) {
	t.Parallel()
	s := serveAt(t, tableOfVersion(t, codecs.Rules3, 1), "1")
	send(t, s.address, event("a", "DELIVERED", time.Minute))
	export := exportHeader + exported("a", "DELIVERED", 5*time.Hour)

	for code, results := range map[int][]outcome{
		2: {invoke(t, "remove", "a", "--reason=test", s.broker), s.reconcile(t, export, "--apply", "--remove-missing")},
		1: {s.reconcile(t, export, "--apply", "--as-of=now")},
	} {
		for _, got := range results {
			require.Equal(t, code, got.code, got.stdout+got.stderr)
			require.Contains(t, got.stdout+got.stderr, "restart the replicas one at a time with --accept-new-meaning")
		}
	}
	s.awaitCounts(t, map[string]int{"DELIVERED": 1})
}
