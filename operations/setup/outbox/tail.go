package outbox

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// Tail checks the newest records of a topic. The records of each partition must be added in order.
type Tail struct {
	hasher     kafka.Hasher
	partitions int32

	records   int
	placed    int // with a comparable log position
	repeated  int
	delays    []time.Duration
	negative  int // negative delays beyond ordinary clock skew
	connector map[string]int
	keys      map[string]*keyHistory
	first     map[place]Position // the first position of each log that a partition shows

	twoConnectors, twoPartitions, misplaced, disordered, uncompared violations
}

// place is one database log as one connector writes it to one partition.
type place struct {
	partition      int32
	connector, log string
}

// keyHistory summarizes the records of one key.
type keyHistory struct {
	connector string
	partition int32
	previous  Position // of the last record that was not a duplicate
	greatest  Position
	offset    int64 // of the record with the greatest position
	seen      map[Position]bool
	ids       map[string]bool
}

// violations counts the records that violate a condition, and describes the first.
type violations struct {
	count int
	first string
}

func (f *violations) add(format string, args ...any) {
	if f.count++; f.count == 1 {
		f.first = fmt.Sprintf(format, args...)
	}
}

// NewTail returns an empty Tail for a topic whose producers partition keys with hasher.
func NewTail(hasher kafka.Hasher, partitions int32) *Tail {
	return &Tail{
		hasher: hasher, partitions: partitions,
		connector: map[string]int{}, keys: map[string]*keyHistory{}, first: map[place]Position{},
	}
}

// Connectors returns the names (topic.prefix) of the connectors that wrote the
// records, sorted.
func (t *Tail) Connectors() []string {
	return slices.Sorted(maps.Keys(t.connector))
}

// Add checks the next record of its partition.
func (t *Tail) Add(r *Record) {
	if r.Own {
		return // deliberately resent with its original log position
	}
	t.records++
	if r.Connector != "" {
		t.connector[r.Connector]++
	}
	if want := t.hasher.Partition([]byte(r.Key), t.partitions); want != r.Partition {
		t.misplaced.add("%q is in partition %d, but hashes to partition %d", r.Key, r.Partition, want)
	}
	k, known := t.keys[r.Key]
	if !known {
		k = &keyHistory{connector: r.Connector, partition: r.Partition, seen: map[Position]bool{}, ids: map[string]bool{}}
		t.keys[r.Key] = k
	}
	if k.partition != r.Partition {
		t.twoPartitions.add("%q is in partitions %d and %d", r.Key, k.partition, r.Partition)
	}
	if k.connector != r.Connector {
		t.twoConnectors.add("%q is written by %s and by %s", r.Key, writer(k.connector), writer(r.Connector))
	}
	greatest := k.greatest
	if t.order(k, r) {
		t.repeated++
		if !known {
			k.previous = r.Position
		}
		return
	}
	if known && (!r.Position.checkable(k.previous) || greatest.log != "" && !r.Position.checkable(greatest)) {
		t.uncompared.add("%q at offset %d of partition %d", r.Key, r.Offset, r.Partition)
	}
	k.previous = r.Position
	t.delay(r)
}

func writer(connector string) string {
	return cmp.Or(connector, "a producer that is not a connector")
}

// order compares r with the records of its key before it, and reports whether it
// repeats one.
func (t *Tail) order(k *keyHistory, r *Record) (repeated bool) {
	if r.EventID != "" {
		repeated, k.ids[r.EventID] = k.ids[r.EventID], true
	}
	if r.Position.log == "" {
		return repeated
	}
	t.placed++
	repeated, k.seen[r.Position] = repeated || k.seen[r.Position], true
	here := place{r.Partition, r.Connector, r.Position.log}
	if _, found := t.first[here]; !found {
		t.first[here] = r.Position
	}
	order, canCompare := r.Position.compare(k.greatest)
	switch before, _ := r.Position.compare(t.first[here]); {
	case repeated, before < 0: // a restarted connector resends records, whose originals may precede the tail
		repeated = true
	case canCompare && order < 0:
		t.disordered.add("an event of %q at offset %d of partition %d was committed before the one at offset %d", r.Key, r.Offset, r.Partition, k.offset)
	}
	if k.greatest.log == "" || !canCompare && r.Position.exact || order > 0 {
		k.greatest, k.offset = r.Position, r.Offset
	}
	return repeated
}

// delay records the time from r's commit to its timestamp.
func (t *Tail) delay(r *Record) {
	if r.Committed.IsZero() || r.Time.IsZero() {
		return
	}
	d := r.Time.Sub(r.Committed)
	if d < -time.Second {
		t.negative++
	}
	t.delays = append(t.delays, max(d, 0))
}

// Read returns a [Tail] of the last committed records of topic.
func Read(ctx context.Context, client sarama.Client, topic string, hasher kafka.Hasher, last int) (*Tail, error) {
	found, err := kafka.LastOfTopics(ctx, client, int64(last), topic)
	if err != nil {
		return nil, err
	}
	tail := NewTail(hasher, int32(len(found)))
	for _, m := range slices.Concat(found...) {
		tail.Add(new(FromMessage(m)))
	}
	return tail, nil
}
