package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// results are the measurements of one bench.
type results struct {
	options options
	args    []string
	began   time.Time
	load    string // average before the bench began
	took    time.Duration
	missing []string // why peers were left out

	throughput []series[measurement]
	latencies  []latency
	recoveries []recovered
	started    []series[standing] // the role processors first
	tableRead  time.Duration      // by a bare consumer
	takeovers  []series[standing]
}

// series are the runs of one system or floor, one for each round.
type series[T any] struct {
	name string
	ours bool
	runs []T
}

// latency is how long probes took to be in the counts of a system.
type latency struct {
	name string
	rate int // events a second beside them
	took []time.Duration
}

// recovered is how the systems came back from one kind of end.
type recovered struct {
	what    string
	systems []series[outcome]
}

// markdown writes the report.
func (r *results) markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Benchmarks\n\nMade by `go run ./e2e/bench %s` in one go, in %s on %s, of revision %s. %d cores, %s, %s, Java %s. "+
		"Kafka 4.4.0 with %d broker(s) and 8 partitions runs on the same cores, and the load average was %s before. What is measured, and how, is in [e2e/bench/doc.go](e2e/bench/doc.go). "+
		"Figures are medians (least–greatest).\n",
		strings.Join(r.args, " "), r.took.Round(time.Second), r.began.UTC().Format("2006-01-02"), revision(),
		runtime.NumCPU(), cpuModel(), runtime.Version(), javaVersion(), r.options.brokers, r.load)
	for _, line := range r.missing {
		fmt.Fprintf(&b, "\n%s\n", line)
	}
	r.writeThroughput(&b)
	r.writeRatios(&b)
	r.writeLatencies(&b)
	r.writeRecoveries(&b)
	r.writeStarts(&b)
	r.writeTakeovers(&b)
	return b.String()
}

func (r *results) writeThroughput(b *strings.Builder) {
	if len(r.throughput) == 0 {
		return
	}
	o := r.options
	thousands, events := float64(o.events)/1000, float64(o.events)
	fmt.Fprintf(b, "\n## Throughput\n\n%d events of %d deliveries in a simulated market of an hour, %.0f %% of them sent twice or overtaken, up to %d rounds:\n\n",
		o.events, o.deliveries, 100*o.repeats, o.rounds)
	b.WriteString("| | 1,000 events/s | per CPU-second | with the brokers' CPU | peak RSS MiB | written by Kafka, bytes an event | to the own disk |\n|---|---|---|---|---|---|---|\n")
	for _, t := range r.throughput {
		column := func(format string, f func(measurement) float64) string { return spread(format, each(t.runs, f)) }
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s | %s |\n", t.name,
			column("%.1f", func(m measurement) float64 { return thousands / m.Wall.Seconds() }),
			column("%.1f", func(m measurement) float64 { return thousands / m.CPU.Seconds() }),
			column("%.1f", func(m measurement) float64 { return thousands / (m.CPU + m.BrokerCPU).Seconds() }),
			column("%.0f", func(m measurement) float64 { return float64(m.PeakRSS) / (1 << 20) }),
			column("%.0f", func(m measurement) float64 { return float64(m.ToKafka) / events }),
			column("%.0f", func(m measurement) float64 { return float64(m.ToDisk) / events }))
	}
}

// writeRatios compares each of ours with all others and with the first of ours, round by
// round, so that what else the machine does hits both sides alike.
func (r *results) writeRatios(b *strings.Builder) {
	ours := slices.DeleteFunc(slices.Clone(r.throughput), func(t series[measurement]) bool { return !t.ours })
	others := slices.DeleteFunc(slices.Clone(r.throughput), func(t series[measurement]) bool { return t.ours })
	if len(ours) > 1 {
		others = append(others, ours[0])
	}
	if len(ours) == 0 || len(others) == 0 {
		return
	}
	b.WriteString("\nHow many times as fast, pair by pair within each round:\n\n|")
	for _, t := range ours {
		fmt.Fprintf(b, " | %s: events/s | per CPU-second", t.name)
	}
	b.WriteString(" |\n|---" + strings.Repeat("|---|---", len(ours)) + "|\n")
	for _, other := range others {
		fmt.Fprintf(b, "| ÷ %s", other.name)
		for _, t := range ours {
			var wall, cpu []float64
			for i, m := range t.runs[:min(len(t.runs), len(other.runs))] {
				wall = append(wall, other.runs[i].Wall.Seconds()/m.Wall.Seconds())
				cpu = append(cpu, other.runs[i].CPU.Seconds()/m.CPU.Seconds())
			}
			fmt.Fprintf(b, " | %s | %s", spread("%.2f", wall), spread("%.2f", cpu))
		}
		b.WriteString(" |\n")
	}
}

func (r *results) writeLatencies(b *strings.Builder) {
	if len(r.latencies) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## From an event to the count\n\n%d probes beside a steady load:\n\n", r.options.probes)
	b.WriteString("| | events/s | p50 | p99 | p99.9 | greatest |\n|---|---|---|---|---|---|\n")
	for _, l := range r.latencies {
		fmt.Fprintf(b, "| %s | %d | %s |\n", l.name, l.rate, quantiles(l.took))
	}
}

func (r *results) writeRecoveries(b *strings.Builder) {
	if len(r.recoveries) == 0 {
		return
	}
	b.WriteString("\n## From the start of the process to exact counts, in seconds\n\n|")
	for _, t := range r.recoveries {
		b.WriteString(" | " + t.what)
	}
	b.WriteString(" |\n|---" + strings.Repeat("|---", len(r.recoveries)) + "|\n")
	for i, system := range r.recoveries[0].systems {
		b.WriteString("| " + system.name)
		for _, t := range r.recoveries {
			b.WriteString(" | " + outcomes(t.systems[i].runs))
		}
		b.WriteString(" |\n")
	}
}

// outcomes writes the cell of some recoveries of one kind.
func outcomes(runs []outcome) string {
	if i := slices.IndexFunc(runs, func(o outcome) bool { return o.off > 0 }); i >= 0 {
		return runs[i].String()
	}
	return spread("%.2f", each(runs, func(o outcome) float64 { return o.took.Seconds() }))
}

func (r *results) writeStarts(b *strings.Builder) {
	if len(r.started) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Start with %d rows and an empty disk\n\nFrom the start of the process to exact counts; a bare consumer reads the table in %.1f s:\n\n", r.options.rows, r.tableRead.Seconds())
	writeStandings(b, "s", r.started)
	alone := r.started[0].runs
	for _, both := range r.started[1:] {
		ratio := func(of func(standing) float64) string {
			var pairs []float64
			for i := range both.runs {
				pairs = append(pairs, of(both.runs[i])/of(alone[i]))
			}
			return spread("%.2f", pairs)
		}
		fmt.Fprintf(b, "| %s ÷ processors alone | %s | %s | %s | %s |\n", both.name, ratio(standing.wall), ratio(standing.cpu), ratio(standing.memory), ratio(standing.disk))
	}
}

func (t standing) wall() float64   { return t.Wall.Seconds() }
func (t standing) cpu() float64    { return t.Usage.CPU.Seconds() }
func (t standing) memory() float64 { return float64(t.Usage.PeakRSS) / (1 << 20) }
func (t standing) disk() float64   { return float64(t.Disk) / (1 << 20) }

// writeStandings writes a table with a row for each series.
func writeStandings(b *strings.Builder, wall string, all []series[standing]) {
	fmt.Fprintf(b, "| | %s | CPU s | peak RSS MiB | disk MiB |\n|---|---|---|---|---|\n", wall)
	for _, t := range all {
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s |\n", t.name, spread("%.2f", each(t.runs, standing.wall)), spread("%.1f", each(t.runs, standing.cpu)),
			spread("%.0f", each(t.runs, standing.memory)), spread("%.0f", each(t.runs, standing.disk)))
	}
}

func (r *results) writeTakeovers(b *strings.Builder) {
	if len(r.takeovers) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Takeover\n\nOne of two replicas is killed and taken out by `leave`; %d rows in 8 partitions. CPU, memory and disk are those of the other one before:\n\n", r.options.takeoverRows)
	writeStandings(b, "s until every partition has moved on", r.takeovers)
}

// endOfReport parts the report from what is written by hand.
const endOfReport = "\n<!-- The bench writes what is above. -->\n"

// writeReport replaces the report in the file at path.
func writeReport(path, text string) error {
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the last report: %w", err)
	}
	_, byHand, _ := strings.Cut(string(old), endOfReport)
	if err := os.WriteFile(path, []byte(text+endOfReport+byHand), 0o600); err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	return nil
}

func each[T any](in []T, f func(T) float64) []float64 {
	out := make([]float64, len(in))
	for i, x := range in {
		out[i] = f(x)
	}
	return out
}

// spread writes the median of values, with the least and the greatest of
// several.
func spread(format string, values []float64) string {
	v := slices.Sorted(slices.Values(values))
	median := fmt.Sprintf(format, (v[(len(v)-1)/2]+v[len(v)/2])/2)
	if len(v) == 1 {
		return median
	}
	return fmt.Sprintf("%s ("+format+"–"+format+")", median, v[0], v[len(v)-1])
}

// quantiles writes the cells of a row of latencies.
func quantiles(took []time.Duration) string {
	sorted := slices.Sorted(slices.Values(took))
	cells := each([]float64{0.5, 0.99, 0.999, 1}, func(q float64) float64 { return float64(quantile(sorted, q).Milliseconds()) })
	return fmt.Sprintf("%.0f ms | %.0f ms | %.0f ms | %.0f ms", cells[0], cells[1], cells[2], cells[3])
}

// quantile returns the least of sorted that q of them do not exceed.
func quantile(sorted []time.Duration, q float64) time.Duration {
	i := int(q*float64(len(sorted))+0.9999) - 1
	return sorted[min(max(i, 0), len(sorted)-1)]
}
