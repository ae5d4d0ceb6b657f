package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/sourceprogress"
)

// Source is a topic that a consumer group republishes to the input.
type Source struct{ Topic, Group string }

// minProofTime is the minimum time that a proof may take: its steps are a second apart.
const minProofTime = 5 * time.Second

// sources proves that the counts reflect what was in the sources a short time ago. It records the
// sources' end offsets, waits until their groups reach them, and then until the counts reflect the
// input of that moment. It asks Kafka, since other replicas own partitions of the sources too.
type sources struct {
	all        []Source
	staleAfter time.Duration

	ranges      map[Source][]sourceprogress.Range
	began       time.Time // when ranges were fetched
	republished time.Time // when the groups were seen at their ends; zero before
}

// counted takes the next step of the proof, and reports whether it is complete. The counts
// reflect all that was in the input at the time reflected.
func (s *sources) counted(ctx context.Context, client sarama.Client, reflected time.Time) (bool, error) {
	if len(s.all) == 0 {
		return true, nil
	}
	if now := time.Now(); now.Sub(s.began) > max(s.staleAfter, minProofTime) {
		ranges := map[Source][]sourceprogress.Range{}
		for _, source := range s.all {
			_, found, err := sourceprogress.Reader{Client: client, Topic: source.Topic}.Ranges(ctx)
			if err == nil {
				ranges[source] = found
			} else if !errors.As(err, new(*kafka.TopicError)) { // nothing waits in a topic that does not exist
				return false, err
			}
		}
		s.ranges, s.began, s.republished = ranges, now, time.Time{}
	}
	if s.republished.IsZero() {
		for source, ranges := range s.ranges {
			// The group may be that of any program, so its commits need not be a processor's.
			reader := sourceprogress.Reader{Client: client, Topic: source.Topic, Group: source.Group, AnyCommit: true}
			next, err := reader.Committed(kafka.TopicIdentity{Partitions: len(ranges)})
			if err != nil {
				return false, fmt.Errorf("fetching the offsets of consumer group %s: %w", source.Group, err)
			}
			for p, r := range ranges {
				if r.Lag(next[p]) > 0 {
					return false, nil
				}
			}
		}
		s.republished = time.Now()
	}
	return !reflected.Before(s.republished), nil
}
