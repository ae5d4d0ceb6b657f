package views

import (
	"github.com/IBM/sarama"
)

// After a commit, most positions are just before a transaction marker or a few new records. Log.VisibleEnd would
// need two requests for each partition to tell which.

const (
	// maxPeekOffsets keeps a replica from fetching much of a busy topic twice.
	maxPeekOffsets = 8
	// maxPeekBytes is the limit for each partition.
	maxPeekBytes = 16 << 10
)

// peeker is a [Log] that can check short ranges of all partitions at once.
type peeker interface {
	// peek returns what Log.VisibleEnd would return. It may omit any query, so it reports no errors.
	peek(queries []rangeQuery) map[rangeQuery]int64
}

// peek implements peeker with one request per leader. It must follow a successful probe.
func (l *KafkaLog) peek(queries []rangeQuery) map[rangeQuery]int64 {
	if l.peekDenied || l.client == nil {
		return nil
	}
	byLeader := map[int32][]rangeQuery{}
	for _, q := range queries {
		if q.end-q.from <= maxPeekOffsets {
			leader := l.leaders[q.partition]
			byLeader[leader] = append(byLeader[leader], q)
		}
	}
	ends := map[rangeQuery]int64{}
	for leader, queries := range byLeader {
		response, err := l.fetchRanges(leader, queries)
		if err != nil {
			continue
		}
		for _, q := range queries {
			block := response.GetBlock(l.topic, q.partition)
			if block == nil { // a quota has throttled the request
				continue
			}
			if block.Err == sarama.ErrTopicAuthorizationFailed {
				l.peekDenied = true
			}
			if visible, ok := visibleEndIn(block, q); ok {
				ends[q] = visible
			}
		}
	}
	return ends
}

func (l *KafkaLog) fetchRanges(leaderID int32, queries []rangeQuery) (*sarama.FetchResponse, error) {
	leader, err := l.client.Broker(leaderID)
	if err != nil {
		return nil, err
	}
	starts := map[int32]int64{} // the views may have different positions in one partition
	for _, q := range queries {
		if start, ok := starts[q.partition]; !ok || q.from < start {
			starts[q.partition] = q.from
		}
	}
	request := &sarama.FetchRequest{
		Version: 11, MaxBytes: int32(len(starts)) * maxPeekBytes, Isolation: sarama.ReadCommitted, SessionEpoch: -1,
	}
	for partition, start := range starts {
		request.AddBlock(l.topic, partition, start, maxPeekBytes, -1)
	}
	response, err := leader.Fetch(request)
	if err != nil {
		_ = leader.Close() // reopened by the next lookup of the leader
	}
	return response, err
}

// visibleEndIn answers a query from a read-committed fetch. It returns false unless the fetch shows a marker or
// a committed record at every offset of the range.
func visibleEndIn(block *sarama.FetchResponseBlock, q rangeQuery) (visible int64, ok bool) {
	if block.Err != sarama.ErrNoError || len(block.AbortedTransactions) > 0 {
		return 0, false
	}
	visible = q.from
	next := q.from
	for _, set := range block.RecordsSet {
		batch := set.RecordBatch
		if batch == nil || batch.PartialTrailingRecord {
			break
		}
		for _, record := range batch.Records {
			if batch.FirstOffset+record.OffsetDelta != next {
				continue
			}
			next++
			if !batch.Control {
				visible = next
			}
			if next == q.end {
				return visible, true
			}
		}
	}
	return 0, false
}
