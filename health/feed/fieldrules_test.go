package feed_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/model"
)

// hourOfDecember returns the start of an hour of December 2026.
func hourOfDecember(n int) time.Time { return time.Date(2026, 12, 1, n, 0, 0, 0, time.UTC) }

// incidents describes the incidents of fields, with their hours of December.
func (t *table) incidents() (all []string) {
	hour := func(at int64) float64 { return time.Unix(0, at).Sub(hourOfDecember(0)).Hours() }
	for _, in := range t.commit().Fields {
		text := fmt.Sprintf("%d %s %s in %v-%v", in.Count, in.Cause, in.Field, hour(in.At), hour(in.StreamTime))
		if in.To == 1 {
			text += ", severe"
		}
		all = append(all, text)
	}
	return all
}

// phase is some hours, each with so many new deliveries whose promise is right, absent or unreadable.
type phase struct{ hours, right, absent, unreadable int }

func TestWhenAFieldIsMissing(t *testing.T) {
	events := map[string]input.Decoded{}
	for _, promise := range []string{promised, "", zoneless} {
		orders(t, 0, 1, promise, func(d *input.Decoded, _ int64) { events[promise] = *d })
	}
	usual := phase{hours: 72, right: 10}
	for name, c := range map[string]struct {
		phases []phase
		want   []string
	}{
		"20 deliveries in two hours": {[]phase{usual, {2, 0, 10, 0}}, []string{"20 absent promised_by in 72-74"}},
		"fewer":                      {[]phase{usual, {2, 0, 9, 0}}, nil},
		"one hour":                   {[]phase{usual, {1, 0, 50, 0}}, nil},
		"a day of history":           {[]phase{{24, 10, 0, 0}, {4, 0, 10, 0}}, nil},
		"nine tenths":                {[]phase{usual, {3, 1, 9, 0}}, []string{"27 absent promised_by in 72-75"}},
		"eight tenths":               {[]phase{usual, {3, 2, 8, 0}}, nil},
		"an upload beside the usual": {[]phase{usual, {2, 10, 200, 0}}, nil},
		"half had it": {
			[]phase{{72, 5, 5, 0}, {12, 0, 10, 0}}, []string{"120 absent promised_by in 72-84"},
		},
		"half had it, and fewer": {[]phase{{72, 5, 5, 0}, {11, 0, 10, 0}}, nil},
		"less than half had it":  {[]phase{{72, 4, 6, 0}, {20, 0, 10, 0}}, nil},
		"absent twice": {
			[]phase{usual, {3, 0, 10, 0}, {5, 10, 0, 0}, {4, 0, 10, 0}, usual},
			[]string{"30 absent promised_by in 72-75", "40 absent promised_by in 80-84"},
		},
		"two unreadable":           {[]phase{usual, {1, 8, 0, 2}}, nil},
		"one percent of an hour":   {[]phase{usual, {1, 297, 0, 3}}, []string{"3 unreadable promised_by in 72-73"}},
		"less":                     {[]phase{usual, {1, 298, 0, 3}}, nil},
		"the start of a busy hour": {[]phase{{3, 400, 0, 0}, {1, 0, 0, 3}}, nil},
		"one percent of a day":     {[]phase{usual, {3, 29, 0, 1}}, []string{"3 unreadable promised_by in 72-75"}},
		"less of a day":            {[]phase{usual, {3, 30, 0, 1}}, nil},
		"a tenth": {
			[]phase{usual, {1, 180, 0, 20}}, []string{"20 unreadable promised_by in 72-73, severe"},
		},
		"less than a tenth":    {[]phase{usual, {1, 181, 0, 20}}, []string{"20 unreadable promised_by in 72-73"}},
		"too few to be severe": {[]phase{usual, {1, 1, 0, 19}}, []string{"19 unreadable promised_by in 72-73"}},
		"a quarter of the usual gains": {
			[]phase{{72, 8, 0, 0}, {2, 2, 50, 0}}, []string{"100 absent promised_by in 72-74"},
		},
		"more of the usual gains":           {[]phase{{72, 7, 0, 0}, {2, 2, 50, 0}}, nil},
		"half of the absent are unreadable": {[]phase{usual, {2, 0, 5, 5}}, []string{"10 unreadable promised_by in 72-74"}},
		"fewer of the absent are unreadable": {
			[]phase{usual, {2, 0, 6, 4}}, []string{"8 unreadable promised_by in 72-74", "20 absent promised_by in 72-74"},
		},
		"three within 24 hours": {
			[]phase{{1, 5, 0, 1}, {22, 5, 0, 0}, {1, 5, 0, 2}}, []string{"3 unreadable promised_by in 0-24"},
		},
		"three within 25 hours": {[]phase{{1, 5, 0, 1}, {23, 5, 0, 0}, {1, 5, 0, 2}}, nil},
		"a pause of the fault": {
			[]phase{{1, 27, 0, 3}, {1, 99, 0, 0}, {1, 27, 0, 3}}, []string{"6 unreadable promised_by in 0-3"},
		},
		"a relapse": {
			[]phase{{1, 27, 0, 3}, {1, 100, 0, 0}, {1, 27, 0, 3}},
			[]string{"3 unreadable promised_by in 2-3", "3 unreadable promised_by in 0-1"},
		},
		"good events follow": {[]phase{{1, 297, 0, 3}, {1, 900, 0, 0}}, []string{"3 unreadable promised_by in 0-1"}},
		"all are unreadable": {
			[]phase{usual, {3, 0, 0, 10}}, []string{"30 unreadable promised_by in 72-75, severe"},
		},
	} {
		counts := newTable()
		hour := 0
		for _, p := range c.phases {
			for range p.hours {
				for promise, n := range map[string]int{promised: p.right, "": p.absent, zoneless: p.unreadable} {
					for range n {
						counts.add(new(events[promise]), hourOfDecember(hour).UnixMilli())
					}
				}
				hour++
			}
			counts.commit()
		}

		require.Equal(t, c.want, counts.incidents(), name)
	}
}

// journey counts ten deliveries in each of some hours. Each gets the statuses in turn, and a region with one of them.
func (t *table) journey(from, to int, regionWith string, statuses ...string) {
	lifecycle := model.BuiltinLifecycle()
	for hour := from; hour < to; hour++ {
		activity := model.Activity{Start: hourOfDecember(hour).Unix() / 3600}
		for range 10 {
			var before *model.Row
			for _, name := range statuses {
				status, _ := lifecycle.Parse(name)
				e := model.Event{Status: status}
				if name == regionWith {
					e.Dimensions[model.Region] = "seoul"
				}
				after := &model.Row{Latest: model.OrderKey{Status: status}}
				change := feed.Change{Gained: feed.Gained(before, &e)}
				change.SetStep(before, after, lifecycle)
				feed.CountChange(&activity, change)
				before = after
			}
		}
		traffic := feed.Of(&activity)
		t.recorder.NoteSteps(&traffic, activity.Steps)
		t.recorder.Add(&traffic)
	}
}

// At first the region came with CREATED. For the last three days, it has come with ASSIGNED.
func TestADeliveryLacksAFieldOnlyOnceItHasReachedTheStatusThatSuppliesIt(t *testing.T) {
	absent := []string{"40 absent region in 96-100"}
	for name, c := range map[string]struct{ statuses, want []string }{
		"still waiting":    {[]string{"CREATED"}, nil},
		"cancelled before": {[]string{"CREATED", "CANCELLED"}, nil},
		"reached":          {[]string{"CREATED", "ASSIGNED"}, absent},
		"passed":           {[]string{"CREATED", "ASSIGNED", "ASSIGNED", "PICKED_UP"}, absent},
		"skipped":          {[]string{"CREATED", "DELIVERED"}, absent},
	} {
		counts := newTable()
		counts.journey(0, 24, "CREATED", "CREATED", "ASSIGNED")
		counts.journey(24, 96, "ASSIGNED", "CREATED", "ASSIGNED", "DELIVERED")

		counts.journey(96, 100, "", c.statuses...)

		require.Equal(t, c.want, counts.incidents(), name)
	}
}

func TestAnAbsenceEndsWhenNineTenthsGetTheFieldLater(t *testing.T) {
	for late, want := range map[int][]string{35: {"40 absent region in 72-76"}, 36: nil} {
		counts := newTable()
		counts.journey(0, 72, "CREATED", "CREATED")
		counts.journey(72, 76, "", "CREATED")
		counts.journey(76, 78, "CREATED", "CREATED")
		var e model.Event
		e.Dimensions[model.Region] = "seoul"
		for i := range late {
			traffic := model.Traffic{Hour: hourOfDecember(76+i%2).Unix() / 3600}
			feed.CountGains(&traffic, feed.Gained(&model.Row{}, &e))
			counts.recorder.Add(&traffic)
		}

		require.Equal(t, want, counts.incidents(), late)
	}
}

func TestAFieldIsGainedOncePerDelivery(t *testing.T) {
	names := func(f feed.Fields) []string { return slices.Collect(f.Names()) }
	e := &model.Event{PromisedBy: 2, StartsAt: 1}
	e.Dimensions[model.Region] = "seoul"
	e.Dimensions[model.OrderID] = "O-1"
	known := &model.Row{Schedule: model.Schedule{{PromisedBy: 3}}}
	known.Dimensions[model.Region].Value = "busan"

	require.Empty(t, names(feed.Gained(nil, &model.Event{})))
	require.ElementsMatch(t, []string{"order_id", "starts_at"}, names(feed.Gained(known, e)))
	counting := feed.Counting(e, []model.Dimension{model.Region})
	require.ElementsMatch(t, []string{"region", "promised_by", "starts_at"}, names(counting))
}
