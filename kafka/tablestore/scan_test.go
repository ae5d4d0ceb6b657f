package tablestore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// scanner is a sink that reads along with recoveries.
type scanner struct {
	*recordingSink
	maxRows int // number of rows that it accepts
	scanned map[string]string
	ends    []bool
}

func (s *scanner) Scan(int32, int) Scan {
	s.scanned = map[string]string{}
	return s
}

func (s *scanner) Row(key string, value []byte) bool {
	s.scanned[key] = string(value)
	return len(s.scanned) <= s.maxRows
}

func (s *scanner) End(complete bool) { s.ends = append(s.ends, complete) }

func newScannedCopy(t *testing.T) (*Copy, *scanner) {
	t.Helper()
	c, sink := newTestCopy(t)
	s := &scanner{recordingSink: sink, maxRows: 10}
	c.sink = s
	c.Acquire(t)
	require.NoError(t, c.open(t, "topic", func(storeMetadata) error { return nil }))
	return c, s
}

func recoveredRows(t *testing.T, c *Copy) map[string]string {
	t.Helper()
	all := map[string]string{}
	_, rows, failed := c.Recovering().Rows()
	for key, value := range rows {
		all[key] = string(value)
	}
	require.NoError(t, failed())
	return all
}

func TestARecoverySharesItsScan(t *testing.T) {
	c, s := newScannedCopy(t)
	c.epoch(t, t, "1", 1)
	require.NoError(t, c.Complete(t))
	c.publisher.Wait()
	want := map[string]string{"k": "1", epochEnd: "1"}

	require.Equal(t, want, recoveredRows(t, c))
	require.Equal(t, want, s.scanned)
	require.Equal(t, []bool{true}, s.ends)

	_, rows, _ := c.Recovering().Rows()
	for range rows {
		break
	}
	require.Equal(t, []bool{true, false}, s.ends, "the recovery was interrupted")

	s.maxRows = 0
	require.Equal(t, want, recoveredRows(t, c), "the recovery goes on without the sink")
	require.Equal(t, []bool{true, false, false}, s.ends)
}

func TestOnlyWhatReadersSeeIsShared(t *testing.T) {
	c, s := newScannedCopy(t)
	c.epoch(t, t, "1", 1)
	require.Equal(t, "1", recoveredRows(t, c)["k"])
	require.Nil(t, s.scanned, "the state store is not complete")

	require.NoError(t, c.Complete(t))
	c.publisher.Wait()
	s.hold = make(chan struct{})
	c.epoch(t, t, "2", 3)
	require.Equal(t, "2", recoveredRows(t, c)["k"], "a slow sink does not block the recovery")
	require.Nil(t, s.scanned, "the sink has not got the last epoch")
	close(s.hold)

	c.publisher.Wait()
	_, rows, _ := c.Recovering().Rows()
	c.epoch(t, t, "3", 5)
	c.requirePublished(t, "3")
	c.publisher.Wait()
	for key := range rows {
		require.Nil(t, s.scanned, "row %s is older than the last batch", key)
	}
}

func TestAnEmptyTableIsNotShared(t *testing.T) {
	c, s := newScannedCopy(t)
	require.NoError(t, c.Complete(t))
	c.publisher.Wait()

	require.Empty(t, recoveredRows(t, c))
	require.Nil(t, s.scanned)
}
