package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/memory"
)

// ExplainCommand is deliverystat explain.
type ExplainCommand struct {
	config.Deployment
	config.SchemaRegistry

	ID        string        `arg:"" help:"Delivery ID." name:"id"`
	Partition int32         `help:"Input partition to read; -1 finds it from the row or the ID." default:"-1"`
	Timeout   time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"10m"`
	config.ZoneFlag
	config.OutputFlag
	config.AllFlag
}

// Check implements config.Checker.
func (c *ExplainCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.SchemaRegistry.Check(problems)
	c.CheckZone(problems)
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
	state, err := deployment.NewReader(cluster, &c.Deployment, c.Zone()).Read(ctx)
	if err != nil {
		return err
	}
	e := newExplanation(x)
	e.Searched.WholeTable = c.Partition < 0
	for _, w := range state.Warnings() {
		switch w.Type {
		// The other types show in the delivery's own events.
		case warnings.EventsSkipped, warnings.EventsLost, warnings.SourceUnavailable:
			e.Warnings = append(e.Warnings, w)
		}
	}
	e.NotSearched = append([]string{}, slices.Concat(c.Names(), state.Facts.Counts.Sources)...)
	slices.Sort(e.NotSearched)
	e.NotSearched = slices.Compact(e.NotSearched)
	e.conclude(p.Parsed)
	p.Progress().Clear()
	if c.WantsJSON() {
		p.Out().JSON(e)
	} else {
		e.labels, _ = c.Display()
		e.print(p)
	}
	if x.Difference != "" {
		return fmt.Errorf("the table differs from the events of %s at position %d", c.ID, x.Position)
	}
	return nil
}

// conclude sets the verdict, with what calls for a next command if anything does.
func (e *explanation) conclude(parsed *config.Parsed) {
	e.Verdict = e.verdict()
	qualify := func(sentence string) {
		if e.State != stateNotCounted { // whose verdict has the reason
			e.Verdict += " " + sentence
		}
	}
	leftOut := e.Table.Lacks + e.rejectedSinceApplied()
	switch {
	case e.Table.Difference != "":
		e.Command = parsed.NextCommand("verify") + " --from=events"
	case slices.ContainsFunc(e.Steps, func(s step) bool { return s.Pending }):
		qualify("A later record is not processed yet.")
		e.Command = parsed.NextCommand("status")
	case leftOut > 0, e.State == stateNotCounted && slices.ContainsFunc(e.Steps, func(s step) bool { return s.Rejection != "" }):
		qualify("That leaves out " + humanize.Count(leftOut, "rejected record") + ".")
		e.Command = parsed.NextCommand("dead-letters list")
	case len(e.Warnings) > 0:
		e.Command = parsed.NextCommand("status")
	}
}
