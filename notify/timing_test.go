package notify_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/handover"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

var shop, carrier = model.MarkOf([]byte("shop")), model.MarkOf([]byte("carrier"))

// grocer is a world whose packed orders, in the status ASSIGNED, go to a van of the shop or to a carrier.
type grocer struct {
	*world
	carrierStopped time.Time // zero while the carrier sends
	young          string    // a source
	doubts         []warnings.Doubt
}

// newGrocer returns a grocer whose carrier has stopped at noon.
func newGrocer(t *testing.T) *grocer {
	t.Helper()
	t.Parallel()
	g := &grocer{world: newWorld(t), carrierStopped: noon}
	g.rules.margin = 0
	g.facts = func(f *notify.Facts) {
		f.YoungUntil, f.Doubts, f.Dependencies = f.Now, g.doubts, g.dependencies()
		if !g.carrierStopped.IsZero() {
			f.CompleteUntil = g.carrierStopped
		}
		if g.young == "carrier" {
			f.YoungUntil = f.CompleteUntil
		}
		f.Sources = []warnings.SourceCompleteness{{Source: "shop", Until: f.Now}, {Source: "carrier", Until: f.CompleteUntil}}
	}
	g.expect(0)
	return g
}

func (g *grocer) dependencies() *handover.Dependencies {
	next := func(from model.SourceMark, status string, to model.SourceMark) model.Handover {
		return model.Handover{From: from, Status: lifecycle.Checksum(statusOf(status)), To: to, Count: 1000}
	}
	var topics []model.TopicLedger
	for source, counts := range map[string][]model.Handover{
		"shop":    {next(shop, "CREATED", shop), next(shop, "ASSIGNED", shop), next(shop, "PICKED_UP", shop)},
		"carrier": {next(shop, "ASSIGNED", carrier), next(carrier, "PICKED_UP", carrier)},
	} {
		t := model.TopicLedger{Source: source, Handovers: model.Handovers{Counts: counts}}
		if source != g.young {
			t.Handovers.Hours = 100
		}
		topics = append(topics, t)
	}
	return handover.NewDependencies(topics, func(*model.TopicLedger) bool { return false })
}

func (g *grocer) scan(source model.SourceMark, id, status string, age time.Duration) *model.Delivery {
	d := g.event(id, status, age)
	d.Source = source
	return d
}

// resume ends the outage. The next round has waited for the backlog.
func (g *grocer) resume() {
	g.carrierStopped = time.Time{}
	g.expect(time.Second)
}

func TestADeliveryWaitsOnlyForItsOwnSourcesAndIsThenRaisedAsNews(t *testing.T) {
	g := newGrocer(t)
	g.scan(shop, "in a van", "PICKED_UP", 0)
	g.scan(shop, "packed", "ASSIGNED", 0)
	g.scan(carrier, "parcel", "PICKED_UP", 0)
	g.scan(0, "unmarked", "CREATED", 0)

	records := g.expect(time.Hour, "in a van stuck raised time_in_status")
	require.Equal(t, minute(59), records[0].JudgedAt)
	g.expect(30 * time.Hour)
	g.restart()
	g.resume()

	g.expect(delay, "packed stuck raised time_in_status", "parcel stuck raised time_in_status", "unmarked stuck raised time_in_status")
	g.expect(time.Hour)
}

func TestAYoungSourceHoldsAllDeliveries(t *testing.T) {
	t.Parallel()
	for _, young := range []string{"carrier", "shop"} {
		t.Run(young, func(t *testing.T) {
			g := newGrocer(t)
			g.young = young
			g.scan(shop, "in a van", "PICKED_UP", 0)
			g.expect(time.Hour)
			g.expect(time.Hour)

			if g.young = ""; young == "carrier" {
				g.expect(time.Second) // the clock of the young sources waits for a backlog
			}

			g.expect(delay, "in a van stuck raised time_in_status")
		})
	}
}

func TestAConditionThatWasHeldInAnEarlierStatusIsNews(t *testing.T) {
	g := newGrocer(t)
	g.promise(g.scan(shop, "packed", "ASSIGNED", 0), 10*time.Minute)
	g.expect(time.Hour)
	g.scan(shop, "packed", "PICKED_UP", 5*time.Minute)
	g.scan(shop, "very late", "PICKED_UP", 50*time.Minute)
	g.staleness = time.Second

	g.expect(time.Second) // each row may be one step of a history
	g.expect(time.Second, "packed overdue raised promise_passed", "very late stuck raised time_in_status backdated")
}

func TestAClockThatGoesBackClearsNothing(t *testing.T) {
	g := newGrocer(t)
	g.rules.stuck = 0
	g.promise(g.scan(shop, "D-1", "CREATED", 0), 10*time.Minute)
	g.expect(time.Hour, "D-1 overdue raised promise_passed")

	g.scan(shop, "D-1", "ASSIGNED", 0)
	g.expect(time.Minute)
	g.restart()
	g.expect(time.Minute)

	g.scan(shop, "D-1", "DELIVERED", 0)
	g.expect(time.Minute, "D-1 overdue cleared closed")
}

func TestARoundReadsNoRowOfAHeldDelivery(t *testing.T) {
	g := newGrocer(t)
	for i := range 100 {
		g.scan(carrier, fmt.Sprint("D-", i), "PICKED_UP", 0)
	}

	g.expect(3 * time.Hour)

	require.Zero(t, g.reads)
}

func TestAStopOrAGapConcernsOnlyTheDeliveriesThatDependOnItsSource(t *testing.T) {
	t.Parallel()
	for name, doubt := range map[string]warnings.Doubt{
		"a gap":                {Type: "source_gap", From: noon, To: minute(20)},
		"a stop":               {Type: "source_silent", From: noon},
		"an acknowledged stop": {Type: "source_silent", From: noon, Acknowledged: true},
		"a late batch":         {Type: "source_silent", From: noon, To: minute(1), Acknowledged: true},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGrocer(t)
			doubt.Source = "carrier"
			g.doubts = []warnings.Doubt{doubt}
			g.expect(10 * time.Minute)
			g.scan(shop, "in a van", "PICKED_UP", 0)
			g.scan(shop, "packed", "ASSIGNED", 0)
			g.resume()

			g.expect(time.Hour, "in a van stuck raised time_in_status", "packed stuck raised time_in_status unsafe")
			g.expect(time.Hour)
			g.expect(time.Hour)
		})
	}
}

func TestAGapOfAYoungSourceConcernsAllDeliveries(t *testing.T) {
	g := newGrocer(t)
	g.young = "carrier"
	g.doubts = []warnings.Doubt{{Type: "source_gap", Source: "carrier", From: noon, To: minute(20)}}
	g.expect(10 * time.Minute)
	g.scan(shop, "in a van", "PICKED_UP", 0)
	g.resume()

	g.expect(time.Hour, "in a van stuck raised time_in_status unsafe")
}
