package correct

import (
	"cmp"
	"context"
	"errors"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/counting"
	"deliverystat/desk"
	"deliverystat/internal/memory"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// Flags are the flags of import, reconcile, close and remove.
type Flags struct {
	config.Deployment

	By      string        `help:"Author of the events (default: your user name)." placeholder:"NAME"`
	Reason  string        `help:"Why the events are published${required_reason=}." placeholder:"TEXT"`
	Timeout time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"1h"`

	AnyProfile bool `kong:"-"` // not a flag; as in Deployment
}

// Check implements config.Checker.
func (o *Flags) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	if _, err := command.Author(o.By); err != nil && o.By != "" {
		problems.Add("by", "%v", err)
	}
	_, err := desk.Note(o.Reason)
	problems.AddError("reason", command.WithoutField(err))
	command.CheckTimeout(o.Timeout, problems)
}

// Mark returns the author and reason of the events to publish.
func (o *Flags) Mark(kind, defaultReason string) *model.Correction {
	by, _ := command.Author(o.By) // a container's user may have no name
	return &model.Correction{Kind: kind, By: cmp.Or(by, "unknown"), Reason: cmp.Or(plaintext.Printable(o.Reason), defaultReason), AsOf: time.Now()}
}

// WithTable calls f with the deployment's table. initial are the settings of a deployment that has never run.
func (o *Flags) WithTable(ctx context.Context, p *command.Process, name string, initial *counting.Settings, f func(context.Context, *corrections.Table) error) error {
	return o.RunLong(ctx, p, name, func(ctx context.Context) error {
		table, err := o.OpenTable(ctx, p, name, initial)
		if err != nil {
			return err
		}
		return f(ctx, table)
	})
}

// RunLong is [command.Process.RunLong] for the command of that name, which may publish events.
func (o *Flags) RunLong(ctx context.Context, p *command.Process, name string, work func(context.Context) error) error {
	err := p.RunLong(ctx, o.Timeout, memoryRemedy(name), work)
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return corrections.Unfinished(errors.New("interrupted"))
	}
	return err
}

// memoryRemedy says how a command can succeed that has exceeded its memory limit, the cheapest way first.
func memoryRemedy(name string) string {
	switch name {
	case "reconcile":
		return "export only the live deliveries and those of the last 25 hours, and compare every hour; " +
			"otherwise raise the limit to about 1 GB per million rows of the table, or of the file if that has more"
	case "import": // it keeps only the table's rows of its own deliveries
		return "import the file in parts, or raise the limit to about 1 GB per million rows of the file"
	}
	return "raise the limit; see " + memory.Guide
}

// OpenTable connects, and opens the table as [Flags.WithTable] does. It must be called within [Flags.RunLong].
func (o *Flags) OpenTable(
	ctx context.Context, p *command.Process, name string, initial *counting.Settings,
) (*corrections.Table, error) {
	cluster, err := p.Connect(ctx, name, &o.Kafka, o.Hasher())
	if err != nil {
		return nil, err
	}
	topics := o.Topics()
	if err := p.RequireCreated(cluster, topics.DeliveryTable, topics.CountsTable); err != nil {
		return nil, err
	}
	return corrections.Open(ctx, corrections.Deployment{
		Client: cluster.Client, Config: cluster.Config, Topics: topics, Profiles: o.KnownProfiles(), Sources: o.Names(),
		Progress: p.Progress(), Memory: p.Memory(), StaleAfter: o.StaleAfter, AnyProfile: o.AnyProfile,
	}, initial)
}
