package demo

import (
	"context"
	"fmt"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/samples"
	"deliverystat/cmd/internal/terminal"
	"deliverystat/cmd/internal/version"
	"deliverystat/codecs"
)

// Command is deliverystat demo.
type Command struct {
	config.Serve
	config.Listen

	Events string  `help:"Read events from this JSON or CSV file instead of simulating events; - for standard input." placeholder:"FILE"`
	Rate   float64 `help:"Events per second; 0 means about 2 when simulating, and unlimited for a file. A higher rate makes the simulated deliveries faster." default:"0"`
	Seed   int64   `help:"Random seed of the simulation." default:"1"`
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.AllowUnsafe = true // the demo's data is temporary
	if len(c.Dimensions) == 0 {
		c.Dimensions = []string{codecs.Region.String(), codecs.Service.String()} // so that there is something to group by
	}
	if c.Events != "" {
		c.Sources = nil // the file takes their place; the variable may be set for a real deployment
	}
	c.Serve.Check(problems)
	c.Listen.Check(problems)
	if c.Events == "" {
		c.CheckSimulated(problems)
	}
	if !c.Has(config.RoleAPI) || !c.Has(config.RoleProcessors) {
		problems.Add("roles", "the demo requires the roles processors and api")
	}
	command.CheckNotNegative("rate", c.Rate, problems)
	command.CheckNotNegative("seed", c.Seed, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	for _, warning := range c.ProfileWarnings() {
		p.Logger.Warn("a profile setting has no effect", "finding", warning)
	}
	if c.Events != "" {
		c.ReadSamples()
	}
	options := Options{
		Serve: c.Serve, Listen: c.Listen, Rate: c.Rate, Seed: uint64(c.Seed),
		Out: p.Stdout, Effective: p.Parsed.Effective(), Build: version.Read().Build, Logger: p.Logger,
	}
	if p.Common.LogLevel == "info" { // the demo logs only warnings, unless debug logging is enabled
		options.Logger = command.NewLogger(p.Stderr, &config.Common{LogFormat: p.Common.LogFormat, LogLevel: "warn"})
	}
	if c.Events == "" {
		return Run(ctx, options)
	}
	stdin := p.Stdin
	if c.Events == "-" {
		stdin = terminal.Interruptible(ctx, stdin)
	}
	events, err := samples.OpenEvents(c.Events, stdin, func(r *samples.Reader) { r.KeepLists = c.ReadsLists() })
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--events: %w", err))
	}
	defer func() { _ = events.Close() }() // only read from
	events.Limit = &samples.Capacity{
		Records: 1_000_000, Bytes: 500_000_000,
		Advice: "the demo keeps all events in memory; pass a part of the file, or check all of it with profile check --sample",
	}
	options.Events = events
	return Run(ctx, options)
}
