package main

import (
	"context"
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
	case len(os.Args) > 1 && os.Args[1] == "endings":
		err = runEndings(ctx, os.Args[2:])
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
	systems []contestant // of the throughput runs
	timed   []contestant // of the latency and recovery runs
	floors  []floor
	brokers int // and the replication factor

	events, deliveries int // of the throughput runs
	repeats            float64
	rounds             int

	rates  []int // of the latency runs, events a second
	probes int

	killEvents int // of the recovery runs
	kills      int

	backlog int // events of the longer backlog, of as many deliveries

	rows   []int // of the tables that replicas start with, ascending
	starts int

	takeoverRows int
	takeovers    int

	quiet time.Duration

	profiles       string
	profileSeconds int
	report         string
}

func parse(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	systems := flags.String("systems", "deliverystat,source,company,debezium,avro,pathway,pathway-company,kafka-streams,kafka-streams-company,flink-mini-batch,goka", "who takes part in the throughput runs, of "+keys(contestants))
	timed := flags.String("timed", "deliverystat,source,company,kafka-streams,flink-mini-batch,goka", "who takes part in the latency and recovery runs")
	other := flags.String("baseline", "", "another binary of deliverystat, which takes part wherever ours with both roles does")
	withFloors := flags.Int("floors", 2, fmt.Sprintf("how many of the %d bare consumers take part", len(floors)))
	flags.IntVar(&o.brokers, "brokers", 1, "brokers, which is the replication factor as well")
	flags.IntVar(&o.events, "events", 1_000_000, "events of the throughput runs")
	flags.IntVar(&o.deliveries, "deliveries", 167_000, "deliveries of the throughput runs")
	flags.Float64Var(&o.repeats, "repeats", 0.02, "share of those events that are sent twice or overtaken by a newer one, half of each")
	flags.IntVar(&o.rounds, "rounds", 3, "rounds of the throughput and latency runs, though some peers take part only in the first; 0 leaves out the throughput runs")
	rates := flags.String("rates", "5000", "events a second of the latency runs; empty leaves them out")
	flags.IntVar(&o.probes, "probes", 1000, "probes of each latency run, 50 a second")
	flags.IntVar(&o.killEvents, "kill-events", 300_000, "events that a system is killed in the middle of")
	flags.IntVar(&o.kills, "kills", 1, "kills of each kind; 0 leaves them out")
	flags.IntVar(&o.backlog, "backlog", 10_000_000, "events of a longer backlog of the same deliveries, whose memory is compared; 0 leaves it out")
	rows := flags.String("rows", "1000000,5000000,10000000", "rows of the tables that a replica without a disk starts with")
	flags.IntVar(&o.starts, "starts", 1, "such starts with one role, and as many with both; 0 leaves them out")
	flags.IntVar(&o.takeoverRows, "takeover-rows", 1_000_000, "rows of the table that a replica takes over")
	flags.IntVar(&o.takeovers, "takeovers", 1, "takeovers of each kind; 0 leaves them out")
	flags.DurationVar(&o.quiet, "quiet", 20*time.Second, "how long an idle replica is measured, and two at 100 events/s; 0 leaves them out")
	flags.StringVar(&o.profiles, "profile", "", "folder for CPU and heap profiles of the service in the throughput, recovery and start runs, which they slow a little")
	flags.IntVar(&o.profileSeconds, "profile-seconds", 8, "length of a CPU profile, up to 35; a run that is over sooner waits for it")
	flags.StringVar(&o.report, "report", "", "Markdown file for the report; what stands in it below the line that ends it stays")
	if err := flags.Parse(args); err != nil {
		return o, fmt.Errorf("reading flags: %w", err)
	}
	o.floors = floors[:min(*withFloors, len(floors))]
	if o.rates, err = numbers("rates", *rates); err != nil {
		return o, err
	}
	if o.rows, err = numbers("rows", *rows); err != nil {
		return o, err
	}
	if o.systems, err = choose(*systems); err != nil {
		return o, err
	}
	o.timed, err = choose(*timed)
	if *other != "" {
		o.systems, o.timed = withBaseline(*other, o.systems), withBaseline(*other, o.timed)
	}
	return o, err
}

// numbers reads the comma-separated numbers of a flag, and sorts them.
func numbers(flag, list string) (all []int, err error) {
	for text := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		n, err := strconv.Atoi(text)
		if err != nil {
			return nil, fmt.Errorf("reading flags: -%s: %w", flag, err)
		}
		all = append(all, n)
	}
	slices.Sort(all)
	return all, nil
}

func withBaseline(binary string, cs []contestant) []contestant {
	for _, c := range cs {
		if c.key == "deliverystat" || c.ours() && c.shape != direct {
			cs = append(cs, baseline(binary, c))
		}
	}
	return cs
}

func compare(ctx context.Context, args []string) error {
	o, err := parse(args)
	if err != nil {
		return err
	}
	r := &results{options: o, args: args, began: time.Now(), load: load()}
	s, err := newStage(ctx, o.brokers, replica.Released...)
	if err != nil {
		return err
	}
	defer s.close()
	s.profiles, s.profileSeconds = o.profiles, o.profileSeconds
	if err := r.prepare(ctx); err != nil {
		return err
	}
	err = s.measure(ctx, r.options, r)
	r.took = time.Since(r.began)
	text := r.markdown()
	fmt.Print("\n" + text) // after a failure too: what is there took minutes
	if err != nil || o.report == "" {
		return err
	}
	return writeReport(o.report, text)
}

// prepare builds the peers, and leaves out those that are unavailable on this machine.
func (r *results) prepare(ctx context.Context) error {
	var err error
	if r.options.rounds > 0 {
		if r.options.systems, r.missing, err = available(ctx, r.options.systems); err != nil {
			return err
		}
	}
	for _, line := range r.missing {
		fmt.Println(line)
	}
	if len(r.options.rates) > 0 || r.options.kills > 0 {
		r.options.timed, _, err = available(ctx, r.options.timed)
	}
	return err
}

func (s *stage) measure(ctx context.Context, o options, r *results) error {
	if o.rounds > 0 {
		if err := s.throughput(ctx, o, r); err != nil {
			return err
		}
	}
	for _, rate := range o.rates {
		if err := s.latency(ctx, o, rate, r); err != nil {
			return err
		}
	}
	if o.rounds > 0 && o.backlog > 0 {
		if err := s.backlogs(ctx, o, r); err != nil {
			return err
		}
	}
	for i := 0; o.quiet > 0 && i < len(quietSetups); i++ {
		q, err := s.quiet(ctx, quietSetups[i], o.quiet)
		if err != nil {
			return err
		}
		r.quiet = append(r.quiet, q)
	}
	if o.kills > 0 {
		o.timed = slices.DeleteFunc(slices.Clone(o.timed), func(c contestant) bool { return c.shape != direct })
		if err := s.recoveries(ctx, o, r); err != nil {
			return err
		}
	}
	if o.starts > 0 && len(o.rows) > 0 {
		if err := s.starts(ctx, o, r); err != nil {
			return err
		}
	}
	if o.takeovers > 0 {
		if err := s.takeovers(ctx, o, r); err != nil {
			return err
		}
	}
	return nil
}
