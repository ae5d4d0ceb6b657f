package profile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/profile/proposal"
	"deliverystat/cmd/internal/samples"
	"deliverystat/codecs"
	"deliverystat/internal/table"
	"deliverystat/processors"
)

type proposeCommand struct {
	TopicSample

	Sample  string `arg:"" optional:"" help:"JSON or CSV file of events; - for stdin." placeholder:"FILE"`
	Profile string `help:"Keep the paths of this profile, such as an edited proposal, and derive the rest again." placeholder:"FILE" argsonly:""`
}

// Check implements config.Checker.
func (c *proposeCommand) Check(problems *config.Problems) {
	if (c.Sample == "") == (c.Topic == "") {
		problems.AddLine("profile propose: specify either a file of events, or --topic with --kafka-brokers")
		return
	}
	c.check(problems)
}

// Run implements command.Command.
func (c *proposeCommand) Run(ctx context.Context, p *command.Process) error {
	var sample proposal.Sample
	if err := c.keepProfile(&sample); err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--profile: %w", err))
	}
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
	if _, err := io.WriteString(p.Stdout, text); err != nil {
		return fmt.Errorf("printing profile: %w", err)
	}
	return nil
}

func (c *proposeCommand) keepProfile(sample *proposal.Sample) error {
	if c.Profile == "" {
		return nil
	}
	text, err := os.ReadFile(c.Profile)
	if err != nil {
		return err
	}
	return sample.Keep(text)
}

func (c *proposeCommand) readFile(_ context.Context, p *command.Process, to *proposal.Sample) error {
	file, err := samples.OpenEvents(c.Sample, p.Stdin, func(r *samples.Reader) { r.NamesAsWritten, r.KeepLists = true, true })
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defer func() { _ = file.Close() }() // only read from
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

func (c *proposeCommand) readTopic(ctx context.Context, p *command.Process, to *proposal.Sample) error {
	records, schemas, err := c.read(ctx, p, "propose")
	for _, m := range records {
		r := &samples.Record{Place: samples.PlaceInTopic(m.Partition, m.Offset), Key: m.Key, Value: m.Value, Time: m.Timestamp.UnixNano(), Topic: m.Topic}
		r.Headers = table.Record(m).Headers()
		var opened codecs.Record
		if reason, detail := processors.OpenRecord(schemas, m, &opened); reason == "" {
			r.Key, r.Value = []byte(opened.Key), opened.Value
		} else {
			r.Fault = detail // the value is not JSON, so the proposal skips it
		}
		to.Add(r)
	}
	return err
}
