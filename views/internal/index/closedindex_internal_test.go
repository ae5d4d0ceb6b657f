package index

import (
	"math"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

func TestClosedDeliveriesWithTheSameHashAreKeptApart(t *testing.T) {
	t.Parallel()
	c := newClosedRows()
	var pair []string
	for seen, i := map[uint32]string{}, 0; pair == nil; i++ {
		id := strconv.Itoa(i)
		if other, ok := seen[c.hash(id)]; ok {
			pair = []string{other, id}
		}
		seen[c.hash(id)] = id
	}
	add := func(id string) {
		c.add(id, dimensions{}, "", counting.RowState{Status: 7, ClosedAt: 1, Due: 2}, judgedArrival{})
	}
	listed := func() (ids []string) {
		s := c.snapshot("", nil, math.MinInt64)
		defer s.release()
		for i := range s.blocks {
			require.NoError(t, s.scan(&s.blocks[i], nil, func(r *closedRecord) { ids = append(ids, string(r.id)) }))
		}
		return ids
	}
	add(pair[0])
	c.remove(pair[1])
	require.Equal(t, pair[:1], listed())
	add(pair[1])
	c.remove(pair[0])
	require.Equal(t, pair[1:], listed())
	c.remove(pair[1])
	require.Empty(t, listed())
}

func TestLateListsOnlyTheDeliveriesThatMissedAPromise(t *testing.T) {
	t.Parallel()
	x := New(counting.DefaultSettings(), "", nil)
	x.Build(0).End(true)
	for id, punctuality := range map[string]model.Punctuality{"late": model.Late, "on time": model.OnTime, "no promise": model.NotJudged} {
		x.partition(0).rows.closed.add(id, dimensions{}, "", counting.RowState{Status: 7, ClosedAt: 1, Due: math.MaxInt64}, judgedArrival{1, punctuality})
	}
	locked := x.Lock(1)
	scan := locked.ScanClosed(&model.LiveQuery{Closed: true, Late: true, Limit: 9})
	locked.Unlock()
	defer scan.Release()

	page, err := scan.Run(t.Context())

	require.NoError(t, err)
	require.Len(t, page.Entries, 1)
	require.Equal(t, "late", string(page.Entries[0].ID))
}

// The parcels were collected after all of them had arrived, so each cursor precedes all closings.
func TestThePagesOfTheLateListFollowTheArrivals(t *testing.T) {
	t.Parallel()
	x := New(counting.DefaultSettings(), "", nil)
	x.Build(0).End(true)
	for id, at := range map[string]int64{"first": 1, "second": 2, "third": 3} {
		x.partition(0).rows.closed.add(id, dimensions{}, "", counting.RowState{Status: 7, ClosedAt: 10 - at, Due: math.MaxInt64}, judgedArrival{at, model.Late})
	}

	ids, _ := closedPages(t, x, 1, model.LiveQuery{Late: true, Limit: 1})

	require.Equal(t, []string{"third", "second", "first"}, ids)
}

func TestAnOverestimatedIndexIsTrimmed(t *testing.T) {
	t.Parallel()
	settings := counting.DefaultSettings()
	builder := New(settings, "", nil).Build(0)
	index := builder.rows
	row := &model.Row{Latest: model.OrderKey{Status: 1}, Timeline: []model.StatusTimes{{Status: 1}}}
	require.True(t, builder.Add("a", stored.AppendRow(settings.Lifecycle, nil, row)))
	index.reserve(100_000)
	require.Greater(t, cap(index.rows), 100_000)

	builder.End(true)

	require.Less(t, cap(index.rows), 10)
	require.NotZero(t, index.find("a"))
}
