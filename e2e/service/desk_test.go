//go:build e2e

package service_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// stuck is how long a delivery may be in CREATED on a replica, in seconds.
func stuck(t *testing.T, r *replica.Replica) any {
	t.Helper()
	_, statuses := harness.RequestAs(t, r, "the-wall", http.MethodGet, "/v1/statuses", "")
	return statuses["statuses"].([]any)[1].(map[string]any)["stuck_after_seconds"]
}

// A change that one replica confirms applies on the other, also after a restart. Of two simultaneous claims of
// a delivery, one succeeds. While the broker is unreachable nothing unsaved is shown as saved, and afterwards
// nothing is lost.
func TestTheDeskOfTwoReplicas(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	flags := append(harness.DeskFlags(t), "--kafka-brokers="+cluster.ClientAddresses())
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	for i := range int32(5) {
		d.Produce(d.Record(idIn(i, 0), "CREATED", 0))
	}
	harness.AwaitReady(t, one, two)
	for i := range int32(5) {
		harness.AwaitClaimable(t, one, idIn(i, 0))
		harness.AwaitClaimable(t, two, idIn(i, 0))
	}

	began := time.Now()
	code, rules := harness.RequestAs(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/created", `{"after":"1 hour"}`)
	confirmed := time.Since(began)
	require.Equal(t, http.StatusOK, code, rules)
	require.EqualValues(t, 3600, stuck(t, one))
	harness.AwaitThresholds(t, 1, two)
	t.Logf("confirmed after %v, on the other replica after %v", confirmed, time.Since(began))
	require.EqualValues(t, 3600, stuck(t, two))

	stopped, err := two.Stop()
	require.NoError(t, err)
	require.Zero(t, stopped)
	code, _ = harness.RequestAs(t, one, "park", http.MethodPut, "/v1/rules/stuck-after/CREATED?region=jeju", `{"after":"never","until":"2h"}`)
	require.Equal(t, http.StatusOK, code)
	require.NoError(t, two.Start())
	harness.AwaitReady(t, two)
	_, rules = harness.RequestAs(t, two, "kim", http.MethodGet, "/v1/rules", "")
	require.EqualValues(t, 2, rules["version"], "it is ready only when it has read what was set")
	require.Equal(t, map[string]any{"name": "kim", "may_change": true, "tokens_accepted": true}, rules["you"])

	for i := range int32(5) {
		responses := make(chan harness.DeskResponse, 2)
		for who, r := range map[string]*replica.Replica{"kim": one, "park": two} {
			go func() {
				responses <- harness.TryRequestAs(t.Context(), r, who, http.MethodPut, "/v1/deliveries/"+idIn(i, 0)+"/taken", `{"note":"mine"}`)
			}()
		}
		won, lost := <-responses, <-responses
		require.NoError(t, errors.Join(won.Err, lost.Err))
		if won.Code != http.StatusOK {
			won, lost = lost, won
		}
		require.Equal(t, http.StatusOK, won.Code, won.Body)
		require.Equal(t, http.StatusConflict, lost.Code, lost.Body)
		require.Equal(t, won.Who, lost.Body["taken"].(map[string]any)["by"])
		for _, r := range []*replica.Replica{one, two} {
			harness.Eventually(t, "both show who has it", func() (string, bool) {
				_, row := harness.RequestAs(t, r, "the-wall", http.MethodGet, "/v1/deliveries/"+idIn(i, 0), "")
				taken, _ := row["taken"].(map[string]any)
				by, _ := taken["by"].(string)
				return by, by == won.Who
			})
		}
	}

	cluster.Proxies[0].Block(true)
	code, problem := harness.RequestAs(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
	require.Equal(t, http.StatusServiceUnavailable, code)
	require.Equal(t, "/problems/not-saved", problem["type"])
	require.Contains(t, problem["detail"], "nothing was saved")
	require.EqualValues(t, 3600, stuck(t, one))
	cluster.Proxies[0].Block(false)
	harness.Eventually(t, "changes are saved again", func() (string, bool) {
		code, response := harness.RequestAs(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"10m"}`)
		return strconv.Itoa(code) + " " + harness.StringOf(response["detail"]), code == http.StatusOK
	})
	harness.AwaitThresholds(t, 3, one, two)
	require.EqualValues(t, 600, stuck(t, two))
	_, rules = harness.RequestAs(t, two, "kim", http.MethodGet, "/v1/rules", "")
	require.Len(t, rules["stuck_after"], 2)
	require.Len(t, rules["changes"], 3, "what was not confirmed is not there")
}

// The broker is killed among changes. A replica that starts afterwards has each one that was
// confirmed, and none of which it was said that nothing was saved.
func TestTheDeskOutlivesItsBroker(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)                                           // retries back off for up to a minute
	cluster := harness.StartBroker(t, "broker.session.timeout.ms=6000") // it cannot come back before its session has ended
	d := harness.NewDeploymentOn(t, cluster)
	d.CreateTopics("--partitions=1")
	one := d.Serve("one", harness.DeskFlags(t)...)
	harness.AwaitReady(t, one)
	saved := map[string]bool{} // by region; without those whose response left it open
	n := 0
	change := func() (string, bool) {
		n++
		region := "r" + strconv.Itoa(n)
		code, body := harness.RequestAs(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED?region="+region, `{"after":"5m"}`)
		if !strings.Contains(harness.StringOf(body["detail"]), "not known whether it was saved") {
			saved[region] = code == http.StatusOK
		}
		return harness.StringOf(body["detail"]), code == http.StatusOK
	}
	for range 3 {
		harness.Eventually(t, "a change is saved", change)
	}
	killed := make(chan error, 1)
	go func() { killed <- cluster.KillNode(1) }()
	change()
	require.NoError(t, <-killed)
	printed, _ := change()
	require.Contains(t, printed, "nothing was saved")
	require.NoError(t, cluster.StartNode(1))
	harness.Eventually(t, "changes are saved again", change)

	two := d.Serve("two", append(harness.DeskFlags(t), "--roles=api")...)
	harness.AwaitReady(t, two)
	for _, r := range []*replica.Replica{one, two} {
		_, rules := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/rules", "")
		has := map[any]bool{}
		for _, limit := range rules["stuck_after"].([]any) {
			has[limit.(map[string]any)["where"].(map[string]any)["region"]] = true
		}
		for region, want := range saved {
			require.Equal(t, want, has[region], "%s on replica %s", region, r.Name)
		}
	}
}

// New tables under another prefix have the thresholds, the notes and the history of the former ones, and go on
// with the history: on the same input, and on a new one that is filled from it.
func TestTheDeskAndTheHistorySurviveARebuild(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the history has one record a minute
	d := harness.Install(t)
	id, past := idIn(0, 0), d.Topic("counts-history")
	d.Produce(d.Record(id, "CREATED", 0))
	r := d.Serve("former", harness.DeskFlags(t)...)
	harness.AwaitReady(t, r)
	harness.AwaitClaimable(t, r, id)
	code, rules := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"7m"}`)
	require.Equal(t, http.StatusOK, code, rules)
	code, taken := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/deliveries/"+id+"/taken", `{"note":"called"}`)
	require.Equal(t, http.StatusOK, code, taken)
	first := func() any {
		var points []any
		harness.Eventually(t, "replica "+r.Name+" has a past", func() (string, bool) {
			_, history := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/counts/history?step=1m&from="+harness.BaseTime.Format(time.RFC3339), "")
			points, _ = history["points"].([]any)
			return fmt.Sprint(history), len(points) > 0
		})
		return points[0]
	}
	then := first()

	for _, input := range []string{"events-topic", "sources"} {
		require.NoError(t, r.Kill())
		before := endOffsets(d, past)[0]
		rebuilt := harness.NewDeployment(t)
		rebuilt.Flags = []string{"--" + input + "=" + d.Events(), "--desk-topic=" + d.Topic("delivery-desk"), "--history-topic=" + past}
		rebuilt.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
		r = rebuilt.Serve(input, harness.DeskFlags(t)...)
		harness.AwaitReady(t, r)
		require.EqualValues(t, 420, stuck(t, r), input)
		harness.AwaitClaimable(t, r, id)
		_, row := harness.RequestAs(t, r, "park", http.MethodGet, "/v1/deliveries/"+id, "")
		require.Equal(t, taken["taken"], row["taken"], input)
		require.Equal(t, then, first(), input)
		harness.Eventually(t, "the history goes on", func() (string, bool) {
			end := endOffsets(d, past)[0]
			return fmt.Sprintf("%d records", end), end > before
		})
	}
}

// An install of a release without the desk has neither its topic nor the permissions on it. It
// runs as before, and says why nothing can be changed. Whatever comes later needs no restart.
func TestAnInstallWithoutTheDesk(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics()
	for _, topic := range []string{"delivery-desk", "counts-history"} {
		require.NoError(t, d.Client.DeleteTopic(t.Context(), d.Topic(topic)))
	}
	all := harness.ACLs(d, "old")
	later := all[:0:0]
	for _, p := range all {
		if strings.Contains(p.Name, "delivery-desk") {
			later = append(later, p)
		} else if !strings.Contains(p.Name, "counts-history") {
			require.NoError(t, s.Client.Allow(t.Context(), p))
		}
	}
	require.Len(t, later, 4)
	r := d.Serve("old", append(s.CreateUser("old"), harness.DeskFlags(t)...)...)
	harness.AwaitReady(t, r)
	d.Produce(d.Record(idIn(0, 0), "CREATED", 0))
	harness.AwaitClaimable(t, r, idIn(0, 0))

	code, problem := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
	require.Equal(t, http.StatusServiceUnavailable, code)
	require.Equal(t, "/problems/feature-off", problem["type"])
	log, err := os.ReadFile(r.LogFile())
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(log), "ACLs for optional features are missing"), "%s", log)
	require.Contains(t, string(log), "Read on topic "+d.Topic("delivery-desk"))

	d.CreateTopics()
	for _, p := range later {
		if p.Kind != "TransactionalId" {
			require.NoError(t, s.Client.Allow(t.Context(), p))
		}
	}
	harness.Eventually(t, "the desk's topic is read, but may not be changed", func() (string, bool) {
		code, problem := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
		detail := harness.StringOf(problem["detail"])
		return detail, code == http.StatusServiceUnavailable && strings.Contains(detail, "Transactional ID authorization failed")
	})
	for _, p := range later {
		require.NoError(t, s.Client.Allow(t.Context(), p))
	}
	harness.Eventually(t, "limits can be changed", func() (string, bool) {
		code, response := harness.RequestAs(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
		return harness.StringOf(response["detail"]), code == http.StatusOK
	})
	require.EqualValues(t, 300, stuck(t, r))
}
