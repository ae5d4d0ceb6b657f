package trial_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

// reviewOf counts lines such as "A DELIVERED 3", whose number is the hour of the event. No event is at midnight, which
// would mean a whole day.
func reviewOf(t *testing.T, profile, events string) *trial.Review {
	t.Helper()
	p, err := input.ParseProfile([]byte("name: p\n" + profile))
	require.NoError(t, err)
	counted := trial.NewReview(trial.SettingsOf(p))
	for line := range strings.SplitSeq(events, ",") {
		var id, name string
		var hour int
		_, err := fmt.Sscan(line, &id, &name, &hour)
		require.NoError(t, err)
		status, known := p.Lifecycle().Lookup(name)
		require.True(t, known, name)
		counted.Add(&model.Event{DeliveryID: id, Status: status, OccurredAt: time.Date(2026, 3, 1, hour, 7, 0, 0, time.UTC).UnixNano()})
	}
	return counted
}

func TestEachUndoneOutcomeIsReported(t *testing.T) {
	const events = `
		reused DELIVERED 0, reused CREATED 96,
		settled DELIVERED 0, settled DELIVERED 96,
		retried FAILED 0, retried DELIVERING 1,
		stray DELIVERED 0, stray DELIVERING 6,
		again DELIVERING 2, again DELIVERED 1, again DELIVERED 3,
		travelling DELIVERED 0, travelling PICKED_UP 7,
		slow DELIVERED 0, slow PICKED_UP 96, slow DELIVERED 97,
		slower DELIVERED 0, slower PICKED_UP 97`
	const (
		early   = `In 2 deliveries, a live event within 6 hours undid the outcome ("again" went from DELIVERED to DELIVERING). `
		late    = `In 3 deliveries, a live event after more than 6 hours undid the outcome ("slow" went from DELIVERED to PICKED_UP). `
		protect = "and are not corrections, set protect: {DELIVERED: 6h} in the profile"
	)
	for profile, want := range map[string][]string{
		"final: [CANCELLED]": {
			early + "If such events are stray scans, " + protect,
			late + "If such events continue the same delivery, " + protect,
		},
		"protect: {DELIVERED: 6h}": {late + "After DELIVERED, the same delivery is then live until its next outcome"},
		"final: [DELIVERED]":       {},
	} {
		require.Equal(t, want, reviewOf(t, profile, events).Findings(false), profile)
	}
}

func TestAnUnlistedStatusUndoesNoOutcome(t *testing.T) {
	counted := reviewOf(t, "extends: built-in", "A DELIVERED 0, B DELIVERED 0")
	for id, hour := range map[string]int{"A": 1, "B": 20} {
		counted.Add(&model.Event{DeliveryID: id, Status: model.Unknown, RawStatus: "RATED", OccurredAt: time.Date(2026, 3, 1, hour, 7, 0, 0, time.UTC).UnixNano()})
	}

	require.Equal(t, "live: none; closed: DELIVERED 2", counted.Counts())
	require.Empty(t, counted.Findings(false))
}

func TestATimeThatNeverAdvancesIsNamed(t *testing.T) {
	var events []string
	for n := range 12 {
		events = append(events, fmt.Sprintf("%d CREATED %[1]d, %[1]d DELIVERED %[1]d", n))
	}

	require.Equal(t, []string{"The event time advances in none of the 12 deliveries whose status changes, so their durations and " +
		"on-time rates are wrong. Set occurred_at in the profile to the time of each event"},
		reviewOf(t, "extends: built-in", strings.Join(events, ",")).Findings(false))
	require.Empty(t, reviewOf(t, "extends: built-in", strings.Join(events, ",")+", 0 DELIVERED 1").Findings(false))
}

func TestAnUndoneCancellationGetsNoProtection(t *testing.T) {
	counted := reviewOf(t, "extends: built-in", "A CANCELLED 0, A ASSIGNED 1, B RETURNED 0, B DELIVERING 20")

	findings := counted.Findings(false)
	require.Len(t, findings, 2)
	require.Contains(t, findings[0], "set final: [CANCELLED] in the profile")
	require.Contains(t, findings[1], "add RETURNED to failed_attempts in the profile")
	setting, _ := counted.ProposedProtection()
	require.Empty(t, setting)
}

func TestASuccessAfterAReturnIsQuestioned(t *testing.T) {
	const events = "back CREATED 0, back RETURNING 1, back DELIVERED 20, fine CREATED 0, fine DELIVERED 20"
	lifecycle := func(returning string) string {
		return "lifecycle: [{name: CREATED}, {name: RETURNING" + returning + "}, {name: DELIVERED, terminal: true, successful: true}]"
	}

	counted := reviewOf(t, lifecycle(""), events)
	require.Equal(t, "live: none; closed: DELIVERED 2", counted.Counts())
	require.Equal(t, []string{`In 1 delivery, a success followed a return ("back" went from RETURNING to DELIVERED). ` +
		"Did the parcel arrive at its sender? If so, give RETURNING terminal: true and final: true in the profile's lifecycle, " +
		"so that it stays the outcome"}, counted.Findings(false))

	answered := reviewOf(t, lifecycle(", terminal: true, final: true"), events)
	require.Equal(t, "live: none; closed: RETURNING 1, DELIVERED 1", answered.Counts())
	require.Empty(t, answered.Findings(false))
}
