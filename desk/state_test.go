package desk_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/health/comparison"
	"deliverystat/model"
)

func TestAnAcknowledgmentCoversOneOccurrence(t *testing.T) {
	t.Parallel()
	seen := model.Incident{Cause: "absent", Field: "region", Source: "orders", Partition: 2, To: 9, At: 5}
	chosen := []model.Incident{seen, {Cause: "retention"}}
	s := &desk.State{}
	s = applied(t, s, s.Acknowledge(desk.Acknowledgment{By: "on-call", At: now.Add(time.Millisecond)}, chosen, chosen))

	for _, in := range chosen {
		require.Equal(t, "on-call", s.Acknowledgment(&in).By)
		require.Equal(t, now.UTC(), s.Acknowledgment(&in).At)
	}
	for name, change := range map[string]func(*model.Incident){
		"cause":     func(in *model.Incident) { in.Cause = "unreadable" },
		"field":     func(in *model.Incident) { in.Field = "service" },
		"source":    func(in *model.Incident) { in.Source = "partner" },
		"partition": func(in *model.Incident) { in.Partition++ },
		"offsets":   func(in *model.Incident) { in.To++ },
		"time":      func(in *model.Incident) { in.At++ },
	} {
		other := seen
		change(&other)
		require.Nil(t, s.Acknowledgment(&other), name)
	}
}

func TestAnAcknowledgmentIsKeptWhileItsIncidentLasts(t *testing.T) {
	t.Parallel()
	all := []model.Incident{{At: 1}, {At: 2}, {At: 3}}
	s := &desk.State{}
	s = applied(t, s, s.Acknowledge(desk.Acknowledgment{By: "first"}, all[:1], all))
	s = applied(t, s, s.Acknowledge(desk.Acknowledgment{By: "second"}, all[1:2], all))

	s = applied(t, s, s.Acknowledge(desk.Acknowledgment{By: "third"}, all[2:], all[1:]))

	require.Nil(t, s.Acknowledgment(&all[0]))
	require.Equal(t, "second", s.Acknowledgment(&all[1]).By)
	require.Equal(t, "third", s.Acknowledgment(&all[2]).By)
}

func TestAVerdictLastsUntilAValidRecordReplacesIt(t *testing.T) {
	t.Parallel()
	at := now.UTC()
	verdict := &comparison.Record{
		RecordedAt: at, IntervalSeconds: 900, CleanAt: at.Add(-time.Hour), ProvedAt: at.Add(-2 * time.Hour),
		Result:  comparison.Result{ComparedAt: at, Live: 7, Coverage: comparison.CoversCounts},
		Warning: &comparison.Warning{Since: at, Lasting: map[string]int64{"never_seen": 3}}, Sample: []uint32{4, 5, 6},
	}
	s := &desk.State{}
	s = applied(t, s, s.SetComparison(verdict))

	s, err := s.Apply([]desk.Record{{Offset: s.Next, Key: "database-comparison", Value: []byte("{")}}, s.Next+1)

	require.ErrorContains(t, err, "database-comparison")
	require.Equal(t, verdict, s.Comparison())
	require.Nil(t, applied(t, s, []desk.Record{{Key: "database-comparison"}}).Comparison())
}

func TestEachChangeOutdatesWhatIsInForce(t *testing.T) {
	t.Parallel()
	m := market{"D": live("CREATED", 0, 5)}
	s := &desk.State{}
	changed := map[string]*desk.State{
		"a claim":           claim(t, s, m, desk.ClaimRequest{ID: "D", By: "desk"}),
		"an acknowledgment": applied(t, s, s.Acknowledge(desk.Acknowledgment{}, []model.Incident{{}}, nil)),
		"a verdict":         applied(t, s, s.SetComparison(&comparison.Record{})),
		"working days":      setCalendar(t, s, "", "Mon-Fri", "Asia/Seoul"),
	}
	for _, rule := range desk.Rules() {
		records, err := s.SetThresholds(rule, []desk.Limit{threshold(t, "CREATED", "", "", "5m", "")}, "desk", now)
		require.NoError(t, err)
		changed[string(rule)] = applied(t, s, records)
	}
	before := s.InForce(model.BuiltinLifecycle(), nil, now)

	require.True(t, before.Holds(applied(t, s, []desk.Record{{Key: "of-a-later-release"}}), now))
	for name, after := range changed {
		require.False(t, before.Holds(after, now), name)
	}
}

func TestWhatIsInForceEndsWithTheFirstExpiry(t *testing.T) {
	t.Parallel()
	m := market{"D": live("CREATED", 0, 5)}
	for _, rule := range desk.Rules() {
		s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "desk", Until: now.Add(2 * time.Hour)})
		records, err := s.SetThresholds(rule, []desk.Limit{
			threshold(t, "CREATED", "", "", "5m", "3h"),
			threshold(t, "ASSIGNED", "", "", "5m", "1h"),
			threshold(t, "PICKED_UP", "", "", "5m", "4h"),
		}, "desk", now)
		require.NoError(t, err)
		s = applied(t, s, records)

		for hours := range 4 {
			from := now.Add(time.Duration(hours) * time.Hour)
			inForce := s.InForce(model.BuiltinLifecycle(), nil, from)

			require.True(t, inForce.Holds(s, from.Add(59*time.Minute)), "%s from %v", rule, from)
			require.False(t, inForce.Holds(s, from.Add(time.Hour)), "%s from %v", rule, from)
		}
	}
}

func TestRecordsThatWereAppliedBeforeAreSkipped(t *testing.T) {
	t.Parallel()
	m := market{"D": live("CREATED", 0, 5), "E": live("CREATED", 0, 5)}
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "desk"})
	s = claim(t, s, m, desk.ClaimRequest{ID: "E", By: "desk"})
	tombstones := []desk.Record{{Offset: s.Next - 1, Key: "taken/D"}, {Offset: s.Next, Key: "taken/E"}}

	after, err := s.Apply(tombstones, s.Next+1)

	require.NoError(t, err)
	require.Len(t, after.Claims, 1)
	require.Contains(t, after.Claims, "D")
	require.Len(t, s.Claims, 2, "a state is immutable")
}

func TestAThresholdOfAnotherLifecycleHasNoEffect(t *testing.T) {
	t.Parallel()
	const stored = `{"version":1,"stuck_after":[{"status":"AT_HUB","after_seconds":5},
		{"status":"DELIVERED","after_seconds":5},{"status":"CREATED","after_seconds":60}]}`
	lifecycle := model.BuiltinLifecycle()

	s := applied(t, &desk.State{}, []desk.Record{{Key: "stuck-after", Value: []byte(stored)}})

	want := map[model.Status]time.Duration{lifecycle.First(): time.Minute}
	require.Equal(t, want, s.InForce(lifecycle, nil, now).Limits.Status)
}
