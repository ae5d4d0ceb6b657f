package verify

import (
	"context"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/internal/memory"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
)

// Command is deliverystat verify.
type Command struct {
	config.Deployment
	config.SchemaRegistry
	config.ZoneFlag

	URL string `name:"url" help:"Check this replica's API instead of the counts table." placeholder:"http://HOST:PORT"`
	command.APIFlags
	From    string        `help:"What to recount: table (the stored row of each delivery) or events (all events that the input and the sources retain)." default:"table" oneof:"table,events"`
	Timeout time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"10m"`
	config.OutputFlag
	config.AllFlag

	replica API // at --url; set by Check
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
	if c.From == "events" {
		c.SchemaRegistry.Check(problems)
	}
	c.replica = API(c.Replica(c.URL, problems))
	command.CheckTimeout(c.Timeout, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	remedy := "raise the limit; see " + memory.Guide
	if c.From == "events" {
		remedy = "run verify without --from=events, which holds only one partition at a time, or " + remedy
	}
	return p.RunLong(ctx, c.Timeout, remedy, func(ctx context.Context) error { return c.verify(ctx, p) })
}

func (c *Command) verify(ctx context.Context, p *command.Process) error {
	var registry *config.SchemaRegistry
	if c.From == "events" {
		registry = &c.SchemaRegistry
	}
	source, cluster, err := openAudit(ctx, p, "verify", &c.Deployment, registry, c.Topics().DeliveryTable, c.Topics().CountsTable)
	if err != nil {
		return err
	}
	var found *audit.Report
	if c.URL == "" {
		found, err = source.Tables(ctx, c.From == "events")
	} else {
		defer c.replica.Client.CloseIdleConnections()
		found, err = source.Replica(ctx, &c.replica, c.From == "events")
	}
	if err != nil {
		return err
	}
	state, err := deployment.NewReader(cluster, &c.Deployment, c.Zone()).Read(ctx)
	if err != nil {
		return err
	}
	found.Notes = append(found.Notes, state.Notes...)
	r := newReport(found, state.Warnings(), c.From == "events")
	r.conclude(found, state.Facts.Counts, p.Parsed)
	p.Progress().Clear()
	if c.WantsJSON() {
		p.Out().JSON(r)
	} else {
		r.print(p)
	}
	return r.failure
}

// openAudit connects, and returns the audit of a deployment whose tables exist and match its input.
// With a nil registry, the audit does not read the sources.
func openAudit(ctx context.Context, p *command.Process, name string, d *config.Deployment, registry *config.SchemaRegistry, tables ...string) (*audit.Source, *brokers.Cluster, error) {
	source := &audit.Source{Topics: d.Topics(), Profiles: d.KnownProfiles()}
	if registry != nil {
		if err := command.WithSources(source, d, registry, p); err != nil {
			return nil, nil, exit.With(exit.Usage, err)
		}
	}
	cluster, err := p.Connect(ctx, name, &d.Kafka, d.Hasher(), tables...)
	if err != nil {
		return nil, nil, err
	}
	source.Client = cluster.Client
	return source, cluster, table.CheckPartitions(ctx, source.Client, &source.Topics)
}
