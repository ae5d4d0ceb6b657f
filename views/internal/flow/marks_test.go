package flow_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/views/internal/flow"
)

// end is the end of the period, which lasts for eight hours.
const end = 1_800_000_000

// orders are n stays of one store that began some minutes before the end. They took so many minutes, or wait if that is 0.
type orders struct {
	store        string
	n, ago, took int
}

// marksOf returns the mark and the usual minutes of each marked group. Each store is also a service, and has the region of its initial.
func marksOf(by string, where []model.DimensionValue, all ...orders) map[string]string {
	scan := flow.NewScan(2, 2, model.Period{From: (end - 8*3600) * int64(time.Second), To: end * int64(time.Second)})
	for _, o := range all {
		var row model.Row
		row.Dimensions[model.StoreID].Value, row.Dimensions[model.Service].Value, row.Dimensions[model.Region].Value = o.store, o.store, o.store[:1]
		stay := model.FlowStay{Status: 1, Entered: true, Left: true, Since: uint32(end - 60*o.ago), Seconds: int32(60 * o.took)}
		if o.took == 0 {
			stay.Left, stay.AtEnd, stay.Seconds = false, true, model.NotMeasured
		}
		for i := range o.n {
			scan.Partition(i%2).Add(&row, []model.FlowStay{stay}, false)
		}
	}
	marks := map[string]string{}
	_, groups := scan.Groups(where, by)
	for _, g := range groups {
		if step := g.Statuses[1]; step.Mark != model.Unmarked {
			marks[g.Value] = fmt.Sprint(step.Mark, " ", step.Usual/60)
		}
	}
	return marks
}

func TestTheMarkOfAStore(t *testing.T) {
	for name, c := range map[string]struct {
		orders []orders
		want   string
	}{
		"half as long again":                     {[]orders{{"X", 10, 100, 30}}, "slow 20"},
		"a little less":                          {[]orders{{"X", 10, 100, 29}}, ""},
		"nine stays":                             {[]orders{{"X", 9, 100, 90}}, ""},
		"most of all deliveries":                 {[]orders{{"X", 1000, 100, 60}}, "slow 20"},
		"ten wait, and none has left":            {[]orders{{"X", 10, 30, 0}}, "stalled 20"},
		"nine wait":                              {[]orders{{"X", 9, 300, 0}}, ""},
		"ten have only begun to wait":            {[]orders{{"X", 10, 29, 0}}, ""},
		"it worked in the morning":               {[]orders{{"X", 50, 400, 20}, {"X", 10, 390, 0}}, "stalled 20"},
		"it was slow before it stopped":          {[]orders{{"X", 50, 400, 60}, {"X", 10, 390, 0}}, "stalled 20"},
		"it has a queue, and still finishes":     {[]orders{{"X", 10, 100, 90}, {"X", 30, 80, 0}}, "slow 20"},
		"it is idle, and old events were lost":   {[]orders{{"X", 50, 400, 20}, {"X", 30, 3000, 0}}, ""},
		"its orders are scheduled for the night": {[]orders{{"X", 30, -300, 0}}, ""},
	} {
		marks := marksOf("store_id", nil, append(c.orders, orders{"A", 40, 100, 20}, orders{"B", 40, 100, 20})...)
		require.Equal(t, c.want, marks["X"], name)
		delete(marks, "X")
		require.Empty(t, marks, name)
	}
}

func TestAMarkDependsOnAllGroupsOfTheFilter(t *testing.T) {
	all := []orders{{"L1", 900, 100, 60}, {"L2", 900, 100, 60}, {"L3", 900, 100, 60}}
	for i := range 120 {
		all = append(all, orders{fmt.Sprint("S", i), 10, 100, 15})
	}
	require.Equal(t, map[string]string{"L1": "slow 15", "L2": "slow 15", "L3": "slow 15"}, marksOf("store_id", nil, all...))
	require.Equal(t, map[string]string{"L": "slow 15"}, marksOf("region", nil, all...))
	require.Empty(t, marksOf("store_id", []model.DimensionValue{{Dimension: model.Region, Value: "L"}}, all...))
	require.Empty(t, marksOf("service", nil, all...))
}

func TestAMarkNeedsSomethingToCompareWith(t *testing.T) {
	require.Empty(t, marksOf("store_id", nil, orders{"X", 50, 400, 20}, orders{"X", 50, 300, 0}), "the only store")
	require.Empty(t, marksOf("store_id", nil, orders{"A", 9, 400, 20}, orders{"X", 50, 300, 0}), "nine measured stays")
	require.Empty(t, marksOf("store_id", nil, orders{"A", 40, 700, 600}, orders{"X", 50, 3000, 0}), "a step that is longer than the period")
}

func TestASlowStepExceedsTheUsualTimeByAMinute(t *testing.T) {
	for seconds, want := range map[int32]model.FlowMark{69: model.Unmarked, 70: model.Slow} {
		scan := flow.NewScan(1, 2, model.Period{From: (end - 3600) * int64(time.Second), To: end * int64(time.Second)})
		for store, took := range map[string]int32{"A": 10, "B": 10, "X": seconds} {
			var row model.Row
			row.Dimensions[model.StoreID].Value = store
			for range 10 {
				scan.Partition(0).Add(&row, []model.FlowStay{{Status: 1, Entered: true, Left: true, Since: end - 600, Seconds: took}}, false)
			}
		}

		_, groups := scan.Groups(nil, "store_id")

		marks := map[string]model.FlowMark{}
		for i := range groups {
			marks[groups[i].Value] = groups[i].Mark()
		}
		require.Equal(t, map[string]model.FlowMark{"A": model.Unmarked, "B": model.Unmarked, "X": want}, marks, seconds)
	}
}
