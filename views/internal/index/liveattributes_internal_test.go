package index

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/internal/fold"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func setAttributes(t require.TestingT, rows *liveRows, id string, texts map[string]string) {
	values, err := codecs.NewNamedAttributes(texts)
	require.NoError(t, err)
	row := &model.Row{Timeline: []model.StatusTimes{{}}, Attributes: values}
	rows.set(id, row, rows.settings.RowState(row, counting.NewStreamTime()))
}

func TestPropertyNamedFiltersAndGroupsAgreeWithTheRows(t *testing.T) {
	name := rapid.SampledFrom([]string{"courier", "hub", "reason"})
	texts := rapid.MapOf(name, rapid.SampledFrom([]string{"", "x", "y"}))
	allStuck, now := &model.Limits{Status: map[model.Status]time.Duration{0: time.Minute}}, int64(time.Hour)
	testtier.Check(t, func(t *rapid.T) {
		settings, live := counting.DefaultSettings(), map[string]map[string]string{}
		x := New(settings, "", nil)
		x.Build(0).End(true)
		x.Build(1).End(true)
		for range 50 {
			n := rapid.IntRange(0, 11).Draw(t, "delivery")
			id, rows := fmt.Sprint("D-", n), x.partition(int32(n/9)).rows
			if rapid.IntRange(0, 4).Draw(t, "change") == 4 {
				rows.remove(id)
				delete(live, id)
			} else {
				live[id] = texts.Draw(t, "attributes")
				setAttributes(t, rows, id, live[id])
			}

			filter, by := texts.Draw(t, "filter"), name.Draw(t, "by")
			matching, wantGroups, gotGroups := maps.Clone(live), map[string]int32{}, map[string]int32{}
			for name, text := range filter {
				maps.DeleteFunc(matching, func(_ string, has map[string]string) bool { return has[name] != text })
			}
			for _, has := range matching {
				wantGroups[has[by]]++
			}
			locked := x.Lock(2)
			for _, q := range []model.LiveQuery{{}, {Promise: model.NeedsAttention, Order: model.ByPriority, Stuck: allStuck, Now: now}} {
				q.Attributes, q.Limit = filter, 20
				var listed []string
				page := locked.List(&q, nil)
				for _, e := range page.Entries {
					listed = append(listed, string(e.ID))
				}
				require.Equal(t, slices.Sorted(maps.Keys(matching)), listed)
				require.EqualValues(t, len(matching), page.total)
			}
			groups, err := locked.Groups(&model.GroupQuery{Attributes: filter, ByAttribute: by, Limits: allStuck, Now: now}, nil)
			require.NoError(t, err)
			for _, g := range groups.By[0] {
				gotGroups[g.Values[0]] = model.SumStays(g.Stays).Stuck
			}
			require.Equal(t, wantGroups, gotGroups)
		}
	})
}

func TestInventedNamesLeaveNothingBehind(t *testing.T) {
	p := &partitionIndex{rows: newLiveRows(counting.DefaultSettings())}
	for i := range 300 {
		setAttributes(t, p.rows, fmt.Sprint(i), map[string]string{fmt.Sprint("n", i): "x", "van": "7"})
	}
	names := (&Locked{partitions: []*partitionIndex{p}}).AttributeNames()
	require.Len(t, names, 32)
	require.Contains(t, names, "van")
	require.Len(t, p.rows.attributes.slots, 2)

	for i := range 300 {
		p.rows.remove(fmt.Sprint(i))
	}
	require.Zero(t, p.rows.attributes.names.Len())
	require.Zero(t, p.rows.attributes.values.Len())
}

// BenchmarkAttributes measures the memory that three attributes add to a live row, and a filter by one of them.
func BenchmarkAttributes(b *testing.B) {
	const rows = 200_000
	heap := func() float64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	p := &partitionIndex{rows: newLiveRows(counting.DefaultSettings())}
	for i := range rows {
		setAttributes(b, p.rows, fmt.Sprint("D-", i), nil)
	}
	without := heap()
	for i := range rows {
		setAttributes(b, p.rows, fmt.Sprint("D-", i), map[string]string{
			"courier": fmt.Sprint("C-", i%3000), "reason": fmt.Sprint("reason ", i%12), "tracking_number": fmt.Sprintf("1Z%016d", i),
		})
	}
	added, locked := heap()-without, &Locked{settings: p.rows.settings, partitions: []*partitionIndex{p}}
	for b.Loop() {
		locked.List(&model.LiveQuery{Attributes: map[string]string{"courier": "C-7"}, Limit: 50}, nil)
	}
	b.ReportMetric(added/rows, "B/row")
}

// BenchmarkSearch compares a search of a million parcels with the part of it that reads the IDs.
func BenchmarkSearch(b *testing.B) {
	p := &partitionIndex{rows: newLiveRows(counting.DefaultSettings())}
	for i := range 1_000_000 {
		setAttributes(b, p.rows, fmt.Sprintf("D-20261130-%07d", i), map[string]string{
			"courier": fmt.Sprint("C-", i%3000), "tracking_number": fmt.Sprintf("1Z%016d", i*7919),
		})
	}
	var ids, all time.Duration
	for b.Loop() {
		q, began := &model.LiveQuery{Search: "4870 1850", Limit: 50}, time.Now()
		found := Matches{searchTexts(p.rows.texts.snapshot(), fold.NewPattern(q.Search, false), func() bool { return false })}
		ids += time.Since(began)
		page := (&Locked{settings: p.rows.settings, partitions: []*partitionIndex{p}}).List(q, found)
		all += time.Since(began)
		require.Len(b, page.Entries, 1)
	}
	b.ReportMetric(float64(all)/float64(ids), "times-IDs-alone")
}
