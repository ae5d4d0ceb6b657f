package views_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/views"
)

// inTable returns what a lookup of each row of the table finds.
func (m *market) inTable(t require.TestingT) (all []model.Delivery) {
	for _, rows := range m.table.rows {
		checkpoint, err := stored.ReadCheckpointRow(rows[model.CheckpointRowKey])
		require.NoError(t, err)
		for id, value := range rows {
			if id == model.CheckpointRowKey {
				continue
			}
			row, err := stored.ReadRow(builtin, value)
			require.NoError(t, err)
			if d, found := m.settings.Delivery(id, row, checkpoint); found {
				all = append(all, d)
			}
		}
	}
	return all
}

func describe(all []model.Delivery) (out []string) {
	for _, d := range all {
		out = append(out, fmt.Sprint(d.ID, d.Status, d.ClosedAt, d.Dimensions))
	}
	return out
}

// allPages returns the deliveries of all pages, and the total of the first.
func allPages(t require.TestingT, d *views.Deliveries, q model.LiveQuery) (all []model.Delivery, total int64) {
	for {
		page, ready := d.List(context.Background(), &q)
		require.True(t, ready)
		if all = append(all, page.Deliveries...); q.After == nil {
			total = page.Total
		}
		if q.After = page.Next; q.After == nil {
			return all, total
		}
	}
}

// Deliveries close, reopen, are abandoned, evicted and tombstoned, before and after the index is built.
func TestPropertyClosedListsEqualAScanOfTheTable(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		m := newMarket(2)
		for step := range 2 {
			for range rapid.IntRange(0, 25).Draw(t, "epochs") {
				m.epoch(t)()
			}
			if step == 0 {
				indexed(m.deliveries)
			}
		}
		drawn := anyQuery(t)
		q := model.LiveQuery{
			Closed: true, Where: drawn.Where, OrderID: drawn.OrderID, Search: drawn.Search, SearchWhole: drawn.SearchWhole, Limit: drawn.Limit,
			Order:       rapid.SampledFrom([]model.ListOrder{model.ByID, model.ByClosing}).Draw(t, "order"),
			ClosedSince: rapid.SampledFrom([]int64{0, epoch + 5, epoch + hour}).Draw(t, "since"),
			Status:      rapid.SampledFrom([]*model.Status{nil, new(model.Status(7)), new(builtin.Abandoned())}).Draw(t, "status"),
		}
		closed := slices.DeleteFunc(m.inTable(t), func(d model.Delivery) bool { return !d.Closed })
		slices.SortStableFunc(closed, func(a, b model.Delivery) int {
			if q.Order == model.ByID {
				return strings.Compare(a.ID, b.ID)
			}
			return cmp.Or(cmp.Compare(b.ClosedAt, a.ClosedAt), strings.Compare(a.ID, b.ID))
		})
		want := slices.DeleteFunc(slices.Clone(closed), func(d model.Delivery) bool {
			row := modelled{id: d.ID, region: d.Dimensions[model.Region], service: d.Dimensions[model.Service], order: d.Dimensions[model.OrderID]}
			row.attributes = slices.Collect(d.Attributes.All())
			return !row.wants(&q) || d.ClosedAt < q.ClosedSince || q.Status != nil && d.Status != *q.Status
		})
		got, total := allPages(t, m.deliveries, q)
		require.Equal(t, describe(want), describe(got))
		require.EqualValues(t, len(want), total)

		for _, filter := range []map[string]string{{"courier": "x"}, {"hub": ""}, {"van": "x"}, someAttributes.Draw(t, "filter")} {
			want := slices.Clone(closed)
			for name, text := range filter {
				want = slices.DeleteFunc(want, func(d model.Delivery) bool { return d.Attributes.Get(name) != text })
			}
			got, _ := allPages(t, m.deliveries, model.LiveQuery{Closed: true, Attributes: filter, Order: q.Order, Limit: q.Limit})
			require.Equal(t, describe(want), describe(got), filter)
		}

		page, ready := m.deliveries.List(context.Background(), &model.LiveQuery{OrderID: "O-1", WithClosed: true, Limit: 100})
		require.True(t, ready)
		require.ElementsMatch(t, describe(slices.DeleteFunc(closed, func(d model.Delivery) bool { return d.Dimensions[model.OrderID] != "O-1" })), describe(page.Closed))
	})
}

func closedDelivery(i int) modelled {
	return modelled{
		id: fmt.Sprintf("3f2c9a1e-7b4d-4e8a-9c6f-%012d", i), order: fmt.Sprintf("O-%07d", i), region: fmt.Sprintf("region-%02d", i%20),
		status: model.Status(7 + i%4), since: epoch + int64(i)*1e6,
	}
}

func trackingNumber(i int) string { return fmt.Sprintf("1Z%016d", i) }

// parcel is closedDelivery with three attributes.
func parcel(i int) modelled {
	m := closedDelivery(i)
	m.attributes = []attr.Value{
		{Name: "courier", Text: fmt.Sprint("C-", i%3000)},
		{Name: "reason", Text: fmt.Sprint("reason ", i%12)},
		{Name: "tracking_number", Text: trackingNumber(i)},
	}
	return m
}

// The parcels fill several blocks, and the last ones are in the open block.
func TestATrackingNumberFindsAClosedDeliveryUntilItsEviction(t *testing.T) {
	t.Parallel()
	const parcels = 1200
	m := newMarket(1)
	indexed(m.deliveries)
	write := func(next int64, change func(i int) tablestore.Change) {
		var changes []tablestore.Change
		for i := range parcels {
			changes = append(changes, change(i))
		}
		m.table.write(0, append(changes, checkpointRowOf(m.settings, topicA, next, epoch))...)
	}
	find := func(i int) []model.Delivery {
		found, _ := allPages(t, m.deliveries, model.LiveQuery{Closed: true, Attributes: map[string]string{"tracking_number": trackingNumber(i)}, Limit: 9})
		return found
	}

	write(1, func(i int) tablestore.Change { return parcel(i).change() })
	for i := range parcels {
		found := find(i)
		require.Len(t, found, 1)
		require.Equal(t, parcel(i).id, found[0].ID)
	}
	require.Empty(t, find(parcels))
	require.Equal(t, []string{"courier", "reason", "tracking_number"}, m.deliveries.ClosedAttributeNames())
	require.Empty(t, m.deliveries.AttributeNames())

	write(2, func(i int) tablestore.Change { return tombstone(parcel(i).id) })
	require.Empty(t, find(7))
	require.Empty(t, m.deliveries.ClosedAttributeNames())
}

func TestAClearedAttributeIsInNoNameFilterOrGroup(t *testing.T) {
	t.Parallel()
	m := newMarket(1)
	indexed(m.deliveries)
	for i, courier := range []string{"Kim", ""} {
		values := []attr.Value{{Name: "courier", Text: courier}}
		m.table.write(0, modelled{id: "live", status: 1, since: epoch, attributes: values}.change(),
			modelled{id: "closed", status: 7, since: epoch, attributes: values}.change(), checkpointRowOf(m.settings, topicA, int64(i+1), epoch))
	}

	require.Empty(t, m.deliveries.AttributeNames())
	require.Empty(t, m.deliveries.ClosedAttributeNames())
	for _, closed := range []bool{false, true} {
		for courier, want := range map[string]int64{"Kim": 0, "": 1} {
			_, total := allPages(t, m.deliveries, model.LiveQuery{Closed: closed, Attributes: map[string]string{"courier": courier}, Limit: 9})
			require.Equal(t, want, total)
		}
	}
	groups, _ := m.deliveries.Groups(t.Context(), &model.GroupQuery{ByAttribute: "courier", Limits: &model.Limits{}})
	require.Len(t, groups.By[0], 1)
	require.Empty(t, groups.By[0][0].Values[0])
}

// Enough rows for many blocks, whose slots are reused.
func TestClosedListsWithAndWithoutAWritableDirectory(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "missing")} {
		m := newMarket(1)
		m.deliveries = views.NewDeliveries(views.DeliveriesConfig{Settings: m.settings, Logger: quiet(), Dir: dir}, m.table)
		indexed(m.deliveries)
		for round := range 4 {
			var changes []tablestore.Change
			for i := round * 2000; i < (round+1)*2000; i++ {
				changes = append(changes, closedDelivery(i).change())
				if reopened := closedDelivery(i - 1500); i >= 1500 && i%100 == 0 {
					reopened.status = 1
					changes = append(changes, reopened.change())
				}
				if i >= 3000 {
					changes = append(changes, tombstone(closedDelivery(i-3000).id))
				}
			}
			m.table.write(0, append(changes, checkpointRowOf(m.settings, topicA, int64(round+1), epoch))...)
			want := slices.DeleteFunc(m.inTable(t), func(d model.Delivery) bool { return !d.Closed })
			slices.SortFunc(want, func(a, b model.Delivery) int { return cmp.Compare(b.ClosedAt, a.ClosedAt) })
			got, _ := allPages(t, m.deliveries, model.LiveQuery{Closed: true, Order: model.ByClosing, Limit: 500})
			require.Equal(t, describe(want), describe(got))
		}
		left, _ := os.ReadDir(dir)
		require.Empty(t, left, "the file is unlinked")
	}
}

// Every epoch rewrites the row on the page. The page must still show it as of the page's position.
func TestAClosedListIsExactWhileItsRowsChange(t *testing.T) {
	t.Parallel()
	m := newMarket(1)
	indexed(m.deliveries)
	write := func(n int64) {
		m.table.write(0, modelled{id: "D", status: 7, since: epoch + n}.change(), checkpointRowOf(m.settings, topicA, n, epoch))
	}
	write(1)
	start(t, func(ctx context.Context) error {
		for n := int64(2); ctx.Err() == nil; n++ {
			write(n)
			runtime.Gosched()
		}
		return nil
	})
	for range 100 {
		page, ready := m.deliveries.List(t.Context(), &model.LiveQuery{Closed: true, Limit: 1})
		require.True(t, ready)
		require.Equal(t, epoch+page.At.Next[0], page.Deliveries[0].ClosedAt)
	}
}

// BenchmarkClosedIndex measures a million closed deliveries with UUIDs in eight partitions.
func BenchmarkClosedIndex(b *testing.B) {
	b.Run("plain", func(b *testing.B) {
		benchmarkClosedIndex(b, closedDelivery, map[string]model.LiveQuery{
			"outcome": {Closed: true, Status: new(model.Status(8)), Order: model.ByClosing, Limit: 50},
			"search":  {Closed: true, Search: "o-0000123", Order: model.ByClosing, Limit: 50},
			"order":   {OrderID: "O-0000123", WithClosed: true, Limit: 50},
		})
	})
	b.Run("three attributes", func(b *testing.B) {
		benchmarkClosedIndex(b, parcel, map[string]model.LiveQuery{
			"search":          {Closed: true, Search: "o-0000123", Order: model.ByClosing, Limit: 50},
			"tracking number": {Closed: true, Attributes: map[string]string{"tracking_number": trackingNumber(123)}, Limit: 50},
			"courier":         {Closed: true, Attributes: map[string]string{"courier": "C-7"}, Order: model.ByClosing, Limit: 50},
		})
	})
}

func benchmarkClosedIndex(b *testing.B, delivery func(i int) modelled, queries map[string]model.LiveQuery) {
	b.Helper()
	const rows, partitions = 1_000_000, 8
	m := newMarket(partitions)
	for i := range rows {
		row := delivery(i).change()
		m.table.rows[i%partitions][row.Key] = row.Value
	}
	heap := func() float64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	before := heap()
	indexed(m.deliveries)
	perRow := (heap() - before) / rows
	for name, q := range queries {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				page, _ := m.deliveries.List(b.Context(), &q)
				require.NotZero(b, len(page.Deliveries)+len(page.Closed))
			}
			b.ReportMetric(perRow, "heap-B/row")
		})
	}
}
