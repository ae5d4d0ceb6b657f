package views_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/views"
)

// modelled is a live delivery in the naive model.
type modelled struct {
	id, region, service, order string
	partition                  int32
	status                     model.Status
	source                     model.SourceMark
	since, promise             int64        // promise is 0 if there is none
	start                      int64        // of a scheduled order; 0 if it is none
	attributes                 []attr.Value // an empty text is a cleared attribute
}

var builtin = model.BuiltinLifecycle()

func (m modelled) change() tablestore.Change {
	row := model.Row{
		Latest:   model.OrderKey{OccurredAt: m.since, Status: m.status},
		Timeline: []model.StatusTimes{{Status: m.status, First: m.since, Last: m.since}},
		Source:   m.source,
	}
	row.Dimensions[model.Region].Value, row.Dimensions[model.Service].Value = m.region, m.service
	row.Dimensions[model.OrderID].Value = m.order
	row.Attributes = attr.Values("").With(attr.Of(m.attributes...), attr.Stamp{At: m.since})
	if m.promise != 0 || m.start != 0 {
		row.Schedule = model.Schedule{{PromisedBy: m.promise, StartsAt: m.start, OccurredAt: m.since, Status: m.status}}
	}
	return tablestore.Change{Key: m.id, Value: stored.AppendRow(builtin, nil, &row)}
}

// snoozed reports whether a list puts the delivery after all others.
func (m modelled) snoozed(q *model.LiveQuery) int {
	if t, ok := q.Claims[m.id]; ok && q.SnoozedLast && q.Order != model.ByID && t.Until != model.None && t.Holds(m.status, m.since) {
		return 1
	}
	return 0
}

func (m modelled) threshold(limits *model.Limits) int64 {
	return int64(limits.Of(m.status, &[model.NumDimensions]string{model.Region: m.region}))
}

func (m modelled) stuck(q *model.LiveQuery) bool {
	return m.threshold(q.Stuck) != 0 && m.since+m.threshold(q.Stuck) < q.Now
}

// awaited reports whether the delivery has a promise that it can still miss.
func (m modelled) awaited() bool { return m.promise != 0 && builtin.Name(m.status) != "RETURNING" }

func (m modelled) overdue(q *model.LiveQuery) bool { return m.awaited() && m.promise < q.Now }

func (m modelled) atRisk(q *model.LiveQuery) bool {
	return m.awaited() && m.promise >= q.Now && m.threshold(q.Margins) != 0 && m.promise-q.Now <= m.threshold(q.Margins)
}

// sortKey is what a list is ordered by.
func (m modelled) sortKey(q *model.LiveQuery) []int64 {
	switch urgency := q.Order == model.ByUrgency || q.Order == model.ByPriority; {
	case q.Order == model.BySince:
		return []int64{m.since}
	case q.Order == model.ByExcess:
		return []int64{m.since + m.threshold(q.Stuck)}
	case urgency && m.atRisk(q) && m.stuck(q):
		return []int64{0, m.promise}
	case q.Order == model.ByPriority && m.atRisk(q):
		return []int64{4, m.promise}
	case urgency && m.atRisk(q):
		return []int64{1, m.promise}
	case urgency && m.overdue(q):
		return []int64{2, -m.promise}
	case urgency:
		return []int64{3, -m.since - m.threshold(q.Stuck)}
	}
	return nil
}

// wants reports whether the delivery matches a query, apart from its status filter.
func (m modelled) wants(q *model.LiveQuery) bool {
	for _, w := range q.Where {
		if w.Dimension == model.Region && w.Value != m.region || w.Dimension == model.Service && w.Value != m.service {
			return false
		}
	}
	if q.ClaimedBy != nil {
		if t, claimed := q.Claims[m.id]; *q.ClaimedBy != "" && (!claimed || t.By != *q.ClaimedBy || !t.Holds(m.status, m.since)) ||
			*q.ClaimedBy == "" && claimed && t.Holds(m.status, m.since) {
			return false
		}
	}
	if q.IDs != nil && !q.IDs[m.id] {
		return false
	}
	if q.Promise == model.NeedsAttention {
		if !m.stuck(q) && !m.overdue(q) && !m.atRisk(q) {
			return false
		}
	} else if q.Stuck != nil && !m.stuck(q) || q.Promise == model.Overdue && !m.overdue(q) || q.Promise == model.AtRisk && !m.atRisk(q) {
		return false
	}
	return (q.OrderID == "" || q.OrderID == m.order) && (q.Before == 0 || m.since < q.Before) && (q.Search == "" || m.foundBy(q.Search, q.SearchWhole))
}

func (m modelled) foundBy(search string, whole bool) bool {
	spoken := func(text string) string { return strings.NewReplacer(" ", "", "-", "").Replace(strings.ToLower(text)) }
	search = spoken(search)
	inID := func(id string) bool { return spoken(id) == search || !whole && strings.Contains(spoken(id), search) }
	inValue := func(v attr.Value) bool {
		return spoken(v.Text) == search || !whole && len([]rune(search)) >= 4 && strings.HasSuffix(spoken(v.Text), search)
	}
	return search != "" && (inID(m.id) || inID(m.order) || slices.ContainsFunc(m.attributes, inValue))
}

// anyQuery draws a list query.
func anyQuery(t *rapid.T) *model.LiveQuery {
	q := &model.LiveQuery{
		Order: model.ListOrder(rapid.IntRange(0, 1).Draw(t, "order")), Limit: rapid.IntRange(1, 9).Draw(t, "limit"),
	}
	with := func(what string) bool { return rapid.IntRange(0, 2).Draw(t, "with "+what) == 0 }
	if with("a time") {
		q.Before = epoch + int64(rapid.IntRange(0, 10).Draw(t, "before"))
	}
	if with("an order") {
		q.OrderID = rapid.SampledFrom(someOrders).Draw(t, "order")
	}
	if with("a region") {
		q.Where = append(q.Where, model.DimensionValue{Dimension: model.Region, Value: rapid.SampledFrom(append(someRegions, "nowhere")).Draw(t, "region")})
	}
	if with("a service") {
		q.Where = append(q.Where, model.DimensionValue{Dimension: model.Service, Value: rapid.SampledFrom(someServices).Draw(t, "service")})
	}
	if with("a status") {
		status := model.Status(rapid.IntRange(0, 6).Draw(t, "status"))
		q.Status = &status
	}
	if with("a search") {
		q.Search = rapid.SampledFrom([]string{"d", "D-1", "-1", "o-2", "2배", "É", "é", "x", "d 1", "o2", "-", "X", " x-"}).Draw(t, "search")
		q.SearchWhole = rapid.Bool().Draw(t, "whole")
	}
	if with("IDs") {
		q.IDs = rapid.MapOf(rapid.SampledFrom(someIDs), rapid.Bool()).Draw(t, "IDs")
	}
	if with("claims") {
		by := rapid.SampledFrom([]string{"", "kim", "park"}).Draw(t, "claimed by")
		q.ClaimedBy, q.Claims = &by, map[string]model.Claim{"D-99": {By: "kim"}}
		for range rapid.IntRange(0, 6).Draw(t, "claimed") {
			q.Claims[rapid.SampledFrom(someIDs).Draw(t, "this")] = model.Claim{
				By: rapid.SampledFrom([]string{"kim", "park"}).Draw(t, "by"), Since: epoch + int64(rapid.IntRange(0, 9).Draw(t, "then")),
				Status: model.Status(rapid.IntRange(0, 6).Draw(t, "in")),
			}
		}
	}
	if with("snoozes") {
		q.SnoozedLast, q.Claims = true, map[string]model.Claim{}
		for _, id := range someIDs {
			q.Claims[id] = model.Claim{
				By: "kim", Since: epoch + 31*hour, Status: model.Status(rapid.IntRange(1, 3).Draw(t, "in")),
				Until: rapid.SampledFrom([]int64{epoch, epoch, model.None}).Draw(t, "until"),
			}
		}
	}
	if with("thresholds") {
		q.Now = epoch + int64(rapid.IntRange(0, 20).Draw(t, "now"))
		threshold := func(what string) time.Duration { return time.Duration(rapid.IntRange(0, 9).Draw(t, what)) }
		q.Stuck = &model.Limits{
			Status: map[model.Status]time.Duration{1: threshold("threshold of 1"), 2: threshold("threshold of 2"), 3: threshold("threshold of 3")},
			Where:  []model.ValueLimit{{Status: 2, Dimension: model.Region, Value: "a", After: threshold("threshold of 2 in a")}},
		}
		q.Order = model.ListOrder(rapid.IntRange(0, 2).Draw(t, "order then"))
	}
	return q
}

var (
	someRegions  = []string{"", "a", "b", "ab"}
	someServices = []string{"", "a"}
	someOrders   = []string{"", "O-1", "O-2"}
	someIDs      = []string{"D-1", "D-10", "d-1x", "D-2배달", "D-é", "D-3", "D-4", "D-5", "E", "x", "X"}

	someAttributes = rapid.MapOf(rapid.SampledFrom([]string{"courier", "hub"}), rapid.SampledFrom([]string{"", "x", "y"}))
)

// market is a table of a few deliveries with similar IDs, its view, and the naive model of it.
type market struct {
	settings   *counting.Settings
	table      *fakeTable
	deliveries *views.Deliveries

	all        map[string]modelled // rows with a live status, by partition and ID
	next       []int64
	streamTime []int64
}

func newMarket(partitions int) *market {
	m := &market{
		settings: settings(), table: newFakeTable(partitions),
		all: map[string]modelled{}, next: make([]int64, partitions), streamTime: slices.Repeat([]int64{epoch}, partitions),
	}
	m.settings.Dimensions = []model.Dimension{model.Region, model.Service}
	m.table.recovered.Store(true)
	m.deliveries = views.NewDeliveries(views.DeliveriesConfig{Settings: m.settings, Logger: quiet()}, m.table)
	for p := range m.next {
		m.table.write(int32(p), checkpointRowOf(m.settings, topicA, 0, epoch))
	}
	return m
}

// epoch draws a batch of some events, and returns what writes it.
func (m *market) epoch(t *rapid.T) (write func()) {
	p := rapid.IntRange(0, len(m.next)-1).Draw(t, "partition")
	events := make([]modelled, rapid.IntRange(0, 4).Draw(t, "events"))
	tombstoned := map[int]bool{}
	for i := range events {
		events[i] = modelled{
			id:      rapid.SampledFrom(someIDs).Draw(t, "id"), // the same ID in several partitions too
			region:  rapid.SampledFrom(someRegions).Draw(t, "region"),
			service: rapid.SampledFrom(someServices).Draw(t, "service"), order: rapid.SampledFrom(someOrders).Draw(t, "order"),
			partition: int32(p), status: model.Status(rapid.IntRange(0, 8).Draw(t, "status")), // one of them terminal
			since: epoch + rapid.SampledFrom([]int64{0, 0, minute, 30 * hour}).Draw(t, "long") + int64(rapid.IntRange(0, 9).Draw(t, "since")),
		}
		if rapid.Bool().Draw(t, "promised") {
			events[i].promise = epoch + int64(rapid.IntRange(0, 25).Draw(t, "promise"))
		}
		texts := someAttributes.Draw(t, "attributes")
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			events[i].attributes = append(events[i].attributes, attr.Value{Name: name, Text: texts[name]})
		}
		tombstoned[i] = rapid.IntRange(0, 5).Draw(t, "deleted") == 0
	}
	later := rapid.SampledFrom([]int64{0, 0, 0, 0, 0, 0, 1, hour, 168 * hour}).Draw(t, "later")
	return func() {
		var rows []tablestore.Change
		for i, e := range events {
			key := fmt.Sprint(p, e.id)
			delete(m.all, key)
			if tombstoned[i] {
				rows = append(rows, tombstone(e.id))
				continue
			}
			if !m.settings.Lifecycle.Terminal(e.status) {
				m.all[key] = e
			}
			rows = append(rows, e.change())
		}
		m.streamTime[p] += later
		m.next[p]++
		m.table.write(int32(p), append(rows, checkpointRowOf(m.settings, topicA, m.next[p], m.streamTime[p]))...)
	}
}

// live returns the deliveries that are not abandoned at the stream time, in the order of q.
func (m *market) live(q *model.LiveQuery) []modelled {
	var out []modelled
	for _, row := range m.all {
		if row.since+168*hour >= m.streamTime[row.partition] {
			out = append(out, row)
		}
	}
	slices.SortFunc(out, func(a, b modelled) int {
		return cmp.Or(cmp.Compare(a.snoozed(q), b.snoozed(q)), slices.Compare(a.sortKey(q), b.sortKey(q)), strings.Compare(a.id, b.id), cmp.Compare(a.partition, b.partition))
	})
	return out
}

// check compares all pages of a list with the model.
func (m *market) check(t *rapid.T, q *model.LiveQuery) {
	lifecycle := m.settings.Lifecycle
	var want []string
	counts := make([]int64, lifecycle.Len())
	for _, row := range m.live(q) {
		if !row.wants(q) {
			continue
		}
		if counts[row.status]++; q.Status == nil || *q.Status == row.status {
			want = append(want, fmt.Sprint(row.id, lifecycle.Name(row.status), row.region, row.order, row.since))
		}
	}
	var got []string
	for {
		page, ready := m.deliveries.List(context.Background(), q)
		require.True(t, ready)
		if q.After == nil {
			require.EqualValues(t, len(want), page.Total)
			require.Equal(t, counts, page.Counts)
		}
		require.Equal(t, model.Position{TopicID: topicA, Next: m.next}, page.At.Position)
		for _, d := range page.Deliveries {
			got = append(got, fmt.Sprint(d.ID, lifecycle.Name(d.Status), d.Dimensions[model.Region], d.Dimensions[model.OrderID], d.Since))
		}
		if q.After = page.Next; q.After == nil {
			break
		}
		require.Len(t, page.Deliveries, q.Limit)
	}
	require.Equal(t, want, got)
}

// For any query at any time, the pages together equal a filter over all live rows, in order, and every
// total is their number.
func TestPropertyListsEqualAScanOfTheTable(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		m := newMarket(3)
		indexed(m.deliveries)
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			if rapid.IntRange(0, 5).Draw(t, "ask") == 0 {
				m.check(t, anyQuery(t))
			} else {
				m.epoch(t)()
			}
		}
		m.check(t, anyQuery(t))
	})
}

// The same holds for the deliveries that need attention, with any other filter.
func TestPropertyAttentionListsEachDeliveryOnceByUrgency(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		m := newMarket(3)
		indexed(m.deliveries)
		for range rapid.IntRange(5, 40).Draw(t, "epochs") {
			m.epoch(t)()
		}
		limits := func(what string) *model.Limits {
			after := func() time.Duration { return time.Duration(rapid.IntRange(0, 9).Draw(t, what)) }
			l := &model.Limits{Status: map[model.Status]time.Duration{}, Where: []model.ValueLimit{{Status: 2, Dimension: model.Region, Value: "a", After: after()}}}
			for status := range model.Status(7) {
				l.Status[status] = after()
			}
			return l
		}
		// Several filters together match few deliveries, so the list is also checked without any.
		for _, q := range []*model.LiveQuery{{Limit: rapid.IntRange(1, 4).Draw(t, "limit")}, anyQuery(t), anyQuery(t)} {
			q.Stuck, q.Margins = limits("threshold"), limits("margin")
			q.Now = epoch + rapid.SampledFrom([]int64{0, 0, minute}).Draw(t, "later") + int64(rapid.IntRange(0, 20).Draw(t, "now"))
			q.Promise = rapid.SampledFrom([]model.Punctuality{model.NeedsAttention, model.NeedsAttention, model.NeedsAttention, model.NotJudged, model.Overdue, model.AtRisk}).Draw(t, "part")
			q.Order = rapid.SampledFrom([]model.ListOrder{
				model.ByUrgency, model.ByUrgency, model.ByPriority, model.ByPriority, model.ByID, model.BySince,
			}).Draw(t, "order")
			m.check(t, q)
		}
	})
}

// Neither the time of a build nor the batches during it affect the result.
func TestPropertyListsDoNotDependOnWhenTheIndexIsBuilt(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		m := newMarket(1) // several are indexed at once, which no seed would repeat
		index := func() {
			meanwhile := make([]func(), rapid.IntRange(0, 4).Draw(t, "epochs meanwhile"))
			for i := range meanwhile {
				meanwhile[i] = m.epoch(t)
			}
			m.table.reading = func() {
				if len(meanwhile) > 0 {
					meanwhile[0]()
					meanwhile = meanwhile[1:]
				}
			}
			indexed(m.deliveries)
		}
		ready := false
		for range rapid.IntRange(0, 30).Draw(t, "steps") {
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				m.table.sink.Reset(0)
				m.table.write(0, checkpointRowOf(m.settings, topicA, m.next[0], m.streamTime[0])) // as a state store does after a reset
				ready = false
			case 1:
				index()
				ready = true
			case 2:
				if q := anyQuery(t); ready {
					m.check(t, q)
				} else {
					_, listed := m.deliveries.List(context.Background(), q)
					require.False(t, listed)
				}
			default:
				m.epoch(t)()
			}
		}
		index()
		m.check(t, anyQuery(t))
	})
}

// A tracking number is often an attribute and a part of the ID too.
func TestASearchListsADeliveryOnceHoweverOftenItMatches(t *testing.T) {
	t.Parallel()
	m := newMarket(1)
	tracked := []attr.Value{{Name: "barcode", Text: "ab 12"}, {Name: "tracking_number", Text: "AB-12"}}
	var rows []tablestore.Change
	for id, attributes := range map[string][]attr.Value{"D-AB12": tracked, "D-AB123": nil, "D-1": tracked, "D-2": nil} {
		rows = append(rows, modelled{id: id, status: status(t, "CREATED"), since: epoch, attributes: attributes}.change())
	}
	for i := range 1000 { // among so many, the list visits only the rows that the search has found
		rows = append(rows, modelled{id: fmt.Sprint("E-", i), status: status(t, "CREATED"), since: epoch}.change())
	}
	m.table.write(0, append(rows, checkpointRowOf(m.settings, topicA, 1, epoch))...)

	page, ready := indexed(m.deliveries).List(t.Context(), &model.LiveQuery{Search: "ab12", Limit: 9})

	require.True(t, ready)
	var listed []string
	for _, d := range page.Deliveries {
		listed = append(listed, d.ID)
	}
	require.Equal(t, []string{"D-1", "D-AB12", "D-AB123"}, listed)
	require.EqualValues(t, 3, page.Total)
}

func TestASearchFindsAnAttributeByItsLastCharacters(t *testing.T) {
	t.Parallel()
	m := newMarket(1)
	var rows []tablestore.Change
	for i := range 1000 {
		tracked := []attr.Value{{Name: "tracking_number", Text: fmt.Sprintf("1Z-%d-%03d", i%2, i/2)}}
		rows = append(rows, modelled{id: fmt.Sprint("E", i), status: status(t, "CREATED"), since: epoch, attributes: tracked}.change())
	}
	m.table.write(0, append(rows, checkpointRowOf(m.settings, topicA, 1, epoch))...)
	for _, c := range []struct {
		search string
		whole  bool
		want   int64
	}{{"1 499", false, 1}, {"z1499", false, 1}, {"1499", true, 0}, {"1z1499", true, 1}, {"1z14", false, 0}, {"099", false, 0}, {"e99", true, 1}, {"e99", false, 11}} {
		page, _ := indexed(m.deliveries).List(t.Context(), &model.LiveQuery{Search: c.search, SearchWhole: c.whole, Limit: 20})

		require.Equal(t, c.want, page.Total, "%+v", c)
	}
}

func TestListOmitsDeliveriesAbandonedByStreamTime(t *testing.T) {
	table := newFakeTable(2)
	deliveries := newDeliveries(table)
	_, ready := deliveries.List(t.Context(), &model.LiveQuery{Limit: 1})
	require.False(t, ready, "not recovered")
	table.recovered.Store(true)
	table.write(0, rowIn(t, "a", "CREATED", epoch), checkpointRow(topicA, 1, epoch))
	_, ready = deliveries.List(t.Context(), &model.LiveQuery{Limit: 1})
	require.False(t, ready, "partition 1 was never processed")
	table.write(1, rowIn(t, "b", "CREATED", epoch), checkpointRow(topicA, 1, epoch+168*hour+1))
	page, ready := deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
	require.True(t, ready)
	require.EqualValues(t, 1, page.Total)
	require.Equal(t, "a", page.Deliveries[0].ID)
	require.Equal(t, model.Reflected{Position: model.Position{TopicID: topicA, Next: []int64{1, 1}}, EventTime: epoch + 168*hour + 1}, page.At)
}

// While the input is being recreated, no result mixes rows of both topics.
func TestNoResultMixesTwoTopicIDs(t *testing.T) {
	table := newFakeTable(2)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	first, second := idIn(0, 2), idIn(1, 2)
	requireReady := func(want bool, message string) {
		t.Helper()
		_, listed := deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
		_, positioned := deliveries.Position()
		_, _, found, searched := deliveries.Get("D-unknown")
		require.False(t, found)
		_, _, _, reserved := deliveries.Get(model.CheckpointRowKey)
		require.Equal(t, []bool{want, want, want, want}, []bool{listed, positioned, searched, reserved}, message)
	}
	table.write(0, rowIn(t, first, "CREATED", epoch), checkpointRow(topicA, 500, epoch))
	table.write(1, rowIn(t, second, "CREATED", epoch), checkpointRow(topicA, 500, epoch))
	requireReady(true, "one input")
	table.write(0, checkpointRow(topicB, 1, epoch))
	requireReady(false, "partition 1 is of the previous topic")
	for id, want := range map[string]model.Position{
		first: {TopicID: topicB, Next: []int64{1, -1}}, second: {TopicID: topicA, Next: []int64{-1, 500}},
	} {
		_, at, found, ready := deliveries.Get(id)
		require.True(t, found && ready, id)
		require.Equal(t, want, at.Position)
	}
	table.write(1, checkpointRow(topicB, 70, epoch))
	requireReady(true, "one input again")
}

// The index receives a batch before the store publishes it. Rows must not be older than the position.
func TestListWaitsUntilTheStoreReachesTheIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(1)
		table.recovered.Store(true)
		deliveries := newDeliveries(table)
		table.write(0, rowIn(t, "a", "CREATED", epoch), checkpointRow(topicA, 1, epoch))
		table.hold = make(chan struct{})
		assigned, picked := rowIn(t, "a", "ASSIGNED", epoch+1), rowIn(t, "a", "PICKED_UP", epoch+2)
		go table.write(0, assigned, checkpointRow(topicA, 2, epoch))
		synctest.Wait()
		time.AfterFunc(500*time.Millisecond, func() { table.hold <- struct{}{} })
		page, ready := deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
		require.True(t, ready)
		require.Equal(t, []int64{2}, page.At.Next)
		require.Equal(t, status(t, "ASSIGNED"), page.Deliveries[0].Status)

		// If the store never publishes the batch, the list times out.
		go table.write(0, picked, checkpointRow(topicA, 3, epoch))
		synctest.Wait()
		_, ready = deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
		require.False(t, ready)
		table.hold <- struct{}{}
	})
}

func TestTotalsAreTheStuckDeliveries(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	table.write(0, rowIn(t, "a", "CREATED", epoch), rowIn(t, "b", "CREATED", epoch+1), rowIn(t, "c", "CREATED", epoch+2), checkpointRow(topicA, 3, epoch))
	created := status(t, "CREATED")
	for offset, want := range []int64{0, 1, 2, 3} {
		now := time.Unix(0, epoch+int64(offset)).Add(time.Minute)
		stuck, _ := deliveries.Stuck(now, &model.Limits{Status: map[model.Status]time.Duration{created: time.Minute}})
		page, _ := deliveries.List(t.Context(), &model.LiveQuery{
			Status: &created, Order: model.BySince, Before: now.Add(-time.Minute).UnixNano(), Limit: 1,
		})
		require.Equal(t, want, page.Total)
		require.Equal(t, want, stuck[created])
	}
}

// Batches change both partitions while lists are read. Each list is of one position.
func TestListsAreOfOnePositionWhileTheTableMoves(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	table := newFakeTable(2)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	write := func(p int32, n int64) {
		rows := make([]tablestore.Change, 0, 6)
		for i := range 5 {
			rows = append(rows, modelled{id: fmt.Sprint("D-", p, i), since: epoch + n, region: "a"}.change())
		}
		table.write(p, append(rows, checkpointRow(topicA, n, epoch))...)
	}
	write(0, 0)
	write(1, 0)
	stop := make(chan struct{})
	var writers, readers sync.WaitGroup
	for p := range int32(2) {
		writers.Go(func() {
			for n := int64(1); ; n++ {
				select {
				case <-stop:
					return
				default:
					write(p, n)
				}
			}
		})
	}
	for range 4 {
		readers.Go(func() {
			for range 200 {
				page, ready := deliveries.List(context.Background(), &model.LiveQuery{
					Where: []model.DimensionValue{{Dimension: model.Region, Value: "a"}}, Limit: 10,
				})
				if !ready || page.Total != 10 || len(page.Deliveries) != 10 {
					t.Errorf("ready %v, %d of %d", ready, len(page.Deliveries), page.Total)
					return
				}
				for i, d := range page.Deliveries {
					if d.Since != epoch+page.At.Next[i/5] {
						t.Errorf("%s is of %d, the list of %v", d.ID, d.Since-epoch, page.At.Next)
						return
					}
				}
			}
		})
	}
	readers.Wait()
	close(stop)
	writers.Wait()
}

func TestAThresholdForOneRegionAppliesOnlyToIt(t *testing.T) {
	t.Parallel()
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	created, assigned := status(t, "CREATED"), status(t, "ASSIGNED")
	table.write(0,
		modelled{id: "a", region: "jeju", status: created, since: epoch}.change(),
		modelled{id: "b", region: "jeju", status: created, since: epoch + 40*minute}.change(),
		modelled{id: "c", region: "seoul", status: created, since: epoch}.change(),
		modelled{id: "d", region: "seoul", status: created, since: epoch + 40*minute}.change(),
		modelled{id: "e", region: "jeju", status: assigned, since: epoch}.change(),
		checkpointRow(topicA, 5, epoch))
	thresholds := &model.Limits{
		Status: map[model.Status]time.Duration{created: 30 * time.Minute},
		Where:  []model.ValueLimit{{Status: created, Dimension: model.Region, Value: "jeju", After: 2 * time.Hour}},
	}
	require.Equal(t, map[string]int64{"CREATED": 1}, stuckBeyond(t, deliveries, time.Hour, thresholds), "c")
	require.Equal(t, map[string]int64{"CREATED": 2}, stuckBeyond(t, deliveries, 2*time.Hour, thresholds), "c and d")
	require.Equal(t, map[string]int64{"CREATED": 3}, stuckBeyond(t, deliveries, 2*time.Hour+1, thresholds), "and a")
	thresholds.Where[0].After = 10 * time.Minute
	require.Equal(t, map[string]int64{"CREATED": 3}, stuckBeyond(t, deliveries, time.Hour, thresholds), "a, b and c")
	thresholds.Where[0].After = 0
	require.Equal(t, map[string]int64{"CREATED": 2}, stuckBeyond(t, deliveries, 100*time.Hour, thresholds), "never in jeju")
}

// The matching deliveries may be the last of many by ID.
func TestListsByIDSkipManyNonMatchingRows(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	table := newFakeTable(2)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	assigned := status(t, "ASSIGNED")
	var want []string
	for p := range int32(2) {
		var rows []tablestore.Change
		for i := range 1000 {
			m := modelled{id: fmt.Sprintf("D-%04d-%d", i, p), status: status(t, "CREATED"), since: epoch + int64(i)*minute}
			if i >= 990 || i == 3 {
				m.status = assigned
				want = append(want, m.id)
			}
			rows = append(rows, m.change())
		}
		table.write(p, append(rows, checkpointRow(topicA, 1000, epoch))...)
	}
	slices.Sort(want)
	for _, q := range []model.LiveQuery{{}, {Before: epoch + 1000*minute}, {Search: "d-0"}} {
		var got []string
		for q.Status, q.Limit = &assigned, 3; ; {
			page, ready := deliveries.List(t.Context(), &q)
			require.True(t, ready)
			for _, d := range page.Deliveries {
				got = append(got, d.ID)
			}
			if q.After = page.Next; q.After == nil {
				break
			}
		}
		require.Equal(t, want, got)
	}
	page, _ := deliveries.List(t.Context(), &model.LiveQuery{Search: "d-0", Limit: 1})
	require.EqualValues(t, 2000, page.Total)
	require.Equal(t, "D-0000-0", page.Deliveries[0].ID)
	page, _ = deliveries.List(t.Context(), &model.LiveQuery{Search: "99", Order: model.BySince, Limit: 3})
	require.EqualValues(t, 2*19, page.Total)
	require.Equal(t, "D-0099-0", page.Deliveries[0].ID)
}
