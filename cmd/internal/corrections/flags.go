package corrections

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/memory"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/processors"
)

// Flags are the flags of import, reconcile, close and remove.
type Flags struct {
	config.Deployment

	By      string        `help:"Author of the events (default: your user name)." placeholder:"NAME"`
	Reason  string        `help:"Why the events are published${required_reason=}." placeholder:"TEXT"`
	Timeout time.Duration `help:"Timeout of the command." default:"1h"`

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
func (o *Flags) Mark(kind, defaultReason string) *codecs.Correction {
	by, _ := command.Author(o.By) // a container's user may have no name
	return &codecs.Correction{Kind: kind, By: cmp.Or(by, "unknown"), Reason: cmp.Or(codecs.Printable(o.Reason), defaultReason), AsOf: time.Now()}
}

// WithTable calls f with the deployment's table. initial are the settings of a deployment that has never run.
func (o *Flags) WithTable(ctx context.Context, p *command.Process, name string, initial *processors.Settings, f func(context.Context, *Table) error) error {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	cluster, err := p.Connect(ctx, name, &o.Kafka, o.Hasher())
	if err != nil {
		return err
	}
	topics := o.Topics()
	if err := p.RequireCreated(cluster, topics.DeliveryTable, topics.CountsTable); err != nil {
		return err
	}
	deployment := Deployment{Client: cluster.Client, Config: cluster.Config, Topics: topics, Profiles: o.KnownProfiles(), Sources: o.Names(), Progress: p.Progress(), AnyProfile: o.AnyProfile}
	defer deployment.Progress.Clear()
	if p.Owned {
		deployment.Memory = memory.Enforce()
	}
	table, err := Open(ctx, deployment, initial)
	if err == nil {
		err = f(ctx, table)
	}
	if _, exceeded := errors.AsType[*memory.ExceededError](err); exceeded {
		rows := "the table, or of the file if that has more; the whole table is held, however small the file is"
		if name == "import" { // it keeps only the table's rows of its own deliveries
			rows = "the file, or import the file in parts"
		}
		return exit.With(exit.Usage, fmt.Errorf("%w: raise it to about 1 GB per million rows of %s", err, rows))
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return errors.New("interrupted; some events may have been published, and it is safe to run the command again")
	}
	return err
}
