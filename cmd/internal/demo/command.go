package demo

import (
	"context"
	"errors"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/service"
	"deliverystat/codecs/samples"
	"deliverystat/model"
	"deliverystat/operations/exit"
)

// The limits of a file, or of all topics together. The demo keeps all records in memory.
const (
	maxRecords = 1_000_000
	maxBytes   = 500_000_000
)

// Command is deliverystat demo.
type Command struct {
	config.Kafka
	config.Serve
	config.Listen

	Topic  []string `help:"Count and follow these topics of --kafka-brokers instead of simulating events; comma-separated or repeated. The cluster is only read. Without --profile, a proposed profile is used." placeholder:"NAME" argsonly:"" repeatable:""`
	Events string   `help:"Read events from this JSON or CSV file instead of simulating events; - for standard input." placeholder:"FILE"`
	Rate   float64  `help:"Events per second; 0 means about 2 when simulating, and unlimited for a file. A higher rate makes the simulated deliveries faster." default:"0"`
	Seed   int64    `help:"Random seed of the simulation." default:"1"`

	samples.EncodingFlag

	otherTopics map[string][]string // by flag: the topics of a deployment, in whose place the demo reads its own
	adopted     []string            // the flags whose values are those of a proposal
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.AllowUnsafe = true // the demo's data is temporary
	if len(c.Dimensions) == 0 {
		c.Dimensions = []string{model.Region.String(), model.Service.String()} // so that there is something to group by
	}
	c.otherTopics = map[string][]string{}
	switch {
	case c.ReadsTopic():
		c.checkTopic(problems)
	case c.Events != "":
		c.otherTopics["sources"] = c.Names()
		c.Sources = nil // the file takes their place; the variable may be set for a real deployment
		c.checkBeforeProposal(problems)
	default:
		c.Serve.Check(problems)
		c.CheckSimulated(problems)
	}
	c.CheckFor(&c.Serve, problems)
	if !c.Has(config.RoleAPI) || !c.Has(config.RoleProcessors) {
		problems.Add("roles", "the demo requires the roles processors and api")
	}
	problems.AddError("encoding", c.Encoding.Check())
	command.CheckNotNegative("rate", c.Rate, problems)
	command.CheckNotNegative("seed", c.Seed, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	for _, warning := range c.ProfileWarnings() {
		p.Logger.Warn("a profile setting has no effect", "finding", warning)
	}
	c.mentionOtherTopics(p)
	switch {
	case c.ReadsTopic():
		return c.explainTopic(unlessInterrupted(ctx, c.runOnTopic(ctx, p)))
	case p.Parsed.IsArgument("kafka-brokers") || p.Parsed.IsArgument("kafka-config-file"):
		// The user would take simulated counts for those of the cluster.
		return exit.With(exit.Usage, errors.New("--topic: required to read from a cluster: name your topic of events"))
	case c.Events != "":
		return unlessInterrupted(ctx, c.runOnFile(ctx, p))
	default:
		return Run(ctx, c.options(p))
	}
}

func (c *Command) options(p *command.Process) Options {
	if finding := c.UnreachableThresholds(nil); finding != "" {
		p.Printf("Note: %s.\n", finding)
	}
	options := Options{
		Serve: c.Serve, Listen: c.Listen, Rate: c.Rate, Seed: uint64(c.Seed), Exports: c.exports(p.Parsed),
		Out: p.Stdout, Effective: p.Parsed.Effective(), Build: service.ReadBuildInfo().Build, Logger: p.Logger,
	}
	if p.Common.LogLevel == "info" { // the demo logs only warnings, unless debug logging is enabled
		options.Logger = command.NewLogger(p.Stderr, &config.Common{LogFormat: p.Common.LogFormat, LogLevel: "warn"})
	}
	return options
}

// unlessInterrupted returns nil for the error of Ctrl-C, which is the usual end of the demo.
func unlessInterrupted(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx)) {
		return nil
	}
	return err
}
