package demo

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/exit"
	"deliverystat/cmd/internal/base/samples"
	"deliverystat/cmd/internal/base/terminal"
	"deliverystat/cmd/internal/serving/buildinfo"
	"deliverystat/codecs"
)

// The limits of a file or a topic. The demo keeps all records in memory.
const (
	maxRecords = 1_000_000
	maxBytes   = 500_000_000
)

// Command is deliverystat demo.
type Command struct {
	config.Kafka
	config.Serve
	config.Listen

	Topic  string  `help:"Count and follow this topic of --kafka-brokers instead of simulating events. The cluster is only read. Without --profile, a proposed profile is used." placeholder:"NAME" argsonly:""`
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
	switch {
	case c.ReadsTopic():
		c.checkTopic(problems)
	case c.Events != "":
		c.Sources = nil // the file takes their place; the variable may be set for a real deployment
		c.Serve.Check(problems)
	default:
		c.Serve.Check(problems)
		c.CheckSimulated(problems)
	}
	c.Listen.Check(problems)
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
	switch {
	case c.ReadsTopic():
		err := c.runOnTopic(ctx, p)
		if errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx)) {
			return nil // Ctrl-C is the usual end of the demo
		}
		return c.explainTopic(err)
	case p.Parsed.IsArgument("kafka-brokers") || p.Parsed.IsArgument("kafka-config-file"):
		// The user would take simulated counts for those of the cluster.
		return exit.With(exit.Usage, errors.New("--topic: required to read from a cluster: name your topic of events"))
	case c.Events != "":
		return c.runOnFile(ctx, p)
	default:
		return Run(ctx, c.options(p))
	}
}

func (c *Command) options(p *command.Process) Options {
	options := Options{
		Serve: c.Serve, Listen: c.Listen, Rate: c.Rate, Seed: uint64(c.Seed), Exports: c.exports(p.Parsed),
		Out: p.Stdout, Effective: p.Parsed.Effective(), Build: buildinfo.Read().Build, Logger: p.Logger,
	}
	if p.Common.LogLevel == "info" { // the demo logs only warnings, unless debug logging is enabled
		options.Logger = command.NewLogger(p.Stderr, &config.Common{LogFormat: p.Common.LogFormat, LogLevel: "warn"})
	}
	return options
}

func (c *Command) runOnFile(ctx context.Context, p *command.Process) error {
	c.ReadSamples()
	options := c.options(p)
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
		Records: maxRecords, Bytes: maxBytes,
		Advice: "the demo keeps all events in memory; pass a part of the file, or check all of it with profile check --sample",
	}
	options.Events = events
	return Run(ctx, options)
}
