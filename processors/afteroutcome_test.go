package processors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/kafka"
	"deliverystat/model"
)

// runProfile counts records with the default settings, the dimension region, and a profile.
func runProfile(t *testing.T, profile string, records ...fakeRecord) *firstStage {
	t.Helper()
	p, err := input.ParseProfile([]byte("name: p\n" + profile))
	require.NoError(t, err)
	s := daySettings()
	s.Lifecycle = p.Lifecycle()
	f := newFirstStage(t, s, records...)
	f.cfg.Decoder, err = p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	s.SetDecoder(f.cfg.Decoder)
	f.assign()
	f.drain()
	return f
}

// describe returns the status of the delivery a, its region, and the hours at which it opened and closed.
func (f *firstStage) describe() string {
	d, hours := f.deliveries()["a"], func(at int64) float64 { return time.Duration(at - sec(0)).Hours() }
	text := fmt.Sprintf("%s in %q from %g", f.cfg.Settings.Lifecycle.Name(d.Status), d.Dimensions[model.Region], hours(mustRow(f.t.(*testing.T), f, "a").OpenedAt()))
	if d.Closed {
		text += fmt.Sprint(" to ", hours(d.ClosedAt))
	}
	return text
}

// requireInAnyOrder requires a description of the delivery a after its events, which all arrive at once.
func requireInAnyOrder(t *testing.T, profile, want string, events ...fakeRecord) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	events = slices.Clone(events)
	for i := range events {
		events[i] = events[i].arriving(20 * day)
	}
	for range 30 {
		require.Equal(t, want, runProfile(t, profile, events...).describe())
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	}
}

func TestWhatFollowsAFailedAttempt(t *testing.T) {
	created, failed := wire("a", "CREATED", 0, "region", "west"), wire("a", "FAILED", 10*hour)
	for want, later := range map[string][]fakeRecord{
		`DELIVERING in "west" from 0`:      {wire("a", "DELIVERING", 72*hour)},
		`DELIVERED in "west" from 0 to 74`: {wire("a", "DELIVERING", 72*hour), wire("a", "DELIVERED", 74*hour)},
		`RETURNED in "west" from 0 to 72`:  {wire("a", "RETURNED", 72*hour)},
		`CREATED in "" from 72`:            {wire("a", "CREATED", 72*hour)},
		`FAILED in "west" from 0 to 10`:    {wire("a", "RATED", 72*hour)},
	} {
		requireInAnyOrder(t, "extends: built-in", want, append(later, created, failed)...)
	}
	for _, outcome := range []string{"CANCELLED", "RETURNED", "DELIVERED"} {
		requireInAnyOrder(t, "extends: built-in", `DELIVERING in "" from 72`, created, wire("a", outcome, 10*hour), wire("a", "DELIVERING", 72*hour))
	}
	requireInAnyOrder(t, "failed_attempts: []", `DELIVERING in "" from 72`, created, failed, wire("a", "DELIVERING", 72*hour))
}

func TestASecondAttemptIsLateByTheFirstPromise(t *testing.T) {
	promise := time.Unix(0, sec(12*hour)).UTC().Format(time.RFC3339)
	for _, pause := range []float64{3 * day, 12 * day} { // the row waits for a week, and the ending for a month
		f := runProfile(t, "extends: built-in", wire("a", "CREATED", 0, "region", "west", "order_id", "O-1", "promised_by", promise), wire("a", "FAILED", 10*hour),
			wire("other", "CREATED", pause), wire("a", "DELIVERING", pause+hour), wire("a", "DELIVERED", pause+2*hour))

		var outcomes []string
		var last codecs.Summary
		for _, text := range f.summaries()["a"] {
			last = codecs.Summary{}
			require.NoError(t, codecs.ReadSummary([]byte(text), &last))
			outcomes = append(outcomes, last.Outcome)
		}
		require.Equal(t, []string{"FAILED", "REOPENED", "DELIVERED"}, outcomes)
		require.Contains(t, f.summaries()["a"][2], `"delay_seconds":`+fmt.Sprint(int(pause-10*hour)))
		require.Equal(t, [...]string{"O-1", "", "west", ""}, f.deliveries()["a"].Dimensions)
	}
}

func TestTheRowOfAFailedAttemptWaitsForTheShorterPeriod(t *testing.T) {
	for _, c := range []struct{ abandonAfter, rememberEndings, kept time.Duration }{
		{168 * time.Hour, 720 * time.Hour, 168 * time.Hour},
		{168 * time.Hour, 48 * time.Hour, 48 * time.Hour},
		{0, 720 * time.Hour, 720 * time.Hour},
		{time.Hour, 720 * time.Hour, 24 * time.Hour}, // the allowed lateness
	} {
		s := daySettings()
		s.AbandonAfter, s.RememberEndings = c.abandonAfter, c.rememberEndings
		f := run(t, s, wire("a", "FAILED", 0), wire("b", "CREATED", c.kept.Seconds()))
		require.Contains(t, f.statuses(), "a", c)

		f.produce(wire("b", "ASSIGNED", c.kept.Seconds()+1))
		f.drain()

		require.NotContains(t, f.statuses(), "a", c)
	}
}

const sixHours = "protect: {DELIVERED: 6h}"

func TestWhatFollowsAProtectedOutcome(t *testing.T) {
	created, delivered := wire("a", "CREATED", 0, "region", "west"), wire("a", "DELIVERED", 10*hour, "sequence", "1")
	const stays = `DELIVERED in "west" from 0 to 10`
	for _, c := range []struct {
		want  string
		later []fakeRecord
	}{
		{stays, []fakeRecord{wire("a", "DELIVERING", 10.5*hour)}},
		{stays, []fakeRecord{wire("a", "DELIVERING", 10*hour, "sequence", "2")}},
		{stays, []fakeRecord{wire("a", "CREATED", 11*hour), wire("a", "RATED", 12*hour), wire("a", "RETURNING", 16*hour)}},
		{stays, []fakeRecord{wire("a", "DELIVERING", 11*hour), wire("a", "DELIVERED", 12*hour)}},
		{`DELIVERING in "west" from 0`, []fakeRecord{wire("a", "DELIVERING", 16*hour+1)}},
		{`DELIVERING in "west" from 0`, []fakeRecord{wire("a", "DELIVERING", 11*hour), wire("a", "DELIVERING", 96*hour)}},
		{`DELIVERED in "west" from 0 to 99`, []fakeRecord{wire("a", "DELIVERING", 96*hour), wire("a", "DELIVERED", 99*hour)}},
		{`RETURNED in "west" from 0 to 11`, []fakeRecord{wire("a", "RETURNED", 11*hour)}},
		{`CREATED in "" from 96`, []fakeRecord{wire("a", "DELIVERING", 11*hour), wire("a", "CREATED", 96*hour)}},
	} {
		requireInAnyOrder(t, sixHours, c.want, append(c.later, created, delivered)...)
	}
	requireInAnyOrder(t, "extends: built-in", `DELIVERING in "west" from 0`, created, delivered, wire("a", "DELIVERING", 10.5*hour))
}

func TestACorrectionToALiveStatusEndsAProtection(t *testing.T) {
	correction := wire("a", "DELIVERING", 11*hour).corrected(model.CorrectionReconcile, -1)

	requireInAnyOrder(t, sixHours, `RETURNING in "" from 0`,
		wire("a", "CREATED", 0), wire("a", "DELIVERED", 10*hour), correction, wire("a", "RETURNING", 12*hour))
}

func TestAProtectionCountsFromTheReport(t *testing.T) {
	const profile = sixHours + "\nevent: {closed_at: arrived}"
	reported := wire("a", "DELIVERED", 20*hour, "arrived", time.Unix(0, sec(10*hour)).UTC().Format(time.RFC3339))

	requireInAnyOrder(t, profile, `DELIVERED in "" from 0 to 10`, wire("a", "CREATED", 0), reported, wire("a", "DELIVERING", 26*hour))
	requireInAnyOrder(t, profile, `DELIVERING in "" from 0`, wire("a", "CREATED", 0), reported, wire("a", "DELIVERING", 27*hour))
}

func TestAScanReopensAnEvictedDeliveryOnlyAfterItsProtection(t *testing.T) {
	f := runProfile(t, sixHours, wire("a", "CREATED", 0, "region", "west"), wire("a", "DELIVERED", 10*hour), wire("b", "CREATED", 3*day),
		wire("a", "DELIVERING", 11*hour).arriving(3*day))
	require.Equal(t, map[string]string{"b": "CREATED"}, f.statuses())

	f.produce(wire("a", "DELIVERING", 4*day))
	f.drain()

	require.Equal(t, `DELIVERING in "west" from 0`, f.describe())
}

// tracker returns a webhook of EasyPost about the delivery a.
func tracker(status string, hours float64) fakeRecord {
	at := time.Unix(0, sec(hours*hour)).UTC()
	value := fmt.Sprintf(`{"id":"evt_%g","description":"tracker.updated","result":{"id":"a","status":%q,"updated_at":%q,"tracking_details":[{"datetime":%q}]}}`,
		hours, status, at.Format(time.RFC3339), at.Add(-15*time.Minute).Format(time.RFC3339))
	return fakeRecord{key: "a", value: []byte(value), timestamp: at}
}

func TestEasyPostProtectsADeliveryButKeepsAReturn(t *testing.T) {
	const profile = "extends: easypost-v2"
	early := []fakeRecord{tracker("pre_transit", 0), tracker("delivered", 10)}

	requireInAnyOrder(t, profile, `DELIVERED in "" from 0 to 9.75`, append(early, tracker("in_transit", 11))...)
	requireInAnyOrder(t, profile, `IN_TRANSIT in "" from 0`, append(early, tracker("in_transit", 32))...)
	requireInAnyOrder(t, profile, `DELIVERED in "" from 0 to 59.75`, append(early, tracker("in_transit", 32), tracker("delivered", 60))...)
	requireInAnyOrder(t, profile, `RETURN_TO_SENDER in "" from 0 to 9.75`, tracker("pre_transit", 0), tracker("return_to_sender", 10), tracker("delivered", 60))
}

// withoutOutcomeSettings returns s as the settings of a table that has no failed attempts, and keeps deleted rows.
func withoutOutcomeSettings(t *testing.T, s *counting.Settings) *counting.Settings {
	t.Helper()
	earlier, err := counting.ParseSettings(countingtest.WithoutOutcomeSettings(s.Values()), s.Lifecycle)
	require.NoError(t, err)
	return earlier
}

func TestAnExistingTableGainsTheFailedAttemptsOnceAllProcessorsAreNew(t *testing.T) {
	f := newFleet(t, 2, withoutOutcomeSettings(t, daySettings()))
	owner := f.partitions[f.partitionOfA()]
	owner.produce(wire("a", "CREATED", 0, "region", "west").arriving(3*day), wire("a", "FAILED", 10*hour).arriving(3*day), wire("a", "DELIVERING", 3*day))
	owner.drain()
	require.Equal(t, `DELIVERING in "" from 72`, owner.describe())

	require.True(t, f.restart(0, daySettings(), false))
	f.requireSettings("1 24h0m0s")
	require.True(t, f.restart(1, daySettings(), false))
	f.requireSettings("2 24h0m0s")
	owner.produce(wire("a", "RETURNING", 3*day+hour))
	owner.drain()

	require.NotContains(t, owner.causes(), model.Cause("profile_changed"))
	require.Equal(t, `RETURNING in "west" from 0`, owner.describe())
	summaries := owner.summaries()["a"]
	require.Contains(t, summaries[len(summaries)-1], `"outcome":"REOPENED"`, "the failure is no longer an outcome")
	require.Equal(t, owner.recount(), told(owner.tallies()))
}

// partitionOfA returns the partition of the delivery "a".
func (f *fleet) partitionOfA() int32 {
	return kafka.Hasher(counting.DefaultPartitioner).Partition([]byte("a"), int32(len(f.partitions)))
}
