package warningscmd

import (
	"context"
	"fmt"
	"time"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/internal/health/warnings"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/views"
)

// RecordedFacts returns the facts for warnings that the checkpoint rows of both tables hold. zone is that of --time-zone.
func RecordedFacts(ctx context.Context, cluster *brokers.Cluster, topics processors.Topics, zone *time.Location) (*warnings.Facts, error) {
	rows, err := brokers.CheckpointRows(ctx, cluster, topics.DeliveryTable)
	if err == nil {
		err = cluster.Require(topics.CountsTable)
	}
	if err != nil {
		return nil, err
	}
	facts := &warnings.Facts{Counts: &codecs.Counts{EventTime: codecs.None}, Now: time.Now().In(zone), Cache: &warnings.Cache{}}
	var incidents []codecs.Incident // the counts may not have the newest ones yet
	for _, row := range rows {
		incidents = append(incidents, row.Incidents...)
	}
	facts.Counts.Incidents = incidents
	counted, err := audit.CountsProgress(ctx, cluster.Client, topics.CountsTable)
	if err != nil || counted == nil {
		return facts, err
	}
	facts.Counts, err = totalCounts(ctx, cluster.Client, topics.CountsTable, counted)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", topics.CountsTable, err)
	}
	facts.Counts.Incidents = incidents
	read := &progress{client: cluster.Client, topics: topics, counted: counted.Partitions, now: facts.Now, known: map[string]time.Time{}}
	facts.ReadUntil = func(source string) time.Time { return read.readUntil(ctx, source) }
	facts.Removed = views.ProbeRemoved(ctx, &views.Config{Client: cluster.Config, Topics: topics}, facts.Counts.Removed)
	return facts, nil
}

// AddDesk adds the facts that the desk topic holds. The working days do not depend on the lifecycle.
func AddDesk(facts *warnings.Facts, state *desk.State) {
	facts.Calendar = warnings.GeneralCalendar(state.InForce(codecs.BuiltinLifecycle(), nil, time.Now()).Limits)
	facts.Comparison = state.Comparison()
	facts.Acknowledged = func(in *codecs.Incident) bool { return state.Acknowledgment(in) != nil }
}

// Active returns the recorded warnings that are not acknowledged.
func Active(ctx context.Context, cluster *brokers.Cluster, d *config.Deployment, zone *time.Location) ([]codecs.Warning, error) {
	facts, err := RecordedFacts(ctx, cluster, d.Topics(), zone)
	if err != nil {
		return nil, err
	}
	// Without the optional desk topic, or its ACL, nothing counts as acknowledged.
	if state, err := (&store.Topic{Name: d.Topics().Desk}).Read(ctx, cluster.Client); err == nil {
		AddDesk(facts, state)
	}
	if len(warnings.Incidents(facts)) == 0 {
		return warnings.OfUnread(facts), nil
	}
	return append(warnings.Of(facts), warnings.OfUnread(facts)...), nil
}

// Line returns a warning as one printable line.
func Line(w *codecs.Warning) string {
	return "warning " + w.Type + ": " + codecs.Printable(w.Detail)
}
