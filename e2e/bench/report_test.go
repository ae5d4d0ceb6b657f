package main

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/process"
)

func TestReport(t *testing.T) {
	const ms = time.Millisecond
	seconds := func(n int) []readiness { return []readiness{{Wall: time.Duration(n) * time.Second}} }
	r := &results{
		options: options{events: 1000, deliveries: 100, rounds: 3, takeoverRows: 5, brokers: 1, probes: 4},
		args:    []string{"-rounds=3"},
		throughput: []series[measurement]{
			{name: "them", runs: []measurement{
				{Wall: 1 * time.Second, CPU: 2 * time.Second, BrokerCPU: 2 * time.Second, PeakRSS: 3 << 20, ToKafka: 5000, ToDisk: 2000},
				{Wall: 2 * time.Second, CPU: 4 * time.Second, PeakRSS: 5 << 20},
				{Wall: 1 * time.Second, CPU: 1 * time.Second, PeakRSS: 1 << 20},
			}},
			{name: "us", ours: true, runs: []measurement{
				{Wall: 500 * time.Millisecond, CPU: time.Second}, {Wall: time.Second, CPU: time.Second}, {Wall: 2 * time.Second, CPU: time.Second},
			}},
		},
		latencies: []latency{
			{series[[]time.Duration]{name: "us", runs: [][]time.Duration{{4 * ms, 1 * ms, 3 * ms, 2 * ms}, {10 * ms}, {5 * ms}}}, 50},
			{series[[]time.Duration]{name: "source", runs: [][]time.Duration{{8 * ms}, {10 * ms}, {20 * ms}}}, 50},
			{series[[]time.Duration]{name: "them", runs: [][]time.Duration{{40 * ms}}}, 50},
			{series[[]time.Duration]{name: "us", runs: [][]time.Duration{{7 * ms}}}, 500},
		},
		recoveries: []recovered{
			{"kill", []series[outcome]{
				{name: "us", runs: []outcome{{took: time.Second}, {took: 2 * time.Second}}},
				{name: "them", runs: []outcome{{took: time.Second}}},
			}},
			{"fire", []series[outcome]{
				{name: "us", runs: []outcome{{took: time.Second}}},
				{name: "them", runs: []outcome{{took: time.Second}, {took: time.Minute, off: 12}}},
			}},
		},
		missing:  []string{"X is left out: no python"},
		backlogs: []backlog{{10, measurement{Wall: time.Second, PeakRSS: 4 << 20}}, {100, measurement{Wall: 9 * time.Second, PeakRSS: 5 << 20}}},
		started: []tableStarts{
			{rows: 1, alone: seconds(1), counts: seconds(2), listed: seconds(2)},
			{rows: 7, alone: seconds(4), counts: seconds(5), listed: seconds(6), read: 1500 * time.Millisecond},
		},
		takeovers: []series[readiness]{{name: "cold", runs: []readiness{{Wall: 9 * time.Second, Usage: process.Usage{CPU: 4 * time.Second, PeakRSS: 6 << 20}, Disk: 8 << 20}}}},
	}

	text := r.markdown()

	require.Contains(t, text, "`go run ./e2e/bench -rounds=3` on ")
	require.Contains(t, text, "| them | 1.0 (0.5–1.0) | 0.5 (0.2–1.0) | 0.2 (0.2–1.0) | 3 (1–5) | 0 (0–5) | 0 (0–2) | 3 |\n")
	require.Contains(t, text, "| us | them | 2.00 (0.50–2.00) | 2.00 (1.00–4.00) |\n", "a ratio is taken within a round")
	require.Contains(t, text, "| us | 50 | 5 (2–10) | 5 (4–10) | 5 (4–10) | 1.00 (1.00–1.00) |\n")
	require.Contains(t, text, "| source | 50 | 10 (8–20) | 10 (8–20) | 10 (8–20) | 2.00 (1.00–4.00) |\n")
	require.Contains(t, text, "| them | 50 | 40 | 40 | 40 | 10.00 |\n| us | 500 | 7 | 7 | 7 | 1.00 |\n")
	require.Contains(t, text, "| | kill | fire |\n|---|---|---|\n| us | 1.50 (1.00–2.00) | 1.00 |\n| them | 1.00 | never: off by 12 |\n")
	require.Contains(t, text, "\nX is left out: no python\n")
	require.Contains(t, text, "A bare consumer reads the table of 7 rows in 1.5 s")
	require.Contains(t, text, "| 7 rows, both roles | 5.00 |")
	require.Contains(t, text, "| 7 | 1.20 | 1.50 | 2.50 |\n")
	require.Contains(t, text, "| 100 | 9.0 | 5 | 1.25 |\n")
	require.Contains(t, text, "| cold | 9.00 | 4.0 | 6 | 8 |\n")
}

func TestReportOfCostsAtScale(t *testing.T) {
	const ms = time.Millisecond
	processed := func(cpu time.Duration, share float64) []scaled {
		return []scaled{{measurement{Wall: 2 * time.Second, CPU: cpu, BrokerCPU: 10 * time.Second, PeakRSS: 7 << 20}, share, share}}
	}
	crowd := crowdTotals{Successes: 600, Failures: 4, Wall: 2 * time.Second}
	resident := func(mib int64) []readiness {
		return []readiness{{Wall: time.Second, Usage: process.Usage{PeakRSS: mib << 20}}}
	}
	r := &results{
		options: options{scalingEvents: 1_000_000},
		scaling: []series[scaled]{{name: "1", runs: processed(10*time.Second, 1)}, {name: "8", runs: processed(12*time.Second, 0.126)}},
		trickles: []trickle{
			{dimension: "region", values: 17, cpu: 400 * ms, heap: 10 << 20, rss: 20 << 20, polls: []time.Duration{ms}},
			{dimension: "store_id", values: 1041, cpu: 600 * ms, heap: 11 << 20, rss: 22 << 20, polls: []time.Duration{9 * ms, ms, 2 * ms}, warnings: []string{"`w`"}, countsHeap: 3 << 20},
		},
		viewings: []series[viewing]{
			{name: "plain", runs: []viewing{{[]time.Duration{10 * ms}, 0, crowd}, {[]time.Duration{20 * ms}, 0, crowd}}},
			{name: "aggregate", runs: []viewing{{[]time.Duration{30 * ms}, 0, crowd}, {[]time.Duration{20 * ms}, 0, crowd}}},
			{name: "rejected", runs: []viewing{{[]time.Duration{ms}, 1, crowd}, {[]time.Duration{ms}, 2, crowd}}},
		},
		countsStarts: []series[readiness]{{name: "100", runs: resident(40)}, {name: "9000", runs: resident(44)}},
	}

	text := r.markdown()

	require.Contains(t, text, "| 8 | 500.0 | 12.0 | 1.20 | 22.0 | 1.10 | 7 | 0.126 | 0.126 |\n")
	require.Contains(t, text, "| 1041 of `store_id` | 0.60 | 1.50 | 11 | 1024 | 22 | 2048 | 2.0 | 9.0 | `w` | 3 |\n")
	require.Contains(t, text, "| `aggregate` | 25.0 (20.0–30.0) | 25.0 (20.0–30.0) | 2.00 (1.00–3.00) | 0 | 300 (300–300) | 8 |\n")
	require.Contains(t, text, "| `rejected` | 1.0 (1.0–1.0) | 1.0 (1.0–1.0) | fails | 3 |")
	require.Contains(t, text, "| 9000 | 1.00 | 0.00 | 0.0 | 44 | 1.10 |\n")
}

func TestOneReportHasAllPartsAndTheRevision(t *testing.T) {
	r := results{
		revision:  "0123abcd",
		latencies: []latency{{series: series[[]time.Duration]{name: "peer", runs: [][]time.Duration{{time.Second}}}}},
		takeovers: []series[readiness]{{name: "both roles", runs: []readiness{{}}}},
	}

	text := r.markdown()

	require.Contains(t, text, "for revision 0123abcd.")
	require.Equal(t, []string{"## Latency from event to count", "## Failover"}, regexp.MustCompile(`(?m)^## .*`).FindAllString(text, -1))
}

func TestQuantileOfManyValues(t *testing.T) {
	values := make([]time.Duration, 1000)
	for i := range values {
		values[i] = time.Duration(i + 1)
	}
	require.Equal(t, time.Duration(500), quantile(values, 0.5))
	require.Equal(t, time.Duration(990), quantile(values, 0.99))
	require.Equal(t, time.Duration(1000), quantile(values, 1))
}
