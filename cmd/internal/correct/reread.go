package correct

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/operations/repair/reread"
)

// RereadCommand is deliverystat reread.
type RereadCommand struct {
	config.Deployment
	config.SchemaRegistry

	Source  string        `arg:"" optional:"" help:"A topic in --sources, or the input. Default: the input and all sources."`
	Since   string        `help:"Begin at the first record with a timestamp since this RFC 3339 time, or since this long ago (default: all records that can be counted exactly). With this flag, the warning profile_changed ends only if the profile does not fit the earlier records." placeholder:"TIME|DURATION"`
	DryRun  bool          `help:"Report which deliveries would change, and write nothing. The processors need not have the profile yet."`
	Timeout time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"24h"`

	Override []string `help:"Guards (checks of the profile) to switch off, comma-separated: events-ignored, event-time-shifted, field-missing. Use only if the profile is right for the earlier events too." placeholder:"GUARD" repeatable:"" argsonly:""`
	config.ZoneFlag
	config.OutputFlag

	since time.Time // set by Check
}

// Check implements config.Checker.
func (c *RereadCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.SchemaRegistry.Check(problems)
	c.CheckZone(problems)
	if c.since = command.ParseTime("since", c.Since, problems); c.since.After(time.Now()) {
		problems.Add("since", "%q is in the future, so nothing would be read: want a past time, or a positive duration such as 2h", c.Since)
	}
	command.CheckTimeout(c.Timeout, problems)
	for _, name := range c.Override {
		if !slices.Contains(reread.Guards(), corrections.Guard(name)) {
			problems.Add("override", "want one of %v, got %q", reread.Guards(), name)
		}
	}
}

// Run implements command.Command.
func (c *RereadCommand) Run(ctx context.Context, p *command.Process) error {
	o, err := c.options(p)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	connection := Flags{Deployment: c.Deployment, Timeout: c.Timeout, AnyProfile: c.DryRun}
	err = connection.WithTable(ctx, p, "reread", nil, func(ctx context.Context, table *corrections.Table) error {
		o.Progress = table.Progress.Show
		report, err := reread.Run(ctx, table, o)
		table.Progress.Clear()
		if err != nil {
			return err
		}
		if next := c.next(p.Parsed, report); c.WantsJSON() {
			p.Out().JSON(report.ForJSON(next))
		} else {
			report.Print(p.Out(), next)
		}
		return report.Err()
	})
	if errors.Is(err, table.ErrProfile) {
		return fmt.Errorf("%w; a new one applies once all processors have restarted with it", err)
	}
	return err
}

// next returns the command that the verdict of a report calls for, or "".
func (c *RereadCommand) next(parsed *config.Parsed, r *reread.Report) string {
	switch {
	case r.Refusal != nil, r.NeedsRestart, len(r.Oversized) > 0:
	case r.DryRun && r.HasEffect():
		args := command.PinnedTime("since", c.Since, c.since)
		if c.Source != "" {
			args = slices.Insert(args, 0, c.Source)
		}
		return parsed.NextCommand("reread", args...)
	case r.Left.Rejected > 0:
		return parsed.NextCommand("dead-letters list")
	case r.Left.Skipped > 0:
		return parsed.NextCommand("status") // which has the repair of that warning
	case len(r.Doubts()) > 0:
		return parsed.NextCommand("reconcile", corrections.ExportFile, "--as-of=now") // which knows whether a repair may harm
	}
	return ""
}

// options reads the profiles as serve does.
func (c *RereadCommand) options(p *command.Process) (o reread.Options, err error) {
	o = reread.Options{Topic: c.Source, Since: c.since, DryRun: c.DryRun, DefaultProfile: c.Profile == input.BuiltinProfileName}
	for _, name := range c.Override {
		o.Overrides = append(o.Overrides, corrections.Guard(name))
	}
	serve := config.Serve{Format: c.Format, Sourcing: c.Sourcing}
	if o.Input, err = serve.Decoder(); err != nil {
		return o, err
	}
	if o.Decoders, err = serve.SourceDecoders(); err != nil {
		return o, err
	}
	if o.SourcesHash, err = serve.SourcesHash(); err != nil {
		return o, err
	}
	var sources audit.Source
	err = command.WithSources(&sources, &c.Deployment, &c.SchemaRegistry, p)
	o.Schemas = sources.Schemas
	return o, err
}
