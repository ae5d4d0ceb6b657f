package index

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

const someTime = int64(1_790_000_000e9)

// rowAt returns the encoded row of a delivery with one event.
func rowAt(s *counting.Settings, status string, at int64) []byte {
	e := &model.Event{OccurredAt: at}
	e.Status, _ = s.Lifecycle.Parse(status)
	return stored.AppendRow(s.Lifecycle, nil, s.Merge(nil, e).Row)
}

// countedFile counts the reads of a file.
type countedFile struct {
	io.ReaderAt
	reads *int
}

func (f countedFile) ReadAt(b []byte, offset int64) (int, error) {
	*f.reads++
	return f.ReaderAt.ReadAt(b, offset)
}

// closedPages returns the IDs of the closed list, and the number of blocks that each page has read from the files.
func closedPages(t *testing.T, x *Index, partitions int32, q model.LiveQuery) (ids []string, reads []int) {
	t.Helper()
	q.Closed, q.Order = true, model.ByClosing
	for {
		locked := x.Lock(partitions)
		scan := locked.ScanClosed(&q)
		locked.Unlock()
		n := 0
		for i := range scan.partitions {
			scan.partitions[i].file = countedFile{scan.partitions[i].file, &n}
		}
		page, err := scan.Run(t.Context())
		scan.Release()
		require.NoError(t, err)
		reads = append(reads, n)
		for _, e := range page.Entries {
			ids = append(ids, string(e.ID))
		}
		if q.After = page.LivePage(model.Reflected{}).Next; q.After == nil {
			return ids, reads
		}
	}
}

func TestLaterPagesOfTheClosedListReadFewBlocks(t *testing.T) {
	t.Parallel()
	const partitions, deliveries = 2, 60_000
	type delivery struct {
		id       string
		closedAt int64
	}
	settings := counting.DefaultSettings()
	x := New(settings, t.TempDir(), nil)
	defer x.Close()
	var all []delivery
	for p := range int32(partitions) {
		builder := x.Build(p)
		for i := int(p); i < deliveries; i += partitions {
			// The order of the IDs says nothing about the closing times, and equal times span blocks and pages.
			d := delivery{fmt.Sprintf("3f2c9a1e-7b4d-4e8a-9c6f-%012d", i), someTime + int64(i*7919%deliveries/70)*1e9}
			all = append(all, d)
			require.True(t, builder.Add(d.id, rowAt(settings, "DELIVERED", d.closedAt)))
		}
		builder.End(true)
	}
	slices.SortFunc(all, func(a, b delivery) int { return cmp.Or(cmp.Compare(b.closedAt, a.closedAt), cmp.Compare(a.id, b.id)) })
	var want []string
	for _, d := range all {
		want = append(want, d.id)
	}

	got, reads := closedPages(t, x, partitions, model.LiveQuery{Limit: 500})

	require.True(t, slices.Equal(want, got), "all deliveries, the most recent first")
	require.Greater(t, reads[0], 100, "the first page counts all deliveries")
	require.LessOrEqual(t, slices.Max(reads[1:]), 3*6, "a page spans at most three blocks of each of the six batches")
}

func TestARowThatChangesDuringABuildIsListedAsItIsNow(t *testing.T) {
	t.Parallel()
	settings := counting.DefaultSettings()
	x := New(settings, t.TempDir(), nil)
	defer x.Close()
	builder := x.Build(0)
	for _, id := range []string{"unchanged", "later", "reopened", "evicted"} {
		require.True(t, builder.Add(id, rowAt(settings, "DELIVERED", someTime)))
	}
	x.Apply(0, []tablestore.Change{
		{Key: "later", Value: rowAt(settings, "DELIVERED", someTime-1e9)},
		{Key: "reopened", Value: rowAt(settings, "CREATED", someTime)},
		{Key: "evicted"},
	}, nil, nil)
	builder.End(true)

	got, _ := closedPages(t, x, 1, model.LiveQuery{Limit: 9})

	require.Equal(t, []string{"unchanged", "later"}, got)
}
