package reread

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/deadletters"
	"deliverystat/processors/records"
)

// readDeadLetters records each dead letter in the accounts. If the run will not read the original record from its
// topic, the copy in the dead letter is read instead.
func (r *run) readDeadLetters(ctx context.Context) error {
	defer r.accounts.sortDeadLetters()
	return r.eachDeadLetter(ctx, func(record *kafka.Record, l *deadletters.Letter, o origin) error {
		letter := deadLetter{place: o.place, timestamp: record.Timestamp.UnixMilli(), reason: l.Reason}
		c := r.accounts.addDeadLetter(o.topicPartition, letter, l.Rejection)
		log := r.scope.log(o.topicPartition)
		log.set(o.offset, wasTaken)
		log.set(o.offset, wasRejected)
		if r.accounts.log(o.topicPartition).reads(o.offset) {
			return nil
		}
		return r.readDeadLetter(ctx, record, l, c)
	})
}

// readRemainingDeadLetters reads the dead letters whose original records the run has expected but not found. Compaction
// or the recreation of a topic has removed such records.
func (r *run) readRemainingDeadLetters(ctx context.Context) error {
	if !r.accounts.unread() {
		return nil
	}
	return r.eachDeadLetter(ctx, func(record *kafka.Record, l *deadletters.Letter, o origin) error {
		log := r.accounts.log(o.topicPartition)
		for _, c := range log.deadLettersOf(o.offset, record.Timestamp.UnixMilli()) {
			if log.reads(o.offset) && !c.reread && c.index == o.index {
				if err := r.readDeadLetter(ctx, record, l, c); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// eachDeadLetter calls visit with the dead letters that the run covers, and the records that they hold.
func (r *run) eachDeadLetter(ctx context.Context, visit func(*kafka.Record, *deadletters.Letter, origin) error) error {
	seen := 0
	for l, err := range deadletters.Read(ctx, r.table.Client, r.table.Topics.DeadLetters, time.Time{}) {
		if err != nil {
			return err
		}
		seen++
		r.Progress("reading dead letters: %d", seen)
		record := &kafka.Record{Topic: l.Source.Topic, Partition: l.Source.Partition, Offset: l.Source.Offset, Timestamp: l.Source.Time, Key: l.Key, Value: l.Value}
		for _, h := range l.Headers {
			record.Headers = append(record.Headers, &kafka.Header{Key: []byte(h.Key), Value: h.Value})
		}
		source, index := record.Topic, wholeRecord
		if record.Topic == r.accounts.input {
			source = string(table.Header(record, records.HeaderSourceTopic))
		} else if i, err := strconv.Atoi(string(table.Header(record, records.HeaderSourceIndex))); err == nil {
			index = i
		}
		coveredAsInput := record.Topic == r.accounts.input && r.covers("")
		covered := coveredAsInput || source != "" && r.covers(source)
		// Only a run over all records makes up for a rejected replacement.
		if replacement.Is(l.Value) && !r.scope.whole {
			continue
		}
		// A letter with Reread holds a copy that an earlier run has published. The copy is skipped, because the
		// original record has its own dead letter, or needs none.
		if covered && l.Reread == "" {
			if err := visit(record, l, originOf(record, index)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) readDeadLetter(ctx context.Context, record *kafka.Record, l *deadletters.Letter, c *deadLetter) error {
	switch {
	case c.settled || record.Timestamp.Before(r.Since):
		return nil
	case l.Incomplete != "":
		r.report.topic(record.Topic).Truncated++
		r.accounts.fail(originOf(record, c.index))
		return nil
	}
	r.report.topic(record.Topic).DeadLetters++
	return r.read(ctx, &rereadRecord{Record: record, first: firstOrigin(record), index: c.index, deadLetters: []*deadLetter{c}, letter: true})
}

// deadLetterSpans returns all offsets of the dead letter topic. The function waits for open transactions, because a
// transaction's dead letters may become visible later than the transaction's other records.
func (r *run) deadLetterSpans(ctx context.Context) ([]kafka.Span, error) {
	topic := r.table.Topics.DeadLetters
	_, ranges, err := r.table.StableRanges(ctx, topic)
	spans := make([]kafka.Span, len(ranges))
	for p, retained := range ranges {
		spans[p] = kafka.Span{Topic: topic, Partition: int32(p), From: retained.Start, To: retained.End}
	}
	return spans, err
}

// findRejected records the events that this run has published and the processor latest-delivery has rejected. For
// example, an event may have become too old while waiting in the input. earlier are the offsets of the dead letter
// topic before the run published anything. A rejected replacement is an error, because the run must then settle
// nothing.
func (r *run) findRejected(ctx context.Context, earlier []kafka.Span) error {
	if r.DryRun {
		return nil
	}
	spans, err := r.deadLetterSpans(ctx)
	if err != nil {
		return err
	}
	for p := range min(len(spans), len(earlier)) {
		spans[p].From = max(spans[p].From, earlier[p].To)
	}
	for record, err := range kafka.Merge(ctx, r.table.Client, spans) {
		if err != nil {
			return err
		}
		letter := deadletters.FromRecord(record)
		if replacement.Is(letter.Value) {
			return fmt.Errorf("a processor has rejected a replacement as %s: see deliverystat dead-letters list, and run the command again", letter.Reason)
		}
		if o, ok := parseOrigin(letter.Reread); ok && r.accounts.logs[o.topicPartition] != nil {
			r.accounts.fail(o)
			r.report.topic(o.topic).RejectedByProcessors++
		}
	}
	if err := r.refresh(ctx); err != nil {
		return err
	}
	return r.checkUnchanged(r.rows)
}
