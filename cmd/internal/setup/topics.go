package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/processors/topics"
)

// TopicsCommand is deliverystat topics.
type TopicsCommand struct {
	Create createCommand `cmd:"" help:"Create missing topics. Tables get the partition count of an existing input." mainflags:"sources allow-unsafe" example:"topics create --kafka-brokers=localhost:9092 --sources=my-events"`
	Check  checkCommand  `cmd:"" help:"Report missing, misconfigured or unsafe topics, and what the given settings would change in the tables." mainflags:"sources allow-unsafe" example:"topics check --kafka-brokers=localhost:9092"`
	ACLs   aclsCommand   `cmd:"" name:"acls" help:"Print the required ACLs as kafka-acls.sh commands. Runs offline." example:"topics acls --principal=User:deliverystat --sources=my-events"`
}

// commonFlags are the flags of create and check.
type commonFlags struct {
	config.Deployment
	config.Window
	config.Notifications

	Partitions        int32 `help:"Partition count of a new input (default: the partition count of the existing deliveries table, or 8)." placeholder:"N" group:"New topics"`
	ReplicationFactor int16 `help:"Replication factor of new topics." default:"3" group:"New topics"`
}

// Check implements config.Checker.
func (o *commonFlags) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	o.Window.Check(problems)
	o.CheckNotify(o.Topics(), o.Names(), problems)
	if o.Partitions < 0 || o.Partitions > 10_000 {
		problems.Add("partitions", "want 1 to 10000, got %d", o.Partitions)
	}
	if o.ReplicationFactor < 1 {
		problems.Add("replication-factor", "want at least 1, got %d", o.ReplicationFactor)
	}
}

// settings returns the flags as the settings of a replica.
func (o *commonFlags) settings() *config.Serve {
	return &config.Serve{
		Naming: o.Naming, Format: o.Format, Sourcing: o.Sourcing, Safety: o.Safety, Notifications: o.Notifications,
		Semantics: config.Semantics{Window: o.Window},
	}
}

// connect connects, and describes the topics that exist.
func (o *commonFlags) connect(ctx context.Context, p *command.Process, settings *config.Serve) (*deployment.Topics, error) {
	cluster, err := p.Connect(ctx, "topics", &o.Kafka, o.Hasher())
	if err != nil {
		return nil, err
	}
	return deployment.DescribeTopics(cluster, settings, o.ReplicationFactor)
}

// How long to wait until all brokers know new topics.
const (
	appearTimeout   = 30 * time.Second
	optionalTimeout = 3 * time.Second // for optional topics
)

type createCommand struct {
	commonFlags

	DryRun bool `help:"Change nothing; print the kafka-topics.sh and kafka-configs.sh commands that create or fix the topics."`
}

// Run implements command.Command.
func (c *createCommand) Run(ctx context.Context, p *command.Process) error {
	cluster, err := c.connect(ctx, p, c.settings())
	if err != nil {
		return err
	}
	plan, err := topics.Plan(cluster.Specs, cluster.Existing, c.Partitions, c.ReplicationFactor)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	findings, added := cluster.Inspect(ctx)
	findings = slices.DeleteFunc(findings, func(f topics.Finding) bool { return f.Missing })
	switch {
	case added: // no topic under this prefix repairs that
	case c.DryRun:
		for _, words := range topics.Commands(plan, cluster.Specs, findings, strings.Join(c.KafkaBrokers, ",")) {
			_, _ = fmt.Fprintln(p.Stdout, config.Quoted(append(words, c.ToolFlags()...)...)) // best effort
		}
	default:
		if err := c.create(ctx, p, cluster, plan); err != nil {
			return err
		}
	}
	if note := brokers.OtherDeployment(ctx, cluster.Cluster, c.Topics(), c.Names()); note != "" {
		c.warn(p, "%s", note)
	}
	for _, name := range cluster.MissingSources {
		c.warn(p, "source %s does not exist: check its spelling, or have its owner create it", name)
	}
	var wrong []string
	for _, f := range findings {
		if f.Weight == topics.Broken {
			wrong = append(wrong, f.Text)
		} else {
			c.warn(p, "existing %s", f.Text)
		}
	}
	if len(wrong) > 0 {
		return exit.With(exit.Usage, fmt.Errorf("existing topics are misconfigured: %s", strings.Join(wrong, "; ")))
	}
	return nil
}

// warn prints a warning; with --dry-run as a shell comment.
func (c *createCommand) warn(p *command.Process, format string, args ...any) {
	prefix := "warning: "
	if c.DryRun {
		prefix = "# "
	}
	_, _ = fmt.Fprintf(p.Stdout, prefix+format+"\n", args...) // a failed print must not stop the creation
}

// create creates the topics, and warns of settings that the cluster did not apply. Failing to create an
// optional topic is only a warning, because the service runs without it.
func (c *createCommand) create(ctx context.Context, p *command.Process, cluster *deployment.Topics, plan []topics.New) error {
	created := make([]topics.New, 0, len(plan))
	for _, topic := range plan {
		err := topics.Create(cluster.Admin, topic)
		switch {
		case err == nil:
			created = append(created, topic)
			_, _ = fmt.Fprintf(p.Stdout, "created %s\n", topic.Name) // as in warn
		case topic.Without != "":
			c.warn(p, "%v; until it exists, %s", err, topic.Without)
		default:
			return exit.With(exit.Usage, err)
		}
	}
	required := slices.DeleteFunc(slices.Clone(cluster.Specs), func(spec topics.Spec) bool { return spec.Without != "" })
	now, err := appear(ctx, cluster, required, appearTimeout)
	if err != nil {
		return exit.With(exit.Unreachable, err)
	}
	if all, err := appear(ctx, cluster, cluster.Specs, optionalTimeout); err == nil {
		now = all
	} else { // the ACLs may not allow creating or describing one
		created = slices.DeleteFunc(created, func(topic topics.New) bool { return topic.Without != "" })
	}
	for _, f := range topics.Unforced(created, now) {
		c.warn(p, "%s", f.Text)
	}
	return nil
}

func appear(ctx context.Context, cluster *deployment.Topics, specs []topics.Spec, timeout time.Duration) (map[string]topics.Topic, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return topics.Appear(ctx, cluster.Admin, specs)
}
