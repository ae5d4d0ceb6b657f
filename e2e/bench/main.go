package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"deliverystat/e2e/replica"
)

func main() { os.Exit(run()) }

func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var err error
	switch {
	case len(os.Args) > 1 && os.Args[1] == "floor":
		err = runFloor(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "crowd":
		err = runCrowd(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "endings":
		err = runEndings(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "commands":
		err = runCommands(ctx, os.Args[2:])
	case len(os.Args) == 4 && os.Args[1] == "fetch":
		err = runFetch(ctx, os.Args[2], os.Args[3])
	case len(os.Args) > 1 && os.Args[1] == "notify":
		err = runNotify(ctx, os.Args[2:])
	default:
		err = compare(ctx, os.Args[1:])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		return 1
	}
	return 0
}

type options struct {
	parts     []part
	binary    string // "" to build one
	baselines []string

	systems []contestant // of the throughput runs
	timed   []contestant // of the latency and recovery runs
	floors  []floor
	brokers int // and the replication factor

	events, deliveries int // of the throughput runs
	repeats            float64
	rounds, moreRounds int

	rates  []int // of the latency runs, events a second
	probes int

	killEvents int // of the recovery runs
	kills      int

	backlog int // events of the longer backlog, of as many deliveries

	rereadEvents []int

	rows   []int // of the tables that replicas start with, ascending
	starts int

	takeoverRows int
	takeovers    int

	daySystems []contestant
	dayRates   []int
	dayWindow  time.Duration

	layouts      []layout
	layoutEvents int

	live    int // deliveries of the dimensions runs
	stores  []int
	trickle time.Duration

	viewedLive            int // deliveries of the viewers runs
	viewers, viewerProbes int
	boards, claims        int

	processors                   []int
	scalingEvents, scalingRounds int

	profiles       string
	profileSeconds int
}

func parse(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	only := flags.String("only", partNames(), "parts to run")
	flags.StringVar(&o.binary, "binary", "", "binary of deliverystat to measure, instead of a build with the release flags")
	baselines := flags.String("baseline", "", "other binaries of deliverystat, separated by commas, which take part wherever ours with both roles does")
	systems := flags.String("systems", "ordinary,company,pathway-ordinary,flink-ordinary,kafka-streams-ordinary,keyed,kafka-streams-keyed,avro,debezium,deliverystat,pathway,kafka-streams,flink-mini-batch,goka", "throughput: who takes part, of "+keys(contestants))
	timed := flags.String("timed", "deliverystat,company,kafka-streams,flink-mini-batch,goka", "latency, recovery: who takes part")
	withFloors := flags.Uint("floors", 2, fmt.Sprintf("throughput: how many of the %d bare consumers take part", len(floors)))
	count := func(n *int, name string, value int, usage string) {
		*n = value
		flags.Var((*positive)(n), name, usage)
	}
	list := func(all *[]int, name string, values []int, usage string) {
		*all = values
		flags.Var((*ascending)(all), name, usage)
	}
	count(&o.brokers, "brokers", 1, "brokers, which is the replication factor as well")
	count(&o.rounds, "rounds", 3, "throughput, latency, viewers, desk, day: rounds")
	flags.IntVar(&o.moreRounds, "more-rounds", 2, "throughput: further rounds of the systems that read company JSON, which give the headline figures")
	count(&o.events, "events", 1_000_000, "throughput, backlog: events")
	count(&o.deliveries, "deliveries", 167_000, "throughput, backlog: deliveries")
	flags.Float64Var(&o.repeats, "repeats", 0.02, "throughput, backlog, reread, processors: share of the events that are sent twice or overtaken by a newer one, half of each")
	list(&o.processors, "processors", []int{1, 2, 4, 8}, "processors: numbers of replicas")
	count(&o.scalingEvents, "processor-events", 2_000_000, "processors: events of the backlog")
	count(&o.scalingRounds, "processor-rounds", 5, "processors: rounds of the fewest and the most replicas; the others run once")
	list(&o.rates, "rates", []int{5000}, "latency: events per second")
	count(&o.probes, "probes", 500, "latency: probes of each run, 50 per second")
	count(&o.backlog, "backlog", 5_000_000, "backlog: events of the longer backlog of the same deliveries")
	list(&o.rereadEvents, "reread-events", []int{1_000_000, 5_000_000}, "reread: events of the sources")
	count(&o.live, "live", 200_000, "dimensions, desk: live deliveries")
	list(&o.stores, "stores", []int{50_000, 200_000}, fmt.Sprintf("dimensions: numbers of stores that are compared with %d regions", regions))
	flags.DurationVar(&o.trickle, "trickle", 2*scrapeInterval, "dimensions: how long the replicas are measured")
	count(&o.viewedLive, "viewed", 60_000, "viewers: live deliveries")
	count(&o.viewers, "viewers", 700, "viewers: clients")
	count(&o.viewerProbes, "viewer-probes", 1000, "viewers: requests of the probe in each run, 200 per second")
	count(&o.boards, "boards", 200, "desk: open boards")
	count(&o.claims, "claims", 30, "desk: claims, one per second")
	daySystems := flags.String("day-systems", "notifying,kafka-streams-company,flink-company,pathway-company", "day: who takes part")
	list(&o.dayRates, "day-rates", []int{10, 100}, "day: events per second, beside none")
	flags.DurationVar(&o.dayWindow, "day-window", 20*time.Second, "day, layouts: how long the costs are measured at each rate")
	layouts := flags.String("layouts", "1/1/8,3/1/8,1/30/8,1/1/120", "layouts: REPLICAS/SOURCES/PARTITIONS of each")
	count(&o.layoutEvents, "layout-events", dayWarmUp, "layouts: events of the backlog")
	count(&o.killEvents, "kill-events", 300_000, "recovery: events that a system is killed in the middle of")
	count(&o.kills, "kills", 1, "recovery: kills of each kind")
	list(&o.rows, "rows", []int{100_000, 1_000_000, 10_000_000}, "starts: rows of the tables")
	count(&o.starts, "starts", 1, "starts: starts with each table and each set of roles")
	count(&o.takeoverRows, "takeover-rows", 1_000_000, "takeovers: rows of the table")
	count(&o.takeovers, "takeovers", 1, "takeovers: takeovers of each kind")
	flags.StringVar(&o.profiles, "profile", "", "folder for CPU and heap profiles of the service, which they slow a little; not of latency and takeovers")
	count(&o.profileSeconds, "profile-seconds", 8, "length of a CPU profile, up to 35; a run that is over sooner waits for it")
	if err := flags.Parse(args); err != nil {
		return o, fmt.Errorf("reading flags: %w", err)
	}
	o.floors = floors[:min(*withFloors, uint(len(floors)))]
	if o.parts, err = chooseParts(*only); err != nil {
		return o, err
	}
	if o.systems, err = choose(*systems); err != nil {
		return o, err
	}
	if o.timed, err = choose(*timed); err != nil {
		return o, err
	}
	if o.daySystems, err = choose(*daySystems); err != nil {
		return o, err
	}
	if o.layouts, err = parseLayouts(*layouts); err != nil {
		return o, err
	}
	if *baselines != "" {
		o.baselines = strings.Split(*baselines, ",")
	}
	o.systems, o.timed, o.daySystems = o.withBaselines(o.systems), o.withBaselines(o.timed), o.withBaselines(o.daySystems)
	switch {
	case o.dayWindow < time.Second || o.trickle < time.Second:
		err = errors.New("reading flags: -day-window and -trickle must be at least 1s; -only selects the parts")
	case slices.Max(o.processors) > partitions:
		err = fmt.Errorf("reading flags: -processors: at most %d, the number of partitions", partitions)
	case slices.Max(o.stores) > o.live:
		err = errors.New("reading flags: -stores: at most as many as -live")
	}
	return o, err
}

// positive is a flag with a number of at least 1.
type positive int

func (p *positive) String() string { return strconv.Itoa(int(*p)) }

func (p *positive) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return errors.New("want a number of at least 1; -only selects the parts")
	}
	*p = positive(n)
	return nil
}

// ascending is a flag with positive numbers, separated by commas. It sorts them.
type ascending []int

func (a *ascending) String() string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint([]int(*a)), "[]"), " ", ",")
}

func (a *ascending) Set(list string) error {
	*a = nil
	for text := range strings.SplitSeq(list, ",") {
		var n positive
		if err := n.Set(text); err != nil {
			return err
		}
		*a = append(*a, int(n))
	}
	slices.Sort(*a)
	return nil
}

// withBaselines lets the baselines follow each of their counterparts, because the machine's speed drifts within a round.
func (o *options) withBaselines(cs []contestant) (all []contestant) {
	for _, c := range cs {
		all = append(all, c)
		hasBothRoles := c.key == "deliverystat" || c.ours() && c.shape != direct
		if !hasBothRoles {
			continue
		}
		for _, binary := range o.baselines {
			all = append(all, baseline(binary, c))
		}
	}
	return all
}

func compare(ctx context.Context, args []string) error {
	o, err := parse(args)
	if err != nil {
		return err
	}
	fmt.Printf("The load average is %s.\n", load())
	r := &results{options: o, args: args, began: time.Now()}
	s, err := newStage(ctx, o.brokers, replica.Binary(o.binary), replica.Released...)
	if err != nil {
		return err
	}
	defer s.close()
	s.profiles, s.profileSeconds = o.profiles, o.profileSeconds
	r.revision = revisionOf(string(s.binary))
	err = s.measure(ctx, r)
	fmt.Print("\n" + r.markdown())
	return err
}

// available builds the peers among cs, and leaves out those that cannot run on this machine.
func (r *results) available(ctx context.Context, cs []contestant) ([]contestant, error) {
	can, missing, err := available(ctx, cs)
	for _, line := range missing {
		if !slices.Contains(r.missing, line) {
			r.missing = append(r.missing, line)
			fmt.Println(line)
		}
	}
	return can, err
}
