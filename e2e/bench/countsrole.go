package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// countsServing is how long a replica with the role counts is polled and scraped before its memory is read.
const countsServing = 2 * time.Second

// countsStarts measures n starts of the role counts, once a processor has finished its background work.
func (s *stage) countsStarts(ctx context.Context, n int, processor *service, topic string, rows int, in *workload, r *results) error {
	if err := awaitIdle(ctx, processor.Replica); err != nil {
		return err
	}
	all := series[readiness]{name: strconv.Itoa(rows)}
	for range n {
		t, err := s.beginCounts(ctx, topic, processor.prefix, rows, in)
		if err != nil {
			return fmt.Errorf("start of the role counts with %d rows: %w", rows, err)
		}
		all.runs = append(all.runs, t)
		fmt.Printf("start with %d rows: %.2f s and %.0f MiB for the role counts\n", rows, t.wall(), t.memory())
	}
	r.countsStarts = append(r.countsStarts, all)
	return nil
}

// beginCounts starts a replica with the role counts on an empty disk, beside a running processor. Wall and CPU
// time are until its counts are exact, a few new events included.
func (s *stage) beginCounts(ctx context.Context, topic, prefix string, rows int, in *workload) (t readiness, err error) {
	one, err := s.replica("counts", prefix, topic, "--roles=counts")
	if err != nil {
		return t, err
	}
	if err := errors.Join(one.WipeDisk(), s.produce(ctx, topic, in, 100)); err != nil {
		return t, err
	}
	sut, want := &service{Replica: one, stage: s, prefix: prefix}, in.truth()
	finish := s.startProfileAs(ctx, one, fmt.Sprintf("counts-%d", rows))
	began := time.Now()
	if err := one.Start(); err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, one.Kill()) }()
	if err := until(ctx, one.Process(), "exact counts", func() (bool, error) { return exact(ctx, sut, want) }); err != nil {
		return t, err
	}
	t.Wall = time.Since(began)
	if t.Usage, err = sut.usage(); err != nil {
		return t, err
	}
	serving, cancel := context.WithTimeout(ctx, countsServing)
	defer cancel()
	err = every(countsServing/4, serving.Done(), func() error {
		_, err := one.Counts(ctx, "")
		return errors.Join(err, scrape(ctx, one))
	})
	if err != nil {
		return t, err
	}
	later, err := sut.usage()
	if err != nil {
		return t, err
	}
	t.Usage.PeakRSS = later.PeakRSS
	if t.Disk, err = one.DiskBytes(); errors.Is(err, fs.ErrNotExist) { // it need not create a state directory
		err = nil
	}
	return t, errors.Join(err, finish())
}

func (r *results) writeCountsRole(b *strings.Builder) {
	if len(r.countsStarts) == 0 {
		return
	}
	first := r.countsStarts[0]
	fmt.Fprintf(b, "\n## The role `counts`\n\nA replica with `--roles counts` starts with an empty disk beside a processor; all rows are live. "+
		"Memory and disk are read %.0f s after its counts are exact:\n\n", countsServing.Seconds())
	b.WriteString("| rows | s to exact counts | CPU s | disk MiB | peak RSS MiB | ÷ the first |\n|---|---|---|---|---|---|\n")
	for _, t := range r.countsStarts {
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s |\n", t.name, spread("%.2f", each(t.runs, readiness.wall)), spread("%.2f", each(t.runs, readiness.cpu)),
			spread("%.1f", each(t.runs, readiness.disk)), spread("%.0f", each(t.runs, readiness.memory)), spread("%.2f", ratios(t.runs, first.runs, readiness.memory)))
	}
}
