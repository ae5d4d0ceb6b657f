package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// truncated returns a stage that has counted a rejected event and five deliveries, and whose input then keeps two records.
func truncated(t *testing.T) *firstStage {
	t.Helper()
	f := run(t, shortSettings(), malformed("x"),
		wire("a", "CREATED", 1), wire("b", "CREATED", 1), wire("c", "CREATED", 1), wire("d", "CREATED", 1), wire("e", "CREATED", 1))
	f.input.records, f.replaced = f.input.records[:2], true
	f.assign()
	f.replaced = false
	return f
}

func malformed(id string) fakeRecord {
	r := wire(id, "CREATED", 1)
	r.value = []byte("{")
	return r
}

// requireExcess checks the checkpoint row and the last tally.
func requireExcess(t *testing.T, f *firstStage, position, excess int64) {
	t.Helper()
	row, tally := f.checkpointRow(), f.tallies()[len(f.tallies())-1]
	require.Equal(t, []int64{position, excess}, []int64{row.Position, row.Excess})
	require.Equal(t, []int64{position, excess}, []int64{tally.Position, tally.Excess})
}

func TestTheExcessSaysHowFarATruncatedInputIsCounted(t *testing.T) {
	f := truncated(t)
	f.step(0)
	requireExcess(t, f, 6, 6)
	f.step(2)
	requireExcess(t, f, 6, 4)

	for _, id := range []string{"f", "g", "h", "i", "j"} {
		f.input.records = append(f.input.records, wire(id, "CREATED", 2))
	}
	f.crash() // the log has outgrown the position, but the processor has not
	f.step(1)
	requireExcess(t, f, 6, 3)
	f.step(4)
	requireExcess(t, f, 7, 0)

	f.reset(1)
	f.assign()
	f.step(1)
	requireExcess(t, f, 7, 0) // a rewind reads only counted records
}

func TestAPositionThatAnOlderReleaseHasLeftBeyondTheLogGetsItsExcess(t *testing.T) {
	f := truncated(t)
	f.step(2)
	row := f.checkpointRow()
	row.Excess, row.Processed, row.Described = 0, 0, nil
	f.table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)

	f.assign()
	f.step(0)

	requireExcess(t, f, 6, 4)
	require.True(t, counting.WasTruncated(f.checkpointRow()))
}

func TestATruncatedInputBooksEachRejectedEventOnce(t *testing.T) {
	f := truncated(t)
	f.step(0)
	f.input.records = append(f.input.records, malformed("y"))
	f.crash()
	f.drain()

	require.Len(t, f.checkpointRow().Rejected, 1)
	require.EqualValues(t, 2, f.checkpointRow().Rejected[0].Count, "x has survived, and y has an offset below the position")
}

func TestOffsetsThatAreSkippedBelowThePositionOfATruncatedInputAreReported(t *testing.T) {
	f := truncated(t)
	f.drain()
	f.input.records = append(f.input.records, wire("f", "CREATED", 2), wire("g", "CREATED", 2))

	f.reset(4)
	f.assign()
	f.step(0)

	require.Contains(t, f.incidents(), "offset_reset 2 in [2,4)")
}

func TestNewEventsOfATruncatedInputAreNoDrift(t *testing.T) {
	before, after := tallyOf(0, 9, live("", 9)), tallyOf(0, 9, live("", 11))
	before.Full, after.Full = true, true
	after.Excess = 7
	s := newSecondStage(t, 1)
	s.feed(before, after)
	s.assign()
	s.step(2)

	checkpoint, err := stored.ReadCountsCheckpointRow(s.table[model.CheckpointRowKey])
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"": 11}, s.created())
	require.EqualValues(t, 7, checkpoint.Partitions[0].Excess)
	require.Empty(t, checkpoint.Partitions[0].Audit.Table)
}

func TestCheckpointRowsRememberATruncatedInput(t *testing.T) {
	whole := run(t, shortSettings(), wire("a", "CREATED", 1))
	whole.crash()
	whole.drain()
	require.False(t, counting.WasTruncated(whole.checkpointRow()))

	f := truncated(t)
	for _, id := range []string{"f", "g", "h", "i", "j"} {
		f.input.records = append(f.input.records, wire(id, "CREATED", 2))
	}
	for range 2 { // the second assignment finds a log that has outgrown the position
		f.drain()
		requireExcess(t, f, 7, 0)
		require.True(t, counting.WasTruncated(f.checkpointRow()))
		f.crash()
	}
}
