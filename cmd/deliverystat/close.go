package main

import (
	"context"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/config"
	"deliverystat/internal/commands/corrections"
)

type closeCommand struct {
	correctionOptions

	IDs    deliveryIDs `arg:"" optional:"" sep:"none" name:"id" help:"Delivery IDs. With - or none, they are read from standard input, one per line."`
	Status string      `help:"Terminal status (required)." placeholder:"STATUS"`
	DryRun bool        `help:"Report what would be closed, and write nothing."`
}

// Check implements config.Checker.
func (c *closeCommand) Check(problems *config.Problems) {
	c.correctionOptions.Check(problems)
	if c.Status == "" {
		problems.Add("status", "required: a terminal status such as CANCELLED")
	}
	if codecs.Printable(c.Reason) == "" {
		problems.Add("reason", "required: it is shown in the timeline, the summary and the archive")
	}
}

func (c *closeCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	ids, err := c.IDs.read(ctx, p, "close")
	if len(ids) == 0 {
		return err
	}
	return c.withTable(ctx, p, "close", nil, func(ctx context.Context, table *corrections.Table) error {
		status, err := table.Settings.Lifecycle.FindTerminal(c.Status)
		if err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--status: %w", err))
		}
		return table.Close(ctx, ids, status, c.mark(codecs.CorrectionClose, ""), c.DryRun, p.stdout)
	})
}
