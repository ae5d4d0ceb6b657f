package views_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/views/internal/index"
)

// ruledStatuses is the number of statuses that a ruledMarket uses.
const ruledStatuses = 3

// ruledMarket is a market whose deliveries and rules change at random. Times are whole hours, so that many tie.
type ruledMarket struct {
	*market

	random *rand.Rand
	limits model.Limits
	now    int64
}

// The index keeps the class of each group between queries. So groups come and go under the same rules, and each kind of
// rule changes alone.
func TestPropertyListsGaugesAndNotificationsEqualAPlainEvaluationOfRandomRules(t *testing.T) {
	t.Parallel()
	for seed := range testtier.Seeds(t, 40) {
		m := &ruledMarket{market: newMarket(2), random: rand.New(rand.NewPCG(seed, 0)), now: epoch + 100*hour}
		indexed(m.deliveries)
		for range 16 {
			m.changeDeliveries()
			m.changeRule()
			m.checkNotifications(t)
			for _, where := range [][]model.DimensionValue{nil, {m.scope()}} {
				m.checkGauges(t, where)
				for _, order := range []model.ListOrder{model.ByExcess, model.ByRecency, model.ByPriority} {
					m.checkList(t, where, order)
				}
			}
		}
	}
}

// value returns one of some values that differ only in case, or only seem to.
func (m *ruledMarket) value() string {
	values := []string{"", "a", "A", "b", "σ", "ς", "i", "İ"}
	return values[m.random.IntN(len(values))]
}

func (m *ruledMarket) scope() model.DimensionValue {
	return model.DimensionValue{Dimension: m.settings.Dimensions[m.random.IntN(2)], Value: m.value()}
}

func (m *ruledMarket) changeDeliveries() {
	for range 30 {
		n := m.random.IntN(80)
		row := modelled{
			id: fmt.Sprint("D-", n), partition: int32(n % 2), region: m.value(), service: m.value(),
			status: model.Status(m.random.IntN(ruledStatuses)), since: epoch + m.random.Int64N(100)*hour,
			source: model.SourceMark(m.random.IntN(4) * 20_000),
		}
		if m.random.IntN(2) == 0 {
			row.promise = m.now + (m.random.Int64N(60)-10)*hour
		}
		m.all[row.id] = row
		m.next[row.partition]++
		m.table.write(row.partition, row.change(), checkpointRowOf(m.settings, topicA, m.next[row.partition], epoch))
	}
}

func (m *ruledMarket) thresholds() *model.Limits {
	after := func() time.Duration { return time.Duration(m.random.IntN(5)) * 10 * time.Hour }
	limits := &model.Limits{Status: map[model.Status]time.Duration{0: after(), 1: after()}}
	for range m.random.IntN(8) {
		scope, status := m.scope(), model.Status(m.random.IntN(ruledStatuses))
		rule := model.ValueLimit{Status: status, Dimension: scope.Dimension, Value: scope.Value, After: after()}
		limits.Where = append(limits.Where, rule)
	}
	return limits
}

func (m *ruledMarket) calendar() *model.Calendar {
	holiday := time.Unix(0, epoch+m.random.Int64N(100)*hour).Truncate(24 * time.Hour)
	return model.NewCalendar(time.UTC, func(date time.Time) bool { return !date.Equal(holiday) })
}

func (m *ruledMarket) changeRule() {
	switch m.random.IntN(9) {
	case 0:
		m.limits.Status = m.thresholds().Status
	case 1:
		m.limits.Where = m.thresholds().Where
	case 2:
		m.limits.Silence = m.thresholds()
	case 3:
		m.limits.Silence = nil
	case 4:
		m.limits.AtRisk = m.thresholds()
	case 5:
		m.limits.Calendars = []model.ValueCalendar{{Calendar: m.calendar()}, {Where: new(m.scope()), Calendar: m.calendar()}}
	case 6:
		m.limits.Calendars = slices.Clone(m.limits.Calendars)
		for i := range m.limits.Calendars {
			m.limits.Calendars[i].Calendar = m.calendar()
		}
	}
}

// evaluate applies the rules to one delivery, as the response for a single delivery does.
func (m *ruledMarket) evaluate(row modelled) (stuckAt int64, promise model.Punctuality) {
	d := model.Delivery{Status: row.status}
	d.PromisedBy, d.Arrival.Returning = row.promise, builtin.Return(row.status)
	d.Dimensions[model.Region], d.Dimensions[model.Service] = row.region, row.service
	return m.limits.StuckAt(row.status, &d.Dimensions, row.since, row.since), m.limits.Punctuality(&d, m.now)
}

func (m *ruledMarket) checkNotifications(t *testing.T) {
	t.Helper()
	want, got := map[string]string{}, map[string]string{}
	clock := func(source model.SourceMark, status model.Status) int64 {
		return m.now - int64(source)/20_000*int64(status)*7*hour
	}
	for id, row := range m.all {
		then := *m
		then.now = clock(row.source, row.status)
		if stuckAt, promise := then.evaluate(row); stuckAt < then.now || promise != model.NotJudged {
			want[id] = fmt.Sprint(stuckAt < then.now, promise)
		}
	}
	found := func(id []byte, _ model.Status, stuck bool, promise model.Punctuality) {
		got[string(id)] = fmt.Sprint(stuck, promise)
	}
	require.True(t, m.deliveries.Attention(t.Context(), new(m.limits), clock, found))
	require.Equal(t, want, got)
}

func (m *ruledMarket) checkGauges(t *testing.T, where []model.DimensionValue) {
	t.Helper()
	var stuck, atRisk [ruledStatuses]int32
	for _, row := range m.all {
		if !row.wants(&model.LiveQuery{Where: where}) {
			continue
		}
		stuckAt, promise := m.evaluate(row)
		if stuckAt < m.now {
			stuck[row.status]++
		}
		if promise == model.AtRisk {
			atRisk[row.status]++
		}
	}
	q := &model.GroupQuery{Where: where, Limits: new(m.limits), Now: m.now, Promises: true}
	groups, ready := m.deliveries.Groups(t.Context(), q)
	require.True(t, ready)
	for status := range ruledStatuses {
		require.Equal(t, stuck[status], groups.All[status].Stuck)
		require.Equal(t, atRisk[status], groups.Promises[status].AtRisk)
	}
}

// sortKeys returns the deliveries of a list, each with its sort key.
func (m *ruledMarket) sortKeys(where []model.DimensionValue, order model.ListOrder) map[string]int64 {
	keys := map[string]int64{}
	for id, row := range m.all {
		switch stuckAt, promise := m.evaluate(row); {
		case !row.wants(&model.LiveQuery{Where: where}):
		case order == model.ByPriority && promise != model.NotJudged:
			keys[id] = index.AttentionKey(order, stuckAt < m.now, promise, row.promise, m.now)
		case stuckAt >= m.now:
		case order == model.ByPriority:
			keys[id] = index.AttentionKey(order, true, promise, stuckAt, m.now)
		case order == model.ByExcess:
			keys[id] = stuckAt
		default:
			keys[id] = -stuckAt
		}
	}
	return keys
}

func (m *ruledMarket) checkList(t *testing.T, where []model.DimensionValue, order model.ListOrder) {
	t.Helper()
	keys := m.sortKeys(where, order)
	want := slices.SortedFunc(maps.Keys(keys), func(a, b string) int {
		return cmp.Or(cmp.Compare(keys[a], keys[b]), cmp.Compare(a, b))
	})
	q := &model.LiveQuery{Where: where, Order: order, Stuck: new(m.limits), Now: m.now, Limit: 1 + m.random.IntN(9)}
	if order == model.ByPriority {
		q.Promise, q.Margins = model.NeedsAttention, m.limits.AtRisk
	}
	var got []string
	for more := true; more; more = q.After != nil {
		page, ready := m.deliveries.List(t.Context(), q)
		require.True(t, ready)
		if q.After == nil {
			require.EqualValues(t, len(want), page.Total)
		}
		for _, d := range page.Deliveries {
			got = append(got, d.ID)
		}
		q.After = page.Next
	}
	require.Equal(t, want, got, "order %d in %v", order, where)
}
