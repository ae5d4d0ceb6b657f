package corrections

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
)

// Closing returns the event that closes a delivery in a partition whose stream time is at. It is
// dated at that time, and only the mark has the wall clock: while the feed is behind, a later event
// would abandon and evict other deliveries, and make the feed's backlog late.
func Closing(s *counting.Settings, at counting.StreamTime, id string, latest *model.OrderKey, status model.Status, mark *model.Correction) *Record {
	e := model.Event{
		DeliveryID: id, Status: status, OccurredAt: min(mark.AsOf.UnixNano(), at.Time), Correction: mark,
		Sequenced: s.OrderBy == counting.BySequence,
	}
	// A terminal status can follow any live one, and every status itself. The latest event is not after the stream
	// time, so this passes it only by a nanosecond, to break a tie.
	Supersede(s, &e, latest)
	return &Record{Event: e, Timestamp: RecordTime(s, at, e.OccurredAt, time.Now())}
}

// Closer closes deliveries for the API. It connects for each request, because those are rare, and
// a deployment that never closes a delivery needs neither a producer nor its ACL.
type Closer struct {
	Config   kafka.ClientConfig
	Topic    string
	Settings *counting.Settings // with their Decoder
	Logger   *slog.Logger
}

// Close publishes the event that closes a delivery whose row is in the given partition, which has
// that checkpoint row, and returns the position that reflects it. A missing ACL is an *acl.MissingError.
func (c *Closer) Close(ctx context.Context, id string, partition int32, checkpointRow *model.CheckpointRow, latest *model.OrderKey,
	status model.Status, mark *model.Correction,
) (model.Position, error) {
	cluster, err := brokers.Connect(ctx, c.Config, c.Logger)
	if err != nil {
		return model.Position{}, err
	}
	defer cluster.Close()
	if err := checkAccess(cluster.Client, c.Topic); err != nil {
		return model.Position{}, err
	}
	identity, err := kafka.DescribeTopic(cluster.Client, c.Topic)
	if err != nil {
		return model.Position{}, err
	}
	in := inputTopic{config: c.Config, topic: c.Topic, partitions: int32(identity.Partitions), lifecycle: c.Settings.Lifecycle}
	in.plainKeys = counting.HasPlainKeys(checkpointRow.Settings)
	decoder := cmp.Or(counting.RecordedDecoder(checkpointRow), c.Settings.Decoder)
	if in.keys, _, err = detectKeyFormat(ctx, cluster.Client, c.Topic, decoder); err != nil {
		return model.Position{}, err
	}
	if in.partitionOf(id) != partition {
		return model.Position{}, errors.New("the delivery was produced with another key encoding than the newest records of " + c.Topic)
	}
	closing := Closing(c.Settings, counting.StreamTimeOf(checkpointRow), id, latest, status, mark)
	return in.publish(ctx, slices.Values([]*Record{closing}), nil)
}

// Removal returns the event that removes a delivery from a partition whose stream time is at. It is dated like a
// closing by hand, so every event up to then leaves the delivery removed, even one that is read for the first time.
// closedAt is kept for its return, if the delivery is closed.
func Removal(s *counting.Settings, at counting.StreamTime, id string, latest *model.OrderKey, closedAt int64, mark model.Correction) *Record {
	mark.Kind = model.CorrectionRemove
	if s.Lifecycle.Terminal(latest.Status) {
		mark.ClosedAt = time.Unix(0, closedAt)
	}
	return Closing(s, at, id, latest, latest.Status, &mark)
}
