package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/demo/mirror"
	"deliverystat/cmd/internal/service"
	"deliverystat/codecs/samples"
	"deliverystat/internal/backoff"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/setup/market"
	"deliverystat/operations/setup/trial"
	"deliverystat/processors/topics"
)

// instance is the name of the demo's only replica.
const instance = "demo"

// Options configure the demo.
type Options struct {
	config.Serve
	config.Listen

	Rate      float64         // events a second; 0 for those of a real evening, or to read Events as fast as possible
	Seed      uint64          // of the simulated market
	Events    *samples.Reader // events to produce instead of the simulated market; nil for none
	Typed     bool            // a person types Events, and gets an answer to each line
	Topic     *Topic          // to count instead of the simulated market; nil for none
	Out       io.Writer       // receives the URLs, and the results of Events
	Exports   []string        // the settings for other commands, as shell assignments
	Effective map[string]string
	Build     service.Build
	Logger    *slog.Logger

	// loading is set until the file, or the topic's backlog, is counted. Partial counts were never true, so the history must not have them.
	loading *atomic.Bool
}

// Run shows the demo until ctx ends.
func Run(ctx context.Context, o Options) (err error) {
	dir, err := os.MkdirTemp("", "deliverystat-demo-")
	if err != nil {
		return fmt.Errorf("creating a temporary directory for the demo: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	broker, client, err := o.startBroker()
	if err != nil {
		return err
	}
	defer broker.Close()
	cluster, err := brokers.Connect(ctx, client, o.Logger)
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := createTopics(cluster, &o.Serve); err != nil {
		return err
	}
	events, err := o.openProducer(ctx, cluster)
	if err != nil {
		return err
	}
	o.loading = new(atomic.Bool)
	o.loading.Store(o.Topic != nil || o.Events != nil && !o.Typed)
	o.AllowUnsafe = true // one broker, in memory
	s, err := service.New(ctx, service.Options{
		Serve: o.Serve, Instance: config.Instance{InstanceID: instance, StateDir: dir}, Listen: o.Listen,
		Client: client, Effective: o.Effective, OpenToAll: true, FromFile: o.Events != nil, Copy: events.copied,
		Loading: o.loading.Load, Reword: withoutCommands, Build: o.Build, Logger: o.Logger,
	})
	if err != nil {
		return err
	}
	return o.run(ctx, s, cluster, events)
}

// producer supplies the events of the demo.
type producer struct {
	run    func(context.Context, *service.Service) error
	copied service.Copy // nil unless the events are those of a topic
}

func (o *Options) openProducer(ctx context.Context, cluster *brokers.Cluster) (producer, error) {
	switch {
	case o.Topic != nil:
		copied, err := mirror.New(mirror.Config{
			Topics: o.Topic.Names, Coverage: o.Topic.Coverage,
			From: o.Topic.Cluster, To: cluster, Limit: o.Topic.Limit, Logger: o.Logger,
		})
		run := func(ctx context.Context, s *service.Service) error { return o.follow(ctx, s, cluster, copied) }
		return producer{run: run, copied: copied}, err
	case o.Events != nil:
		run := func(ctx context.Context, s *service.Service) error { return o.produceLines(ctx, s, cluster) }
		return producer{run: run}, nil
	default:
		company, err := o.openMarket(ctx, cluster.Config)
		run := func(ctx context.Context, s *service.Service) error {
			return company.produceLive(ctx, o, s, cluster.Config)
		}
		return producer{run: run}, err
	}
}

// run runs the service and produces events. The producer ends first, so that the service stops with no
// events in flight.
func (o *Options) run(ctx context.Context, s *service.Service, cluster *brokers.Cluster, events producer) error {
	group, ctx := errgroup.WithContext(ctx)
	serving, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	group.Go(func() error {
		defer stopServing()
		if err := o.produce(ctx, s, cluster, events); err != nil && ctx.Err() == nil {
			return err
		}
		<-ctx.Done()
		return nil
	})
	group.Go(func() error { return s.Run(serving) }) // an error ends the producer too
	return group.Wait()
}

func (o *Options) produce(ctx context.Context, s *service.Service, cluster *brokers.Cluster, events producer) error {
	if err := await(ctx, s.Ready); err != nil {
		return err
	}
	if err := o.welcome(s, cluster.Config.Brokers[0]); err != nil {
		return err
	}
	return events.run(ctx, s)
}

// baseURL returns the URL of the API.
func (o *Options) baseURL(s *service.Service) string {
	if o.HTTPTLSCertFile != "" {
		return "https://" + s.HTTPAddress()
	}
	return "http://" + s.HTTPAddress()
}

// welcome prints the addresses of the demo.
func (o *Options) welcome(s *service.Service, broker string) error {
	baseURL, past := o.baseURL(s), ""
	commands := fmt.Sprintf("  broker   export DELIVERYSTAT_KAFKA_BROKERS=%s %s    # for commands such as status and explain\n",
		broker, strings.Join(o.Exports, " "))
	switch {
	case o.Topic != nil:
		commands = "" // the variable would divert the user's next commands from the real cluster
	case o.Events == nil:
		past = fmt.Sprintf("  history  curl -s %s/v1/counts/history    # includes %d days of simulated history\n", baseURL, market.Week/(24*time.Hour))
	}
	_, err := fmt.Fprintf(o.Out, "deliverystat demo is ready; Ctrl-C stops it and deletes its data\n"+
		"  board    %s/\n  counts   curl -s %s/v1/counts\n  live     curl -sN %s/v1/counts/stream\n%s%s"+
		"  metrics  http://%s/metrics\n",
		baseURL, baseURL, baseURL, past, commands, s.AdminAddress())
	if err != nil {
		return fmt.Errorf("printing addresses: %w", err)
	}
	return nil
}

// printDelivery prints the URL of a sample delivery, once the API serves it.
func (o *Options) printDelivery(ctx context.Context, s *service.Service, id string) error {
	if err := await(ctx, func() bool { return s.HasDelivery(id) }); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(o.Out, "  one      curl -s %s/v1/deliveries/%s\n", o.baseURL(s), id); err != nil {
		return fmt.Errorf("printing a delivery: %w", err)
	}
	return nil
}

func createTopics(cluster *brokers.Cluster, serve *config.Serve) error {
	specs := topics.Specs(serve.Topics(), topics.Window{Lateness: serve.AllowedLateness, AbandonAfter: serve.AbandonAfter}, 1)
	if serve.Notify {
		specs = topics.WithNotifications(specs, serve.Topics())
	}
	plan, err := topics.Plan(specs, nil, trial.Partitions, 1)
	if err != nil {
		return err
	}
	for _, topic := range plan {
		if err := topics.Create(cluster.Admin, topic); err != nil {
			return err
		}
	}
	return nil
}

// await returns once condition holds, or the error of ctx.
func await(ctx context.Context, condition func() bool) error {
	for !condition() {
		if err := backoff.Pause(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
