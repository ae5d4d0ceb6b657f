package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/config"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/topics"
)

// tableTimeout bounds each reading of the checkpoint rows, without which the other findings are still useful.
const tableTimeout = 30 * time.Second

// Topics is the actual and the desired state of a deployment's topics.
type Topics struct {
	*brokers.Cluster

	Specs          []topics.Spec
	Existing       map[string]topics.Topic
	MissingSources []string

	settings *config.Serve
}

// DescribeTopics describes the topics that a replica with these settings needs.
func DescribeTopics(cluster *brokers.Cluster, o *config.Serve, replicas int16) (c *Topics, err error) {
	c = &Topics{Cluster: cluster, settings: o}
	c.Specs = topics.WithSources(topics.Specs(o.Topics(), c.window(), replicas), o.Names())
	if o.Notify {
		c.Specs = topics.WithNotifications(c.Specs, o.Topics())
	}
	if c.Existing, err = topics.Describe(c.Admin, c.Specs); err != nil {
		return nil, err
	}
	c.MissingSources, err = topics.Missing(c.Admin, o.Names())
	return c, err
}

// Inspect returns the findings, and whether partitions were added to the input. If the table was
// extended or deleted since, only the content of the tables shows that.
func (c *Topics) Inspect(ctx context.Context) (findings []topics.Finding, added bool) {
	names := c.settings.Topics()
	findings = topics.Inspect(c.Specs, c.Existing, c.window())
	table, exists := c.Existing[names.DeliveryTable]
	added = exists && table.Partitions < c.Existing[names.Events].Partitions
	if !added { // otherwise the findings already say so
		var inTables []topics.Finding
		inTables, added = c.inspectTables(ctx)
		findings = append(findings, inTables...)
	}
	if added { // extending the endings would not help either
		findings = slices.DeleteFunc(findings, func(f topics.Finding) bool {
			isAboutPartitions := f.Weight == topics.Broken && f.Setting == "" && !f.Missing
			return f.Topic == names.Endings && isAboutPartitions
		})
	}
	return findings, added
}

// inspectTables reports whether the checkpoint rows were written when the input had fewer partitions.
func (c *Topics) inspectTables(ctx context.Context) (findings []topics.Finding, added bool) {
	ctx, cancel := context.WithTimeout(ctx, tableTimeout)
	defer cancel()
	names := c.settings.Topics()
	err := table.CheckPartitions(ctx, c.Client, &names)
	switch {
	case errors.As(err, new(*model.PartitionsError)):
		return []topics.Finding{{Topic: names.Events, Weight: topics.Broken, Text: err.Error()}}, true
	// Administrators need no Read permission, and serve repeats the check.
	case err == nil, errors.Is(err, sarama.ErrTopicAuthorizationFailed):
		return nil, false
	}
	text := fmt.Sprintf("topic %s was not checked for added partitions: %v", names.Events, err)
	return []topics.Finding{{Topic: names.Events, Weight: topics.Warning, Text: text}}, false
}

func (c *Topics) window() topics.Window {
	return topics.Window{Lateness: c.settings.AllowedLateness, AbandonAfter: c.settings.AbandonAfter}
}

// TopicsReport is what topics check finds.
type TopicsReport struct {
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

// CheckTopics checks the topics as topics check does, for the settings of a replica.
func CheckTopics(ctx context.Context, cluster *brokers.Cluster, s *config.Serve) (*TopicsReport, error) {
	described, err := DescribeTopics(cluster, s, topics.DefaultReplicas)
	if err != nil {
		return nil, err
	}
	return described.Check(ctx), nil
}

// Check compares the topics, and the settings of the table, with the desired ones.
func (c *Topics) Check(ctx context.Context) *TopicsReport {
	r := &TopicsReport{Existing: len(c.Existing), MissingSources: c.MissingSources}
	r.OtherDeployment = brokers.OtherDeployment(ctx, c.Cluster, c.settings.Topics(), c.settings.Names())
	if r.OtherDeployment != "" {
		r.Notes = append(r.Notes, r.OtherDeployment)
	}
	for _, f := range topics.CompactedSources(c.Admin, c.settings.Names()) {
		r.Notes = append(r.Notes, f.Text)
	}
	r.Notes = append(r.Notes, c.settings.UnmappedDimensions()...)
	err := c.compareSettings(ctx, r)
	if err != nil && !errors.Is(err, sarama.ErrTopicAuthorizationFailed) { // as in inspectTables
		r.Notes = append(r.Notes, "the settings were not compared with those of the table: "+err.Error())
	}
	r.Findings, r.PartitionsAdded = c.Inspect(ctx)
	r.Failures = slices.DeleteFunc(slices.Clone(r.Findings), func(f topics.Finding) bool {
		return f.Weight == topics.Warning || f.Weight == topics.Unsafe && c.settings.AllowUnsafe
	})
	return r
}

// compareSettings adds what serve would say about the settings, if they differ from those of the table.
func (c *Topics) compareSettings(ctx context.Context, r *TopicsReport) error {
	names := c.settings.Topics()
	deliveries, ok := c.Existing[names.DeliveryTable]
	if !ok {
		c.noteOutdatedProfiles(r, nil)
		return nil
	}
	settings, err := config.TableSettings(&c.settings.Naming, &c.settings.Format, &c.settings.Semantics, &c.settings.Sourcing)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, tableTimeout)
	defer cancel()
	rows, err := table.CheckpointRows(ctx, c.Client, names.DeliveryTable, deliveries.Partitions)
	if err != nil {
		return err
	}
	c.noteOutdatedProfiles(r, rows)
	if old := counting.Unmigrated(rows); len(old) > 0 {
		r.Change = []string{cmp.Or(settings.CheckMigration(old...), counting.ErrNotMigrated).Error()}
		return nil
	}
	change, err := config.ChangeOf(settings, rows, c.settings.AcceptNewMeaning)
	if err != nil {
		return err
	}
	if change != nil {
		r.Change = config.DescribeChange(change)
	}
	sources, err := config.DescribeSourceChanges(c.settings, rows)
	r.Notes = append(r.Notes, sources...)
	return err
}

// noteOutdatedProfiles adds the step to the current profiles, or for a new table, the error with which serve would stop.
func (c *Topics) noteOutdatedProfiles(r *TopicsReport, rows []*model.CheckpointRow) {
	if !config.IsNewTable(rows) {
		r.Notes = append(r.Notes, c.settings.OutdatedProfileSteps()...)
	} else if err := c.settings.CheckProfilesOfNewTable(); err != nil {
		r.Notes = append(r.Notes, "serve will not start: "+err.Error())
	}
}
