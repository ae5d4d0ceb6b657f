package profile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/exit"
	"deliverystat/cmd/internal/base/samples"
	"deliverystat/cmd/internal/setup/profile/proposal"
)

type proposeCommand struct {
	TopicSample

	Last    int    `help:"Number of records to read from --topic; at least one of each partition." default:"1000000"`
	Sample  string `arg:"" optional:"" help:"JSON or CSV file of events; - for stdin." placeholder:"FILE"`
	Profile string `help:"Keep the paths of this profile, such as an edited proposal, and derive the rest again." placeholder:"FILE" argsonly:""`
}

// Check implements config.Checker.
func (c *proposeCommand) Check(problems *config.Problems) {
	if (c.Sample == "") == (c.Topic == "") {
		problems.AddLine("profile propose: specify either a file of events, or --topic with --kafka-brokers")
		return
	}
	c.check(c.Last, problems)
}

// Run implements command.Command.
func (c *proposeCommand) Run(ctx context.Context, p *command.Process) error {
	given, err := c.readGiven()
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--profile: %w", err))
	}
	progress := p.Progress()
	source := c.file(ctx, p)
	if c.Topic != "" {
		topic, err := c.open(ctx, p, "propose")
		if err != nil {
			return err
		}
		topic.Last = c.Last
		topic.Progress = func(read, total int64) { progress.Show("Reading %s: %d%%", c.Topic, 100*read/max(1, total)) }
		source = topic.Source(ctx)
	}
	proposed, err := proposal.Propose(source, given)
	progress.Clear()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(p.Stdout, proposed.YAML); err != nil {
		return fmt.Errorf("printing profile: %w", err)
	}
	return nil
}

func (c *proposeCommand) readGiven() (proposal.Given, error) {
	if c.Profile == "" {
		return nil, nil
	}
	text, err := os.ReadFile(c.Profile)
	if err != nil {
		return nil, err
	}
	return proposal.ParseGiven(text)
}

func (c *proposeCommand) file(ctx context.Context, p *command.Process) *proposal.Source {
	source := &proposal.Source{Name: c.Sample}
	if c.Sample == "-" {
		source.Name = "standard input"
	} else if info, err := os.Stat(c.Sample); err == nil { // readFile reports an error
		source.Repeatable = info.Mode().IsRegular()
	}
	source.Read = func(add proposal.AddFunc) (err error) {
		source.Truncated, err = c.readFile(ctx, p.Stdin, add)
		return err
	}
	return source
}

func (c *proposeCommand) readFile(ctx context.Context, in io.Reader, add proposal.AddFunc) (truncated bool, _ error) {
	file, err := samples.OpenEvents(c.Sample, in, func(r *samples.Reader) { r.NamesAsWritten, r.KeepLists = true, true })
	if err != nil {
		return false, exit.With(exit.Usage, err)
	}
	defer func() { _ = file.Close() }() // only read from
	for range proposal.MaxRecords {
		var record samples.Record
		switch err := file.Read(&record); {
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		case ctx.Err() != nil:
			return false, ctx.Err()
		case !record.TooLong:
			add(&record, 0)
		}
	}
	return true, nil
}
