package main

import (
	"context"
	"sync"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/service"
)

// serveCommand runs the service against a real Kafka.
type serveCommand struct {
	config.Kafka
	config.Serve
	config.Instance
	config.Listen
}

// Check implements config.Checker.
func (c *serveCommand) Check(problems *config.Problems) {
	c.Kafka.Check(problems)
	c.Serve.Check(problems)
	c.CheckDirect(problems)
	c.Instance.Check(problems)
	c.Listen.Check(problems)
}

func (c *serveCommand) run(ctx context.Context, p *process) error {
	pace, stop := context.WithCancel(ctx)
	var pacer sync.WaitGroup
	pacer.Go(func() { paceCollections(pace) })
	defer pacer.Wait()
	defer stop()
	for _, warning := range c.ProfileWarnings() {
		p.logger.Warn("a profile setting has no effect", "finding", warning)
	}
	client, err := c.Client("deliverystat-"+c.Name(), c.Hasher(), p.logger)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	s, err := service.New(ctx, service.Options{
		Serve: c.Serve, Instance: c.Instance, Listen: c.Listen,
		Client: client, Effective: p.parsed.Effective(), CreateTopics: p.parsed.CommandLine("topics create"),
		Build: readBuild().Build, Logger: p.logger,
	})
	if err != nil {
		return err
	}
	return s.Run(ctx)
}
