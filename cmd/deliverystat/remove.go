package main

import (
	"context"

	"deliverystat/codecs"
	"deliverystat/internal/commands/config"
	"deliverystat/internal/commands/corrections"
)

type removeCommand struct {
	correctionOptions

	IDs    deliveryIDs `arg:"" optional:"" sep:"none" name:"id" help:"Delivery IDs. With - or none, they are read from standard input, one per line."`
	DryRun bool        `help:"Report what would be removed, and write nothing."`
}

// Check implements config.Checker.
func (c *removeCommand) Check(problems *config.Problems) {
	c.correctionOptions.Check(problems)
	if codecs.Printable(c.Reason) == "" {
		problems.Add("reason", "required: it is shown by explain, and in the retraction of a summary")
	}
}

func (c *removeCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	ids, err := c.IDs.read(ctx, p, "remove")
	if len(ids) == 0 {
		return err
	}
	return c.withTable(ctx, p, "remove", nil, func(ctx context.Context, table *corrections.Table) error {
		return table.Remove(ctx, ids, c.mark(codecs.CorrectionRemove, ""), c.DryRun, p.stdout)
	})
}
