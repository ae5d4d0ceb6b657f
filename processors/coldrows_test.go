package processors_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/processors"
)

// coldStage returns a restarted stage with n live deliveries. They are abandoned after second 20.
func coldStage(t *testing.T, n int) *firstStage {
	t.Helper()
	f := newFirstStage(t, shortSettings())
	for i := range n {
		f.produce(wire(fmt.Sprint("D-", i), "CREATED", 0, "region", fmt.Sprint("R", i%3)))
	}
	f.assign()
	f.drain()
	f.crash()
	require.Zero(t, processors.Entries(f.state))
	return f
}

func TestOnlyCachedRowsKeepTheirEntries(t *testing.T) {
	f := newFirstStage(t, shortSettings())
	f.cfg.CachedRows = 10
	f.assign()
	for _, status := range []string{"CREATED", "ASSIGNED"} {
		for i := range 100 {
			f.produce(wire(fmt.Sprint("D-", i), status, 1))
			f.step(1)
		}

		require.LessOrEqual(t, processors.Entries(f.state), 10)
		require.Equal(t, map[string]int64{"live " + status: 100}, toldCounts(f))
		require.EqualValues(t, 100, f.checkpointRow().Rows)
	}
}

type scannedTable struct {
	exactlyonce.Table
	rows *int
}

func (s scannedTable) Scan(after string, n int) ([]tablestore.Change, error) {
	rows, err := s.Table.Scan(after, n)
	*s.rows += len(rows)
	return rows, err
}

func TestTheScanForDueRowsIsSpreadOverEpochs(t *testing.T) {
	const n = 5000
	f, scanned := coldStage(t, n), 0
	f.adjust = func(a *exactlyonce.Assignment) { a.Table = scannedTable{a.Table, &scanned} }
	f.crash()

	for second := 1; second <= 21; second++ {
		before := scanned
		f.produce(wire("clock", "CREATED", float64(second)))
		f.step(1)

		require.LessOrEqual(t, scanned-before, 2000, "in second %d", second)
		if second <= 20 {
			require.Equal(t, map[string]int64{"live CREATED": n + 1}, toldCounts(f), "in second %d", second)
		}
	}

	require.Equal(t, map[string]int64{"live CREATED": 1, "closed ABANDONED": n}, toldCounts(f))
	require.Equal(t, n+2, scanned, "each row once, with the checkpoint row")
}

func TestARowThatBecomesColdBehindTheScanIsAbandonedInTime(t *testing.T) {
	f := coldStage(t, 2500)
	f.cfg.CachedRows = 2
	f.crash()
	f.produce(wire("clock", "CREATED", 16))
	f.step(1) // the scan has passed the key A, but has not ended
	f.produce(wire("A", "ASSIGNED", 7), wire("x", "CREATED", 16), wire("y", "CREATED", 16), wire("z", "CREATED", 16))
	f.step(0)
	f.drain()

	f.produce(wire("clock", "CREATED", 28))
	f.drain()

	require.Equal(t, map[string]int64{"live CREATED": 4, "closed ABANDONED": 1}, toldCounts(f))
}

func TestARowThatStaysColdInAScanIsAbandonedInTime(t *testing.T) {
	f := run(t, shortSettings(), wire("early", "CREATED", 0), wire("a", "CREATED", 8))
	f.crash()
	require.Zero(t, processors.Entries(f.state))
	f.produce(wire("clock", "CREATED", 16))
	f.drain() // the scan finds that only the early row is due soon

	f.produce(wire("clock", "CREATED", 29))
	f.drain()

	require.Equal(t, []string{"ABANDONED"}, f.outcomesOfA())
}

func TestAJumpInTimeAbandonsAllColdRows(t *testing.T) {
	const n = 2500
	f := coldStage(t, n)

	f.produce(wire("D-7", "ASSIGNED", 10), wire("clock", "CREATED", 21))
	f.step(2)

	require.Equal(t, map[string]int64{"live CREATED": 1, "live ASSIGNED": 1, "closed ABANDONED": n - 1}, toldCounts(f))
	f.drain()
	summaries := f.summaries()
	require.Len(t, summaries, n-1)
	for id, all := range summaries {
		require.Len(t, all, 1, id)
		require.Equal(t, "ABANDONED", outcomeOf(t, all[0]), id)
	}
}

func TestACollisionOfHashesEndsTheAttemptAndCountsNothingWrongly(t *testing.T) {
	for name, before := range map[string][]fakeRecord{
		"a new delivery":            nil,
		"a row that awaits its end": {wire("other", "DELIVERED", 1), wire("clock", "CREATED", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			f := coldStage(t, 3)
			f.produce(before...)
			f.drain()
			f.produce(wire("clock", "CREATED", 9)) // evicts the closed row, but its tombstone is not committed yet
			f.consume(1)
			processors.Collide(f.state, "other", "D-1")
			event := wire("other", "CREATED", 9)

			err := processors.Consume(f.state, &kafka.Record{
				Topic: f.input.name, Offset: f.next, Timestamp: event.timestamp, Key: []byte(event.key), Value: event.value,
			})

			require.Error(t, err)
			f.produce(event)
			f.crash()
			f.drain()
			require.Equal(t, map[string]int64{"live CREATED": 5}, toldCounts(f))
		})
	}
}
