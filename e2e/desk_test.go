//go:build e2e

package e2e_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/broker"
	"deliverystat/e2e/replica"
)

// deskFlags are what replicas need so that kim and park may change something.
func deskFlags(t *testing.T) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("of-kim kim write\nof-park park write\nof-the-wall the wall read\n"), 0o600))
	return []string{"--api-token-file=" + file, "--dimensions=region"}
}

// send asks a replica in the name of somebody, and returns the status and the body.
func send(t *testing.T, r *replica.Replica, who, method, path, body string) (int, map[string]any) {
	t.Helper()
	a := request(t.Context(), r, who, method, path, body)
	require.NoError(t, a.err)
	return a.code, a.body
}

// deskResponse is the outcome of one user's request.
type deskResponse struct {
	who  string
	code int
	body map[string]any
	err  error
}

func request(ctx context.Context, r *replica.Replica, who, method, path, body string) deskResponse {
	q, err := http.NewRequestWithContext(ctx, method, "http://"+r.HTTP+path, strings.NewReader(body))
	if err != nil {
		return deskResponse{err: err}
	}
	q.Header.Set("Authorization", "Bearer of-"+who)
	response, err := http.DefaultClient.Do(q)
	if err != nil {
		return deskResponse{err: err}
	}
	a := deskResponse{who: who, code: response.StatusCode}
	a.err = errors.Join(json.NewDecoder(response.Body).Decode(&a.body), response.Body.Close())
	return a
}

// waitCreated waits until a replica knows a delivery, and is current enough to accept a claim.
func waitCreated(t *testing.T, r *replica.Replica, id string) {
	t.Helper()
	eventually(t, "replica "+r.Name+" has "+id, func() (string, bool) {
		code, row := send(t, r, "the-wall", http.MethodGet, "/v1/deliveries/"+id, "")
		asOf, _ := row["as_of"].(map[string]any)
		return fmt.Sprint(row), code == http.StatusOK && asOf["stale"] == false
	})
}

// waitThresholds waits until each replica works with a version of the thresholds.
func waitThresholds(t *testing.T, version int, replicas ...*replica.Replica) {
	t.Helper()
	for _, r := range replicas {
		eventually(t, "replica "+r.Name+" has version "+strconv.Itoa(version)+" of the limits", func() (string, bool) {
			_, rules := send(t, r, "the-wall", http.MethodGet, "/v1/rules", "")
			return strconv.FormatFloat(rules["version"].(float64), 'f', 0, 64), rules["version"] == float64(version)
		})
	}
}

// stuck is how long a delivery may be in CREATED on a replica, in seconds.
func stuck(t *testing.T, r *replica.Replica) any {
	t.Helper()
	_, statuses := send(t, r, "the-wall", http.MethodGet, "/v1/statuses", "")
	return statuses["statuses"].([]any)[1].(map[string]any)["stuck_after_seconds"]
}

// A change that one replica confirms applies on the other, also after a restart. Of two simultaneous claims of
// a delivery, one succeeds. While the broker is unreachable nothing unsaved is shown as saved, and afterwards
// nothing is lost.
func TestTheDeskOfTwoReplicas(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := newDeploymentOn(t, cluster.Cluster)
	d.createTopics("--partitions=" + strconv.Itoa(partitions))
	flags := append(deskFlags(t), "--kafka-brokers="+cluster.ClientAddresses())
	one, two := d.serve("one", flags...), d.serve("two", flags...)
	for i := range int32(5) {
		d.produce(d.record(idIn(i, 0), "CREATED", 0))
	}
	waitReady(t, one, two)
	for i := range int32(5) {
		waitCreated(t, one, idIn(i, 0))
		waitCreated(t, two, idIn(i, 0))
	}

	began := time.Now()
	code, rules := send(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/created", `{"after":"1 hour"}`)
	confirmed := time.Since(began)
	require.Equal(t, http.StatusOK, code, rules)
	require.EqualValues(t, 3600, stuck(t, one))
	waitThresholds(t, 1, two)
	t.Logf("confirmed after %v, on the other replica after %v", confirmed, time.Since(began))
	require.EqualValues(t, 3600, stuck(t, two))

	stopped, err := two.Stop()
	require.NoError(t, err)
	require.Zero(t, stopped)
	code, _ = send(t, one, "park", http.MethodPut, "/v1/rules/stuck-after/CREATED?region=jeju", `{"after":"never","until":"2h"}`)
	require.Equal(t, http.StatusOK, code)
	require.NoError(t, two.Start())
	waitReady(t, two)
	_, rules = send(t, two, "kim", http.MethodGet, "/v1/rules", "")
	require.EqualValues(t, 2, rules["version"], "it is ready only when it has read what was set")
	require.Equal(t, map[string]any{"name": "kim", "may_change": true}, rules["you"])

	for i := range int32(5) {
		responses := make(chan deskResponse, 2)
		for who, r := range map[string]*replica.Replica{"kim": one, "park": two} {
			go func() {
				responses <- request(t.Context(), r, who, http.MethodPut, "/v1/deliveries/"+idIn(i, 0)+"/taken", `{"note":"mine"}`)
			}()
		}
		won, lost := <-responses, <-responses
		require.NoError(t, errors.Join(won.err, lost.err))
		if won.code != http.StatusOK {
			won, lost = lost, won
		}
		require.Equal(t, http.StatusOK, won.code, won.body)
		require.Equal(t, http.StatusConflict, lost.code, lost.body)
		require.Equal(t, won.who, lost.body["taken"].(map[string]any)["by"])
		for _, r := range []*replica.Replica{one, two} {
			eventually(t, "both show who has it", func() (string, bool) {
				_, row := send(t, r, "the-wall", http.MethodGet, "/v1/deliveries/"+idIn(i, 0), "")
				taken, _ := row["taken"].(map[string]any)
				by, _ := taken["by"].(string)
				return by, by == won.who
			})
		}
	}

	cluster.Proxies[0].Block(true)
	code, problem := send(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
	require.Equal(t, http.StatusServiceUnavailable, code)
	require.Equal(t, "/problems/not-saved", problem["type"])
	require.Contains(t, problem["detail"], "nothing was saved")
	require.EqualValues(t, 3600, stuck(t, one))
	cluster.Proxies[0].Block(false)
	eventually(t, "changes are saved again", func() (string, bool) {
		code, response := send(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"10m"}`)
		return strconv.Itoa(code) + " " + toString(response["detail"]), code == http.StatusOK
	})
	waitThresholds(t, 3, one, two)
	require.EqualValues(t, 600, stuck(t, two))
	_, rules = send(t, two, "kim", http.MethodGet, "/v1/rules", "")
	require.Len(t, rules["stuck_after"], 2)
	require.Len(t, rules["changes"], 3, "what was not confirmed is not there")
}

// The broker is killed among changes. A replica that starts afterwards has each one that was
// confirmed, and none of which it was said that nothing was saved.
func TestTheDeskOutlivesItsBroker(t *testing.T) {
	beforeRelease(t, "TestTheDeskOfTwoReplicas, whose broker cannot be reached")
	t.Parallel()
	cluster := ownBroker(t, "broker.session.timeout.ms=6000") // it cannot come back before its session has ended
	d := newDeploymentOn(t, cluster)
	d.createTopics("--partitions=1")
	one := d.serve("one", deskFlags(t)...)
	waitReady(t, one)
	saved := map[string]bool{} // by region; without those whose response left it open
	n := 0
	change := func() (string, bool) {
		n++
		region := "r" + strconv.Itoa(n)
		code, body := send(t, one, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED?region="+region, `{"after":"5m"}`)
		if !strings.Contains(toString(body["detail"]), "not known whether it was saved") {
			saved[region] = code == http.StatusOK
		}
		return toString(body["detail"]), code == http.StatusOK
	}
	for range 3 {
		eventually(t, "a change is saved", change)
	}
	killed := make(chan error, 1)
	go func() { killed <- cluster.KillNode(1) }()
	change()
	require.NoError(t, <-killed)
	printed, _ := change()
	require.Contains(t, printed, "nothing was saved")
	require.NoError(t, cluster.StartNode(1))
	eventually(t, "changes are saved again", change)

	two := d.serve("two", append(deskFlags(t), "--roles=api")...)
	waitReady(t, two)
	for _, r := range []*replica.Replica{one, two} {
		_, rules := send(t, r, "kim", http.MethodGet, "/v1/rules", "")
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
	d := install(t)
	id, past := idIn(0, 0), d.topic("counts-history")
	d.produce(d.record(id, "CREATED", 0))
	r := d.serve("former", deskFlags(t)...)
	waitReady(t, r)
	waitCreated(t, r, id)
	code, rules := send(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"7m"}`)
	require.Equal(t, http.StatusOK, code, rules)
	code, taken := send(t, r, "kim", http.MethodPut, "/v1/deliveries/"+id+"/taken", `{"note":"called"}`)
	require.Equal(t, http.StatusOK, code, taken)
	first := func() any {
		var points []any
		eventually(t, "replica "+r.Name+" has a past", func() (string, bool) {
			_, history := send(t, r, "kim", http.MethodGet, "/v1/counts/history?step=1m&from="+start.Format(time.RFC3339), "")
			points, _ = history["points"].([]any)
			return fmt.Sprint(history), len(points) > 0
		})
		return points[0]
	}
	then := first()

	for _, input := range []string{"events-topic", "sources"} {
		require.NoError(t, r.Kill())
		before := d.ends(past)[0]
		rebuilt := newDeployment(t)
		rebuilt.flags = []string{"--" + input + "=" + d.events(), "--desk-topic=" + d.topic("delivery-desk"), "--history-topic=" + past}
		rebuilt.createTopics("--partitions=" + strconv.Itoa(partitions))
		r = rebuilt.serve(input, deskFlags(t)...)
		waitReady(t, r)
		require.EqualValues(t, 420, stuck(t, r), input)
		waitCreated(t, r, id)
		_, row := send(t, r, "park", http.MethodGet, "/v1/deliveries/"+id, "")
		require.Equal(t, taken["taken"], row["taken"], input)
		require.Equal(t, then, first(), input)
		eventually(t, "the history goes on", func() (string, bool) {
			end := d.ends(past)[0]
			return fmt.Sprintf("%d records", end), end > before
		})
	}
}

func toString(v any) string {
	text, _ := v.(string)
	return text
}

// An install of a release without the desk has neither its topic nor the permissions on it. It
// runs as before, and says why nothing can be changed. Whatever comes later needs no restart.
func TestAnInstallWithoutTheDesk(t *testing.T) {
	beforeRelease(t, "TestTopicsOfFeaturesMayBeMissing, with a broker in memory")
	t.Parallel()
	s := startSecured(t, time.Hour)
	d := newDeploymentOn(t, s.Cluster)
	d.createTopics()
	for _, topic := range []string{"delivery-desk", "counts-history"} {
		require.NoError(t, d.client.DeleteTopic(t.Context(), d.topic(topic)))
	}
	all := acls(d, "old")
	later := all[:0:0]
	for _, p := range all {
		if strings.Contains(p.Name, "delivery-desk") {
			later = append(later, p)
		} else if !strings.Contains(p.Name, "counts-history") {
			require.NoError(t, s.client.Allow(t.Context(), p))
		}
	}
	require.Len(t, later, 4)
	r := d.serve("old", append(s.password("old"), deskFlags(t)...)...)
	waitReady(t, r)
	d.produce(d.record(idIn(0, 0), "CREATED", 0))
	waitCreated(t, r, idIn(0, 0))

	code, problem := send(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
	require.Equal(t, http.StatusServiceUnavailable, code)
	require.Equal(t, "/problems/feature-off", problem["type"])
	log, err := os.ReadFile(r.LogFile())
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(log), "ACLs for optional features are missing"), "%s", log)
	require.Contains(t, string(log), "Read on topic "+d.topic("delivery-desk"))

	d.createTopics()
	for _, p := range later {
		if p.Kind != "TransactionalId" {
			require.NoError(t, s.client.Allow(t.Context(), p))
		}
	}
	eventually(t, "the desk's topic is read, but may not be changed", func() (string, bool) {
		code, problem := send(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
		detail := toString(problem["detail"])
		return detail, code == http.StatusServiceUnavailable && strings.Contains(detail, "Transactional ID authorization failed")
	})
	for _, p := range later {
		require.NoError(t, s.client.Allow(t.Context(), p))
	}
	eventually(t, "limits can be changed", func() (string, bool) {
		code, response := send(t, r, "kim", http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"5m"}`)
		return toString(response["detail"]), code == http.StatusOK
	})
	require.EqualValues(t, 300, stuck(t, r))
}
