package deployment

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/counting"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/views"
)

// Reader reads one deployment. Only Cluster and Topics are required.
type Reader struct {
	Cluster    *brokers.Cluster
	Topics     model.Topics
	Sources    []string       // in addition to the sources that the processors report
	Zone       *time.Location // of --time-zone; nil means UTC
	StaleAfter time.Duration  // of the replicas, which tolerate an open transaction for at least that long
}

// NewReader returns the reader for the flags of a command.
func NewReader(cluster *brokers.Cluster, flags *config.Deployment, zone *time.Location) *Reader {
	return &Reader{Cluster: cluster, Topics: flags.Topics(), Sources: flags.Names(), Zone: zone, StaleAfter: flags.StaleAfter}
}

// State is what Kafka shows of a deployment at one moment.
type State struct {
	Facts *warnings.Facts
	Notes []string // about what is unknown or left to do
	// CheckpointRows are those of the delivery table.
	CheckpointRows []*model.CheckpointRow
	// OutdatedAttributes has the sources whose mapping of attributes has changed since their last reread.
	OutdatedAttributes []string

	Desk    *desk.State // nil without the desk topic or its ACL
	DeskErr error       // why Desk is nil

	progress *progress // nil if nothing has been counted
}

// Read returns the current state. The facts read the lag only when a warning depends on it, so ctx must outlast them.
func (r *Reader) Read(ctx context.Context) (*State, error) {
	rows, err := CheckpointRows(ctx, r.Cluster, r.Topics.DeliveryTable)
	if err != nil {
		return nil, err
	}
	state, err := r.recordedState(ctx, rows)
	if err != nil {
		return nil, err
	}
	if counting.RuleChangeIn(rows...).AwaitsReread {
		state.Notes = append(state.Notes, "an upgrade or a change of successful or returns has changed the rules, "+
			"and earlier events are still counted with the earlier rules: run deliverystat reread before Kafka deletes them")
	}
	sources, err := r.ReadSources(ctx)
	if err != nil { // the tables are still worth a report, and such a source makes responses stale
		state.Notes = append(state.Notes, "the state of a source is unknown: "+err.Error())
	}
	for _, source := range sources {
		state.Facts.Sources = append(state.Facts.Sources, source.Status)
	}
	return state, r.readDesk(ctx, state)
}

// recordedState returns the state that the checkpoint rows of both tables hold. rows are those of the delivery table.
func (r *Reader) recordedState(ctx context.Context, rows []*model.CheckpointRow) (*State, error) {
	client := r.Cluster.Client
	if err := r.Cluster.Require(r.Topics.CountsTable); err != nil {
		return nil, err
	}
	var incidents []model.Incident // the counts may not have the newest ones yet
	for _, row := range rows {
		incidents = append(incidents, row.Incidents...)
	}
	facts := &warnings.Facts{
		Counts:    &model.Counts{EventTime: model.None, Incidents: incidents},
		Input:     r.Topics.Events,
		OwnsInput: r.Topics.OwnsInput(),
		Now:       time.Now().In(cmp.Or(r.Zone, time.UTC)),
		Cache:     &warnings.Cache{},
	}
	state := &State{Facts: facts, CheckpointRows: rows, OutdatedAttributes: outdatedAttributes(rows)}
	counted, err := table.CountsCheckpointRow(ctx, client, r.Topics.CountsTable)
	if err != nil || counted == nil {
		return state, err
	}
	facts.Counts, err = totalCounts(ctx, client, r.Topics.CountsTable, counted)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", r.Topics.CountsTable, err)
	}
	facts.Counts.Incidents = append(incidents, model.MixedKeys(counted.Partitions)...)
	state.progress = &progress{reader: r, counted: counted.Partitions, now: facts.Now, known: map[string]probed{}}
	facts.ReadUntil = func(source string) time.Time { return state.progress.readUntil(ctx, source) }
	facts.Removed = views.ProbeRemoved(ctx, &views.Config{Client: r.Cluster.Config, Topics: r.Topics}, facts.Counts.Removed)
	return state, nil
}

func (r *Reader) readDesk(ctx context.Context, state *State) error {
	var read *desk.State
	err := r.Cluster.Require(r.Topics.Desk)
	if err == nil {
		read, err = (&store.Topic{Name: r.Topics.Desk}).Read(ctx, r.Cluster.Client)
	}
	state.DeskErr = err
	switch {
	case err == nil:
		state.SetDesk(read)
	case kafka.Forbidden(err):
		state.Notes = append(state.Notes,
			"acknowledgments and the last comparison are unknown without the Read permission on topic "+r.Topics.Desk)
	case exit.Code(err) != exit.Usage: // which means that the topic is missing
		return fmt.Errorf("reading %s: %w", r.Topics.Desk, err)
	}
	return nil
}

// SetDesk replaces the facts that the desk topic holds, for a command that has read the topic again to change it.
func (s *State) SetDesk(state *desk.State) {
	s.Desk = state
	// The working days do not depend on the lifecycle.
	s.Facts.Calendar = warnings.GeneralCalendar(state.InForce(model.BuiltinLifecycle(), nil, time.Now()).Limits)
	s.Facts.Comparison = state.Comparison()
	s.Facts.Acknowledged = func(in *model.Incident) bool { return state.Acknowledgment(in) != nil }
}

// Warnings returns the warnings of API responses, and a warning for each topic whose counts a response would call
// stale. It omits source_unverified, because the Kafka user of a command may have fewer ACLs than the replicas.
func (s *State) Warnings() []model.Warning {
	all := append(warnings.WithoutRepeats(warnings.Of(s.Facts)), warnings.OfUnread(s.Facts)...)
	return slices.DeleteFunc(all, func(w model.Warning) bool { return w.Type == warnings.SourceUnverified })
}
