package handover_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/feed"
	"deliverystat/health/handover"
	"deliverystat/health/ledger"
	"deliverystat/model"
)

var (
	settings = counting.DefaultSettings()
	start    = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
)

func statusOf(name string) model.Status {
	status, _ := settings.Lifecycle.Lookup(name)
	return status
}

func markOf(source string) model.SourceMark { return model.MarkOf([]byte(source)) }

// scan is an event, some minutes after the start of its delivery.
type scan struct {
	source, status string
	minute         int
}

var (
	byVan     = []scan{{"shop", "CREATED", 0}, {"shop", "ASSIGNED", 1}, {"shop", "PICKED_UP", 2}, {"shop", "DELIVERED", 3}}
	byCarrier = []scan{{"shop", "CREATED", 0}, {"shop", "ASSIGNED", 1}, {"carrier", "PICKED_UP", 2}, {"carrier", "DELIVERED", 3}}
)

// company counts handovers as the processors do.
type company struct {
	t       *testing.T
	now     time.Time
	monitor *ledger.Monitor
	retired string
}

func newCompany(t *testing.T) *company {
	t.Helper()
	t.Parallel()
	return &company{t: t, now: start, monitor: ledger.NewMonitor(ledger.DefaultThreshold, 0)}
}

// deliver merges the scans of n deliveries in their order, and returns the last row.
func (c *company) deliver(n int, scans ...scan) (row *model.Row) {
	var meter ledger.Meter
	for range n {
		row = nil
		for _, s := range scans {
			at := c.now.Add(time.Duration(s.minute) * time.Minute)
			e := &model.Event{Status: statusOf(s.status), OccurredAt: at.UnixNano()}
			merged := settings.Merge(row, e)
			sent := &handover.Event{Event: e, Sender: markOf(s.source), Before: row, After: merged.Row, IsLatest: merged.Result == counting.Applied}
			meter.Changed(s.source, at.UnixMilli(), e, feed.Change{Gained: feed.Gained(nil, e), Handovers: handover.Observe(settings.Lifecycle, sent)})
			row, merged.Row.Source = merged.Row, handover.Mark(sent)
		}
	}
	c.monitor.Add(&model.Tally{Activity: meter.Take()})
	return row
}

// work calls hourly in each of so many hours.
func (c *company) work(hours int, hourly func()) {
	for range hours {
		hourly()
		c.now = c.now.Add(time.Hour)
	}
}

func (c *company) usualHour() {
	c.deliver(16, byVan...)
	c.deliver(4, byCarrier...)
}

// dependencies returns what a reader of the stored counts knows.
func (c *company) dependencies() *handover.Dependencies {
	topics, err := stored.ReadPasts(c.monitor.AppendPasts(stored.AppendCounts(nil, nil)))
	require.NoError(c.t, err)
	return handover.NewDependencies(topics, func(t *model.TopicLedger) bool { return t.Source == c.retired })
}

func (c *company) of(source, status string) handover.Dependency {
	return c.dependencies().Of(markOf(source), settings.Lifecycle.Checksum(statusOf(status)))
}

func (c *company) requireSources(source, status string, want ...string) {
	c.t.Helper()
	require.Equal(c.t, handover.Dependency{Sources: want}, c.of(source, status), "%s from %s", status, source)
}

func (c *company) requireHandoverAfterPacking() {
	c.t.Helper()
	c.requireSources("shop", "CREATED", "shop")
	c.requireSources("shop", "ASSIGNED", "carrier", "shop")
	c.requireSources("shop", "PICKED_UP", "shop")
}

func TestARowHasTheMarkOfTheSourceThatSetItsStatus(t *testing.T) {
	c := newCompany(t)
	packed := scan{"shop", "ASSIGNED", 1}
	for name, test := range map[string]struct {
		next scan
		want model.SourceMark
	}{
		"a new status":   {scan{"carrier", "PICKED_UP", 2}, markOf("carrier")},
		"a repeat":       {scan{"carrier", "ASSIGNED", 2}, markOf("shop")},
		"an older event": {scan{"carrier", "CREATED", 0}, markOf("shop")},
		"a correction":   {scan{"", "PICKED_UP", 2}, 0},
	} {
		require.Equal(t, test.want, c.deliver(1, packed, test.next).Source, name)
	}
}

func TestOnlyTheStatusBeforeAHandoverDependsOnTheCarrier(t *testing.T) {
	c := newCompany(t)
	c.work(49, c.usualHour)

	c.requireHandoverAfterPacking()
	c.requireSources("carrier", "PICKED_UP", "carrier")
	require.Equal(t, []model.SourceMark{markOf("shop")}, c.dependencies().Predecessors(markOf("carrier")))
	require.Empty(t, c.dependencies().Predecessors(markOf("shop")))
}

func TestADeliveryDependsOnAllSourcesUnlessItsOwnIsKnown(t *testing.T) {
	c := newCompany(t)
	c.work(48, c.usualHour)
	require.True(t, c.dependencies().IsYoung("carrier"))
	require.True(t, c.of("shop", "CREATED").OnAll)

	c.work(1, c.usualHour)
	require.False(t, c.dependencies().IsYoung("carrier"))
	require.False(t, c.of("carrier", "PICKED_UP").OnAll)
	require.True(t, c.of("", "CREATED").OnAll, "without a mark")
	require.True(t, c.of("unheard-of", "CREATED").OnAll)

	c.retired = "carrier"
	require.True(t, c.of("carrier", "PICKED_UP").OnAll)
}

func TestAStrayScanTeachesNothing(t *testing.T) {
	c := newCompany(t)
	c.work(49, c.usualHour)
	stray := []scan{{"shop", "PICKED_UP", 0}, {"carrier", "DELIVERED", 1}}

	c.deliver(7, stray...)
	c.requireSources("shop", "PICKED_UP", "shop")

	c.deliver(1, stray...) // 8 of 792
	c.requireSources("shop", "PICKED_UP", "carrier", "shop")
}

func TestTheRepeatsOfATrackerDoNotOutnumberTheCarrier(t *testing.T) {
	c := newCompany(t)
	tracked := []scan{{"shop", "ASSIGNED", 0}}
	for minute := range 200 {
		tracked = append(tracked, scan{"tracker", "ASSIGNED", 1 + minute})
	}
	c.work(49, func() { c.deliver(2, append(tracked, scan{"carrier", "DELIVERED", 300})...) })

	c.requireSources("shop", "ASSIGNED", "carrier", "shop", "tracker")
}

func TestARareStatusWaitsOnlyForTheSuccessorsOfItsSource(t *testing.T) {
	c := newCompany(t)
	c.work(49, func() {
		c.usualHour()
		c.deliver(4, scan{"other", "CREATED", 0}, scan{"other", "DELIVERED", 1})
	})

	c.requireSources("shop", "RETURNING", "carrier", "shop")
	c.requireSources("other", "RETURNING", "other")
}

func TestANewCarrierIsComparedByItsRate(t *testing.T) {
	c := newCompany(t)
	c.work(20*24, func() { c.deliver(30, byVan...) })

	c.work(49, func() {
		c.deliver(29, byVan...)
		c.deliver(1, byCarrier...)
	})

	c.requireHandoverAfterPacking()
}

func TestCountsAgeOnlyWhileTheirSourceSends(t *testing.T) {
	c := newCompany(t)
	c.work(49, c.usualHour)

	c.work(90*24, func() { c.deliver(2, byVan...) })
	c.requireHandoverAfterPacking()

	c.work(120*24, func() {
		c.deliver(2, byVan...)
		c.deliver(1, scan{"carrier", "PICKED_UP", 0})
	})
	c.requireSources("shop", "ASSIGNED", "shop")
}

func TestTheOrderInWhichSourcesAreReadDoesNotHideAHandover(t *testing.T) {
	t.Parallel()
	closedByShop := scan{"shop", "DELIVERED", 3}
	for name, scans := range map[string][]scan{
		"carrier first":             {byCarrier[2], byCarrier[3], byCarrier[0], byCarrier[1]},
		"carrier in between":        {byCarrier[0], byCarrier[2], byCarrier[1], byCarrier[3]},
		"shop first, and it closes": {byCarrier[0], byCarrier[1], closedByShop, byCarrier[2]},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t)
			c.work(49, func() {
				c.deliver(16, byVan...)
				c.deliver(4, scans...)
			})

			c.requireHandoverAfterPacking()
		})
	}
}

// The ending of a delivery has no mark.
func TestAStatusBeforeEventsOfAnUnknownSourceDependsOnAllSources(t *testing.T) {
	c := newCompany(t)
	c.work(49, func() {
		c.deliver(16, byVan...)
		c.deliver(4, scan{"", "DELIVERED", 3}, byCarrier[0], byCarrier[1])
	})

	require.True(t, c.of("shop", "ASSIGNED").OnAll)
	c.requireSources("shop", "CREATED", "shop")
}

func TestAFullListKeepsItsLargestCounts(t *testing.T) {
	t.Parallel()
	large := model.Handover{From: 1, To: 1, Count: 5}
	all := []model.Handover{large}
	for to := range model.SourceMark(1000) {
		all = handover.Add(all, model.Handover{From: 2, To: to, Count: 1})
	}

	require.Len(t, all, 256)
	require.Contains(t, all, large)
}
