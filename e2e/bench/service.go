package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// service is one replica of deliverystat with both roles. Its counts are read from the API.
type service struct {
	*replica.Replica
	stage  *stage
	prefix string
}

func installBoth(ctx context.Context, s *stage, topic string) (system, error) {
	r, err := s.install(ctx, topic)
	return r, err
}

// installKeyed reads a topic of keyedShape as the input.
func installKeyed(ctx context.Context, s *stage, topic string) (system, error) {
	profile, err := s.writeProfile(keyedShape)
	if err != nil {
		return nil, err
	}
	r, err := s.install(ctx, topic, "--profile="+profile, "--dimensions=region")
	return r, err
}

// install makes the topics of a new installation on the input topic and prepares
// a replica of it.
func (s *stage) install(ctx context.Context, topic string, flags ...string) (*service, error) {
	prefix := s.newPrefix()
	if err := s.command(ctx, "topics", "create", "--topic-prefix="+prefix, "--events-topic="+topic,
		"--partitions="+strconv.Itoa(partitions), "--replication-factor="+strconv.Itoa(s.brokers), "--allow-unsafe"); err != nil {
		return nil, err
	}
	r, err := s.replica("one", prefix, topic, flags...)
	return &service{Replica: r, stage: s, prefix: prefix}, err
}

func (s *stage) replica(name, prefix, topic string, flags ...string) (*replica.Replica, error) {
	return replica.New(replica.Options{
		Binary: s.binary, Brokers: s.cluster.Addresses(), Prefix: prefix, Name: name,
		Dir:   filepath.Join(s.dir, prefix),
		Env:   s.env,
		Flags: append([]string{"--events-topic=" + topic, "--allow-unsafe"}, flags...),
	})
}

func (r *service) process() *process.Process     { return r.Process() }
func (r *service) usage() (process.Usage, error) { return r.Process().Usage() }
func (r *service) wipeDisk() error               { return r.WipeDisk() }
func (r *service) group() string                 { return r.prefix + "latest-delivery" }

func (r *service) start(ctx context.Context) error {
	if err := r.Start(); err != nil {
		return err
	}
	return r.awaitWork(ctx, r.Replica)
}

// awaitWork waits until one of the replicas has a partition to work on.
func (r *service) awaitWork(ctx context.Context, replicas ...*replica.Replica) error {
	return until(ctx, r.Process(), "the first partition", func() (bool, error) {
		return slices.ContainsFunc(replicas, func(one *replica.Replica) bool {
			n, err := one.Owned(ctx, r.group())
			return err == nil && n > 0
		}), nil
	})
}

func (r *service) counts(ctx context.Context) (map[string]int64, error) {
	c, err := r.Counts(ctx, "")
	if err != nil {
		return nil, nil //nolint:nilerr,nilnil // it responds once it has recovered
	}
	maps.Copy(c.Counts, c.Closed)
	return c.Counts, nil
}

func (r *service) reflects(ctx context.Context, p probe) error {
	a, err := r.Get(ctx, fmt.Sprintf("/v1/counts?min_position=%d:%d&wait=30s", p.partition, p.offset+1))
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("asking for a probe: %d %s", a.Status, a.Body)
	}
	return err
}

// checkEndings fails unless nearly all of the evictions that are due have been committed, and so were measured.
func (r *service) checkEndings(ctx context.Context, due int64) error {
	endings, err := r.stage.client.ReadAll(ctx, r.prefix+"delivery-endings")
	if written := int64(len(slices.Concat(endings...))); err == nil && written < due*9/10 {
		err = fmt.Errorf("%d endings were written, want about %d", written, due)
	}
	return err
}

func (r *service) close() error {
	return errors.Join(r.Kill(), r.stage.clear(r.prefix))
}

// processors is a replica without an API. Its counts are in its table.
type processors struct {
	*service
	table *kafka.Table
}

func installProcessors(ctx context.Context, s *stage, topic string) (system, error) {
	r, err := s.install(ctx, topic, "--roles=processors")
	if err != nil {
		return nil, err
	}
	return newProcessors(r)
}

func newProcessors(r *service) (system, error) {
	table, err := r.stage.client.Follow(r.prefix + "count-per-status-table")
	return &processors{r, table}, err
}

func (r *processors) counts(context.Context) (map[string]int64, error) {
	total, err := r.table.Get(codecs.TotalKey(""))
	if total == nil || err != nil {
		return nil, err
	}
	counts, err := stored.ReadCounts(total)
	if err != nil {
		return nil, fmt.Errorf("reading the total: %w", err)
	}
	got := map[string]int64{}
	for _, c := range counts {
		got[c.Status] = c.Live + c.Closed
	}
	return got, nil
}

func (r *processors) reflects(ctx context.Context, p probe) error {
	return await(ctx, r.Process(), "a probe", probeTick, func() (bool, error) {
		row, err := r.table.Get(model.CheckpointRowKey)
		if row == nil || err != nil {
			return false, err
		}
		checkpoint, err := stored.ReadCountsCheckpointRow(row)
		if err != nil {
			return false, fmt.Errorf("reading the progress: %w", err)
		}
		return slices.ContainsFunc(checkpoint.Partitions, func(c model.PartitionCounts) bool {
			return c.Partition == p.partition && c.Position > p.offset
		}), nil
	})
}

func (r *processors) close() error {
	r.table.Close()
	return r.service.close()
}

// pair is two replicas that share the work. The first is queried and killed.
type pair struct {
	*service
	two *replica.Replica
}

func installTwo(ctx context.Context, s *stage, topic string) (system, error) {
	one, err := s.install(ctx, topic)
	if err != nil {
		return nil, err
	}
	two, err := s.replica("two", one.prefix, topic)
	return &pair{one, two}, err
}

func (p *pair) start(ctx context.Context) error {
	if two := p.two.Process(); two == nil || !two.Running() {
		if err := p.two.Start(); err != nil {
			return err
		}
	}
	if err := p.Start(); err != nil {
		return err
	}
	return p.awaitWork(ctx, p.Replica, p.two)
}

func (p *pair) usage() (process.Usage, error) {
	one, err1 := p.service.usage()
	two, err2 := p.two.Process().Usage()
	return process.Usage{CPU: one.CPU + two.CPU, PeakRSS: one.PeakRSS + two.PeakRSS, Written: one.Written + two.Written}, errors.Join(err1, err2)
}

func (p *pair) close() error { return errors.Join(p.two.Kill(), p.service.close()) }
