package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The timing of the web page.
const (
	boardTimeout     = 5 * time.Second
	boardRefresh     = 10 * time.Second
	boardSlowRefresh = time.Minute
)

// boardRoom is what the simulated boards of one replica share.
type boardRoom struct {
	address            string
	client             *http.Client
	opened             time.Time // the phases of the timers count from here, so that each run has the same refreshes
	claimed            []int     // the deliveries that all runs have claimed
	requests, failures atomic.Int64
}

// board sends the requests of api/board for one person, with the page as it opens.
type board struct {
	room   *boardRoom
	person string // also the token
	filter string // "" or a parameter that ends with &

	skew  time.Duration // of the clock of the person's computer
	ahead atomic.Int64  // how far the server's clock is before that clock, as far as the board knows
}

func (b *board) now() time.Time { return time.Now().Add(b.skew) }

// setClock takes the server's clock from a response. The boards of releases that send no such header refresh by their own clocks.
func (b *board) setClock(ctx context.Context) error {
	header, err := b.exchange(ctx, http.MethodGet, "/v1/statuses", "")
	if err != nil {
		return err
	}
	if sent, err := time.Parse(time.RFC3339, header.Get("Deliverystat-Time")); err == nil {
		b.ahead.Store(int64(sent.Sub(b.now())))
	}
	return nil
}

// repeat calls look at one phase of each interval, with the waits of api/board/refresh.js. The first wait is that of
// a board that has been open for a while.
func (b *board) repeat(ctx context.Context, interval time.Duration, phase float64, look func()) {
	remaining := func() time.Duration {
		elapsed := b.now().Sub(b.room.opened) + time.Duration(b.ahead.Load())
		return interval - (interval+elapsed+time.Duration(phase*float64(interval)))%interval
	}
	for wait := remaining(); pause(ctx, wait) == nil; {
		look()
		if wait = remaining(); wait <= interval/2 {
			wait = (wait + interval) / 2
		}
	}
}

// lists returns the requests of a refresh, each for some more rows than the page needs. A claim repeats all but the last.
func (b *board) lists(moreRows int) []string {
	list := func(query string, rows int) string {
		return fmt.Sprintf("/v1/deliveries?%s%s&limit=%d", b.filter, query, rows+moreRows)
	}
	return []string{
		list("attention=true&order=priority&snoozed=last", 50),
		list("taken_by=&attention=true&order=since", 1),
		list("owner="+b.person+"&attention=true&order=since", 1),
		list("stuck=true&order=excess", 1),
	}
}

// run keeps the board open until ctx ends. The phases, from 0 to 1, spread the timers of many boards. As in
// api/board/refresh.js, the scans follow the phase of the filter.
func (b *board) run(ctx context.Context, ownPhase, filterPhase float64) {
	var parts sync.WaitGroup
	defer parts.Wait()
	repeat := func(interval time.Duration, phase float64, paths ...string) {
		parts.Go(func() { b.repeat(ctx, interval, phase, func() { b.get(ctx, paths...) }) })
	}
	lists := b.lists(0)
	repeat(boardRefresh, filterPhase, lists...)
	repeat(boardRefresh, filterPhase, "/v1/counts?"+b.filter+"promises=true")
	repeat(boardSlowRefresh, filterPhase, "/v1/counts?by=region&order=live&limit=100", "/v1/counts?by=store_id&order=live&limit=100")
	repeat(boardSlowRefresh, ownPhase, "/v1/counts/history?"+b.filter+"step=300s")
	parts.Go(func() { b.repeat(ctx, boardSlowRefresh, ownPhase, func() { b.count(ctx, b.setClock(ctx)) }) })

	claimed := make(chan struct{}, 1)
	parts.Go(func() {
		defer close(claimed)
		if b.follow(ctx, claimed); ctx.Err() == nil {
			b.room.failures.Add(1)
		}
	})
	for range claimed {
		b.get(ctx, lists[:len(lists)-1]...)
	}
}

// follow reads the stream until it ends, and signals each change of the desk that can concern the filter.
func (b *board) follow(ctx context.Context, changed chan<- struct{}) {
	response, err := b.open(ctx, http.MethodGet, "/v1/counts/stream?"+strings.TrimSuffix(b.filter, "&"), "")
	if err != nil {
		return
	}
	defer func() { _ = response.Body.Close() }()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if lines.Text() != "event: desk" || !lines.Scan() {
			continue
		}
		if !strings.Contains(lines.Text(), `"claims_outside_filter":true`) && len(changed) == 0 {
			changed <- struct{}{}
		}
	}
}

// get requests all paths at the same time.
func (b *board) get(ctx context.Context, paths ...string) {
	var requests sync.WaitGroup
	for _, path := range paths {
		requests.Go(func() { b.count(ctx, b.send(ctx, http.MethodGet, path, "")) })
	}
	requests.Wait()
}

// count records the outcome of a request, unless the end of the run has interrupted the request.
func (b *board) count(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	b.room.requests.Add(1)
	if err != nil && b.room.failures.Add(1) == 1 {
		fmt.Println("the first failure of a board:", err)
	}
}

func (b *board) send(ctx context.Context, method, path, body string) error {
	_, err := b.exchange(ctx, method, path, body)
	return err
}

// exchange returns the header of a successful response, and discards the body.
func (b *board) exchange(ctx context.Context, method, path, body string) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, boardTimeout)
	defer cancel()
	response, err := b.open(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s %s: %s", method, path, response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return response.Header, err
}

func (b *board) open(ctx context.Context, method, path, body string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+b.room.address+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+b.person)
	return b.room.client.Do(request)
}
