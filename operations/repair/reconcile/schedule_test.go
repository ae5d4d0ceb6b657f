package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
)

func emptyShop(t require.TestingT, now int64) *shop {
	s := counting.DefaultSettings()
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	return &shop{world: &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}, now: now}
}

func (x *export) add(e model.Event) {
	x.rows = append(x.rows, corrections.NewRow(new(strings.Builder), &e, int64(len(x.rows)+2)))
}

// The table has seen any of the events of a live delivery, which may have revised its times.
func TestALiveDeliveryGetsItsExportedSchedule(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+12*day)
		created := p.now - rapid.SampledFrom([]int64{hour, day, 9 * day}).Draw(t, "age")
		row, lost := model.Event{DeliveryID: "a", Status: 1}, false
		for i := range int64(rapid.IntRange(1, 3).Draw(t, "events")) {
			row.Status += model.Status(rapid.IntRange(0, 1).Draw(t, "progress"))
			row.OccurredAt = created + i*hour/10
			row.PromisedBy = p.now + int64(rapid.IntRange(-2, 2).Draw(t, "promise"))*hour + 250*int64(time.Millisecond)
			if i == 0 || row.StartsAt != 0 {
				row.StartsAt = rapid.SampledFrom([]int64{p.now + day, p.now + 2*day, row.StartsAt}).Draw(t, "start")
			}
			switch sent := row; rapid.SampledFrom([]string{"whole", "whole", "lost", "without times"}).Draw(t, "event") {
			case "whole":
				p.publish(t, &sent)
			case "without times":
				sent.PromisedBy, sent.StartsAt, lost = 0, 0, true
				p.publish(t, &sent)
			default:
				lost = true
			}
		}
		traffic := model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now}
		p.publish(t, &traffic)
		var first int64
		if known := p.table.Row("a"); known != nil {
			first = known.Schedule.Times().FirstPromisedBy
		}
		x := &export{at: p.now}
		row.PromisedBy -= row.PromisedBy % int64(time.Second)
		x.add(row)
		x.add(traffic)
		sent := len(p.published)

		before, after := p.reconcile(t, x)

		if !lost && (row.StartsAt != 0 || created > p.now-6*day) {
			require.Empty(t, before.Differences)
			require.Len(t, p.published, sent, "nothing needs a correction")
		}
		require.Empty(t, after.Differences)
		require.Equal(t, p.settings.Lifecycle.Name(row.Status), p.liveStatus("a"))
		got := p.table.Row("a").Schedule.Times()
		require.InDelta(t, 0, got.PromisedBy-row.PromisedBy, float64(time.Second))
		require.Equal(t, row.StartsAt, got.StartsAt)
		if first != 0 {
			require.Equal(t, first, got.FirstPromisedBy)
		}
	})
}

func TestWhatAnExportSaysAboutPromises(t *testing.T) {
	compare := func(promise func(sent int64, i int) int64) (*comparer, *Report) {
		p, x := emptyShop(t, epoch), &export{at: epoch + hour}
		for i := range 12 {
			e := model.Event{DeliveryID: fmt.Sprint("D-", i), Status: 1, OccurredAt: epoch, PromisedBy: epoch + hour + int64(i)*hour/30}
			p.table.Apply(&input.Record{Key: e.DeliveryID, Timestamp: epoch}, &input.Decoded{Event: e}, false)
			e.PromisedBy = promise(e.PromisedBy, i)
			x.add(e)
		}
		c := p.comparer(x)
		return c, c.report(model.Position{})
	}

	c, report := compare(func(sent int64, i int) int64 { return sent + int64(max(0, i-10))*hour })
	require.Len(t, report.Differences, 1)
	d := report.Differences[0].listed()
	require.Equal(t, []string{"other_schedule", "event_schedule", "promised_by 2026-11-01T02:22:00Z, deliverystat 2026-11-01T01:22:00Z"}, []string{d.Difference, d.Cause, d.Detail})
	require.Nil(t, c.checkZone())
	require.Nil(t, c.checkMassChange(report))

	_, report = compare(func(int64, int) int64 { return 0 })
	require.Empty(t, report.Differences)
	require.Equal(t, []string{"promised_by of 12 live deliveries (it has no value)"}, report.NotProved)

	c, _ = compare(func(sent int64, _ int) int64 { return sent + 9*hour })
	require.NotNil(t, c.checkZone(), "a column in another zone")

	c, report = compare(func(int64, int) int64 { return epoch + day + 1 })
	require.NotNil(t, c.checkMassChange(report), "a column that has only the date")

	report.live *= 5
	require.NotNil(t, c.checkMassChange(report), "the same for one service of several")
}

func TestALostClosingIsJudgedOnlyByAnExportedClosingTime(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+3*hour)
		l, dated := p.settings.Lifecycle, rapid.Bool().Draw(t, "closed_at")
		e := model.Event{DeliveryID: "a", Status: 1, OccurredAt: epoch, PromisedBy: epoch + hour}
		p.publish(t, new(e))
		e.Status, _ = l.Lookup("DELIVERED")
		e.OccurredAt = epoch + 2*hour
		x, want := &export{at: p.now}, model.NotJudged
		if x.add(e); dated {
			x.rows[0].ClosedAt, want = e.OccurredAt, model.Late
		}
		x.rows[0].Updated = rapid.Bool().Draw(t, "updated_at")

		p.reconcile(t, x)

		row := p.table.Row("a")
		require.Equal(t, e.Status, row.Latest.Status)
		require.Equal(t, want, p.punctuality("a"))
	})
}

func TestKeepingADeliveryLiveDoesNotEndItsSilence(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+hour)
		exported := model.Event{DeliveryID: "lost", Status: 1, OccurredAt: epoch}
		p.publish(t, new(exported))
		p.publish(t, &model.Event{DeliveryID: "lost", Status: 1, OccurredAt: epoch + hour})
		for range rapid.IntRange(8, 20).Draw(t, "nights") {
			p.now += day
			traffic, x := model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now}, &export{at: p.now}
			p.publish(t, new(traffic))
			x.add(exported)
			x.add(traffic)
			p.reconcile(t, x)
		}
		require.Equal(t, "CREATED", p.liveStatus("lost"))
		require.Equal(t, epoch+hour, counting.LastEventAt(p.table.Row("lost")))
	})
}

func TestACorrectionOfAPromiseDoesNotEndASilence(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+hour)
		exported := model.Event{DeliveryID: "lost", Status: 1, OccurredAt: epoch, PromisedBy: epoch + hour}
		p.publish(t, new(exported))
		for range rapid.IntRange(1, 12).Draw(t, "nights") {
			p.now += day
			switch rapid.SampledFrom([]string{"none", "promise", "touch"}).Draw(t, "change") {
			case "promise":
				exported.PromisedBy += day
			case "touch":
				exported.OccurredAt = p.now - 2*hour
			}
			traffic, x := model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: p.now}, &export{at: p.now}
			p.publish(t, new(traffic))
			x.add(exported)
			x.rows[0].Updated = true
			x.add(traffic)
			p.reconcile(t, x)
		}
		require.Equal(t, exported.PromisedBy, p.table.Row("lost").Schedule.Times().PromisedBy)
		require.Equal(t, epoch, counting.LastEventAt(p.table.Row("lost")))
	})
}

func TestAClosingThatAnEventHasDatedIsStillJudgedAfterACorrection(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch+3*hour)
		l := p.settings.Lifecycle
		e := model.Event{DeliveryID: "a", Status: 1, OccurredAt: epoch, PromisedBy: epoch + hour}
		e.Dimensions[model.Region] = "north"
		p.publish(t, new(e))
		e.Status, _ = l.Lookup("DELIVERED")
		e.OccurredAt = epoch + 2*hour
		p.publish(t, new(e))
		e.Dimensions[model.Region], e.OccurredAt = "south", e.OccurredAt+int64(rapid.IntRange(0, 1).Draw(t, "later"))*hour/2
		x := &export{at: p.now}
		x.add(e)
		x.rows[0].Updated = true

		before, _ := p.reconcile(t, x)

		require.Len(t, before.Differences, 1)
		row := p.table.Row("a")
		require.Equal(t, model.Late, p.settings.Arrival(row).Punctuality(row.Schedule.Times().FirstPromisedBy))
	})
}
