package tablestore

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"deliverystat/kafka"
)

// Loss describes a committed record that a state store had read, and that its changelog no longer has. After Kafka was
// restored from an older copy, all its topics agree with each other, so only a state store shows the loss.
type Loss struct {
	ReadAt    time.Time // when the store read the record, rounded down to a second
	NoticedAt time.Time // when the store was cleared for that reason
}

// lostRecord is the last record of a store that was cleared because the changelog seemed to lack that record.
type lostRecord struct {
	storeMetadata

	NoticedAt time.Time `json:"noticed_at"`
}

// lossFile is beside the store's directory, which is about to be deleted. The loss has to outlast the process, because a
// restored consumer group can fence the process before its next commit.
func (c *Copy) lossFile() string { return c.store.dir + "-loss" }

func (c *Copy) rememberLoss(last storeMetadata) {
	record := &lostRecord{last, time.Now()}
	c.lost.Store(record)
	text, err := json.Marshal(record)
	if err == nil {
		err = os.WriteFile(c.lossFile(), text, 0o600)
	}
	if err != nil {
		c.log.Warn("failed to save the evidence of lost records", "err", err)
	}
}

// rememberedLoss returns nil if the present table topic has had no loss.
func (c *Copy) rememberedLoss() *lostRecord {
	record := c.lost.Load()
	if record == nil {
		record = &lostRecord{}
		text, err := os.ReadFile(c.lossFile())
		if err != nil || json.Unmarshal(text, record) != nil {
			return nil
		}
	}
	if record.TopicID != c.store.metadata().TopicID {
		return nil
	}
	return record
}

// lostRecordError is an unusableError for which the brokers are at fault.
type lostRecordError struct{ *unusableError }

func (e lostRecordError) Unwrap() error { return e.unusableError }

// Loss returns the last loss that this store has shown, or nil. The store must be restored to the end of changelog.
// The record is looked up again, because a deposed leader may have reported too low an end offset.
func (c *Copy) Loss(ctx context.Context, changelog *kafka.Log) (*Loss, error) {
	record := c.rememberedLoss()
	if record == nil {
		return nil, nil
	}
	if c.Offset() >= record.Offset {
		replaced, err := changelog.Replaced(ctx, record.Offset, record.Sum)
		if err != nil || !replaced {
			return nil, err
		}
	}
	return &Loss{ReadAt: time.Unix(record.Read, 0), NoticedAt: record.NoticedAt}, nil
}
