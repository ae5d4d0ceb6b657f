package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Source is a topic that a consumer group republishes to the input.
type Source struct{ Topic, Group string }

// leastProof is the time that a proof is given at least: its steps are a second apart.
const leastProof = 5 * time.Second

// sources proves that the counts have what was in the sources a short time ago. It notes where
// the sources end, waits until their groups are there, and then until the counts reflect the
// input of that moment. It asks Kafka, since other replicas own partitions of the sources too.
type sources struct {
	all        []Source
	staleAfter time.Duration

	cluster     sarama.Client      // the recorder's; nil while there is none
	ends        map[Source][]int64 // by partition
	noted       time.Time          // when the sources ended there
	republished time.Time          // when the groups were seen to be there; zero before
}

// counted takes the next step of the proof, and reports whether it is complete. The counts
// reflect all that was in the input at the time reflected.
func (s *sources) counted(ctx context.Context, reflected time.Time) (bool, error) {
	if len(s.all) == 0 {
		return true, nil
	}
	if time.Since(s.noted) > max(s.staleAfter, leastProof) {
		if err := s.noteEnds(); err != nil {
			return false, err
		}
	}
	if s.republished.IsZero() {
		for source, ends := range s.ends {
			if reached, err := s.reached(ctx, source, ends); !reached {
				return false, err
			}
		}
		s.republished = time.Now()
	}
	return !reflected.Before(s.republished), nil
}

// noteEnds begins a proof.
func (s *sources) noteEnds() error {
	now, ends := time.Now(), map[Source][]int64{}
	for _, source := range s.all {
		topic, err := kafka.DescribeTopic(s.cluster, source.Topic)
		if errors.As(err, new(*kafka.TopicError)) {
			continue // nothing waits in a topic that does not exist
		}
		if err != nil {
			return err
		}
		for p := range int32(topic.Partitions) {
			l := kafka.Log{Client: s.cluster, Topic: source.Topic, Partition: p}
			end, err := l.End()
			if err != nil {
				return err
			}
			ends[source] = append(ends[source], end)
		}
	}
	s.ends, s.noted, s.republished = ends, now, time.Time{}
	return nil
}

// reached reports whether the group of a source has republished all records before ends.
func (s *sources) reached(ctx context.Context, source Source, ends []int64) (bool, error) {
	committed, err := s.committed(source, len(ends))
	if err != nil {
		return false, fmt.Errorf("fetching the offsets of consumer group %s: %w", source.Group, err)
	}
	for p := range int32(len(ends)) {
		next := int64(0)
		if block := committed.GetBlock(source.Topic, p); block != nil {
			next = max(next, block.Offset)
		}
		if next >= ends[p] {
			continue
		}
		// What is left may be deleted by now, or only markers of transactions.
		l := kafka.Log{Client: s.cluster, Topic: source.Topic, Partition: p}
		oldest, err := l.Start()
		if err != nil {
			return false, err
		}
		if waiting, found, err := l.NextRecord(ctx, max(next, oldest)); err != nil || found && waiting < ends[p] {
			return false, err
		}
	}
	return true, nil
}

// committed returns the offsets of the group of a source with n partitions.
func (s *sources) committed(source Source, n int) (*sarama.OffsetFetchResponse, error) {
	admin, err := sarama.NewClusterAdminFromClient(s.cluster) // not closed: that would close the client
	if err != nil {
		return nil, err
	}
	partitions := make([]int32, n)
	for p := range partitions {
		partitions[p] = int32(p)
	}
	return admin.ListConsumerGroupOffsets(source.Group, map[string][]int32{source.Topic: partitions})
}

func (s *sources) close() {
	if s.cluster != nil {
		_ = s.cluster.Close() // it only reads
		s.cluster = nil
	}
}
