package reread

import (
	"maps"
	"slices"

	"deliverystat/codecs/stored"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// bookkeeping holds, by input partition, the headers of input records that an offset reset has skipped. In these
// headers, the processors of the sources had reported rejected events, incidents and checkpoints. The run sends the
// headers again. Otherwise the repair of the offset reset would hide those rejected events and incidents, and the next
// checkpoint of a source would look like a lost transaction.
type bookkeeping map[int32]*skippedHeaders

type skippedHeaders struct {
	series      ledger.Book
	checkpoints map[topicPartition]*model.SourceCheckpoint // the last checkpoint of each source partition
	incidents   []*model.SourceCheckpoint                  // earlier checkpoints that have incidents
}

// keep records the headers of a skipped record. The traffic figures in a report are dropped, because a second run would
// add the figures again.
func (b bookkeeping) keep(r *kafka.Record) {
	if b[r.Partition] == nil {
		b[r.Partition] = &skippedHeaders{checkpoints: map[topicPartition]*model.SourceCheckpoint{}}
	}
	s := b[r.Partition]
	// A record without the header gives a report without series.
	if report, err := stored.ReadReport(table.Header(r, records.HeaderSourceReport)); err == nil {
		for i := range report.Series {
			s.series.Merge(&report.Series[i])
		}
	}
	if value := table.Header(r, records.HeaderSourceCheckpoint); value != nil {
		if c, err := stored.ReadSourceCheckpoint(value); err == nil {
			at := topicPartition{c.Source, c.Partition}
			if last := s.checkpoints[at]; last != nil && len(last.Incidents) > 0 {
				s.incidents = append(s.incidents, last)
			}
			c.Resumed, c.Previous = false, 0 // both describe a moment that has passed
			s.checkpoints[at] = c
		}
	}
}

// addRejected adds the rejected events from the headers to the run's copies of the checkpoint rows. The processors will
// do the same when the headers arrive.
func (b bookkeeping) addRejected(rows []*model.CheckpointRow) {
	for p, s := range b {
		for i := 0; rows[p] != nil && i < len(s.series); i++ {
			(*ledger.Book)(&rows[p].Rejected).Merge(&s.series[i])
		}
	}
}

// headers returns the headers that bring an input partition up to date. Each header needs a record of its own. known
// are the partition's current source checkpoints. If a source was recreated since the skipped record, the header gets
// the current topic ID, so that the checkpoint does not return to the former topic.
func (b bookkeeping) headers(partition int32, known []model.SourceOffsets) (all []kafka.Header) {
	s := b[partition]
	if s == nil {
		return nil
	}
	for _, c := range slices.AppendSeq(slices.Clone(s.incidents), maps.Values(s.checkpoints)) {
		if i := slices.IndexFunc(known, func(o model.SourceOffsets) bool { return o.Source == c.Source }); i >= 0 && known[i].TopicID != c.TopicID {
			c.TopicID, c.Next = known[i].TopicID, 0
			if len(c.Incidents) == 0 {
				continue
			}
		}
		all = append(all, kafka.Header{Key: []byte(records.HeaderSourceCheckpoint), Value: stored.AppendSourceCheckpoint(nil, c)})
	}
	if len(s.series) > 0 {
		all = append(all, reportHeader(&model.Report{Series: s.series}))
	}
	return all
}

func reportHeader(r *model.Report) kafka.Header {
	return kafka.Header{Key: []byte(records.HeaderSourceReport), Value: stored.AppendReport(nil, r)}
}
