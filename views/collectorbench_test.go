package views_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// BenchmarkScrape measures the CPU time of one scrape of a million live deliveries, without and with 100 regions.
func BenchmarkScrape(b *testing.B) {
	replica := replicaOfAMillion(b)
	thresholds := &model.Limits{Status: map[model.Status]time.Duration{}}
	for status := range model.Status(7) {
		thresholds.Status[status] = 24 * time.Hour
	}
	for _, dimensions := range [][]model.Dimension{nil, {model.Region}} {
		registry := prometheus.NewRegistry()
		registry.MustRegister(views.NewCollector(views.CollectorConfig{
			Replica: replica, Lifecycle: model.BuiltinLifecycle(), Dimensions: dimensions,
			Limits: func() *model.Limits { return thresholds }, MaxStaleness: time.Hour,
		}))
		handler := promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
		scrape := func() string {
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/metrics", http.NoBody))
			return response.Body.String()
		}
		require.Eventually(b, func() bool { return strings.Contains(scrape(), "deliverystat_stuck_deliveries{") }, time.Minute, 100*time.Millisecond)
		b.Run(fmt.Sprintf("dimensions=%d", len(dimensions)), func(b *testing.B) {
			runtime.GC()
			before := cpuTime(b)
			for b.Loop() {
				scrape()
			}
			b.ReportMetric((cpuTime(b)-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(strings.Count(scrape(), "\ndeliverystat_")), "series")
		})
	}
}

// replicaOfAMillion returns a running replica whose deliveries have entered their statuses evenly over three days.
func replicaOfAMillion(b *testing.B) *views.Replica {
	b.Helper()
	const rows, partitions, regions, apart = 1_000_000, 8, 100, 72 * hour / 1_000_000
	now := time.Now().UnixNano()
	counts, deliveries := newFakeTable(1), newFakeTable(partitions)
	deliveries.recovered.Store(true)
	ends := make([]int64, partitions)
	replica := views.NewReplica(views.NewCounts(settings(), counts, quiet()), newDeliveries(deliveries),
		views.FreshnessConfig{Log: &fakeLog{topicID: topicA, stable: ends, high: ends}, Logger: quiet()})
	for p := range partitions {
		var changes []tablestore.Change
		for i := p; i < rows; i += partitions {
			m := modelled{
				id: fmt.Sprintf("D-%06d", i), region: fmt.Sprintf("region-%02d", i/partitions%regions),
				status: model.Status(i % 7), since: now - int64(i)*apart,
			}
			changes = append(changes, m.change())
		}
		deliveries.write(int32(p), append(changes, checkpointRow(topicA, 0, now))...)
	}
	totals := []tablestore.Change{total("", live("CREATED", rows))}
	for region := range regions {
		totals = append(totals, total(fmt.Sprintf("region=region-%02d", region), live("CREATED", rows/regions)))
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- replica.Run(ctx) }()
	b.Cleanup(func() {
		cancel()
		require.NoError(b, <-done)
	})
	counts.write(0, append(totals, countsCheckpoint(topicA, ends...))...)
	counts.recovered.Store(true)
	return replica
}

// cpuTime returns the CPU time of the process so far.
func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
