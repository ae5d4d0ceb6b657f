package views_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestPropertyGroupsEqualAScanOfTheTable(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		m := newMarket(3)
		indexed(m.deliveries)
		for range rapid.IntRange(0, 60).Draw(t, "epochs") {
			m.epoch(t)()
		}
		q := model.GroupQuery{
			By: [][]model.Dimension{{model.Region}, {model.Region, model.Service}}, Where: anyQuery(t).Where, Durations: true,
			Now: epoch + rapid.SampledFrom([]int64{5, 2 * minute, 31 * hour}).Draw(t, "now"),
			Limits: &model.Limits{
				Status: map[model.Status]time.Duration{1: 2, 2: time.Hour, 3: time.Minute},
				Where:  []model.ValueLimit{{Status: 2, Dimension: model.Region, Value: "a", After: 1}, {Status: 3, Dimension: model.Region, Value: "b"}},
			},
		}
		if rapid.Bool().Draw(t, "select") {
			q.Select = func(_ model.Dimension, value string) bool { return value == "a" }
		}
		ages, stuck := map[string][]int32{}, map[string]int32{}
		for _, row := range m.live(&model.LiveQuery{}) {
			if !row.wants(&model.LiveQuery{Where: q.Where}) {
				continue
			}
			for by, values := range [][2]string{{}, {row.region}, {row.region, row.service}} {
				if by == 1 && q.Select != nil && row.region != "a" {
					values = [2]string{"others"}
				}
				cell := fmt.Sprintf("%d %q %d", by, values, row.status)
				ages[cell] = append(ages[cell], int32(max(0, q.Now-row.since)/1e9))
				if row.wants(&model.LiveQuery{Stuck: q.Limits, Now: q.Now}) {
					stuck[cell]++
				}
			}
		}
		want, got := map[string]model.Stays{}, map[string]model.Stays{}
		for cell, all := range ages {
			slices.Sort(all)
			rank := func(share float64) int32 { return all[int(math.Ceil(share*float64(len(all))))-1] }
			want[cell] = model.Stays{Live: int32(len(all)), Stuck: stuck[cell], Median: rank(0.5), P90: rank(0.9)}
		}
		found, ready := m.deliveries.Groups(context.Background(), &q)
		require.True(t, ready)
		require.Equal(t, m.next, found.At.Next)
		for by, groups := range append([][]model.LiveGroup{{{Stays: found.All}}}, found.By...) {
			for _, g := range groups {
				if g.Others {
					g.Values[0] += "others"
				}
				for status, s := range g.Stays {
					if s != (model.Stays{}) {
						got[fmt.Sprintf("%d %q %d", by, g.Values, status)] = s
					}
				}
			}
		}
		require.Equal(t, want, got)

		q.Compact = true
		compact, _ := m.deliveries.Groups(context.Background(), &q)
		require.Len(t, compact.Lists, len(found.By))
		var reused model.LiveGroup
		for by, list := range compact.Lists {
			require.Equal(t, len(found.By[by]), list.Len())
			for i := range list.Len() {
				list.Read(i, &reused)
				require.Contains(t, found.By[by], reused)
			}
		}
	})
}
