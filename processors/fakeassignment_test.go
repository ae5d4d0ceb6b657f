package processors_test

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/lovoo/goka"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
)

// newAssignment returns an assignment whose table holds rows. The State sees what is
// written to them later.
func newAssignment(partition, partitions int32, inputs []*exactlyonce.Input, rows map[string][]byte) *exactlyonce.Assignment {
	return &exactlyonce.Assignment{Partition: partition, Partitions: partitions, Inputs: inputs, Table: mapTable(rows)}
}

// withSideTable gives a a side table that holds rows, and returns a. The State sees what is written
// to them later. A nil value is a tombstone.
func withSideTable(a *exactlyonce.Assignment, rows map[string][]byte) *exactlyonce.Assignment {
	a.Side = mapTable(rows)
	return a
}

type mapTable map[string][]byte

func (t mapTable) Get(key string) ([]byte, error) { return t[key], nil }

func (t mapTable) Rows() (int, iter.Seq2[string, []byte], func() error) {
	return len(t), maps.All(maps.Clone(t)), func() error { return nil }
}

func (t mapTable) Scan(after string, n int) ([]tablestore.Change, error) {
	var rows []tablestore.Change
	for key, value := range t {
		if key > after && value != nil {
			rows = append(rows, tablestore.Change{Key: key, Value: value})
		}
	}
	slices.SortFunc(rows, func(a, b tablestore.Change) int { return strings.Compare(a.Key, b.Key) })
	return rows[:min(max(n, 0), len(rows))], nil
}

// emittedRecord is a record that an epoch emits beside its rows.
type emittedRecord struct {
	Topic, Key string
	Value      []byte
	Headers    goka.Headers   // the last of each name
	All        []kafka.Header // in order
	CopiedKey  []byte         // of a forwarded copy, whose Key only chooses the partition
}

// emittedBy returns a copy of what was emitted, in order.
func emittedBy(w *exactlyonce.Writer) []emittedRecord {
	records := make([]emittedRecord, len(w.Records))
	for i, r := range w.Records {
		if r.Lazy != nil {
			r.Value = r.Lazy.AppendTo(nil)
		}
		named, all := goka.Headers{}, slices.Clone(r.Headers)
		for j, h := range all {
			all[j].Value = slices.Clone(h.Value)
			named[string(h.Key)] = all[j].Value
		}
		records[i] = emittedRecord{r.Topic, strings.Clone(r.Key), slices.Clone(r.Value), named, all, slices.Clone(r.CopiedKey)}
	}
	return records
}
