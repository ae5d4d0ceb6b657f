package mirror

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// batchBytes is the size of a batch of the copy, before compression.
const batchBytes = 256 << 10

// write appends records to a partition of the copy. A producer would add a round of channels for each record, and
// would give the current time to a record without a timestamp.
func (t *topicCopy) write(partition int32, records []*kafka.Record) error {
	for len(records) > 0 {
		batch, size := firstBatch(records)
		if !t.reserve(size) {
			return ErrFull
		}
		offset, err := t.produce(partition, batch)
		if err != nil {
			return fmt.Errorf("writing the in-memory copy of %s: %w", t.name, err)
		}
		t.ends[partition] = offset + size.Records
		records = records[size.Records:]
	}
	return nil
}

// firstBatch returns a batch with the first of records.
func firstBatch(records []*kafka.Record) (batch *sarama.RecordBatch, size Size) {
	first := records[0].Timestamp
	batch = &sarama.RecordBatch{
		Version: 2, Codec: sarama.CompressionLZ4, FirstTimestamp: first,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
	}
	for _, r := range records {
		// A batch stores the differences to its first timestamp, so either all of its records have one or none.
		if size.Bytes >= batchBytes || r.Timestamp.IsZero() != first.IsZero() {
			break
		}
		batch.Records = append(batch.Records, &sarama.Record{
			OffsetDelta: size.Records, TimestampDelta: r.Timestamp.Sub(first), Key: r.Key, Value: r.Value, Headers: r.Headers,
		})
		if r.Timestamp.After(batch.MaxTimestamp) {
			batch.MaxTimestamp = r.Timestamp
		}
		size = size.plus(sizeOf(r))
	}
	batch.LastOffsetDelta = int32(size.Records - 1)
	return batch, size
}

// reserve adds size to that of the copy, and reports whether the copy is still within the limit.
func (m *Mirror) reserve(size Size) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size = m.size.plus(size)
	return m.size.shareOf(m.Limit) <= 1
}

// produce returns the offset that the first record of batch has got.
func (t *topicCopy) produce(partition int32, batch *sarama.RecordBatch) (int64, error) {
	leader, err := t.To.Client.Leader(t.name, partition)
	if err != nil {
		return 0, err
	}
	request := &sarama.ProduceRequest{Version: 7, RequiredAcks: sarama.WaitForLocal}
	request.AddBatch(t.name, partition, batch)
	response, err := leader.Produce(request)
	if err != nil {
		_ = leader.Close() // reopened by the next lookup of the leader
		return 0, err
	}
	block := response.GetBlock(t.name, partition)
	if block == nil {
		return 0, sarama.ErrIncompleteResponse
	}
	if !errors.Is(block.Err, sarama.ErrNoError) {
		return 0, block.Err
	}
	return block.Offset, nil
}
