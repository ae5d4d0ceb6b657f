package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

const partitions = 8

// pollInterval is how often a running process is polled, and so the resolution of wall times.
const pollInterval = 5 * time.Millisecond

// stage is what all runs share: the broker, the binary and a folder.
type stage struct {
	dir     string
	cluster *broker.Cluster
	client  *kafka.Client
	binary  replica.Binary
	brokers int // which is the replication factor as well
	runs    int
	probes  int      // sent so far
	env     []string // of new replicas

	registry *httptest.Server

	profiles       string // folder for profiles, "" for none
	profileSeconds int
}

// newStage builds the binary, unless one is given, and starts the brokers.
func newStage(ctx context.Context, brokers int, binary replica.Binary, buildFlags ...string) (*stage, error) {
	dir, err := os.MkdirTemp("", "deliverystat-bench-")
	if err != nil {
		return nil, fmt.Errorf("making a folder: %w", err)
	}
	s := &stage{dir: dir, binary: binary, brokers: brokers, registry: httptest.NewServer(http.HandlerFunc(serveSchema))}
	if binary == "" {
		s.binary, err = replica.Build(ctx, dir, buildFlags...)
	} else {
		_, err = exec.LookPath(string(binary))
	}
	if err != nil {
		s.close()
		return nil, err
	}
	if s.cluster, err = broker.Start(ctx, dir, brokers,
		// For the topics that peers make.
		fmt.Sprintf("default.replication.factor=%d", brokers), fmt.Sprintf("min.insync.replicas=%d", max(1, brokers-1))); err != nil {
		s.close()
		return nil, err
	}
	if s.client, err = kafka.Connect(s.cluster.Addresses()); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *stage) close() {
	s.registry.Close()
	if s.client != nil {
		s.client.Close()
	}
	if s.cluster != nil {
		_ = s.cluster.Close()
	}
	_ = os.RemoveAll(s.dir)
}

// command runs a command of the service that has to succeed.
func (s *stage) command(ctx context.Context, args ...string) error {
	result, err := s.binary.Run(ctx, nil, append(args, "--kafka-brokers="+s.cluster.Addresses())...)
	if err != nil {
		return err
	}
	if result.ExitCode != 0 {
		return fmt.Errorf("running deliverystat %v: exit code %d\n%s%s", args, result.ExitCode, result.Stdout, result.Stderr)
	}
	return nil
}

// newPrefix returns what the names of the next installation begin with.
func (s *stage) newPrefix() string {
	s.runs++
	return fmt.Sprintf("r%03d-", s.runs)
}

// clear deletes the topics and the folder of an installation.
func (s *stage) clear(prefix string) error {
	return errors.Join(s.client.DeleteTopics(context.Background(), prefix), os.RemoveAll(filepath.Join(s.dir, prefix)))
}

// create makes topics with as many partitions as the input and as many replicas as
// there are brokers.
func (s *stage) create(ctx context.Context, topics ...kafka.Topic) error {
	for i := range topics {
		topics[i].Partitions, topics[i].Replicas = partitions, int16(s.brokers)
	}
	return s.client.CreateTopics(ctx, topics...)
}

// load makes an input topic and produces n events into it.
func (s *stage) load(ctx context.Context, topic string, of *shape, n, deliveries int, repeats float64) (*workload, error) {
	if err := s.create(ctx, kafka.Topic{Name: topic}); err != nil {
		return nil, err
	}
	if of.isInput && of.days > 0 {
		if err := s.backdate(ctx, topic); err != nil {
			return nil, err
		}
	}
	fmt.Printf("producing %d events of about %d deliveries (%s)\n", n, deliveries, of.key)
	in, err := newInput(of, n, deliveries, repeats)
	if err != nil {
		return nil, err
	}
	return in, s.produce(ctx, topic, in, n)
}

// brokerUsage returns what the brokers have used so far.
func (s *stage) brokerUsage() (sum process.Usage, err error) {
	for id := 1; id <= s.brokers; id++ {
		u, err := s.cluster.Process(id).Usage()
		if err != nil {
			return sum, err
		}
		sum.CPU += u.CPU
		sum.Written += u.Written
	}
	return sum, nil
}

// until polls done until it returns true or p exits.
func until(ctx context.Context, p *process.Process, what string, done func() (bool, error)) error {
	return await(ctx, p, what, pollInterval, done)
}

// await is until with another poll interval.
func await(ctx context.Context, p *process.Process, what string, pause time.Duration, done func() (bool, error)) error {
	tick := time.NewTicker(pause)
	defer tick.Stop()
	timeout := time.NewTimer(10 * time.Minute)
	defer timeout.Stop()
	for {
		ok, err := done()
		if err != nil {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
		if ok {
			return nil
		}
		select {
		case <-tick.C:
		case <-p.Done():
			return fmt.Errorf("waiting for %s: the process has ended with code %d", what, p.ExitCode())
		case <-timeout.C:
			return fmt.Errorf("waiting for %s: not within ten minutes", what)
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		}
	}
}

// awaitIdle waits until a replica has finished its background work, such as a compaction.
func awaitIdle(ctx context.Context, r *replica.Replica) error {
	const period = 300 * time.Millisecond
	before := -period
	return await(ctx, r.Process(), "an idle replica", period, func() (bool, error) {
		u, err := r.Process().Usage()
		idle := u.CPU-before < period/4
		before = u.CPU
		return idle, err
	})
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// inTurn yields the participants of a round with their indexes. Every other round has the opposite order, because a
// run inherits some work of the broker from the run before it, and the machine's speed drifts.
func inTurn[T any](round int, participants []T) iter.Seq2[int, T] {
	if round%2 == 1 {
		return slices.Backward(participants)
	}
	return slices.All(participants)
}
