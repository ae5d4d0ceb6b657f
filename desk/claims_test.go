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

// market has the state of each delivery.
type market map[string]desk.Standing

func (m market) lookup(id string) desk.Standing { return m[id] }

func at(offset int64) model.Position {
	return model.Position{TopicID: "t1", Next: []int64{-1, offset}}
}

func live(status string, since time.Duration, offset int64) desk.Standing {
	return desk.Standing{Status: status, Since: now.Add(since), Live: true, At: at(offset)}
}

func claim(t *testing.T, s *desk.State, m market, want desk.ClaimRequest) *desk.State {
	t.Helper()
	records, err := s.Take(&want, now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records)
}

func TestADeliveryHasAtMostOneClaim(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17)}
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim", Note: "called"})

	_, err := s.Take(&desk.ClaimRequest{ID: "D", By: "park"}, now, m.lookup)
	var taken *desk.ClaimedError
	require.ErrorAs(t, err, &taken)
	require.Equal(t, "kim", taken.Claim.By)
	_, err = s.Take(&desk.ClaimRequest{ID: "D", By: "park", From: "lee"}, now, m.lookup)
	require.ErrorAs(t, err, &taken)
	_, err = s.Release("D", "park", "", now, m.lookup)
	require.ErrorAs(t, err, &taken)

	s = claim(t, s, m, desk.ClaimRequest{ID: "D", By: "kim", Note: "called twice"})
	require.Equal(t, "called twice", s.Claims["D"].Note)
	s = claim(t, s, m, desk.ClaimRequest{ID: "D", By: "park", From: "kim"})
	require.Equal(t, "park", s.Claims["D"].By)
	records, err := s.Release("D", "lee", "park", now, m.lookup)
	require.NoError(t, err)
	s = applied(t, s, records)
	require.Empty(t, s.InForce(model.BuiltinLifecycle(), nil, now).Claims)
	records, err = s.Release("D", "lee", "", now, m.lookup)
	require.NoError(t, err)
	require.Empty(t, records)
	records, err = s.Release("D", s.Claims["D"].By, "", now, m.lookup)
	require.NoError(t, err)
	require.Empty(t, records, "a retry writes nothing")
}

// A claim ends with the next status, but not because a replica is behind.
func TestAClaimEndsWithTheNextStatus(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17)}
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim"})
	for name, test := range map[string]struct {
		stands desk.Standing
		over   bool
	}{
		"the same":                     {live("PICKED_UP", -time.Hour, 20), false},
		"began earlier than was known": {live("PICKED_UP", -2*time.Hour, 20), false},
		"the next status":              {live("DELIVERING", 0, 20), true},
		"the same status once more":    {live("PICKED_UP", 0, 20), true},
		"a replica that is behind":     {live("ASSIGNED", -3*time.Hour, 16), false},
		"not known":                    {desk.Standing{Unknown: true}, false},
		"closed":                       {desk.Standing{At: at(18)}, true},
		"not there yet":                {desk.Standing{At: at(3)}, false},
		"of another input, later":      {desk.Standing{Status: "DELIVERING", Since: now, Live: true, At: model.Position{TopicID: "t2", Next: []int64{3}}}, true},
		"of another input, unknown":    {desk.Standing{At: model.Position{TopicID: "t2", Next: []int64{3}}}, false},
	} {
		_, err := s.Release("D", "park", "", now, market{"D": test.stands}.lookup)
		require.Equal(t, test.over, err == nil, name)
		records, _ := s.Take(&desk.ClaimRequest{ID: "D", By: "park"}, now, market{"D": test.stands}.lookup)
		require.Equal(t, test.over && test.stands.Live, len(records) == 1, name)
	}

	until := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim", Until: now.Add(time.Hour)})
	_, err := until.Take(&desk.ClaimRequest{ID: "D", By: "park"}, now.Add(time.Hour), m.lookup)
	require.NoError(t, err, "its time is up")
	lifecycle := model.BuiltinLifecycle()
	require.Equal(t, map[string]model.Claim{"D": {
		By: "kim", At: now.UnixNano(), Until: now.Add(time.Hour).UnixNano(), Status: 4, Since: now.Add(-time.Hour).UnixNano(),
	}}, until.InForce(lifecycle, nil, now).Claims)
	require.Empty(t, until.InForce(lifecycle, nil, now.Add(time.Hour)).Claims)
	require.False(t, until.InForce(lifecycle, nil, now).Holds(until, now.Add(time.Hour)))
}

// The next write removes the claims of closed deliveries, so that the topic stays small.
func TestTheNextWriterCleansUp(t *testing.T) {
	t.Parallel()
	m := market{}
	s := &desk.State{}
	for i := range 20 {
		id := fmt.Sprint(i)
		m[id] = live("CREATED", 0, 5)
		s = claim(t, s, m, desk.ClaimRequest{ID: id, By: "kim"})
	}
	for i := range 10 {
		m[fmt.Sprint(i)] = desk.Standing{At: at(6)} // closed
	}
	m["new"] = live("CREATED", 0, 5)
	s = claim(t, s, m, desk.ClaimRequest{ID: "new", By: "kim"})
	require.Len(t, s.Claims, 11)
}

func TestClaimsAreBounded(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	m := market{}
	s := &desk.State{}
	var records []desk.Record
	for i := range 10_000 {
		id := fmt.Sprint(i)
		m[id] = live("CREATED", 0, 5)
		records = append(records, desk.Record{Key: "taken/" + id, Value: []byte(`{"by":"kim","at":"2026-12-24T11:00:00Z","status":"CREATED","since":"2026-12-24T11:30:00Z","position":"1:5","topic_id":"t1"}`)})
	}
	s = applied(t, s, records)
	m["new"] = live("CREATED", 0, 5)
	_, err := s.Take(&desk.ClaimRequest{ID: "new", By: "kim"}, now, m.lookup)
	require.ErrorContains(t, err, "10000 deliveries are already claimed, which is the maximum")
	_, err = s.Take(&desk.ClaimRequest{ID: "7", By: "kim", Note: "of those that are"}, now, m.lookup)
	require.NoError(t, err)
	m["8"] = desk.Standing{At: at(6)}
	records, err = s.Take(&desk.ClaimRequest{ID: "new", By: "kim"}, now, m.lookup)
	require.NoError(t, err)
	require.Len(t, records, 2)

	_, err = desk.Note(strings.Repeat("배", 501))
	require.ErrorContains(t, err, "note: the note has 501 characters, and the maximum is 500")
	_, err = desk.Note(strings.Repeat("배", 500))
	require.NoError(t, err)
}

func TestALaggingReplicaKeepsTheStatusOfAClaim(t *testing.T) {
	t.Parallel()
	s := claim(t, &desk.State{}, market{"D": live("PICKED_UP", -time.Hour, 17)}, desk.ClaimRequest{ID: "D", By: "kim"})
	behind := market{"D": live("ASSIGNED", -3*time.Hour, 16)}
	for _, want := range []desk.ClaimRequest{{ID: "D", By: "kim", Note: "called"}, {ID: "D", By: "park", From: "kim"}} {
		got := claim(t, s, behind, want).Claims["D"]
		require.Equal(t, []any{want.By, want.Note, "PICKED_UP", s.Claims["D"].Since, "1:17"}, []any{got.By, got.Note, got.Status, got.Since, got.Position})
	}
}

func TestATakeoverKeepsTheNoteAndTheSnooze(t *testing.T) {
	t.Parallel()
	m, until := market{"D": live("CREATED", time.Minute, 1)}, time.Now().AddDate(10, 0, 0).Truncate(time.Second)
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim", Note: "called", Until: until})
	for range 2 { // the second is a retry
		s = claim(t, s, m, desk.ClaimRequest{ID: "D", By: "park", From: "kim", KeepNote: true, KeepUntil: true})
		require.Equal(t, "park called", s.Claims["D"].By+" "+s.Claims["D"].Note)
		require.True(t, until.Equal(*s.Claims["D"].Until))
	}
	s = claim(t, s, m, desk.ClaimRequest{ID: "D", By: "kim", From: "park", KeepNote: true})
	require.Equal(t, "called", s.Claims["D"].Note)
	require.Nil(t, s.Claims["D"].Until)
}

// The claim was made at the offsets 40 and 17. A replica that has not reached both may not know the delivery yet.
func TestOnlyAReplicaThatHasSeenADeliveryCloseDeletesItsClaim(t *testing.T) {
	t.Parallel()
	const fiveWeeks = 35 * 24 * time.Hour
	position := func(next ...int64) model.Position { return model.Position{TopicID: "t1", Next: next} }
	claimed := desk.Standing{Status: "CREATED", Since: now, Live: true, At: position(40, 17)}
	s := claim(t, &desk.State{}, market{"D": claimed}, desk.ClaimRequest{ID: "D", By: "desk"})
	for name, test := range map[string]struct {
		stands desk.Standing
		age    time.Duration
		kept   bool
	}{
		"closed":                        {stands: desk.Standing{At: position(40, 18)}},
		"the first partition is behind": {stands: desk.Standing{At: position(39, 90)}, kept: true},
		"the last partition is behind":  {stands: desk.Standing{At: position(90, 16)}, kept: true},
		"recovering":                    {stands: desk.Standing{Unknown: true, At: position(90, 90)}, kept: true},
		"live for 35 days":              {stands: claimed, age: fiveWeeks, kept: true},
		"live for longer":               {stands: claimed, age: fiveWeeks + time.Second},
		"another input": {
			stands: desk.Standing{At: model.Position{TopicID: "t2", Next: []int64{90, 90}}}, kept: true,
		},
	} {
		m := market{"D": test.stands, "other": claimed}

		records, err := s.Take(&desk.ClaimRequest{ID: "other", By: "desk"}, now.Add(test.age), m.lookup)

		require.NoError(t, err, name)
		_, kept := applied(t, s, records).Claims["D"]
		require.Equal(t, test.kept, kept, name)
	}
}
