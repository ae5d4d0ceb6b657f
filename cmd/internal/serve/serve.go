package serve

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/service"
	"deliverystat/operations/exit"
)

// Command runs the service against a real Kafka.
type Command struct {
	config.Kafka
	config.Serve
	config.Instance
	config.Listen
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.Kafka.Check(problems)
	c.Serve.Check(problems)
	c.CheckDirect(problems)
	c.Instance.Check(problems)
	if c.HTTPAddress == "" && !c.LoopbackOnly() {
		c.HTTPAddress = ":8080"
	}
	c.CheckFor(&c.Serve, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	pace, stop := context.WithCancel(ctx)
	var pacer sync.WaitGroup
	pacer.Go(func() { paceCollections(pace) })
	defer pacer.Wait()
	defer stop()
	for _, warning := range c.ProfileWarnings() {
		p.Logger.Warn("a profile setting has no effect", "finding", warning)
	}
	if c.IgnoresAttributes() {
		p.Logger.Warn("a profile setting has no effect", "finding", config.AttributesNeedSource)
	}
	for _, finding := range c.UnmappedDimensions() {
		p.Logger.Warn("a dimension has no field", "finding", finding)
	}
	if finding := c.UnreachableThresholds(nil); finding != "" {
		p.Logger.Warn("a stuck threshold cannot be reached", "finding", finding)
	}
	client, err := c.Client("deliverystat-"+c.Name(), c.Hasher(), p.Logger)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	given := p.Parsed.Effective()
	maps.DeleteFunc(given, func(flag, _ string) bool { return !p.Parsed.IsSet(flag) })
	s, err := service.New(ctx, service.Options{
		Serve: c.Serve, Instance: c.Instance, Listen: c.Listen,
		Client: client, Effective: p.Parsed.Effective(), Given: given, CreateTopics: p.Parsed.CommandLine("topics create"),
		PrintACLs: p.Parsed.PrintACLs(), Build: service.ReadBuildInfo().Build, Logger: p.Logger,
		TransactionsTool: c.TransactionsTool(c.KafkaBrokers),
	})
	if service.IsConflict(err) {
		return c.explainConflicts(err)
	}
	if err != nil {
		return err
	}
	return s.Run(ctx)
}

// explainConflicts gives each conflict a line, and adds the last setting in which a second replica has to differ.
func (c *Command) explainConflicts(err error) error {
	lines := fmt.Sprintf("%v; a second replica also needs its own --instance-id (this one has %q)", err, c.Name())
	return &config.UsageError{Problems: strings.Split(lines, "\n")}
}
