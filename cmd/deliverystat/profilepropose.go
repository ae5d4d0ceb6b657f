package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/brokers"
	"deliverystat/internal/commands/config"
	"deliverystat/internal/commands/proposal"
	"deliverystat/internal/domain/samples"
	"deliverystat/processors/kafka"
	"deliverystat/schemas"
)

type profileProposeCommand struct {
	config.Kafka
	config.SchemaRegistry

	Sample string `arg:"" optional:"" help:"JSON or CSV file of events; - for stdin." placeholder:"FILE"`
	Topic  string `help:"Read the latest records of this topic instead of a file." placeholder:"NAME"`
	Last   int    `help:"Number of records to read from --topic." default:"10000"`
}

// Check implements config.Checker.
func (c *profileProposeCommand) Check(problems *config.Problems) {
	switch {
	case (c.Sample == "") == (c.Topic == ""):
		problems.AddLine("profile propose: specify either a file of events, or --topic with --kafka-brokers")
	case c.Topic != "":
		c.Kafka.Check(problems)
		c.SchemaRegistry.Check(problems)
	}
	if c.Last < 1 {
		problems.Add("last", "want 1 or more, got %d", c.Last)
	}
}

func (c *profileProposeCommand) run(ctx context.Context, p *process) error {
	var sample proposal.Sample
	from, read := c.Sample, c.readFile
	if c.Topic != "" {
		from, read = "topic "+c.Topic, c.readTopic
	} else if from == "-" {
		from = "standard input"
	}
	if err := read(ctx, p, &sample); err != nil {
		return err
	}
	if sample.Records() == 0 {
		return fmt.Errorf("%s has no records", from)
	}
	text, err := sample.Profile(strings.ToValidUTF8(strings.ReplaceAll(from, "\n", " "), "?"))
	if err != nil {
		return err
	}
	if _, err := io.WriteString(p.stdout, text); err != nil {
		return fmt.Errorf("printing profile: %w", err)
	}
	return nil
}

func (c *profileProposeCommand) readFile(_ context.Context, p *process, to *proposal.Sample) error {
	file, err := openSample(c.Sample, p.stdin)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defer func() { _ = file.Close() }() // only read from
	file.NamesAsWritten = true
	for !to.Full() {
		var record samples.Record
		switch err := file.Read(&record); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case !record.TooLong:
			to.Add(&record)
		}
	}
	return nil
}

// topicTimeout bounds the reading of a topic.
const topicTimeout = time.Minute

func (c *profileProposeCommand) readTopic(ctx context.Context, p *process, to *proposal.Sample) error {
	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()
	cluster, err := p.connect(ctx, "propose", &c.Kafka, kafka.Murmur2)
	if err != nil {
		return err
	}
	defer cluster.Close()
	found, err := brokers.Last(ctx, cluster.Client, c.Topic, int64(c.Last))
	if err != nil {
		return err
	}
	open, err := c.opener(p)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	for _, messages := range found {
		for _, m := range messages {
			record, err := open(ctx, m)
			if err != nil {
				return err
			}
			if record.Value != nil {
				to.Add(record)
			}
		}
	}
	return nil
}

// opener returns the function that converts a Kafka record to a sample record, using the schema
// registry if one is configured.
func (c *profileProposeCommand) opener(p *process) (func(context.Context, *kafka.Record) (*samples.Record, error), error) {
	if len(c.SchemaRegistryURL) == 0 {
		return func(_ context.Context, m *kafka.Record) (*samples.Record, error) { return recordOf(m), nil }, nil
	}
	client, err := c.SchemaClient(p.logger)
	if err != nil {
		return nil, err
	}
	registry := schemas.New(schemas.Options{Client: client, Name: strings.Join(c.SchemaRegistryURL, ","), Logger: p.logger})
	return func(ctx context.Context, m *kafka.Record) (*samples.Record, error) {
		r := recordOf(m)
		for wait := registry.Missing(m); wait != nil; wait = registry.Missing(m) {
			if wait(ctx); ctx.Err() != nil {
				return nil, fmt.Errorf("the schema registry at %s did not return the schemas of %s", strings.Join(c.SchemaRegistryURL, ","), m.Topic)
			}
		}
		var opened codecs.Record
		if reason, _ := registry.OpenRecord(m, &opened); reason == "" { // a rejected record is not JSON, so the proposal skips it
			r.Key, r.Value = []byte(opened.Key), opened.Value
		}
		return r, nil
	}, nil
}

func recordOf(m *kafka.Record) *samples.Record {
	r := &samples.Record{Key: m.Key, Value: m.Value, Time: m.Timestamp.UnixNano(), Topic: m.Topic}
	for _, h := range m.Headers {
		r.Headers = append(r.Headers, codecs.Header{Key: string(h.Key), Value: h.Value})
	}
	return r
}
