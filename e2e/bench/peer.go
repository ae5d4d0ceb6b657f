package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/peers"
	"deliverystat/e2e/process"
)

// peer is an installation of a peer. Its counts are in a topic.
type peer struct {
	stage     *stage
	job       peers.Job
	command   []string
	jvm, goka bool // what it runs on
	table     *kafka.Table
	proc      *process.Process
	starts    int
}

// installPeer returns the installation of a peer, which is built first.
func installPeer(build builder) func(context.Context, *stage, string) (system, error) {
	return func(ctx context.Context, s *stage, topic string) (system, error) {
		cache, err := broker.CacheDir()
		if err != nil {
			return nil, err
		}
		program, err := build(ctx, cache)
		if err != nil {
			return nil, err
		}
		name := s.newPrefix()
		p := &peer{stage: s, job: peers.Job{Brokers: s.cluster.Addresses(), Events: topic, Name: name, Dir: filepath.Join(s.dir, name, "state")}}
		p.command = program.Command(p.job)
		p.jvm = p.command[0] == "java"
		p.goka = slices.ContainsFunc(program.Topics(p.job), func(t kafka.Topic) bool { return t.Name == name+peers.Changes })
		if err := os.MkdirAll(p.job.Dir, 0o750); err != nil {
			return nil, fmt.Errorf("making the folder of a peer: %w", err)
		}
		if err := s.create(ctx, program.Topics(p.job)...); err != nil {
			return nil, err
		}
		p.table, err = s.client.Follow(p.job.Counts())
		return p, err
	}
}

func (p *peer) start(ctx context.Context) (err error) {
	p.starts++
	log := filepath.Join(p.stage.dir, p.job.Name, fmt.Sprintf("log-%d", p.starts))
	if p.proc, err = process.Start(log, nil, p.command...); err != nil {
		return err
	}
	var printed []byte
	err = until(ctx, p.proc, "the peer", func() (bool, error) {
		printed, err = os.ReadFile(log)
		return bytes.Contains(printed, []byte(peers.Ready)), err
	})
	if err != nil {
		return fmt.Errorf("%w\n%s", err, printed)
	}
	return nil
}

func (p *peer) process() *process.Process { return p.proc }
func (p *peer) group() string             { return p.job.Name }

func (p *peer) usage() (process.Usage, error) { return p.proc.Usage() }

func (p *peer) wipeDisk() error {
	if err := os.RemoveAll(p.job.Dir); err != nil {
		return fmt.Errorf("wiping the disk of a peer: %w", err)
	}
	return nil
}

func (p *peer) counts(context.Context) (map[string]int64, error) {
	got := map[string]int64{}
	for _, status := range statuses() {
		n, err := p.count(status)
		if err != nil {
			return nil, err
		}
		got[status] = n
	}
	return got, nil
}

// count returns the last count of a status, 0 if there was none.
func (p *peer) count(status string) (int64, error) {
	value, err := p.table.Get(status)
	if value == nil || err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("reading the count of %s: %w", status, err)
	}
	return n, nil
}

func (p *peer) reflects(ctx context.Context, event probe) error {
	return await(ctx, p.proc, "a probe", probeTick, func() (bool, error) {
		n, err := p.count(event.status)
		return n == 1, err
	})
}

// drained reports whether a peer on Goka has committed the ends of both its input topics. It is false for
// other peers, whose counts may follow their offsets.
func (p *peer) drained(ctx context.Context) (bool, error) {
	if !p.goka {
		return false, nil
	}
	for group, topic := range map[string]string{p.job.Name: p.job.Events, strings.TrimSuffix(p.job.Counts(), "-table"): p.job.Name + peers.Changes} {
		ends, err1 := p.stage.client.Ends(ctx, topic, kafka.Committed)
		offsets, err2 := p.stage.client.Offsets(ctx, group, topic, partitions)
		if err := errors.Join(err1, err2); err != nil || sum(offsets) < sum(ends) {
			return false, err
		}
	}
	return true, nil
}

func (p *peer) close() error {
	p.table.Close()
	var err error
	if p.proc != nil {
		err = p.proc.Kill()
	}
	return errors.Join(err, p.stage.clear(p.job.Name))
}
