//go:build chaos

package chaos_test

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
)

// restoreFetch is the start of the fetches with which a replica restores a table: a replica ID of -1, a wait of 10 ms,
// at least 1 byte and at most 1 MiB. The other fetches pass, because a replica reads the checkpoint rows before it starts.
var restoreFetch = []byte{0xff, 0xff, 0xff, 0xff, 0, 0, 0, 10, 0, 0, 0, 1, 0, 0x10, 0, 0}

// startWithout starts a replica that cannot restore a table until judgeAll(nil), so its restore lasts as long as that of a large table.
func (r *rig) startWithout(table string, one *replica.Replica) {
	r.T.Helper()
	harness.Eventually(r.T, table+" has records", func() (string, bool) {
		ends, err := r.Client.Ends(r.T.Context(), prefix+table, kafka.Committed)
		return fmt.Sprint(ends, err), err == nil && slices.Max(ends) > 0
	})
	r.judgeAll(func(f proxy.Frame) proxy.Verdict {
		restores := f.API == proxy.Fetch && !f.Answer && bytes.Contains(f.Body, restoreFetch)
		if restores && f.ClientID == "deliverystat-"+one.Name && bytes.Contains(f.Body, []byte(prefix+table)) {
			return proxy.Cut
		}
		return proxy.Pass
	})
	require.NoError(r.T, one.Start())
	r.awaitAdmin(one, "/startupz", http.StatusOK)
}

// requireWaits requires that the other replicas process all partitions, while a restoring replica is live and unready.
func (r *rig) requireWaits(one *replica.Replica) {
	r.T.Helper()
	r.calm(time.Second) // a replica that does not wait has joined by now
	r.awaitTakeover(one)
	r.awaitOwned(prefix+"count-per-status", 1, r.without(one)...) // its owner writes the notifications, which need all rows
	r.awaitPositions(time.Now())
	r.awaitAdmin(one, "/livez", http.StatusOK)
	r.awaitAdmin(one, "/readyz", http.StatusServiceUnavailable)
	harness.Eventually(r.T, "the alert for a slow recovery sees the restore", func() (string, bool) {
		metrics, err := one.Metrics(r.T.Context())
		var remaining float64
		for p := range partitions {
			remaining += metrics[fmt.Sprintf(`deliverystat_recovery_remaining_records{group="%slatest-delivery",partition="%d"}`, prefix, p)]
		}
		return fmt.Sprint(remaining, err), remaining > 0
	})
}

func (r *rig) awaitAdmin(one *replica.Replica, path string, status int) {
	r.T.Helper()
	harness.Eventually(r.T, fmt.Sprintf("%s of replica %s has the status %d", path, one.Name, status), func() (string, bool) {
		response, err := one.GetAdmin(r.T.Context(), path)
		return fmt.Sprint(response.Status, err), err == nil && response.Status == status
	})
}

func addReplica(r *rig, _ chaos.Step) {
	added := r.prepare(replica.Options{Dir: r.T.TempDir(), Name: "added"})
	r.startWithout("latest-delivery-table", added)
	r.requireWaits(added)
	r.judgeAll(nil)
	r.awaitReady(added)
	r.awaitOwned(prefix+"latest-delivery", partitions, append(r.without(added), added)...)
	r.stop(added)
	r.MustRun([]string{"leave"}, "--instance-id="+added.Name)
}

func replaceVolume(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	r.wipe(target)
	r.startWithout([]string{"latest-delivery-table", "delivery-endings"}[s.Variant%2], target)
	r.requireWaits(target)
	r.judgeAll(nil)
}

func killOthersDuringRestore(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	r.wipe(target)
	r.startWithout("latest-delivery-table", target)
	r.requireWaits(target)
	for _, one := range r.without(target) {
		r.kill(one)
	}
	harness.Eventually(r.T, "the restoring replica joins", func() (string, bool) {
		n, err := target.Recovering(r.T.Context(), prefix+"latest-delivery")
		return fmt.Sprint(n, err), n > 0
	})
	r.judgeAll(nil)
	r.awaitOwned(prefix+"latest-delivery", partitions, target)
	for _, one := range r.without(target) {
		require.NoError(r.T, one.Start())
	}
}

func killBrokerDuringRestore(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	r.wipe(target)
	r.startWithout("latest-delivery-table", target)
	r.requireWaits(target)
	killBroker(r, s)
	r.judgeAll(nil)
}
