package profile

import (
	"context"
	"fmt"
	"io"
	"os"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/samples"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/topicsample"
)

type proposeCommand struct {
	TopicSample

	Last    int    `help:"Number of records to read from all of --topic; at least one of each partition." default:"1000000"`
	Sample  string `arg:"" optional:"" help:"JSON or CSV file of events; - for stdin." placeholder:"FILE"`
	Profile string `help:"Keep the paths and answers of this profile, such as an edited proposal, and add what is new." placeholder:"FILE" argsonly:""`

	samples.EncodingFlag
}

// Check implements config.Checker.
func (c *proposeCommand) Check(problems *config.Problems) {
	problems.AddError("encoding", c.Encoding.Check())
	if (c.Sample == "") == (len(c.Topic) == 0) {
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
	source := proposal.File(ctx, c.Sample, c.Encoding, p.Stdin)
	if len(c.Topic) > 0 {
		topic, err := c.open(ctx, p, "propose")
		if err != nil {
			return err
		}
		topic.Last = c.Last
		topic.Progress = func(read, total int64) {
			progress.Show("Reading %s: %d%%", topicsample.Describe(c.Topic), 100*read/max(1, total))
		}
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

func (c *proposeCommand) readGiven() (*proposal.Given, error) {
	if c.Profile == "" {
		return nil, nil
	}
	text, err := os.ReadFile(c.Profile)
	if err != nil {
		return nil, err
	}
	return proposal.ParseGiven(text)
}
