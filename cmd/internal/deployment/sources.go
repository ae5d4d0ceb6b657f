package deployment

import (
	"context"
	"errors"
	"fmt"

	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// Source is the state of a source topic.
type Source struct {
	Status  model.SourceStatus
	Backlog *Backlog // nil if the topic is missing or cannot be read
}

// CountedPartitions returns the partitions in the newest checkpoint row of the counts table.
func (r *Reader) CountedPartitions(ctx context.Context) ([]model.PartitionCounts, error) {
	return table.CountedPartitions(ctx, r.Cluster.Client, &r.Topics)
}

// ReadSources returns all sources, in order. One reading cannot show that a consumer stands still, so a source is
// stalled only behind a hanging transaction. After an error, the result has the sources that could be read.
func (r *Reader) ReadSources(ctx context.Context) ([]Source, error) {
	counted, err := r.CountedPartitions(ctx)
	if err != nil {
		return nil, err
	}
	var all []Source
	var failures []error
	for _, topic := range table.SourceNames(r.Sources, counted) {
		source, err := r.readSource(ctx, topic)
		switch {
		case kafka.Forbidden(err):
			source.Status.State = model.SourceUnauthorized
		case errors.As(err, new(*kafka.TopicError)):
			source.Status.State = model.SourceNotFound
		case err != nil:
			failures = append(failures, fmt.Errorf("reading the progress of source %s: %w", topic, err))
			continue
		}
		source.Status.Topic = topic
		all = append(all, source)
	}
	return all, errors.Join(failures...)
}

func (r *Reader) readSource(ctx context.Context, topic string) (Source, error) {
	backlog, err := r.ReadBacklog(ctx, topic)
	if err != nil {
		return Source{}, err
	}
	unassigned, settled, err := backlog.Reader.Unassigned(len(backlog.Ranges))
	if err != nil {
		return Source{}, err
	}
	if settled && len(unassigned) > 0 {
		return Source{Status: model.SourceStatus{State: model.SourceUnassigned, Partitions: unassigned}, Backlog: backlog}, nil
	}
	status := model.SourceStatus{State: model.SourceConsuming}
	for _, t := range backlog.Hanging {
		status.State = model.SourceStalled
		status.Partitions = append(status.Partitions, t.Partition)
	}
	return Source{Status: status, Backlog: backlog}, nil
}
