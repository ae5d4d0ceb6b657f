package main

import (
	"cmp"
	"context"
	"fmt"

	"deliverystat/cmd/internal/backfill"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/corrections"
	"deliverystat/cmd/internal/exit"
	"deliverystat/codecs"
)

type importCommand struct {
	correctionOptions
	fileOptions
	config.Semantics

	DryRun      bool `help:"Report what would be published, and write nothing."`
	SkipInvalid bool `help:"Publish the valid rows even if others are invalid."`
	AcceptLate  bool `help:"Publish late rows too. Use it only if the file has the last event of each of its deliveries."`
}

// Check implements config.Checker.
func (c *importCommand) Check(problems *config.Problems) {
	c.correctionOptions.Check(problems)
	c.check(problems)
	c.CheckUnless(true, problems)
}

func (c *importCommand) run(ctx context.Context, p *process) error {
	return c.withTable(ctx, p, "import", c.Settings(c.Lifecycle()), func(ctx context.Context, table *corrections.Table) error {
		file, err := c.read(ctx, p, c.Profile, true, table.Settings, &table.Deployment)
		if err != nil {
			return err
		}
		if file.Invalid.Count > 0 && !c.SkipInvalid {
			return exit.With(exit.Usage, fmt.Errorf("%d rows are invalid, so nothing was written: fix them, or add --skip-invalid", file.Invalid.Count))
		}
		report, err := backfill.Run(ctx, table, file, backfill.Options{
			DryRun: c.DryRun, AcceptLate: c.AcceptLate, Overrides: c.overrides(),
			Mark: c.mark(codecs.CorrectionImport, "imported from a file"),
		})
		if table.Progress.Clear(); err != nil {
			return err
		}
		return cmp.Or(report.Write(p.stdout), report.Err())
	})
}
