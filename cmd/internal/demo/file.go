package demo

import (
	"context"
	"fmt"
	"os"

	"deliverystat/cmd/internal/command"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/terminal"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/proposal"
)

// runOnFile shows the counts of --events until ctx ends.
func (c *Command) runOnFile(ctx context.Context, p *command.Process) error {
	c.ReadSamples()
	if !c.needsProposal(ctx, p) {
		return c.countFile(ctx, p)
	}
	proposed, err := proposal.Propose(proposal.File(ctx, c.Events, c.Encoding, nil), nil)
	if err != nil {
		p.Printf("No profile can be proposed for %s: %v.\n", c.Events, err)
	}
	if err != nil || proposed.Native {
		return c.countFile(ctx, p) // its report has the reason for each rejection
	}
	p.Printf("The events of %s are not native, so the demo proposes a profile.\n", c.Events)
	return c.withProposal(p, proposed, func() error {
		c.ReadSamples()
		return c.countFile(ctx, p)
	})
}

// needsProposal reports whether no profile was chosen, and the built-in profile reads almost nothing of the file.
// A pipe can be read only once, so it gets no proposal. Errors are left to countFile.
func (c *Command) needsProposal(ctx context.Context, p *command.Process) bool {
	const recordsPerEvent = 50 // from which a file is not native
	if c.Events == "-" || p.Parsed.IsSet("profile") {
		return false
	}
	if info, err := os.Stat(c.Events); err != nil || !info.Mode().IsRegular() {
		return false
	}
	decoder, err := c.Decoder()
	if err != nil {
		return false
	}
	file, err := samples.OpenEvents(c.Events, nil, func(r *samples.Reader) { r.Encoding, r.Split = c.Encoding, decoder.Split })
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // only read from
	feed, records, events := samples.NewFeed(decoder), 0, 0
	for ; records < maxRecords && recordsPerEvent*events <= maxRecords; records++ {
		var record samples.Record
		if ctx.Err() != nil || file.Read(&record) != nil {
			break
		}
		if feed.Decode(&record).Outcome == input.IsEvent {
			events++
		}
	}
	return recordsPerEvent*events < records
}

func (c *Command) countFile(ctx context.Context, p *command.Process) error {
	if _, err := c.Stuck(c.Lifecycle()); err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--stuck-after: %w", err))
	}
	options := c.options(p)
	stdin := p.Stdin
	if c.Events == "-" {
		options.Typed = terminal.Is(stdin)
		stdin = terminal.Interruptible(ctx, stdin)
	}
	events, err := samples.OpenEvents(c.Events, stdin, func(r *samples.Reader) { r.Encoding, r.KeepLists = c.Encoding, c.ReadsLists() })
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--events: %w", err))
	}
	defer func() { _ = events.Close() }() // only read from
	events.Limit = &samples.Capacity{
		Records: maxRecords, Bytes: maxBytes,
		Advice: "the demo keeps all events in memory; pass a part of the file, or check all of it with profile check --sample",
	}
	options.Events = events
	return Run(ctx, options)
}
