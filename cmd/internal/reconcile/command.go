package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/corrections"
	"deliverystat/cmd/internal/exit"
	"deliverystat/codecs"
	"deliverystat/internal/plural"
	"deliverystat/processors"
)

// Command reads an export instead of the database, so it needs no driver or credentials.
type Command struct {
	corrections.Flags
	corrections.FileFlags

	AsOf           string        `help:"When the export was taken: now, a time in RFC 3339, or a duration ago (default: the time of its newest row)." placeholder:"TIME"`
	InFlight       time.Duration `help:"How long an event may take from its event time to Kafka. Differences are reported only after this wait." default:"10s"`
	Partial        bool          `help:"The export has only some deliveries: do not report those that it lacks."`
	Output         string        `help:"Output format: text, json, or csv (the differences; the counts go to standard error)." default:"text" oneof:"text,json,csv"`
	Apply          bool          `help:"Publish corrections, and wait until they are counted."`
	CloseMissing   string        `help:"With --apply, give this terminal status to live deliveries that the export lacks." placeholder:"STATUS"`
	RemoveMissing  bool          `help:"With --apply, remove the live and closed deliveries that the export lacks from all counts."`
	AllowMassClose bool          `help:"Same as --override=mass-close: let --close-missing or --remove-missing change a large share of the deliveries."`
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.Flags.Check(problems)
	c.CheckFile(problems)
	_, err := ParseAsOf(c.AsOf, time.Now(), time.Now())
	problems.AddError("as-of", err)
	if c.InFlight < 0 {
		problems.Add("in-flight", "%v is negative", c.InFlight)
	}
	flag := "close-missing"
	if c.RemoveMissing {
		flag = "remove-missing"
	}
	if c.RemoveMissing && c.CloseMissing != "" {
		problems.Add(flag, "conflicts with --close-missing: choose one")
	}
	if (c.RemoveMissing || c.CloseMissing != "") && !c.Apply {
		problems.Add(flag, "has no effect without --apply")
	}
	if (c.RemoveMissing || c.CloseMissing != "") && c.Partial {
		problems.Add(flag, "needs a complete export: remove --partial")
	}
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	mark := c.Mark(codecs.CorrectionReconcile, "differed from the database export")
	o := Options{
		Saved: mark.AsOf, InFlight: c.InFlight, Partial: c.Partial,
		Apply: c.Apply, RemoveMissing: c.RemoveMissing, Overrides: c.Overrides(), By: mark.By, Reason: mark.Reason, Progress: p.Progress(),
	}
	if c.AllowMassClose {
		o.Overrides = append(o.Overrides, corrections.GuardMassClose)
	}
	info, err := os.Stat(c.File)
	if stdin, ok := p.Stdin.(*os.File); ok && c.File == "-" {
		info, err = stdin.Stat()
	}
	if err == nil && info.Mode().IsRegular() && info.ModTime().Before(o.Saved) {
		o.Saved, o.Finished = info.ModTime(), info.ModTime()
	}
	o.AsOf, _ = ParseAsOf(c.AsOf, mark.AsOf, o.Saved) // Check has parsed it
	return c.WithTable(ctx, p, "reconcile", nil, func(ctx context.Context, table *corrections.Table) error {
		defer o.Progress.Clear()
		if c.CloseMissing != "" {
			status, err := table.Settings.Lifecycle.FindTerminal(c.CloseMissing)
			if err != nil {
				return exit.With(exit.Usage, fmt.Errorf("--close-missing: %w", err))
			}
			o.CloseMissing = &status
		}
		if err := table.CheckRemovable(); err != nil && c.RemoveMissing {
			return fmt.Errorf("--remove-missing: %w", err)
		}
		settings := *table.Settings
		settings.OrderBy = processors.ByEventTime // an export needs no sequence
		export, err := c.ReadFile(ctx, p, c.Profile, false, &settings, &table.Deployment)
		if err != nil {
			return err
		}
		if export.Invalid.Count > 0 {
			return exit.With(exit.Usage, fmt.Errorf("the export has %s, so nothing was compared or written: fix the causes above, or exclude such rows from the export",
				plural.Count(export.Invalid.Count, "invalid row")))
		}
		o.Finished = cmp.Or(o.Finished, time.Now())
		c.addProfiles(&o, table.Settings.Lifecycle)
		report, err := Run(ctx, table, export, o)
		if o.Progress.Clear(); report == nil {
			return err
		}
		return cmp.Or(report.Write(p.Stdout, p.Stderr, c.Output), err, report.Err())
	})
}

// addProfiles sets what o needs from the profiles of the input and the sources. Errors are ignored: without
// a decoder, the report only lacks the cause of some differences.
func (c *Command) addProfiles(o *Options, l *codecs.Lifecycle) {
	names := []string{c.Profile, codecs.BuiltinProfileName}
	for _, source := range c.SourceList() {
		names = append(names, source.Profile)
	}
	for _, name := range names {
		if profile, err := config.ReadProfile(name); err == nil {
			if d, err := profile.NewDecoder(codecs.FormatAuto); err == nil {
				o.Decoders = append(o.Decoders, d)
			}
			if status, err := l.FindTerminal(profile.DeletedOutcome()); err == nil {
				o.Deleted = append(o.Deleted, status)
			}
		}
	}
}
