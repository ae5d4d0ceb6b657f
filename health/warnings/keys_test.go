package warnings_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// withoutKeys returns the facts of a deployment whose only ten records had no key.
func withoutKeys() *warnings.Facts {
	return &warnings.Facts{Counts: &model.Counts{
		Rejections: []model.Rejection{{Reason: model.KeyMismatch, Share: 1, Count: 10, Raised: 5}},
		Incidents: []model.Incident{
			{Cause: model.CauseKeyMismatch, Partition: 0, To: 7, Count: 7, At: 1},
			{Cause: model.CauseKeyMismatch, Partition: 3, To: 3, Count: 3, At: 2},
		},
	}}
}

func typesAndReasons(all []model.Warning) (names []string) {
	for _, w := range all {
		names = append(names, w.Type+"/"+w.Reason)
	}
	return names
}

func TestWrongKeysGiveOneMessageAndTwoTypesThatOneAcknowledgmentEnds(t *testing.T) {
	f := withoutKeys()
	require.Equal(t, []string{"events_refused/key_mismatch", "events_misplaced/key_mismatch"}, typesAndReasons(warnings.Of(f)))
	require.Equal(t, []string{"events_misplaced/key_mismatch"}, typesAndReasons(warnings.WithoutRepeats(warnings.Of(f))))
	require.Equal(t, []string{"events_refused/key_mismatch"}, typesAndReasons(warnings.OfRejections(f)))

	chosen := warnings.IncidentsOf(f, warnings.EventsMisplaced)
	f.Acknowledged = func(in *model.Incident) bool { return slices.Contains(chosen, *in) }

	require.Empty(t, warnings.Of(f))
}

func TestWrongKeysGiveNotificationsOneTypeOfDoubt(t *testing.T) {
	f := withoutKeys()

	doubts := warnings.Doubts(f, new(warnings.CompletenessOf(f)))

	require.NotEmpty(t, doubts)
	for _, doubt := range doubts {
		require.Equal(t, "events_misplaced", doubt.Type)
	}
}

func TestTheWarningAboutKeysHidesNoOtherRejection(t *testing.T) {
	f := withoutKeys()
	f.Counts.Rejections[0].Count = 11
	require.Contains(t, typesAndReasons(warnings.WithoutRepeats(warnings.Of(f))), "events_refused/key_mismatch")

	f = withoutKeys()
	f.Counts.Rejections = append(f.Counts.Rejections, model.Rejection{Reason: model.InvalidTime, Count: 10, Raised: 5})
	chosen := warnings.IncidentsOf(f, warnings.EventsMisplaced)
	f.Acknowledged = func(in *model.Incident) bool { return slices.Contains(chosen, *in) }
	require.Contains(t, typesAndReasons(warnings.Of(f)), "events_refused/invalid_time")
}

func TestOnlyANewDeploymentIsOfferedANewPrefix(t *testing.T) {
	require.Regexp(t, "record key .*--topic-prefix=.* leaves the present topics behind", warnings.Of(withoutKeys())[1].Detail)

	for name, use := range map[string]func(*warnings.Facts){
		"sources":    func(f *warnings.Facts) { f.Counts.Sources = []string{"orders"} },
		"comparison": func(f *warnings.Facts) { f.Comparison = &comparison.Record{} },
		"deliveries": func(f *warnings.Facts) {
			f.Counts.All.Counts = []model.StatusCount{{Status: "CREATED", Live: 4}, {Status: "DELIVERED", Closed: 7}}
		},
	} {
		f := withoutKeys()
		use(f)
		require.Regexp(t, "record key .* run deliverystat reread.* acknowledge events_misplaced$", warnings.Of(f)[1].Detail, name)
	}
}

func TestTheACLForForwardingIsNamedOnlyForTheDefaultInput(t *testing.T) {
	f := withoutKeys()
	f.Input = "delivery-events"
	require.NotContains(t, warnings.Of(f)[1].Detail, "ACL")
	f.OwnsInput = true
	require.Contains(t, warnings.Of(f)[1].Detail, "if the processors lack the ACL Write on topic delivery-events, grant it")
}
