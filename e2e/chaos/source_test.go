//go:build chaos

package chaos_test

import (
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// sourceTopic is where the writers write if SOURCE is set. Otherwise they write to the input.
const sourceTopic = prefix + "orders"

func throughSource() bool { return os.Getenv("SOURCE") != "" }

// sourceFlags returns the flags that every command gets.
func sourceFlags() []string {
	if !throughSource() {
		return nil
	}
	return []string{"--sources=" + sourceTopic}
}

// awaitRepublished returns the records of the source once the input has them all.
func (r *rig) awaitRepublished() [][]kafka.Record {
	r.T.Helper()
	r.AwaitDecided(r.Topic("orders"))
	log, err := r.Client.ReadAll(r.T.Context(), sourceTopic)
	require.NoError(r.T, err)
	harness.Eventually(r.T, "the source is republished", func() (string, bool) {
		next, err := r.Client.Offsets(r.T.Context(), prefix+"normalize-"+sourceTopic, sourceTopic, partitions)
		reached := err == nil
		for p, records := range log {
			reached = reached && (len(records) == 0 || next[p] > records[len(records)-1].Offset)
		}
		return fmt.Sprint(next, err), reached
	})
	return log
}

type sourceOffset struct {
	partition int32
	offset    int64
}

// requireRepublishedOnce requires that each event of the source is in the input exactly once, and no
// other. It adds them to the history as records of the input, and counts the rejected records.
func (r *rig) requireRepublishedOnce(source, partitions [][]kafka.Record) (rejected map[model.Reason]int) {
	r.T.Helper()
	require.Empty(r.T, chaos.Check(r.written, nil, valuesOf(source)).Wrong)
	decode := func(record kafka.Record) (d input.Decoded) {
		r.decoder.AnyKey().Decode(&input.Record{Key: string(record.Key), Value: record.Value}, &d)
		return d
	}
	republished := map[sourceOffset]kafka.Record{}
	for _, record := range slices.Concat(partitions...) {
		if from, ok := originOf(record); ok {
			_, twice := republished[from]
			require.False(r.T, twice, "%+v was republished twice", from)
			republished[from] = record
		}
	}
	events, rejected := 0, map[model.Reason]int{}
	for _, record := range slices.Concat(source...) {
		switch want := decode(record); want.Outcome {
		case input.IsEvent:
			events++
			require.Equal(r.T, want, decode(republished[sourceOffset{record.Partition, record.Offset}]), "%d/%d", record.Partition, record.Offset)
		case input.IsRejected:
			rejected[want.Reason]++
		case input.IsIgnored:
		}
	}
	require.Len(r.T, republished, events)
	for _, s := range r.written.Sent {
		if to, ok := republished[sourceOffset{s.Partition, s.Offset}]; ok {
			r.AddSent(chaos.Sent{Partition: to.Partition, Offset: to.Offset, Value: string(to.Value), At: s.At})
		}
	}
	return rejected
}

func originOf(record kafka.Record) (from sourceOffset, ok bool) {
	for _, h := range record.Headers {
		n, _ := strconv.ParseInt(string(h.Value), 10, 64) // most headers are not numbers
		switch h.Key {
		case "deliverystat.source.partition":
			from.partition = int32(n)
		case "deliverystat.source.offset":
			from.offset, ok = n, true
		}
	}
	return from, ok
}
