package verify

import (
	"context"
	"fmt"
	"time"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/deployment"
	"deliverystat/cmd/internal/base/memory"
	"deliverystat/internal/health/warnings"
)

// ExplainCommand is deliverystat explain.
type ExplainCommand struct {
	config.Deployment
	config.SchemaRegistry

	ID        string        `arg:"" help:"Delivery ID." name:"id"`
	Partition int32         `help:"Input partition to read; -1 finds it from the row or the ID." default:"-1"`
	Timeout   time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"10m"`
}

// Check implements config.Checker.
func (c *ExplainCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.SchemaRegistry.Check(problems)
	if c.Partition < -1 {
		problems.Add("partition", "want 0 or more, or -1, got %d", c.Partition)
	}
	command.CheckTimeout(c.Timeout, problems)
}

// Run implements command.Command.
func (c *ExplainCommand) Run(ctx context.Context, p *command.Process) error {
	remedy := "raise the limit; see " + memory.Guide
	return p.RunLong(ctx, c.Timeout, remedy, func(ctx context.Context) error { return c.explain(ctx, p) })
}

func (c *ExplainCommand) explain(ctx context.Context, p *command.Process) error {
	source, cluster, err := openAudit(ctx, p, "explain", &c.Deployment, &c.SchemaRegistry, c.Topics().DeliveryTable)
	if err != nil {
		return err
	}
	x, err := source.Explain(ctx, c.ID, c.Partition)
	if err != nil {
		return err
	}
	p.Progress().Clear()
	if err := Print(p.Stdout, x); err != nil {
		return err
	}
	state, err := deployment.NewReader(cluster, &c.Deployment, time.UTC).Read(ctx) // the types below do not depend on the zone
	if err != nil {
		return err
	}
	for _, w := range state.Warnings() {
		switch w.Type {
		// The other types show in the delivery's own events.
		case warnings.EventsSkipped, warnings.EventsLost, warnings.SourceUnavailable:
			p.Printf("note: events of this delivery may be missing: %s\n", deployment.WarningLine(&w))
		}
	}
	if x.Difference != "" {
		return fmt.Errorf("the table differs from the events of %s at position %d", c.ID, x.Position)
	}
	return nil
}
