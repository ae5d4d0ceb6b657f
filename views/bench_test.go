package views_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// BenchmarkLiveIndex measures the index of a million live rows in eight partitions, 20 regions and seven
// statuses: the memory per row, an update, and various lists.
func BenchmarkLiveIndex(b *testing.B) {
	const rows, partitions, batch, apart = 1_000_000, 8, 1000, 7 * int64(time.Millisecond) // two hours of them
	table := newFakeTable(partitions)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	lifecycle := model.BuiltinLifecycle()
	row := func(i, since int) modelled {
		return modelled{
			id: fmt.Sprintf("D-20261130-%06d", i), region: fmt.Sprintf("region-%02d", i%20), order: fmt.Sprintf("O-%06d", i/2),
			status: model.Status((i/partitions + since) % 7), since: epoch + int64(since)*apart,
		}
	}
	heap := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	before := heap()
	for start := 0; start < rows; start += batch * partitions {
		for p := range partitions {
			var changes []tablestore.Change
			for i := start + p; i < min(start+batch*partitions, rows); i += partitions {
				changes = append(changes, row(i, i).change())
			}
			table.sink.Applied(int32(p), append(changes, checkpointRow(topicA, int64(start), epoch)))
		}
	}
	perRow := float64(heap()-before) / rows
	for i := range rows { // what the lists read
		m := row(i, i)
		table.rows[i%partitions][m.id] = m.change().Value
	}
	for p := range partitions {
		last := checkpointRow(topicA, rows, epoch)
		table.sink.Applied(int32(p), []tablestore.Change{last})
		table.rows[p][last.Key] = last.Value
	}

	status := model.Status(3)
	region7 := []model.DimensionValue{{Dimension: model.Region, Value: "region-07"}}
	for name, q := range map[string]model.LiveQuery{
		"list/all":               {Limit: 50},
		"list/status":            {Status: &status, Limit: 50},
		"list/region,older_than": {Where: region7, Order: model.BySince, Before: epoch + rows/2*apart, Limit: 50},
		"list/status,region,500": {Status: &status, Where: region7, Limit: 500},
		"list/older_than,after":  {Order: model.BySince, Before: epoch + rows*apart, Limit: 50, After: &model.LiveKey{Time: epoch + rows/2*apart}},
		"list/order":             {OrderID: "O-000123", Limit: 50},
		"list/search":            {Search: "d-20261130-0001", Limit: 50},
		"list/search,all":        {Search: "d", Limit: 50},
		"list/search,none":       {Search: "nowhere", Limit: 50},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				page, ready := deliveries.List(b.Context(), &q)
				require.True(b, ready)
				require.Equal(b, q.Search == "nowhere", len(page.Deliveries) == 0)
			}
		})
	}
	b.Run("stuck", func(b *testing.B) {
		after := map[model.Status]time.Duration{}
		for i := range lifecycle.Len() {
			after[model.Status(i)] = time.Minute
		}
		for b.Loop() {
			_, ready := deliveries.Stuck(time.Unix(0, epoch+rows/2*apart).Add(time.Minute), &model.Limits{Status: after})
			require.True(b, ready)
		}
	})
	b.Run("change", func(b *testing.B) { // of one delivery, in batches of 100
		const batches = 500
		var changes [2][batches][]tablestore.Change
		for turn := range changes {
			for n := range batches {
				for i := range 100 {
					m := row((n%partitions+partitions*(i*batches+n)*7)%rows, rows+turn)
					changes[turn][n] = append(changes[turn][n], m.change())
				}
			}
		}
		n := 0
		for b.Loop() {
			if n%100 == 0 {
				of := n / 100 % batches
				table.sink.Applied(int32(of%partitions), changes[n/100/batches%2][of])
			}
			n++
		}
		b.ReportMetric(perRow, "heap-B/row")
	})
}
