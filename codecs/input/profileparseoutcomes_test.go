package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestNamesDecideWhichOutcomesAreFailedAttempts(t *testing.T) {
	for name, want := range map[string]bool{
		"FAILED": true, "DELIVERY_FAILURE": true, "ATTEMPTED": true, "UNDELIVERED": true, "NOT_DELIVERED": true, "RECIPIENT_ABSENT": true,
		"DELIVERED": false, "CANCELLED": false, "RETURNED": false, "FAILED_AND_RETURNED": false, "CANCELLED_FAILED": false, "RTO_UNDELIVERED": false, "LOST": false,
	} {
		l := profile(t, "name: p\nlifecycle: [{name: NEW}, {name: "+name+", terminal: true}]").Lifecycle()
		status, _ := l.Lookup(name)
		require.Equal(t, want, l.FailedAttempt(status), name)
	}
	require.Empty(t, profile(t, "name: p\nfinal: [FAILED]").Lifecycle().OutcomeMarks().FailedAttempts)
	require.Empty(t, profile(t, "name: p\nlifecycle: [{name: NEW}, {name: FAILED}]").Lifecycle().OutcomeMarks().FailedAttempts)
}

func TestInvalidOutcomeSettingsAreRefused(t *testing.T) {
	for settings, want := range map[string]string{
		"protect: {DELIVERING: 6h}":                    "protect names DELIVERING, which is not a terminal status",
		"protect: {DELIVERED: 6}":                      `protect gives DELIVERED the period "6", which is not a duration such as 6h`,
		"protect: {DELIVERED: -1h}":                    "which is not a duration",
		"protect: [DELIVERED]":                         "protect is a list",
		"protect: {FAILED: 6h}":                        "it would hide the next attempt",
		"protect: {DELIVERED: 6h}\nfinal: [DELIVERED]": "which is final",
		"failed_attempts: [ASSIGNED]":                  "failed_attempts lists ASSIGNED, which is not a terminal status",
		"failed_attempts: [FAILED]\nfinal: [FAILED]":   "no attempt can follow it",
	} {
		_, err := input.ParseProfile([]byte("name: p\n" + settings))
		require.ErrorContains(t, err, want, settings)
	}
}

func TestTheProtectionOfASourceNeedsTheDeployment(t *testing.T) {
	source := profile(t, "name: p\nprotect: {DELIVERED: 6h}")

	require.Equal(t, []string{"protect has no effect on DELIVERED in the profile of a source: set it in --profile"}, source.SourceWarnings(model.BuiltinLifecycle()))
	require.Empty(t, source.SourceWarnings(source.Lifecycle()))
}

func FuzzStoredOutcomeMarks(f *testing.F) {
	f.Add("FAILED,RETURNED", "DELIVERED=6h0m0s,CANCELLED=1s")
	f.Add(",", "=,DELIVERED=-1h")
	l := model.BuiltinLifecycle()
	f.Fuzz(func(t *testing.T, failed, protections string) {
		stored, err := l.AsStored(l.Version(), model.OutcomeMarks{FailedAttempts: failed, Protections: protections})
		if err != nil {
			return
		}
		again, err := l.AsStored(stored.Version(), stored.OutcomeMarks())
		require.NoError(t, err)
		require.Equal(t, stored.OutcomeMarks(), again.OutcomeMarks())
	})
}
