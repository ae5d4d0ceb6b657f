package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/fold"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// Of 100,000 deliveries, a few stay. Memory is proportional to those, and compaction loses no text.
func TestMemoryIsProportionalToTheLiveRows(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	settings := counting.DefaultSettings()
	settings.Dimensions = []model.Dimension{model.StoreID}
	rows := newLiveRows(settings)
	random := rand.New(rand.NewPCG(1, 2))
	present := map[string]string{} // orders by ID
	var ids []string
	const stay = 500
	for i := range 100_000 {
		id, order := fmt.Sprintf("D-%0*d", 6+i%250, i), fmt.Sprintf("O-%0*d", 1+i/3%250, i/3) // up to 256 bytes
		row := model.Row{Latest: model.OrderKey{OccurredAt: int64(i) * 1e9}, Timeline: []model.StatusTimes{{First: int64(i) * 1e9, Last: int64(i) * 1e9}}}
		row.Dimensions[model.OrderID].Value = order
		row.Dimensions[model.StoreID].Value = fmt.Sprint(i / 10)
		rows.set(id, &row, settings.RowState(&row, counting.NewStreamTime()))
		present[id] = order
		ids = append(ids, id)
		if random.IntN(10) == 0 { // an event with another order
			row.Dimensions[model.OrderID].Value = "late"
			present[id] = "late"
			rows.set(id, &row, settings.RowState(&row, counting.NewStreamTime()))
		}
		if len(ids) > stay {
			removed := random.IntN(len(ids))
			rows.remove(ids[removed])
			delete(present, ids[removed])
			ids[removed] = ids[stay]
			ids = ids[:stay]
		}
	}
	ofOrders := map[string]int{}
	for id, order := range present {
		n := rows.find(id)
		require.NotZero(t, n)
		require.Equal(t, order, string(rows.texts.get(rows.rows[n].text).order))
		ofOrders[order]++
	}
	for order, want := range ofOrders {
		n := 0
		rows.ofOrder(order, func(row uint32) {
			if string(rows.texts.get(rows.rows[row].text).order) == order {
				n++
			}
		})
		require.Equal(t, want, n, order)
	}
	require.Equal(t, stay, rows.byID.Len())
	require.LessOrEqual(t, len(rows.rows), stay+2)
	require.LessOrEqual(t, rows.groups.End(), stay+3)
	require.LessOrEqual(t, len(rows.ids), 2*(stay+2))
	memory := 0
	for _, b := range rows.texts.blocks {
		memory += cap(b.bytes)
	}
	require.Less(t, memory, 2*stay*512+2*maxTextBlock)
	for id := range present {
		rows.remove(id)
	}
	require.Zero(t, rows.byID.Len())
	require.Zero(t, slices.Max(rows.ids))
	require.Zero(t, slices.Max(rows.orders))
	require.Zero(t, rows.groups.Len())
	for i := range rows.spans {
		require.Zero(t, rows.spans[i].Len())
	}
}

// A search result stays correct after deliveries are added, removed, compacted or given other orders.
func TestASearchStaysValidWhileTheIndexChanges(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	settings := counting.DefaultSettings()
	p := &partitionIndex{rows: newLiveRows(settings)}
	random := rand.New(rand.NewPCG(1, 2))
	change := func(n int) {
		for range n {
			id := fmt.Sprintf("D-%04d", random.IntN(3000))
			if random.IntN(2) == 0 {
				p.rows.remove(id)
				continue
			}
			row := model.Row{Timeline: []model.StatusTimes{{}}}
			row.Dimensions[model.OrderID].Value = fmt.Sprintf("O-%04d", random.IntN(3000))
			p.rows.set(id, &row, settings.RowState(&row, counting.NewStreamTime()))
		}
	}
	for range 25 {
		change(500)
		for _, part := range []string{"7", "77", "o-12", "x"} {
			pattern := fold.NewPattern(part, false)
			never := func() bool { return false }
			before := searchTexts(p.rows.texts.snapshot(), pattern, never)
			change(random.IntN(8000)) // text blocks are freed and reused
			now := searchTexts(p.rows.texts.snapshot(), pattern, never)
			q := &model.LiveQuery{Search: part, Limit: 20}
			locked := &Locked{settings: settings, partitions: []*partitionIndex{p}}
			require.Equal(t, locked.List(q, Matches{now}), locked.List(q, Matches{before}))
		}
	}
}

// Rows that were linked one by one, in bulk, and again into larger tables share their chains.
func TestLoadedRowsAreFoundByOrder(t *testing.T) {
	t.Parallel()
	settings := counting.DefaultSettings()
	rows, orders := newLiveRows(settings), map[string]string{}
	random := rand.New(rand.NewPCG(5, 6))
	for i := range 3000 {
		id, row := fmt.Sprint("D-", i), model.Row{Timeline: []model.StatusTimes{{}}}
		orders[id] = fmt.Sprint("O-", random.IntN(200))
		row.Dimensions[model.OrderID].Value = orders[id]
		rows.load(id, &row, settings.RowState(&row, counting.NewStreamTime()))
		if random.IntN(50) > 0 {
			continue
		}
		rows.link()
		for range 20 {
			removed := fmt.Sprint("D-", random.IntN(i+1))
			rows.remove(removed)
			delete(orders, removed)
		}
	}
	rows.link()

	found := map[string]string{}
	for i := range 200 {
		order := fmt.Sprint("O-", i)
		rows.ofOrder(order, func(n uint32) {
			if string(rows.texts.get(rows.rows[n].text).order) == order {
				require.Empty(t, found[string(rows.id(n))])
				found[string(rows.id(n))] = order
			}
		})
	}
	require.Equal(t, orders, found)
}
