package corrections

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/commands/brokers"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// closing returns the event that closes a delivery in a partition whose stream time is at. It is
// dated at that time, and only the mark has the wall clock: while the feed is behind, a later event
// would abandon and evict other deliveries, and make the feed's backlog late.
func closing(s *processors.Settings, at processors.StreamTime, id string, latest *codecs.OrderKey, status codecs.Status, mark *codecs.Correction) *Record {
	e := codecs.Event{
		DeliveryID: id, Status: status, OccurredAt: min(mark.AsOf.UnixNano(), at.Clock), Correction: mark,
		Sequenced: s.OrderBy == processors.BySequence,
	}
	// A terminal status can follow any live one. The latest event is not after the stream time, so this
	// passes it only by a nanosecond, to break a tie with a live status of higher rank.
	Supersede(s, &e, latest)
	return &Record{Event: e, Timestamp: RecordTime(s, at, e.OccurredAt, time.Now())}
}

// Close closes live and abandoned deliveries by hand, waits until that is counted, and prints the
// result for each. It returns an error if any of them is not closed with that status afterwards.
func (t *Table) Close(ctx context.Context, ids []string, status codecs.Status, mark *codecs.Correction, dryRun bool, out io.Writer) error {
	latestEvents := make(map[string]*codecs.OrderKey, len(ids))
	for _, id := range ids {
		latestEvents[id] = nil
	}
	visit := func(id string, _ int32, row *codecs.Row) {
		if _, wanted := latestEvents[id]; !wanted {
			return
		}
		if latestEvents[id] = nil; row != nil {
			latest := row.Winner
			latest.EventID = "" // it shares the memory of the record
			latestEvents[id] = &latest
		}
	}
	if err := t.CatchUp(ctx, visit); err != nil {
		return err
	}
	if err := t.addEndings(ctx, latestEvents, visit); err != nil {
		return err
	}
	lifecycle, times := t.Settings.Lifecycle, t.StreamTimes()
	notFound := "was evicted after it ended"
	if t.Settings.HasEndings() {
		notFound = "ended before the reach of the endings"
	}
	var records []*Record
	var report strings.Builder
	seen, failed := map[string]bool{}, 0
	for _, id := range ids {
		switch latest := latestEvents[id]; {
		case seen[id]:
		case latest == nil:
			failed++
			fmt.Fprintf(&report, "%s: not found; it was never seen, or %s\n", id, notFound)
		case latest.Status == status:
			fmt.Fprintf(&report, "%s: already %s\n", id, lifecycle.Name(status))
		case lifecycle.Terminal(latest.Status):
			failed++
			fmt.Fprintf(&report, "%s: not changed; it is already closed as %s\n", id, lifecycle.Name(latest.Status))
		default:
			records = append(records, closing(t.Settings, times[t.PartitionOf(id)], id, latest, status, mark))
		}
		seen[id] = true
	}
	t.Progress.Clear()
	if _, err := io.WriteString(out, report.String()); err != nil {
		return err
	}
	report.Reset()
	if !dryRun && len(records) > 0 {
		at, err := t.Publish(ctx, slices.Values(records), nil)
		if err == nil {
			err = t.AwaitCounted(ctx, at, visit)
		}
		if err != nil {
			return err
		}
	}
	for _, r := range records {
		now := status // if it is evicted already
		if latest := latestEvents[r.DeliveryID]; latest != nil {
			now = latest.Status
		}
		switch {
		case dryRun:
			fmt.Fprintf(&report, "%s: would be closed as %s; it is %s\n", r.DeliveryID, lifecycle.Name(status), lifecycle.Name(now))
		case now == status:
			fmt.Fprintf(&report, "%s: closed as %s\n", r.DeliveryID, lifecycle.Name(status))
		default:
			failed++
			fmt.Fprintf(&report, "%s: not closed; it is %s, and deliverystat explain shows why\n", r.DeliveryID, lifecycle.Name(now))
		}
	}
	t.Progress.Clear()
	if _, err := io.WriteString(out, report.String()); err != nil || failed == 0 {
		return err
	}
	return fmt.Errorf("%d of %d deliveries cannot be closed as %s", failed, len(seen), lifecycle.Name(status))
}

// addEndings visits the endings of the deliveries that have no row. Usually there are none, and nothing is read.
func (t *Table) addEndings(ctx context.Context, latestEvents map[string]*codecs.OrderKey, visit Visitor) error {
	rowless, partitions := map[string]bool{}, map[int32]bool{}
	for id, latest := range latestEvents {
		if latest == nil {
			rowless[id], partitions[t.PartitionOf(id)] = true, true
		}
	}
	if len(rowless) == 0 {
		return nil
	}
	return t.ReadEndings(ctx, func(id string) bool { return rowless[id] }, visit, slices.Collect(maps.Keys(partitions))...)
}

// Closer closes deliveries for the API. It connects for each request, because those are rare, and
// a deployment that never closes a delivery needs neither a producer nor its ACL.
type Closer struct {
	Config   kafka.ClientConfig
	Topic    string
	Settings *processors.Settings
}

// Close publishes the event that closes a delivery whose row is in the given partition, which has
// the stream time at, and returns the position that reflects it. A missing ACL is an *access.MissingError.
func (c *Closer) Close(ctx context.Context, id string, partition int32, at processors.StreamTime, latest *codecs.OrderKey,
	status codecs.Status, mark *codecs.Correction,
) (codecs.Position, error) {
	cluster, err := brokers.Connect(ctx, c.Config)
	if err != nil {
		return codecs.Position{}, err
	}
	defer cluster.Close()
	if err := checkAccess(cluster.Client, c.Topic); err != nil {
		return codecs.Position{}, err
	}
	identity, err := kafka.DescribeTopic(cluster.Client, c.Topic)
	if err != nil {
		return codecs.Position{}, err
	}
	in := input{config: c.Config, topic: c.Topic, partitions: int32(identity.Partitions), lifecycle: c.Settings.Lifecycle}
	if in.keys, _, err = detectKeyFormat(ctx, cluster.Client, c.Topic); err != nil {
		return codecs.Position{}, err
	}
	if in.partitionOf(id) != partition {
		return codecs.Position{}, errors.New("the delivery was produced with another key encoding than the newest records of " + c.Topic)
	}
	return in.publish(ctx, slices.Values([]*Record{closing(c.Settings, at, id, latest, status, mark)}), nil)
}
