package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/replica"
)

const (
	deskStores    = 50_000
	deskRefreshes = 20 // of the single board
	// clockSpread is how far the clocks of computers without a time server are assumed to be apart.
	clockSpread = 5 * time.Second
)

// deskCost is what the boards of a desk cost one binary.
type deskCost struct {
	name               string
	plain, ruled       time.Duration // CPU time of one refresh of the lists, without and with rules
	equal, apart       []float64     // cores for all boards in each round, with equal clocks and with clockSpread
	requests, failures int64
}

func personOf(board int) string { return fmt.Sprintf("person-%03d", board) }

// desks measures the desk with our binary, and with each baseline.
func (s *stage) desks(ctx context.Context, o options, r *results) error {
	defer func(own replica.Binary) { s.binary = own }(s.binary)
	for i, binary := range slices.Concat([]string{string(s.binary)}, o.baselines) {
		s.binary = replica.Binary(binary)
		in := newPopulation(fmt.Sprint("desk-", i), deskStores)
		in.promised = true
		cost := deskCost{name: filepath.Base(binary)}
		if err := s.desk(ctx, o, in, &cost); err != nil {
			return fmt.Errorf("%s: %w", cost.name, err)
		}
		r.desks = append(r.desks, cost)
	}
	return nil
}

func (s *stage) desk(ctx context.Context, o options, in *population, cost *deskCost) (err error) {
	var tokens []byte
	for i := range o.boards {
		tokens = fmt.Appendf(tokens, "%[1]s %[1]s write\n", personOf(i))
	}
	file := filepath.Join(s.dir, "tokens")
	if err := errors.Join(os.WriteFile(file, tokens, 0o600), in.fill(ctx, s, o.live)); err != nil {
		return err
	}
	one, err := s.installAsChart(ctx, in.topic, "--dimensions=region,store_id", "--stuck-after=18m", "--api-token-file="+file)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, one.close()) }()
	room := &boardRoom{address: one.HTTP, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 6 * o.boards}}}
	defer room.client.CloseIdleConnections()
	first := &board{room: room, person: personOf(0)}
	if err := one.start(ctx); err != nil {
		return err
	}
	err = await(ctx, one.Process(), "current lists", time.Second, func() (bool, error) {
		return first.send(ctx, http.MethodGet, "/v1/counts?promises=true&max_staleness=2s", "") == nil, nil
	})
	if err := errors.Join(err, awaitIdle(ctx, one.Replica)); err != nil {
		return err
	}
	if cost.plain, err = refreshCost(ctx, one, first); err != nil {
		return err
	}
	if err := setRegionalRules(ctx, first); err != nil {
		return err
	}
	if cost.ruled, err = refreshCost(ctx, one, first); err != nil {
		return err
	}
	for round := range o.rounds {
		equal, err := s.busyDesk(ctx, o, one, in, room, 0)
		if err != nil {
			return err
		}
		apart, err := s.busyDesk(ctx, o, one, in, room, clockSpread)
		if err != nil {
			return err
		}
		cost.equal, cost.apart = append(cost.equal, equal), append(cost.apart, apart)
		fmt.Printf("round %d: %.2f cores with equal clocks, %.2f with clocks %s apart\n", round+1, equal, apart, clockSpread)
	}
	cost.requests, cost.failures = room.requests.Load(), room.failures.Load()
	return nil
}

// refreshCost returns the CPU time of one refresh of a board's lists. Each refresh has another limit, so that none is shared.
func refreshCost(ctx context.Context, r *service, b *board) (time.Duration, error) {
	before, err := r.usage()
	if err != nil {
		return 0, err
	}
	for i := range deskRefreshes {
		for _, path := range b.lists(i) {
			if err := b.send(ctx, http.MethodGet, path, ""); err != nil {
				return 0, err
			}
		}
	}
	after, err := r.usage()
	return (after.CPU - before.CPU) / deskRefreshes, err
}

// setRegionalRules sets a threshold for each region, and working days, with other ones for one region. Today is a
// working day, so that as many deliveries are stuck on any day of the week.
func setRegionalRules(ctx context.Context, b *board) error {
	workingDays := func(daysAhead int) string {
		today := time.Now().UTC()
		first, last := today.AddDate(0, 0, -1), today.AddDate(0, 0, daysAhead)
		return fmt.Sprintf(`{"days":["%s-%s"],"zone":"UTC"}`, first.Format("Mon"), last.Format("Mon"))
	}
	rules := map[string]string{"working-days": workingDays(3), "working-days?region=region-01": workingDays(4)}
	for i := range regions {
		rules[fmt.Sprintf("stuck-after/PICKED_UP?region=region-%02d", i)] = fmt.Sprintf(`{"after":"%dm"}`, 10+i)
	}
	for path, body := range rules {
		if err := b.send(ctx, http.MethodPut, "/v1/rules/"+path, body); err != nil {
			return err
		}
	}
	return nil
}

// busyDesk returns the cores that a replica needs for all boards, the claims and the traffic. The clocks of the boards differ by up to apart.
func (s *stage) busyDesk(ctx context.Context, o options, r *service, in *population, room *boardRoom, apart time.Duration) (float64, error) {
	// A delivery in the first status does not close during the run.
	claimable := slices.DeleteFunc(slices.Clone(in.live), func(n int) bool { return in.progress[n] > 0 || slices.Contains(room.claimed, n) })
	if len(claimable) < o.claims {
		return 0, errors.New("too few deliveries to claim: raise -live")
	}
	boards := make([]*board, o.boards)
	for i := range boards {
		boards[i] = &board{
			room: room, person: personOf(i), filter: fmt.Sprintf("region=region-%02d&", i%regions),
			skew: apart * time.Duration(i) / time.Duration(o.boards),
		}
		if err := boards[i].setClock(ctx); err != nil {
			return 0, err
		}
	}
	room.opened, room.claimed = time.Now(), append(room.claimed, claimable[:o.claims]...)
	open, closeBoards := context.WithCancel(ctx)
	var people sync.WaitGroup
	var traffic errgroup.Group
	traffic.Go(func() error { return in.flow(ctx, s.client, viewedRate, open.Done()) })
	for i := range boards {
		people.Go(func() { boards[i].run(open, float64(i)/float64(o.boards), float64(i%regions)/regions) })
	}
	_ = pause(ctx, crowdWarmUp) // the result has the error of ctx
	finish, began := s.startProfileAs(ctx, r, in.topic), time.Now()
	before, errBefore := r.usage()
	for i, n := range claimable[:o.claims] {
		b := boards[i%len(boards)]
		people.Go(func() { b.count(open, b.send(open, http.MethodPut, "/v1/deliveries/"+uuidOf(n)+"/taken", "")) })
		_ = pause(ctx, time.Second)
	}
	after, errAfter := r.usage()
	cores := float64(after.CPU-before.CPU) / float64(time.Since(began))
	closeBoards()
	people.Wait()
	return cores, errors.Join(ctx.Err(), errBefore, errAfter, traffic.Wait(), finish())
}

func (r *results) writeDesks(b *strings.Builder) {
	if len(r.desks) == 0 {
		return
	}
	if len(r.viewings) == 0 {
		b.WriteString("\n## Viewers\n")
	}
	o := r.options
	fmt.Fprintf(b, "\nA desk has %d live deliveries of %d stores. One board refreshes its four lists, without and with regional "+
		"thresholds and working days. Then %d boards in %d regions are open for %d s, with one claim and %d events per second. "+
		"In each of %d rounds, the clocks of the boards are first equal, and then differ by up to %s:\n\n",
		o.live, deskStores, o.boards, regions, o.claims, viewedRate, o.rounds, clockSpread)
	b.WriteString("| | a refresh, CPU ms | with rules | all boards: cores | with different clocks | ÷ equal clocks | requests | failures |\n|---|---|---|---|---|---|---|---|\n")
	for _, c := range r.desks {
		ratio := ratios(c.apart, c.equal, func(cores float64) float64 { return cores })
		fmt.Fprintf(b, "| %s | %d | %d | %s | %s | %s | %d | %d |\n", c.name, c.plain.Milliseconds(), c.ruled.Milliseconds(),
			spread("%.2f", c.equal), spread("%.2f", c.apart), spread("%.2f", ratio), c.requests, c.failures)
	}
}
