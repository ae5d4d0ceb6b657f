package desk_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// set changes thresholds and applies the resulting records.
func set(t *testing.T, s *desk.State, at time.Time, by string, changes ...desk.Limit) *desk.State {
	t.Helper()
	records, err := s.SetThresholds(desk.StuckAfter, changes, by, at)
	require.NoError(t, err)
	return applied(t, s, records)
}

func applied(t *testing.T, s *desk.State, records []desk.Record) *desk.State {
	t.Helper()
	for i := range records {
		records[i].Offset = s.Next + int64(i)
	}
	s, err := s.Apply(records, s.Next+int64(len(records))+1) // and the end of the transaction
	require.NoError(t, err)
	return s
}

func threshold(t *testing.T, status, where, value, after, until string) desk.Limit {
	t.Helper()
	l, err := terms().Limit(status, where, value, after, until)
	require.NoError(t, err)
	return l
}

func shown(limits []desk.Limit) string {
	var lines []string
	for _, l := range limits {
		line := l.String() + " by " + l.By
		if l.Removed {
			line = "removed " + line
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func TestThresholdsChangeAtomically(t *testing.T) {
	t.Parallel()
	s := &desk.State{}
	s = set(t, s, now, "kim", threshold(t, "PICKED_UP", "", "", "40m", ""), threshold(t, "CREATED", "", "", "never", ""))
	s = set(t, s, now.Add(time.Minute), "park", threshold(t, "PICKED_UP", "region", "jeju", "1h", "22:00"))
	s = set(t, s, now.Add(2*time.Minute), "lee", threshold(t, "PICKED_UP", "", "", "30m", ""))

	require.EqualValues(t, 3, s.Limits.Version)
	require.Equal(t, "CREATED=never by kim\nPICKED_UP=1h where region=jeju by park\nPICKED_UP=30m by lee", shown(s.Limits.Valid(now)))
	gone := threshold(t, "CREATED", "", "", "never", "")
	gone.Removed = true
	s = set(t, s, now, "lee", gone)
	require.Equal(t, "removed CREATED=never by lee\nPICKED_UP=30m by lee\nPICKED_UP=1h where region=jeju by park\nCREATED=never by kim\nPICKED_UP=40m by kim", shown(s.Limits.Changes))

	again, err := s.SetThresholds(desk.StuckAfter, []desk.Limit{gone}, "lee", now)
	require.NoError(t, err)
	require.Empty(t, again, "there is nothing to remove")
}

// "Until 22:00" means that afterwards all is as it was.
func TestAnOverrideKeepsThePermanentThreshold(t *testing.T) {
	t.Parallel()
	s := set(t, &desk.State{}, now, "kim", threshold(t, "PICKED_UP", "", "", "40m", ""))
	s = set(t, s, now, "kim", threshold(t, "PICKED_UP", "", "", "2h", "21:00"))
	s = set(t, s, now, "kim", threshold(t, "PICKED_UP", "", "", "90m", "22:00"))
	at := func(s *desk.State, when time.Time) time.Duration {
		return s.InForce(model.BuiltinLifecycle(), nil, when).Limits.Status[4]
	}
	require.Equal(t, 90*time.Minute, at(s, now))
	require.Equal(t, 40*time.Minute, at(s, now.Add(2*time.Hour)))
	require.Equal(t, 30*time.Minute, at(set(t, s, now, "kim", threshold(t, "PICKED_UP", "", "", "30m", "")), now), "what has no end replaces both")
}

func TestARemovalDeletesTheOverrideFirst(t *testing.T) {
	t.Parallel()
	unset := func(s *desk.State, when time.Time, statuses ...string) *desk.State {
		var all []desk.Limit
		for _, status := range statuses {
			removals, err := terms().Removals(status, "", "")
			require.NoError(t, err)
			all = append(all, removals...)
		}
		return set(t, s, when, "kim", all...)
	}
	s := set(t, &desk.State{}, now, "kim", threshold(t, "CREATED", "", "", "5m", ""), threshold(t, "PICKED_UP", "", "", "40m", ""))
	snow := set(t, s, now, "kim", threshold(t, "PICKED_UP", "", "", "2h", "22:00"))

	require.Equal(t, s.Limits.Limits, unset(snow, now, "PICKED_UP").Limits.Limits)
	require.Equal(t, s.Limits.Limits, unset(snow, now, "all").Limits.Limits)
	require.Equal(t, s.Limits.Limits, unset(snow, now, "all", "PICKED_UP").Limits.Limits, "named twice")
	require.Equal(t, "PICKED_UP=40m by kim", shown(unset(snow, now, "CREATED", "PICKED_UP").Limits.Limits))
	require.Equal(t, "CREATED=5m by kim", shown(unset(snow, now.Add(2*time.Hour), "PICKED_UP").Limits.Limits), "the snow is over")
	require.Empty(t, unset(unset(snow, now, "all"), now, "all").Limits.Limits)
}

// Views, lists and tiles use the effective thresholds.
func TestEffectiveThresholds(t *testing.T) {
	t.Parallel()
	lifecycle := model.BuiltinLifecycle()
	const created, pickedUp = model.Status(1), model.Status(4)
	defaults := map[model.Status]time.Duration{created: time.Hour, pickedUp: time.Hour}
	s := set(t, &desk.State{}, now, "kim",
		threshold(t, "CREATED", "", "", "never", ""), threshold(t, "PICKED_UP", "", "", "40m", "22:00"), threshold(t, "PICKED_UP", "region", "jeju", "2h", ""))

	before := s.InForce(lifecycle, defaults, now)
	require.Equal(t, map[model.Status]time.Duration{created: 0, pickedUp: 40 * time.Minute}, before.Limits.Status)
	require.Equal(t, []model.ValueLimit{{Status: pickedUp, Dimension: model.Region, Value: "jeju", After: 2 * time.Hour}}, before.Limits.Where)
	require.True(t, before.Holds(s, now.Add(89*time.Minute)))
	require.False(t, before.Holds(s, now.Add(90*time.Minute)), "22:00 in Seoul")

	after := s.InForce(lifecycle, defaults, now.Add(90*time.Minute))
	require.Equal(t, time.Hour, after.Limits.Status[pickedUp], "the default is valid again")
	require.True(t, after.Holds(s, now.Add(24*365*time.Hour)))
	require.False(t, after.Holds(set(t, s, now, "kim", threshold(t, "CREATED", "", "", "1h", "")), now))
	require.Equal(t, map[model.Status]time.Duration{created: time.Hour, pickedUp: time.Hour}, defaults)
}

func TestTheThresholdsRecordIsBounded(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := &desk.State{}
	for i := range 250 {
		s = set(t, s, now, "kim", threshold(t, "CREATED", "region", strings.Repeat("<", 250)+fmt.Sprint(i), "40m", ""))
	}
	require.Len(t, s.Limits.Changes, 200)
	var many []desk.Limit
	for i := range 600 {
		many = append(many, threshold(t, "CREATED", "region", fmt.Sprint(i), "40m", ""))
	}
	_, err := s.SetThresholds(desk.StuckAfter, many, "kim", now)
	require.ErrorContains(t, err, "the maximum is 500")
	long := make([]desk.Limit, 500)
	for i := range long {
		long[i] = threshold(t, "CREATED", "region", strings.Repeat("\\", 250)+fmt.Sprint(i), "40m", "")
	}
	records, err := (&desk.State{}).SetThresholds(desk.StuckAfter, long, strings.Repeat("김", 64), now)
	require.NoError(t, err)
	require.Less(t, len(records[0].Value), 1_000_000, "Kafka takes it")
}

// A record that somebody wrote by hand changes nothing if it is wrong, and stops nobody.
func TestWrongRecordsChangeNothing(t *testing.T) {
	t.Parallel()
	s := set(t, &desk.State{}, now, "kim", threshold(t, "CREATED", "", "", "40m", ""))
	for key, value := range map[string]string{
		"stuck-after": "{", "taken/D": "[]", "note/1/D": "[]", "note/D": "{}", "batch/1/D": "[]", "stuck-after ": "x",
	} {
		after, err := s.Apply([]desk.Record{{Offset: s.Next, Key: key, Value: []byte(value)}}, s.Next+1)
		require.Equal(t, key == "stuck-after ", err == nil, key)
		require.Equal(t, s.Limits, after.Limits)
		require.Empty(t, after.Claims)
		require.Equal(t, s.Next+1, after.Next)
	}
	_, err := s.Apply([]desk.Record{{Offset: s.Next, Key: "stuck-after", Value: []byte(`{"version":3,"stuck_after":[{"status":"CREATED","after_seconds":0}]}`)}}, s.Next+1)
	require.ErrorContains(t, err, "record stuck-after at offset 2: CREATED: invalid after_seconds 0")
	gone, err := s.Apply([]desk.Record{{Offset: s.Next, Key: "stuck-after"}}, s.Next+1)
	require.NoError(t, err)
	require.Zero(t, gone.Limits.Version)
}

// FuzzApply shows that no record panics, and that a state that was read can be changed.
func FuzzApply(f *testing.F) {
	f.Add("stuck-after", []byte(`{"version":3,"stuck_after":[{"status":"CREATED","where":{"region":"a"},"after_seconds":60,"until":null}],"changes":[]}`))
	f.Add("working-days", []byte(`{"version":1,"calendars":[{"where":{},"days":["Mon"],"zone":"UTC","holidays":["2026-12-25"]}]}`))
	f.Add("taken/D", []byte(`{"by":"kim","note":"x","until":"2026-12-24T13:00:00Z","at":"2026-12-24T12:00:00Z","status":"CREATED","since":"2026-12-24T11:00:00Z"}`))
	f.Add("taken/D", []byte(`{"by":"kim","note":"x","previous":{"by":"park","note":"x","previous":{"by":"lee","note":"y"}}}`))
	f.Add("note/1/D", []byte(`{"by":"kim","note":"x","at":"2026-12-24T12:00:00Z"}`))
	f.Add("batch/1/D", []byte(`{"by":"kim","outcome":"changed","before":{"by":"park","note":"x"}}`))
	f.Fuzz(func(t *testing.T, key string, value []byte) {
		s, _ := (&desk.State{}).Apply([]desk.Record{{Key: key, Value: value}}, 1)
		m := market{"D": live("CREATED", 0, 5)}
		_, _ = s.Take(&desk.ClaimRequest{ID: "D", By: "kim", Note: "y"}, now, m.lookup)
		_, _, _ = s.Undo("1", "kim", now, m.lookup)
		_ = s.InForce(model.BuiltinLifecycle(), nil, now)
		records, err := s.SetThresholds(desk.StuckAfter, []desk.Limit{{Status: "CREATED", After: new(int64(60))}}, "kim", now)
		if err != nil {
			return
		}
		if _, err := s.Apply(records, 2); err != nil {
			t.Errorf("what was written cannot be read: %v", err)
		}
	})
}

func TestEachRuleHasItsOwnRecord(t *testing.T) {
	t.Parallel()
	lifecycle := model.BuiltinLifecycle()
	const created, pickedUp = model.Status(1), model.Status(4)
	s := &desk.State{}
	before := s.InForce(lifecycle, nil, now)
	require.Nil(t, before.Limits.Silence)
	require.Equal(t, 10*time.Minute, before.Limits.AtRisk.Status[created])

	for i, change := range []struct {
		rule         desk.Rule
		after, until string
	}{{desk.SilentAfter, "1d", "3h"}, {desk.AtRiskWithin, "2h", "1h"}, {desk.StuckAfter, "3d", ""}} {
		records, err := s.SetThresholds(change.rule, []desk.Limit{threshold(t, "PICKED_UP", "", "", change.after, change.until)}, "kim", now)
		require.NoError(t, err)
		require.Equal(t, string(change.rule), records[0].Key)
		s = applied(t, s, records)
		require.EqualValues(t, i+1, s.Version())
		require.False(t, before.Holds(s, now))
		before = s.InForce(lifecycle, nil, now)
	}
	l := before.Limits
	require.Equal(t, []time.Duration{72 * time.Hour, 24 * time.Hour, 0, 2 * time.Hour, 10 * time.Minute},
		[]time.Duration{l.Status[pickedUp], l.Silence.Status[pickedUp], l.Silence.Status[created], l.AtRisk.Status[pickedUp], l.AtRisk.Status[created]})

	require.False(t, before.Holds(s, now.Add(time.Hour)))
	later := s.InForce(lifecycle, nil, now.Add(time.Hour))
	require.Equal(t, 10*time.Minute, later.Limits.AtRisk.Status[pickedUp])
	require.True(t, later.Holds(s, now.Add(2*time.Hour)))
	require.False(t, later.Holds(s, now.Add(3*time.Hour)))
	require.False(t, later.Holds(setCalendar(t, s, "", "all", ""), now.Add(time.Hour)))
}
