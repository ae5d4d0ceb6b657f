//go:build kubernetes

package kubernetes_test

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	// A shell, Helm and Kubernetes would each expand a part of it.
	query    = "SELECT '$(HOME) $$ `id` {{ .Release.Name }}' FROM deliveries\n"
	password = "of the database"
)

// database answers the query of dbclient with fixed rows.
type database struct {
	url     string
	failing atomic.Bool
}

func startDatabase(t *testing.T, rows []string) *database {
	t.Helper()
	d := &database{}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body) // a partial query is a wrong one
		_, given, _ := r.BasicAuth()
		// The rows follow a failure too, so that only the client's exit code can stop the job.
		if d.failing.Load() || string(text) != query || given != password {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, "delivery_id,status,updated_at\n"+strings.Join(rows, "")) // the client reports an error
	}))
	require.NoError(t, server.Listener.Close())
	var err error
	server.Listener, err = net.Listen("tcp", nodeIP+":0")
	require.NoError(t, err)
	server.Start()
	t.Cleanup(server.Close)
	d.url = server.URL
	return d
}

// liveRows returns the live deliveries as lines of CSV.
func (l *lab) liveRows() (rows []string) {
	l.t.Helper()
	list, parameters := "http://"+l.servingPods()[0]+":8080/v1/deliveries?", url.Values{"limit": {"500"}}
	for {
		var page struct {
			Deliveries []struct {
				ID         string `json:"delivery_id"`
				Status     string
				OccurredAt string `json:"occurred_at"`
			}
			Next string `json:"next_cursor"`
		}
		l.get(list+parameters.Encode(), &page)
		for _, d := range page.Deliveries {
			rows = append(rows, d.ID+","+d.Status+","+d.OccurredAt+"\n")
		}
		if page.Next == "" {
			return rows
		}
		parameters.Set("cursor", page.Next)
	}
}

// scheduleComparison adds a comparison with d to the release, once a minute.
func (l *lab) scheduleComparison(d *database) {
	l.t.Helper()
	type object = map[string]any
	l.kubectl("create", "secret", "generic", "database", "--from-literal=PASSWORD="+password)
	values, err := json.Marshal(object{"comparison": object{
		"query": query, "interval": "1m", "flags": object{"in-flight": "1s"},
		"client": object{"image": l.pushClient("dbclient"), "command": []string{"dbclient"}, "secret": "database", "env": object{"DATABASE": d.url}},
	}})
	require.NoError(l.t, err)
	file := filepath.Join(l.dir, "comparison.json")
	require.NoError(l.t, os.WriteFile(file, values, 0o600))
	l.helm("upgrade", release, chart, "--reuse-values", "--values", file, "--set", small("comparison.resources"), "--wait", "--timeout", "5m")
}

// verdict is what a response says about the comparison.
type verdict struct {
	ComparedAt time.Time `json:"compared_at"` // zero if there was none
	Comparison struct{ Differences int }
}

func (l *lab) verdict(ip string) verdict {
	l.t.Helper()
	var response struct {
		AsOf verdict `json:"as_of"`
	}
	l.get("http://"+ip+":8080/v1/counts", &response)
	return response.AsOf
}

// requireComparisons requires that the CronJob records a verdict, and that it records none after a failed query.
// The input must have ended.
func requireComparisons(t *testing.T, l *lab) {
	t.Helper()
	const jobPods = "--selector=app.kubernetes.io/name=deliverystat-comparison"
	ips := l.servingPods()
	require.Zero(t, l.verdict(ips[0]).ComparedAt)
	d := startDatabase(t, l.liveRows()[1:]) // one delivery is live only in the counts
	scheduled := time.Now().Truncate(time.Second)

	l.scheduleComparison(d)

	for _, ip := range ips {
		l.eventually(ip+" serves a verdict", func() (string, bool) {
			logs, _, _ := try("kubectl", "--namespace", namespace, "logs", jobPods, "--all-containers", "--ignore-errors")
			return l.kubectl("get", "pods", jobPods) + logs, !l.verdict(ip).ComparedAt.IsZero()
		})
		got := l.verdict(ip)
		require.WithinRange(t, got.ComparedAt, scheduled, time.Now())
		require.Equal(t, 1, got.Comparison.Differences)
	}

	d.failing.Store(true)
	// An export is dated by the start of its query, so every successful one is older.
	broken := time.Now()

	var failed []string
	l.eventually("a run has failed", func() (string, bool) {
		failed = strings.Fields(l.kubectl("get", "jobs", "--output", `jsonpath={.items[?(@.status.failed==1)].metadata.name}`))
		return l.kubectl("get", "jobs"), len(failed) > 0
	})
	states := l.kubectl("get", "pods", "--selector=job-name="+slices.Min(failed), "--output",
		`jsonpath={range .items[*]}{.status.initContainerStatuses[0].state.terminated.exitCode} {.status.containerStatuses[0].state.waiting.reason};{end}`)
	require.Equal(t, "1 PodInitializing;", states, "one pod, whose client has failed and whose reconcile has not started")
	got := l.verdict(ips[0])
	require.WithinRange(t, got.ComparedAt, scheduled, broken)
}
