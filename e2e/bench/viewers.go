package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	plainCounts     = "/v1/counts"
	aggregateQuery  = "by=region&stuck=true&durations=true"
	viewedRate      = 100                  // events per second, so that the position keeps changing
	viewerProbeTick = 5 * time.Millisecond // between two requests of the probe
)

// viewedPaths are what the crowd requests. The first is the baseline.
var viewedPaths = []string{plainCounts, plainCounts + "?" + aggregateQuery}

// viewing is what a probe of plain counts and the crowd beside it got.
type viewing struct {
	took     []time.Duration // by each request of the probe, failed ones included
	failures int             // of the probe
	crowd    crowdTotals
}

// viewers probes plain counts beside a crowd that requests each of viewedPaths in turn.
func (s *stage) viewers(ctx context.Context, o options, r *results) (err error) {
	in, err := s.populate(ctx, "viewers", o.viewedLive, regions)
	if err != nil {
		return err
	}
	one, err := s.installAsChart(ctx, in.topic, "--dimensions=region")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, one.close()) }()
	if err := one.start(ctx); err != nil {
		return err
	}
	if err := errors.Join(in.awaitExact(ctx, one), awaitIdle(ctx, one.Replica)); err != nil {
		return err
	}
	all := make([]series[viewing], len(viewedPaths))
	for round := range o.rounds {
		for i, path := range viewedPaths {
			v, err := s.view(ctx, o, one, in, path, fmt.Sprintf("viewers-%s-%d", []string{"plain", "aggregate"}[i], round+1))
			if err != nil {
				return fmt.Errorf("beside %d clients of %s: %w", o.viewers, path, err)
			}
			all[i] = series[viewing]{name: path, runs: append(all[i].runs, v)}
			fmt.Printf("round %d: beside %-46s p99 %6.1f ms, %d of %d failed; the clients: %.0f responses/s, %d failed\n",
				round+1, path, v.p99(), v.failures, len(v.took), v.crowd.rate(), v.crowd.Failures)
		}
	}
	r.viewings = all
	return nil
}

// view measures one crowd under steady traffic, and then checks the counts.
func (s *stage) view(ctx context.Context, o options, r *service, in *population, path, profile string) (v viewing, err error) {
	stop := make(chan struct{})
	var traffic errgroup.Group
	traffic.Go(func() error { return in.flow(ctx, s.client, viewedRate, stop) })
	var finish func() error
	v.crowd, err = withCrowd(ctx, r.HTTP, path, o.viewers, func() {
		finish = s.startProfileAs(ctx, r, profile)
		v.took, v.failures = probeCounts(ctx, r.HTTP, o.viewerProbes)
	})
	close(stop)
	if err := errors.Join(err, traffic.Wait()); err != nil {
		return v, err
	}
	if err := errors.Join(finish(), in.awaitExact(ctx, r), awaitIdle(ctx, r.Replica)); err != nil {
		return v, err
	}
	return v, checkGroups(ctx, r, in)
}

// checkGroups fails unless the groups of the aggregate query add up to the expected live counts.
func checkGroups(ctx context.Context, r *service, in *population) error {
	c, err := r.Counts(ctx, aggregateQuery)
	if err != nil {
		return err
	}
	want := in.truth()
	delete(want, steadyStatuses[len(steadyStatuses)-1]) // closed
	got := map[string]int64{}
	for _, group := range c.Groups {
		counts, _ := group["counts"].(map[string]any)
		for status, count := range counts {
			n, _ := count.(float64)
			got[status] += int64(n)
		}
	}
	if off(got, want) != 0 {
		return fmt.Errorf("the groups add up to %v, want %v", got, want)
	}
	return nil
}

// probeCounts requests plain counts n times. It does not wait for a response before the next request, which
// would leave out the requests that a stall delays.
func probeCounts(ctx context.Context, address string, n int) (took []time.Duration, failures int) {
	client := &http.Client{Timeout: requestTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: n}}
	defer client.CloseIdleConnections()
	tick := time.NewTicker(viewerProbeTick)
	defer tick.Stop()
	var (
		mu       sync.Mutex
		requests sync.WaitGroup
	)
	for range n {
		<-tick.C
		requests.Go(func() {
			began := time.Now()
			ok := succeeds(ctx, client, "http://"+address+plainCounts)
			latency := time.Since(began)
			mu.Lock()
			defer mu.Unlock()
			if took = append(took, latency); !ok {
				failures++
			}
		})
	}
	requests.Wait()
	return took, failures
}

func succeeds(ctx context.Context, client *http.Client, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	defer func() { _ = response.Body.Close() }()
	_, err = io.Copy(io.Discard, response.Body)
	return err == nil && response.StatusCode == http.StatusOK
}

func (v viewing) p99() float64 { return milliseconds(v.took, 0.99) }

func (r *results) writeViewers(b *strings.Builder) {
	if len(r.viewings) == 0 {
		return
	}
	o := r.options
	fmt.Fprintf(b, "\n## Viewers\n\nOne replica with both roles has %d live deliveries in %d regions, and counts %d events/s. %d clients repeat a request without a pause, "+
		"while a probe requests `%s` %d times per round. Failures are those of all %d rounds:\n\n", o.viewedLive, regions, viewedRate, o.viewers, plainCounts, o.viewerProbes, o.rounds)
	b.WriteString("| the clients request | probe: p50, ms | p99 | p99 ÷ the first, within each round | failures | clients: successful responses/s | failures |\n|---|---|---|---|---|---|---|\n")
	for _, t := range r.viewings {
		var ofProbe, ofCrowd int64
		for _, v := range t.runs {
			ofProbe, ofCrowd = ofProbe+int64(v.failures), ofCrowd+v.crowd.Failures
		}
		ratio := spread("%.2f", ratios(t.runs, r.viewings[0].runs, viewing.p99))
		if ofProbe > 0 { // rejections are fast
			ratio = "fails"
		}
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %d | %s | %d |\n", t.name,
			spread("%.1f", each(t.runs, func(v viewing) float64 { return milliseconds(v.took, 0.5) })), spread("%.1f", each(t.runs, viewing.p99)),
			ratio, ofProbe,
			spread("%.0f", each(t.runs, func(v viewing) float64 { return v.crowd.rate() })), ofCrowd)
	}
}
