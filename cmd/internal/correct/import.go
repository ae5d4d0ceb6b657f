package correct

import (
	"context"
	"fmt"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/backfill"
	"deliverystat/operations/repair/corrections"
)

// ImportCommand is deliverystat import.
type ImportCommand struct {
	Flags
	FileFlags
	config.Semantics
	config.OutputFlag

	DryRun      bool `help:"Report what would be published, and write nothing."`
	SkipInvalid bool `help:"Publish the valid rows even if others are invalid."`
	AcceptLate  bool `help:"Also publish rows that are too old to be counted (late). Use only if the file has the last event of every delivery in the file."`
}

// Check implements config.Checker.
func (c *ImportCommand) Check(problems *config.Problems) {
	c.Flags.Check(problems)
	c.CheckFile(&c.Format, problems)
	c.CheckUnless(true, problems)
}

// Run implements command.Command.
func (c *ImportCommand) Run(ctx context.Context, p *command.Process) error {
	return c.WithTable(ctx, p, "import", c.Settings(c.Lifecycle()), func(ctx context.Context, table *corrections.Table) error {
		file, err := c.ReadFile(ctx, p, &c.Format, true, table.Settings, &table.Deployment)
		if err != nil {
			return err
		}
		addProfiles(&file.Attributes, &c.Deployment, &c.FileFlags)
		if file.Invalid.Count > 0 && !c.SkipInvalid {
			return exit.With(exit.Usage, fmt.Errorf("the file has %s, so nothing was written: fix the causes above, or add --skip-invalid", humanize.Count(file.Invalid.Count, "invalid row")))
		}
		report, err := backfill.Run(ctx, table, file, backfill.Options{
			DryRun: c.DryRun, AcceptLate: c.AcceptLate, Overrides: c.Overrides(),
			Mark: c.Mark(model.CorrectionImport, "imported from a file"),
		})
		if table.Progress.Clear(); err != nil {
			return err
		}
		if c.WantsJSON() {
			p.Out().JSON(report.ForJSON())
		} else {
			p.Out().Text(report.Text())
		}
		return report.Err()
	})
}
