package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/corrections"
	"deliverystat/cmd/internal/demo"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/samples"
	"deliverystat/codecs"
)

type demoCommand struct {
	config.Serve
	config.Listen

	Events string  `help:"Read events from this JSON or CSV file instead of simulating them; - for stdin." placeholder:"FILE"`
	Rate   float64 `help:"Events per second; 0 means 50 when simulating, and unlimited for a file." default:"0"`
	Seed   int64   `help:"Random seed of the simulation." default:"1"`
}

// simulatedRate, in events per second, keeps the board moving and lets memory last for days.
const simulatedRate = 50

// Check implements config.Checker.
func (c *demoCommand) Check(problems *config.Problems) {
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
	checkNotNegative("rate", c.Rate, problems)
	checkNotNegative("seed", c.Seed, problems)
}

func (c *demoCommand) run(ctx context.Context, p *process) error {
	for _, warning := range c.ProfileWarnings() {
		p.logger.Warn("a profile setting has no effect", "finding", warning)
	}
	if c.Events != "" {
		c.ReadSamples()
	}
	options := demo.Options{
		Serve: c.Serve, Listen: c.Listen, Rate: c.Rate, Seed: uint64(c.Seed),
		Out: p.stdout, Effective: p.parsed.Effective(), Build: readBuild().Build, Logger: p.logger,
	}
	if p.common.LogLevel == "info" { // the demo logs only warnings, unless debug logging is enabled
		options.Logger = newLogger(p.stderr, &config.Common{LogFormat: p.common.LogFormat, LogLevel: "warn"})
	}
	if c.Events == "" {
		options.Rate = cmp.Or(c.Rate, simulatedRate)
		return demo.Run(ctx, options)
	}
	stdin := p.stdin
	if c.Events == "-" {
		stdin = corrections.Interruptible(ctx, stdin)
	}
	events, err := openSample(c.Events, stdin, func(r *samples.Reader) { r.KeepLists = c.ReadsLists() })
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--events: %w", err))
	}
	defer func() { _ = events.Close() }() // only read from
	events.Limit = &samples.Capacity{
		Records: 1_000_000, Bytes: 500_000_000,
		Advice: "the demo keeps all events in memory; pass a part of the file, or check all of it with profile check --sample",
	}
	options.Events = events
	return demo.Run(ctx, options)
}

// openSample opens a file of events, or stdin for "-". A file that is not readable as events fails
// immediately; stdin is not read ahead, because it may block.
func openSample(path string, stdin io.Reader, configure func(*samples.Reader)) (*samples.Reader, error) {
	events, err := samples.Open(path, stdin)
	if err != nil {
		return nil, err
	}
	if configure(events); path == "-" {
		return events, nil
	}
	if err := events.Start(); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), events.Close())
	}
	return events, nil
}
