package hanging

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// inquiry reads what the logs show of the transactions of one producer.
type inquiry struct {
	*Scope

	states []partitionProducer // of the producer, in the readable partitions
	known  map[transactionKey]evidence
}

func (s *Scope) inquire(ctx context.Context, producer int64) (*inquiry, error) {
	states, err := s.producers(ctx, s.Readable...)
	if err != nil {
		return nil, err
	}
	states = slices.DeleteFunc(states, func(p partitionProducer) bool { return p.ProducerID != producer })
	return &inquiry{Scope: s, states: states, known: map[transactionKey]evidence{}}, nil
}

// readHanging reads the readable partitions in which transactions hang, and collects the evidence on each transaction.
func (in *inquiry) readHanging(ctx context.Context, hanging []Transaction) ([]openPartition, error) {
	var partitions []openPartition
	for i := range in.states {
		if state := &in.states[i]; slices.Contains(hanging, state.transaction()) { // else it has ended meanwhile
			p, err := in.readPartition(ctx, state)
			if err != nil {
				return nil, err
			}
			partitions = append(partitions, p)
		}
	}
	for key, e := range in.known {
		markers, err := in.findMarkers(ctx, key.timestamp, func(epoch int16) bool { return epoch == key.epoch })
		if err != nil {
			return nil, err
		}
		markers.acknowledged = e.acknowledged
		in.known[key] = markers
	}
	return partitions, nil
}

// readPartition reads all open batches of the producer in one partition.
func (in *inquiry) readPartition(ctx context.Context, state *partitionProducer) (openPartition, error) {
	p := openPartition{Transaction: state.transaction(), repeatable: state.topic == in.Shared.Topic}
	for b, err := range in.log(p.Topic, p.Partition).Batches(ctx, p.Offset) {
		if err != nil {
			return p, err
		}
		if b.ProducerID != p.Producer || b.Control || len(b.Records) == 0 {
			continue
		}
		key := transactionKey{b.ProducerEpoch, b.FirstTimestamp.UnixMilli()}
		if len(p.keys) == 0 || p.keys[len(p.keys)-1] != key {
			p.keys = append(p.keys, key)
		}
		if !in.known[key].acknowledged {
			acknowledged, err := in.showsCommit(ctx, state, b)
			if err != nil {
				return p, err
			}
			in.known[key] = evidence{acknowledged: acknowledged}
		}
		if isLastBatch(state, b) {
			return p, nil
		}
	}
	return p, fmt.Errorf("reading the open transaction in %s/%d: its last records are not replicated yet", p.Topic, p.Partition)
}

func isLastBatch(state *partitionProducer, b *sarama.RecordBatch) bool {
	const sequenceMask = 1<<31 - 1 // Kafka wraps them to 0
	return int32(b.ProducerEpoch) == state.ProducerEpoch && (b.FirstSequence+b.LastOffsetDelta)&sequenceMask == state.LastSequence
}

// showsCommit reports whether the consumer has moved past the input of a batch, so that it would not write the batch again.
func (in *inquiry) showsCommit(ctx context.Context, state *partitionProducer, b *sarama.RecordBatch) (bool, error) {
	if state.topic != in.Shared.Topic {
		if in.Stored == nil || !isLastBatch(state, b) {
			return false, nil
		}
		return in.Stored(ctx, recordOf(state.topic, state.partition, b, b.Records[len(b.Records)-1]))
	}
	if in.Shared.Original == nil {
		return false, nil
	}
	for _, r := range b.Records {
		if original := in.Shared.Original(recordOf(state.topic, state.partition, b, r)); original != nil {
			return in.isConsumed(ctx, original)
		}
	}
	return false, nil
}

// isConsumed reports whether the group has committed an offset beyond a record.
func (s *Scope) isConsumed(ctx context.Context, r *kafka.Record) (bool, error) {
	if s.ResumedAt != nil {
		if offset, ok := s.ResumedAt(r.Topic, r.Partition); ok {
			return offset > r.Offset, nil
		}
	}
	committed, err := s.offsets(ctx, map[string][]int32{r.Topic: {r.Partition}}, false)
	if err != nil {
		return false, err
	}
	return offsetIn(committed, r.Topic, r.Partition) > r.Offset, nil
}

func recordOf(topic string, partition int32, b *sarama.RecordBatch, r *sarama.Record) *kafka.Record {
	return &kafka.Record{
		Topic: topic, Partition: partition, Offset: b.FirstOffset + r.OffsetDelta, Key: r.Key, Value: r.Value, Headers: r.Headers,
	}
}

// clockError is how far a broker's clock may be behind the timestamps of a producer. A larger error only hides evidence.
const clockError = time.Second

// findMarkers looks in all readable partitions for the markers of the transaction with a timestamp, in the accepted epochs.
func (in *inquiry) findMarkers(ctx context.Context, timestamp int64, accepts func(epoch int16) bool) (e evidence, err error) {
	since := timestamp - clockError.Milliseconds()
	for i := range in.states {
		state := &in.states[i]
		if state.LastTimestamp < since {
			continue
		}
		written := false // the partition has a batch of the transaction
		for b, err := range in.batchesSince(ctx, state, since) {
			if err != nil {
				return e, err
			}
			at := b.FirstTimestamp.UnixMilli()
			if b.Control && written {
				e.abortMarker = e.abortMarker || kafka.IsAbortMarker(b)
				// The commit of a later epoch proves nothing: it also ends a transaction whose abort marker was lost.
				e.commitMarker = e.commitMarker || !kafka.IsAbortMarker(b) && accepts(b.ProducerEpoch)
				written = false
			}
			written = written || !b.Control && at == timestamp && accepts(b.ProducerEpoch)
			// Nothing further can be learned after a later transaction, or after the producer's last marker.
			isLater, isLastMarker := !b.Control && at > timestamp, b.Control && at >= state.LastTimestamp
			if !written && (isLater || isLastMarker) {
				break
			}
		}
	}
	return e, nil
}

// endsWithCommit reports whether the producer's last marker in a partition is a commit. It has no open transaction there.
func (in *inquiry) endsWithCommit(ctx context.Context, state *partitionProducer) (bool, error) {
	for b, err := range in.batchesSince(ctx, state, state.LastTimestamp) {
		if err != nil {
			return false, err
		}
		if b.Control && b.FirstTimestamp.UnixMilli() >= state.LastTimestamp {
			return !kafka.IsAbortMarker(b), nil
		}
	}
	return false, nil
}

// batchesSince yields the producer's batches and markers in a partition, from a time in Unix milliseconds on.
func (in *inquiry) batchesSince(ctx context.Context, state *partitionProducer, since int64) iter.Seq2[*sarama.RecordBatch, error] {
	return func(yield func(*sarama.RecordBatch, error) bool) {
		log := in.log(state.topic, state.partition)
		from, _, err := log.OffsetAt(ctx, since, sarama.ReadUncommitted)
		if err != nil {
			yield(nil, err)
			return
		}
		if from < 0 {
			return
		}
		for b, err := range log.Batches(ctx, from) {
			if (err != nil || b.ProducerID == state.ProducerID) && !yield(b, err) {
				return
			}
		}
	}
}

// timestampAt returns the timestamp of the first open record in a partition that cannot be read, or -1. A lookup by time
// returns the first record that is at least that new, so a bisection finds the record unless an earlier one is as new.
func (s *Scope) timestampAt(ctx context.Context, t Transaction) (int64, error) {
	log := s.log(t.Topic, t.Partition)
	for low, high := int64(0), time.Now().AddDate(1, 0, 0).UnixMilli(); low <= high; {
		probe := low + (high-low)/2
		offset, timestamp, err := log.ListOffset(ctx, probe, sarama.ReadUncommitted)
		switch {
		case err != nil:
			return -1, err
		case offset == t.Offset:
			return timestamp, nil
		case offset >= 0 && offset < t.Offset:
			low = max(probe, timestamp) + 1
		default:
			high = probe - 1
		}
	}
	return -1, nil
}
