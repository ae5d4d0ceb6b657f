package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"deliverystat/e2e/kafka"
)

// sourced is a replica with both roles that reads its topic as a source.
type sourced struct {
	*service
	topic   string
	profile string // the file
	flags   []string
	input   *kafka.Table // followed only while probes are timed
}

// throughSource is deliverystat on a source of the given shape.
func throughSource(key, name string, of *shape, flags ...string) contestant {
	install := func(ctx context.Context, s *stage, topic string) (system, error) {
		return s.installSourced(ctx, topic, of, flags...)
	}
	return contestant{key: key, name: "deliverystat, " + name, install: install, shape: of}
}

func (s *stage) installSourced(ctx context.Context, topic string, of *shape, flags ...string) (*sourced, error) {
	prefix := s.newPrefix()
	profile, err := s.writeProfile(of)
	if err != nil {
		return nil, err
	}
	source := "--sources=" + topic + "=" + profile
	flags = append(slices.Clone(flags), source)
	if of.profile == companyProfile || of == attributesShape {
		flags = append(flags, "--dimensions=region")
	}
	create := []string{
		"topics", "create", "--topic-prefix=" + prefix, source,
		"--partitions=" + strconv.Itoa(partitions), "--replication-factor=" + strconv.Itoa(s.brokers), "--allow-unsafe",
	}
	if slices.Contains(flags, "--notify") {
		create = append(create, "--notify")
	}
	if err := s.command(ctx, create...); err != nil {
		return nil, err
	}
	if of.days > 0 {
		if err := s.backdate(ctx, inputOf(prefix)); err != nil {
			return nil, err
		}
	}
	if of == avroShape {
		flags = append(flags, "--schema-registry-url="+s.registry.URL)
	}
	r, err := s.replica("one", prefix, inputOf(prefix), flags...)
	return &sourced{service: &service{Replica: r, stage: s, prefix: prefix}, topic: topic, profile: profile, flags: flags}, err
}

// writeProfile returns the path of a file with the profile of a shape.
func (s *stage) writeProfile(of *shape) (string, error) {
	path := filepath.Join(s.dir, of.key+".yaml")
	if err := os.WriteFile(path, []byte(of.profile), 0o600); err != nil {
		return "", fmt.Errorf("writing a profile: %w", err)
	}
	return path, nil
}

// backdate makes an installation look older than a day, because a younger one evicts nothing. It begins each
// partition of the empty input with an old tombstone, which is ignored but for its timestamp.
func (s *stage) backdate(ctx context.Context, input string) error {
	records := make([]kafka.Record, partitions)
	for p := range records {
		records[p] = kafka.Record{Topic: input, Partition: int32(p), Key: []byte("first"), Timestamp: time.Now().Add(-day - time.Hour)}
	}
	_, err := s.client.Produce(ctx, records...)
	return err
}

func inputOf(prefix string) string { return prefix + "delivery-events" }

func (r *sourced) sourceGroup() string { return r.prefix + "normalize-" + r.topic }

// start returns when the source or the input is first read.
func (r *sourced) start(ctx context.Context) error {
	if err := r.Start(); err != nil {
		return err
	}
	return until(ctx, r.Process(), "the first partition", func() (bool, error) {
		source, _ := r.Owned(ctx, r.sourceGroup()) // it may not listen yet
		input, _ := r.Owned(ctx, r.group())
		return source+input > 0, nil
	})
}

// prepareProbes follows the input, where reflects finds each probe.
func (r *sourced) prepareProbes() (err error) {
	r.input, err = r.stage.client.Follow(inputOf(r.prefix))
	return err
}

func (r *sourced) reflects(ctx context.Context, p probe) error {
	err := await(ctx, r.Process(), "a republished probe", probeTick, func() (found bool, _ error) {
		p.partition, p.offset, found = r.input.Position(p.deliveryID())
		return found, nil
	})
	if err != nil {
		return err
	}
	return r.service.reflects(ctx, p)
}

func (r *sourced) close() error {
	if r.input != nil {
		r.input.Close()
	}
	return r.service.close()
}
