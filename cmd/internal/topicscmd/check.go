package topicscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs"
	"deliverystat/internal/plural"
	"deliverystat/processors/audit"
	"deliverystat/processors/topics"
)

type checkCommand struct {
	commonFlags
	config.Counting

	AcceptNewMeaning bool `help:"Include an upgrade of the semantics version in the comparison, as serve does with this flag." group:"Counting"`
}

// Check implements config.Checker.
func (c *checkCommand) Check(problems *config.Problems) {
	c.commonFlags.Check(problems)
	c.CheckDimensions(problems)
}

// compareSettings adds what serve would say about the settings, if they differ from those of the table.
func (c *checkCommand) compareSettings(ctx context.Context, cluster *clusterTopics, r *Result) error {
	names := c.Topics()
	table, ok := cluster.existing[names.DeliveryTable]
	if !ok {
		return nil
	}
	settings, err := config.TableSettings(&c.Naming, &c.Format, &config.Semantics{Window: c.Window, Counting: c.Counting}, &c.Sourcing)
	if err != nil {
		return err
	}
	if _, ok := cluster.existing[names.Endings]; !ok {
		settings = settings.Under(codecs.Rules3)
	}
	ctx, cancel := context.WithTimeout(ctx, appearTimeout)
	defer cancel()
	rows, err := audit.Progress(ctx, cluster.Client, names.DeliveryTable, table.Partitions)
	if err != nil {
		return err
	}
	change, err := config.ChangeOf(settings, rows, c.AcceptNewMeaning)
	if err != nil {
		return err
	}
	if change != nil {
		r.Change = config.DescribeChange(change)
	}
	sources, err := config.DescribeSourceChanges(&config.Serve{Format: c.Format, Sourcing: c.Sourcing}, rows)
	r.Notes = append(r.Notes, sources...)
	return err
}

// Result is what topics check finds.
type Result struct {
	Existing        int              // how many of the deployment's own topics exist
	Findings        []topics.Finding // about those topics
	Failures        []topics.Finding // the findings that fail the check
	MissingSources  []string
	PartitionsAdded bool // to the input, which no topic under this prefix repairs

	// These do not affect the exit code.
	OtherDeployment string   // see brokers.OtherDeployment
	Change          []string // how the settings differ from those of the table, and how to apply them
	Notes           []string
}

// Check checks the topics as topics check does, for the settings of a replica.
func Check(ctx context.Context, cluster *brokers.Cluster, s *config.Serve) (*Result, error) {
	c := &checkCommand{Counting: s.Counting, AcceptNewMeaning: s.AcceptNewMeaning, commonFlags: commonFlags{
		Deployment: config.Deployment{Naming: s.Naming, Format: s.Format, Sourcing: s.Sourcing, Safety: s.Safety},
		Window:     s.Window, Notifications: s.Notifications, ReplicationFactor: topics.DefaultReplicas,
	}}
	described, err := c.describe(cluster)
	if err != nil {
		return nil, err
	}
	return c.examine(ctx, described), nil
}

func (c *checkCommand) examine(ctx context.Context, cluster *clusterTopics) *Result {
	r := &Result{Existing: len(cluster.existing), MissingSources: cluster.missing}
	r.OtherDeployment = brokers.OtherDeployment(ctx, cluster.Cluster, c.Topics(), c.Names())
	if r.OtherDeployment != "" {
		r.Notes = append(r.Notes, r.OtherDeployment)
	}
	for _, f := range topics.CompactedSources(cluster.Admin, c.Names()) {
		r.Notes = append(r.Notes, f.Text)
	}
	err := c.compareSettings(ctx, cluster, r)
	if err != nil && !errors.Is(err, sarama.ErrTopicAuthorizationFailed) { // as in inspect
		r.Notes = append(r.Notes, "the settings were not compared with those of the table: "+err.Error())
	}
	r.Findings, r.PartitionsAdded = c.inspect(ctx, cluster)
	r.Failures = slices.DeleteFunc(slices.Clone(r.Findings), func(f topics.Finding) bool {
		return f.Weight == topics.Warning || f.Weight == topics.Unsafe && c.AllowUnsafe
	})
	return r
}

// Run implements command.Command.
func (c *checkCommand) Run(ctx context.Context, p *command.Process) error {
	cluster, err := c.connect(ctx, p)
	if err != nil {
		return err
	}
	r := c.examine(ctx, cluster)
	labels := map[topics.Weight]string{topics.Warning: "warning", topics.Unsafe: "unsafe", topics.Broken: "wrong"}
	for _, f := range r.Findings {
		p.Printf("%s: %s\n", labels[f.Weight], f.Text)
	}
	for _, name := range r.MissingSources {
		p.Printf("wrong: source %s does not exist\n", name)
	}
	for _, note := range slices.Concat(r.Notes, r.Change) {
		p.Printf("note: %s\n", note)
	}
	failures := len(r.Failures) + len(r.MissingSources)
	missing := slices.ContainsFunc(r.Findings, func(f topics.Finding) bool { return f.Missing })
	wrongSettings := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Setting != "" })
	unsafe := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Weight == topics.Unsafe })
	create := topics.OnBrokers(p.Parsed.CommandLine("topics create"), len(cluster.Client.Brokers()))
	switch {
	case failures == 0:
		if missing {
			p.Printf("create the missing topics with: %s\n", create)
		}
		checked := plural.Count(r.Existing, "topic")
		if len(c.Names()) > 0 {
			checked += " and " + plural.Count(len(c.Names()), "source")
		}
		p.Printf("%s are configured correctly\n", checked)
		return nil
	case missing && !r.PartitionsAdded:
		return fmt.Errorf("topic check failed with %s; create the missing topics with: %s", plural.Count(failures, "error"), create)
	case wrongSettings:
		return fmt.Errorf("topic check failed with %s; to print the commands that fix the settings, run: %s --dry-run", plural.Count(failures, "error"), create)
	case unsafe && cluster.HasOneBroker():
		return fmt.Errorf("topic check failed with %s; %s", plural.Count(failures, "error"), config.OneBrokerAdvice)
	default:
		return fmt.Errorf("topic check failed with %s", plural.Count(failures, "error"))
	}
}
