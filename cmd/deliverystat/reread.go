package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/corrections"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/reread"
	"deliverystat/codecs"
	"deliverystat/processors/audit"
)

type rereadCommand struct {
	config.Deployment
	config.SchemaRegistry

	Source  string        `arg:"" optional:"" help:"A topic in --sources, or the input. Default: all of them."`
	Since   string        `help:"Only records with a timestamp since this RFC 3339 time, or this long ago (default: all that can be counted exactly). The warning profile_changed then stays." placeholder:"TIME|DURATION"`
	DryRun  bool          `help:"Report which deliveries would change, and write nothing. The processors need not have the profile yet."`
	Timeout time.Duration `help:"Timeout of the command." default:"24h"`

	since time.Time // set by Check
}

// Check implements config.Checker.
func (c *rereadCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.SchemaRegistry.Check(problems)
	if c.since = parseSince(c.Since, problems); c.since.After(time.Now()) {
		problems.Add("since", "%q is in the future, so nothing would be read: want a past time, or a positive duration such as 2h", c.Since)
	}
	checkTimeout(c.Timeout, problems)
}

func (c *rereadCommand) run(ctx context.Context, p *process) error {
	o, err := c.options(p)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	connection := correctionOptions{Deployment: c.Deployment, Timeout: c.Timeout, anyProfile: c.DryRun}
	err = connection.withTable(ctx, p, "reread", nil, func(ctx context.Context, table *corrections.Table) error {
		o.Progress = p.rereadProgress(table.Progress)
		report, err := reread.Run(ctx, table, o)
		if table.Progress.Clear(); err != nil {
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("%w; it is safe to run the command again with a longer --timeout", err)
			}
			return err
		}
		return cmp.Or(report.Write(p.stdout), report.Err())
	})
	if errors.Is(err, audit.ErrProfile) {
		return fmt.Errorf("%w; a new one applies once all processors have restarted with it", err)
	}
	return err
}

// options reads the profiles as serve does.
func (c *rereadCommand) options(p *process) (o reread.Options, err error) {
	o = reread.Options{Topic: c.Source, Since: c.since, DryRun: c.DryRun, DefaultProfile: c.Profile == codecs.BuiltinProfileName}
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
	err = withSources(&sources, &c.Deployment, &c.SchemaRegistry, p)
	o.Schemas = sources.Schemas
	return o, err
}

// progressLogInterval is how often a command without a terminal logs its progress.
const progressLogInterval = 10 * time.Second

// rereadProgress shows progress on a terminal, and logs it if terminal is nil: a run can take hours.
func (p *process) rereadProgress(terminal *corrections.Progress) func(format string, args ...any) {
	if terminal != nil {
		return terminal.Show
	}
	logged := time.Now()
	return func(format string, args ...any) {
		if time.Since(logged) >= progressLogInterval {
			logged = time.Now()
			p.logger.Info("reread in progress", "progress", fmt.Sprintf(format, args...))
		}
	}
}
