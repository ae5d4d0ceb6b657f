package notify_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/healthtest"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

const threeDays = 72 * time.Hour

// minute returns the time so many minutes after noon.
func minute(n int) time.Time { return noon.Add(time.Duration(n) * time.Minute) }

// follow derives the facts of each further round from health, as the writer does.
func (w *world) follow(health warnings.Facts) {
	w.facts = func(f *notify.Facts) {
		health.Now = f.Now
		f.AddHealth(&health, f.ReadUntil)
	}
}

func TestAWarningThatMayConcernADeliveryMakesItsRecordUnsafe(t *testing.T) {
	t.Parallel()
	incident := func(cause model.Cause) warnings.Facts {
		in := model.Incident{Cause: cause, Source: "orders", To: 5000, Count: 5000, At: minute(10).UnixNano()}
		return warnings.Facts{Counts: &model.Counts{Incidents: []model.Incident{in}}}
	}
	acknowledged := incident(model.CauseRetention)
	acknowledged.Acknowledged = func(*model.Incident) bool { return true }
	alsoInexact := incident(model.CauseRetention)
	alsoInexact.Counts.ClosedInexact = true
	empty := &model.Counts{}
	stalled := []model.SourceStatus{{Topic: "orders", State: model.SourceStalled}}
	for name, c := range map[string]struct {
		health   warnings.Facts
		warnings []string
		safe     bool
	}{
		"no warning":           {warnings.Facts{Counts: empty}, nil, true},
		"an acknowledged loss": {acknowledged, nil, true},
		"a loss":               {incident(model.CauseRetention), []string{"events_lost"}, false},
		"an offset reset":      {incident(model.CauseOffsetReset), []string{"events_skipped"}, false},
		"a wrong zone":         {incident(model.CauseZone), []string{"event_time_shifted"}, false},
		"an unknown cause":     {incident("of_a_later_release"), []string{"events_lost"}, false},
		"two warnings":         {alsoInexact, []string{"events_lost", "closed_inexact"}, false},
		"only closed counts": {
			warnings.Facts{Counts: &model.Counts{ClosedInexact: true}}, []string{"closed_inexact"}, true,
		},
		"a stalled source": {warnings.Facts{Counts: empty, Sources: stalled}, []string{"source_unavailable"}, false},
		"more partitions": {
			warnings.Facts{Counts: empty, Repartitioned: errors.New("rebuild")}, []string{"input_repartitioned"}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := enabled(t)
			w.event("D-1", "CREATED", 0)
			w.follow(c.health)

			records, err := w.round(40 * time.Minute)

			require.NoError(t, err)
			require.Len(t, records, 1)
			require.Equal(t, c.safe, records[0].Safe)
			var types []string
			for _, warning := range records[0].Warnings {
				types = append(types, warning.Type)
			}
			require.Equal(t, c.warnings, types)
		})
	}
}

func TestARecordHasTheRejectedEventsOfAllSources(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 0)
	d := healthtest.New(t, "orders", "partner")
	d.Reject("orders", minute(-600), model.InvalidTime, 2)
	d.Reject("partner", minute(-600), model.Unreadable, 1)
	w.follow(warnings.Facts{Counts: d.Commit(noon)})

	records := w.expect(40*time.Minute, "D-1 stuck raised time_in_status")

	require.EqualValues(t, 3, records[0].RejectedEvents)
}

// One source loses its events from 13:00 to 14:00, and the other from 15:00 to 17:00.
func TestADeliveryIsSafeOnlyIfItIsKnownFromAfterEveryGap(t *testing.T) {
	t.Parallel()
	d := healthtest.New(t, "orders", "partner")
	d.Steady("orders", noon.Add(-threeDays), minute(180))
	d.Steady("orders", minute(300), minute(360))
	d.Steady("partner", noon.Add(-threeDays), minute(60))
	d.Steady("partner", minute(120), minute(360))
	counts := d.Commit(minute(360))
	clean := func(exported int, coverage comparison.Coverage) *comparison.Record {
		result := comparison.Result{ComparedAt: minute(exported), Coverage: coverage}
		return comparison.Next(nil, &comparison.Run{Result: result})
	}
	corrected := func(asOf int) *model.Correction {
		return &model.Correction{Kind: model.CorrectionReconcile, AsOf: minute(asOf)}
	}
	imported := &model.Correction{Kind: model.CorrectionImport, AsOf: minute(310)}
	for name, c := range map[string]struct {
		lastEvent  int
		correction *model.Correction
		compared   *comparison.Record
		safe       bool
	}{
		"before both gaps":           {lastEvent: 30},
		"between the gaps":           {lastEvent: 150},
		"within the last gap":        {lastEvent: 290},
		"at the end of the last gap": {lastEvent: 300, safe: true},
		"reconciled within the gap":  {lastEvent: 290, correction: corrected(295)},
		"reconciled after the gap":   {lastEvent: 290, correction: corrected(310), safe: true},
		"an event after reconcile":   {lastEvent: 310, correction: corrected(295), safe: true},
		"imported after the gap":     {lastEvent: 290, correction: imported},
		"compared between the gaps":  {lastEvent: 30, compared: clean(150, comparison.CoversTimes)},
		"compared after the gaps":    {lastEvent: 30, compared: clean(310, comparison.CoversTimes), safe: true},
		"compared without times":     {lastEvent: 30, compared: clean(310, comparison.CoversCounts), safe: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := enabled(t)
			w.event("D-1", "CREATED", noon.Sub(minute(c.lastEvent))).Correction = c.correction
			w.follow(warnings.Facts{Counts: counts, Comparison: c.compared})

			records, err := w.round(6 * time.Hour)

			require.NoError(t, err)
			require.Len(t, records, 1)
			require.False(t, records[0].Backdated)
			require.Equal(t, c.safe, records[0].Safe)
		})
	}
}

func TestAnOutageDoesNotAffectWhatWasDueBeforeIt(t *testing.T) {
	w := enabled(t)
	w.event("due before", "CREATED", 0)
	w.event("due within", "CREATED", -20*time.Minute)
	d := healthtest.New(t, "orders")
	d.Steady("orders", noon.Add(-threeDays), minute(40))
	w.follow(warnings.Facts{Counts: d.Commit(minute(40))})

	w.expect(2*time.Hour, "due before stuck raised time_in_status")

	require.Equal(t, minute(39), w.state.Clock())
}

// It is 14:00, and the topic has stopped at noon.
func TestNotificationsWaitForATopicThatHasStopped(t *testing.T) {
	t.Parallel()
	now := minute(120)
	for name, c := range map[string]struct {
		source       string
		history      time.Duration
		countedUntil time.Time
		unread       []string
		outages      []notify.Pause
		complete     time.Time
	}{
		"a source":           {"orders", threeDays, now, nil, []notify.Pause{{Cause: "source_behind", Topic: "orders"}}, noon},
		"a new source":       {"orders", 5 * time.Hour, now, nil, nil, noon},
		"the input":          {"", threeDays, now, nil, []notify.Pause{{Cause: "source_behind", Topic: "delivery-events"}}, noon},
		"a new input":        {"", 5 * time.Hour, now, nil, nil, noon},
		"the processors lag": {"orders", threeDays, noon, nil, nil, noon},
		"the lag is unknown": {"orders", threeDays, time.Time{}, nil, nil, time.Time{}},
		"an unread source":   {"orders", threeDays, now, []string{"orders"}, nil, now},
	} {
		d := healthtest.New(t, c.source)
		d.Steady(c.source, noon.Add(-c.history), noon)
		f := notify.Facts{UnreadSources: c.unread}

		f.AddHealth(&warnings.Facts{Counts: d.Commit(noon), Now: now}, c.countedUntil)

		require.Equal(t, c.outages, f.Outages("delivery-events"), name)
		require.Equal(t, c.complete, f.CompleteUntil.UTC(), name)
	}
}

// The source usually has an event every six minutes, so it lacks only five events. That is no reason for an alert.
func TestALullIsNotReportedAsASourceThatIsBehind(t *testing.T) {
	t.Parallel()
	d := healthtest.New(t, "orders")
	for at := noon.Add(-3 * threeDays); !at.After(noon); at = at.Add(6 * time.Minute) {
		d.Send("orders", at, 0, 1)
	}
	var f notify.Facts

	f.AddHealth(&warnings.Facts{Counts: d.Commit(noon), Now: minute(31)}, minute(31))

	require.Equal(t, noon, f.CompleteUntil.UTC())
	require.Empty(t, f.Outages("delivery-events"))
}

func TestAChangedProfilePausesForAnHourAfterItsLastChange(t *testing.T) {
	w := enabled(t)
	w.event("D-1", "CREATED", 0)
	w.follow(warnings.Facts{Counts: &model.Counts{Incidents: []model.Incident{
		{Cause: warnings.CauseProfileChanged, Partition: 0, At: minute(10).UnixNano()},
		{Cause: warnings.CauseProfileChanged, Partition: 1, At: minute(-90).UnixNano()},
	}}})

	w.expect(69 * time.Minute)
	require.Equal(t, notify.Pause{Cause: "profile_changed"}, w.state.Paused())
	w.expect(time.Minute, "D-1 stuck raised time_in_status unsafe")
}
