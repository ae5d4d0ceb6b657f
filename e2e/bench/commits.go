package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const (
	pastLasts   = 21 * 24 * time.Hour
	pastSpacing = 5 * time.Minute // between deliveries, each of which has two events
	singles     = 150             // events that are committed one at a time
)

// commitCost is the growth of the logs for an event that is committed alone, in bytes.
type commitCost struct {
	name             string
	all, countsTable float64
	largestRow       int // of that table; it has the past of the sources, and is written about once an hour
}

// commits measures the binary, and the baselines, with a source and without.
func (s *stage) commits(ctx context.Context, o options, r *results) error {
	own := s.binary
	defer func() { s.binary = own }()
	for _, topic := range []string{"a source", "the input"} {
		for _, binary := range append([]string{string(own)}, o.baselines...) {
			s.binary = replica.Binary(binary)
			cost, err := s.commitCost(ctx, topic == "a source")
			if err != nil {
				return err
			}
			cost.name = filepath.Base(string(s.binary)) + ", " + topic
			r.commits = append(r.commits, cost)
		}
	}
	return nil
}

func (s *stage) commitCost(ctx context.Context, withSource bool) (cost commitCost, err error) {
	topic := s.newPrefix() + "past"
	if err := s.create(ctx, kafka.Topic{Name: topic, Configs: map[string]string{"retention.ms": "-1"}}); err != nil {
		return cost, err
	}
	var one *service
	flags := []string{"--dimensions=region", "--commit-interval=50ms"} // or each event would wait for a second
	if withSource {
		var through *sourced
		if through, err = s.installSourced(ctx, topic, &shape{key: "past", profile: "name: past\nevent: {region: region}\n"}, flags...); err == nil {
			one = through.service
		}
	} else {
		one, err = s.install(ctx, topic, flags...)
	}
	if err != nil {
		return cost, err
	}
	defer func() { err = errors.Join(err, one.close()) }()

	var past []kafka.Record
	now := time.Now()
	for at := now.Add(-pastLasts); at.Before(now.Add(-time.Minute)); at = at.Add(pastSpacing) {
		id := fmt.Sprint("past-", len(past))
		past = append(past, promisedEvent(topic, id, "CREATED", at), promisedEvent(topic, id, "DELIVERED", at.Add(time.Minute)))
	}
	if _, err := s.client.Produce(ctx, past...); err != nil {
		return cost, err
	}
	if err := one.start(ctx); err != nil {
		return cost, err
	}
	var before map[string]int64
	const unmeasured = 30 // until the backlog's tombstones and summaries are written
	for i := range int64(unmeasured + singles) {
		if i == unmeasured {
			if before, err = s.logSizes(); err != nil {
				return cost, err
			}
		}
		if _, err := s.client.Produce(ctx, promisedEvent(topic, fmt.Sprint("single-", i), "ASSIGNED", time.Now())); err != nil {
			return cost, err
		}
		if err := until(ctx, one.Process(), "a single event", func() (bool, error) {
			counts, err := one.Counts(ctx, "")
			return err == nil && counts.Counts["ASSIGNED"] == i+1, nil
		}); err != nil {
			return cost, err
		}
	}
	after, err := s.logSizes()
	if err != nil {
		return cost, err
	}
	countsTable := one.prefix + "count-per-status-table"
	for name, size := range after {
		if strings.HasPrefix(name, one.prefix) || name == "__consumer_offsets" || name == "__transaction_state" {
			cost.all += float64(size-before[name]) / singles
		}
	}
	cost.countsTable = float64(after[countsTable]-before[countsTable]) / singles
	rows, err := s.client.ReadAll(ctx, countsTable)
	for _, row := range slices.Concat(rows...) {
		if string(row.Key) != codecs.ProgressKey {
			cost.largestRow = max(cost.largestRow, len(row.Value))
		}
	}
	return cost, err
}

func promisedEvent(topic, id, status string, at time.Time) kafka.Record {
	return kafka.Record{
		Topic: topic, Partition: kafka.JavaPartition([]byte(id), partitions), Timestamp: at, Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"region":"north","promised_by":%q}`,
			id, status, at.UTC().Format(time.RFC3339Nano), at.UTC().Add(time.Hour).Format(time.RFC3339)),
	}
}

func (r *results) writeCommits(b *strings.Builder) {
	if len(r.commits) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Bytes per commit\n\nGrowth of the logs for each of %d events that are committed one at a time, after three weeks of past:\n\n", singles)
	b.WriteString("| | all logs | `count-per-status-table` | its largest row, uncompressed |\n|---|---|---|---|\n")
	for _, c := range r.commits {
		fmt.Fprintf(b, "| %s | %.0f | %.0f | %d |\n", c.name, c.all, c.countsTable, c.largestRow)
	}
}
