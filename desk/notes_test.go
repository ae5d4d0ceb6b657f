package desk_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
	"deliverystat/model"
)

// notesOf returns the notes of a delivery, the oldest first.
func notesOf(s *desk.State, id string) (notes []string) {
	for _, note := range s.Handling(id).Notes {
		notes = append(notes, note.By+": "+note.Text)
	}
	return notes
}

func release(t *testing.T, s *desk.State, m market, id, by string) *desk.State {
	t.Helper()
	records, err := s.Release(id, by, "", now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records)
}

func addNote(t *testing.T, s *desk.State, m market, delivery, id, by, text string) *desk.State {
	t.Helper()
	records, err := s.AddNote(delivery, id, by, text, now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records)
}

func TestANoteStaysUntilTheDeliveryIsEvicted(t *testing.T) {
	t.Parallel()
	m, s := market{}, &desk.State{}
	ids := []string{"moved", "snoozed", "released", "closed"}
	for _, id := range ids {
		m[id] = live("PICKED_UP", -time.Hour, 17)
		s = claim(t, s, m, desk.ClaimRequest{ID: id, By: "early", Note: "refund promised", Until: map[string]time.Time{"snoozed": now}[id]})
	}
	m["moved"], m["closed"], m["other"] = live("DELIVERING", 0, 20), desk.Standing{Closed: true, At: at(20)}, live("CREATED", 0, 20)
	s = release(t, s, m, "released", "early")
	records, err := s.Take(&desk.ClaimRequest{ID: "other", By: "late"}, now.AddDate(0, 3, 0), m.lookup)
	require.NoError(t, err)
	s = applied(t, s, records)

	for _, id := range ids {
		require.Equal(t, []string{"early: refund promised"}, notesOf(s, id), id)
		m[id] = desk.Standing{At: at(16)}
	}
	s = claim(t, s, m, desk.ClaimRequest{ID: "other", By: "late", Note: "by a replica that is behind"})
	for _, id := range ids {
		require.NotEmpty(t, notesOf(s, id), id)
		m[id] = desk.Standing{At: at(21)}
	}
	s = release(t, s, m, "other", "late")
	for _, id := range ids {
		require.Empty(t, notesOf(s, id), id)
	}
	require.Empty(t, s.Claims)
}

func TestARecoveringReplicaDeletesNoOldNote(t *testing.T) {
	t.Parallel()
	m := allLive("recovering", "other")
	s := addNote(t, &desk.State{}, m, "recovering", "1", "kim", "refund promised")
	m["recovering"] = desk.Standing{Unknown: true}

	records, err := s.Take(&desk.ClaimRequest{ID: "other", By: "park"}, now.AddDate(0, 3, 0), m.lookup)

	require.NoError(t, err)
	require.Equal(t, []string{"kim: refund promised"}, notesOf(applied(t, s, records), "recovering"))
}

func TestTheNoteOfAClaim(t *testing.T) {
	t.Parallel()
	m, s := market{"D": live("PICKED_UP", -time.Hour, 17)}, &desk.State{}
	for _, step := range []struct {
		why     string
		request desk.ClaimRequest
		current string
		notes   string
	}{
		{"a note is added", desk.ClaimRequest{By: "kim", Note: "A"}, "A", "kim: A"},
		{"a retry adds none", desk.ClaimRequest{By: "kim", Note: "A"}, "A", "kim: A"},
		{"a second note", desk.ClaimRequest{By: "kim", Note: "B"}, "B", "kim: A, kim: B"},
		{"a third note", desk.ClaimRequest{By: "kim", Note: "A"}, "A", "kim: A, kim: B, kim: A"},
		{"a snooze keeps it", desk.ClaimRequest{By: "kim", KeepNote: true}, "A", "kim: A, kim: B, kim: A"},
		{"an empty note withdraws one", desk.ClaimRequest{By: "kim"}, "", "kim: A, kim: B"},
		{"and its retry none", desk.ClaimRequest{By: "kim"}, "", "kim: A, kim: B"},
		{"another note", desk.ClaimRequest{By: "kim", Note: "C"}, "C", "kim: A, kim: B, kim: C"},
		{"a takeover repeats the text", desk.ClaimRequest{By: "park", From: "kim", Note: "C"}, "C", "kim: A, kim: B, kim: C"},
		{"nobody withdraws another's note", desk.ClaimRequest{By: "park"}, "", "kim: A, kim: B, kim: C"},
	} {
		step.request.ID = "D"
		s = claim(t, s, m, step.request)
		require.Equal(t, []string{step.current, step.notes}, []string{s.Claims["D"].Note, strings.Join(notesOf(s, "D"), ", ")}, step.why)
	}
}

func TestAddingAndWithdrawingANote(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17)}
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim"})
	for _, id := range []string{"1", "2", "2"} {
		s = addNote(t, s, m, "D", id, "kim", "no answer")
	}
	s = addNote(t, s, m, "D", "3", "park", "customer called")
	require.Equal(t, []string{"kim: no answer", "kim: no answer", "park: customer called"}, notesOf(s, "D"))
	require.Equal(t, "no answer", s.Claims["D"].Note, "only the holder changes the claim's note")

	_, err := s.AddNote("D", "2", "kim", "another text", now, m.lookup)
	require.ErrorAs(t, err, new(*desk.Refusal))
	_, err = s.AddNote("unknown", "1", "kim", "text", now, m.lookup)
	require.ErrorIs(t, err, desk.ErrNotFound)
	_, err = s.WithdrawNote("D", "2", "park", now, m.lookup)
	require.ErrorAs(t, err, new(*desk.AuthorError))

	for range 2 {
		records, err := s.WithdrawNote("D", "2", "kim", now, m.lookup)
		require.NoError(t, err)
		s = applied(t, s, records)
		require.Equal(t, []string{"kim: no answer", "park: customer called"}, notesOf(s, "D"))
		require.Empty(t, s.Claims["D"].Note)
	}
}

// storedChain has each shape: a copy by a takeover, a replaced note, a released claim, and the same text by two people.
const storedChain = `{"by":"night","note":"paid","until":null,"at":"2026-12-24T11:20:00Z",@,
	"previous":{"by":"late","note":"paid","until":null,"at":"2026-12-24T11:10:00Z",@,
	"previous":{"by":"late","note":"no answer","until":null,"at":"2026-12-24T11:10:00Z",@,"replaced":true,
	"previous":{"by":"early","note":"no answer","until":"2026-12-24T11:00:00Z","at":"2026-12-24T11:00:00Z",@,"released":true}}}}`

func storedClaim(value string) desk.Record {
	const common = `"status":"PICKED_UP","since":"2026-12-24T10:30:00Z","position":"1:17","topic_id":"t1"`
	return desk.Record{Key: "taken/D", Value: []byte(strings.ReplaceAll(value, "@", common))}
}

func TestTheNotesInAStoredClaimOutlastIt(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17), "other": live("CREATED", 0, 17)}
	stored := applied(t, &desk.State{}, []desk.Record{storedClaim(storedChain)})
	require.Equal(t, []string{"early: no answer", "late: no answer", "late: paid"}, notesOf(stored, "D"))
	expired, err := stored.Take(&desk.ClaimRequest{ID: "other", By: "kim"}, now.AddDate(0, 2, 0), m.lookup)
	require.NoError(t, err)

	for name, after := range map[string]*desk.State{
		"a takeover":    claim(t, stored, m, desk.ClaimRequest{ID: "D", By: "kim", From: "night", KeepNote: true}),
		"an empty note": claim(t, stored, m, desk.ClaimRequest{ID: "D", By: "night"}),
		"a release":     release(t, stored, m, "D", "night"),
		"the migration": applied(t, stored, stored.MigrateNotes()),
		"its expiry":    applied(t, stored, expired),
	} {
		require.Equal(t, stored.Handling("D").Notes, after.Handling("D").Notes, name)
		require.Empty(t, after.MigrateNotes(), name)
		withoutClaim := applied(t, after, []desk.Record{{Key: "taken/D"}})
		require.Equal(t, stored.Handling("D").Notes, withoutClaim.Handling("D").Notes, name)
	}

	records, err := stored.WithdrawNote("D", stored.Handling("D").Notes[2].ID, "late", now, m.lookup)
	require.NoError(t, err)
	require.Equal(t, []string{"early: no answer", "late: no answer"}, notesOf(applied(t, stored, records), "D"))
}

func TestADeliveryHoldsAHundredNotes(t *testing.T) {
	t.Parallel()
	m, s := market{"D": live("PICKED_UP", -time.Hour, 17)}, &desk.State{}
	for i := range 100 {
		s = addNote(t, s, m, "D", fmt.Sprint(i), "kim", "no answer")
	}
	records, err := s.Take(&desk.ClaimRequest{ID: "D", By: "park", Note: "one more"}, now, m.lookup)
	require.ErrorAs(t, err, new(*desk.NotesFullError))
	s = applied(t, s, records)
	require.Len(t, notesOf(s, "D"), 100)
	require.Equal(t, "park", s.Claims["D"].By)

	reused := live("CREATED", time.Hour, 30)
	reused.Began = reused.Since
	_, err = s.AddNote("D", "new", "kim", "about the next delivery with this ID", now.Add(time.Hour), market{"D": reused}.lookup)
	require.NoError(t, err)
}

func TestAtTheBoundTheNotesOfClosedDeliveriesGoFirst(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("x", 500)
	m, s := market{}, desk.WithBounds(100, 2500) // three notes
	take := func(id string, minute int) error {
		m[id] = live("PICKED_UP", -time.Hour, 17)
		records, err := s.Take(&desk.ClaimRequest{ID: id, By: "kim", Note: text}, now.Add(time.Duration(minute)*time.Minute), m.lookup)
		s = applied(t, s, records)
		return err
	}
	withNotes := func() (ids []string) {
		for _, id := range []string{"a", "b", "c", "d", "e", "f"} {
			if notesOf(s, id) != nil {
				ids = append(ids, id)
			}
		}
		return ids
	}
	for i, id := range []string{"a", "b", "c"} {
		require.NoError(t, take(id, i))
	}
	m["a"], m["b"], m["c"] = live("DELIVERING", 0, 20), desk.Standing{Closed: true, At: at(20)}, desk.Standing{Closed: true, At: at(20)}

	require.NoError(t, take("d", 3))
	require.Equal(t, []string{"a", "c", "d"}, withNotes())
	require.NoError(t, take("e", 4))
	require.Equal(t, []string{"a", "d", "e"}, withNotes())
	require.ErrorAs(t, take("f", 5), new(*desk.NotesFullError))
	require.Equal(t, []string{"a", "d", "e"}, withNotes())
	require.Contains(t, s.InForce(model.BuiltinLifecycle(), nil, now).Claims, "f", "the claim is saved")
}

func TestAtTheBoundAReplicaThatIsBehindKeepsTheNotesOfAReopenedDelivery(t *testing.T) {
	t.Parallel()
	text, m := strings.Repeat("x", 500), allLive("reopened", "other")
	s := addNote(t, desk.WithBounds(100, 1000), m, "reopened", "1", "kim", text)
	m["reopened"] = desk.Standing{Closed: true, At: at(16)} // before the reopening

	_, err := s.AddNote("other", "1", "park", text, now, m.lookup)

	require.ErrorAs(t, err, new(*desk.NotesFullError))
}

func TestAtTheBoundTheClaimOfAReusedIDStays(t *testing.T) {
	t.Parallel()
	text, later := strings.Repeat("x", 500), now.AddDate(0, 0, 40)
	m, s := market{"reused": live("PICKED_UP", -time.Hour, 17), "other": live("PICKED_UP", -time.Hour, 17)}, desk.WithBounds(100, 1000)
	s = claim(t, s, m, desk.ClaimRequest{ID: "reused", By: "kim", Note: text})
	m["reused"] = desk.Standing{Live: true, Status: "CREATED", Since: now.Add(time.Hour), Began: now.Add(time.Hour), At: at(20)}
	records, err := s.Take(&desk.ClaimRequest{ID: "reused", By: "lee"}, now.AddDate(0, 0, 29), m.lookup)
	require.NoError(t, err)
	s = applied(t, s, records)

	records, err = s.Take(&desk.ClaimRequest{ID: "other", By: "park", Note: text}, later, m.lookup)

	require.NoError(t, err)
	require.Equal(t, "lee", applied(t, s, records).Claims["reused"].By)
}

func TestAtTheBoundEndedClaimsGiveWayWithoutTheirNotes(t *testing.T) {
	t.Parallel()
	m, s := market{}, desk.WithBounds(2, 1<<20)
	for _, id := range []string{"held", "moved", "new"} {
		m[id] = live("PICKED_UP", -time.Hour, 17)
		s = claim(t, s, m, desk.ClaimRequest{ID: id, By: "kim", Note: id})
		m["moved"] = live("DELIVERING", 0, 20)
	}
	require.NotContains(t, s.Claims, "moved")
	require.Len(t, s.Claims, 2)
	require.Equal(t, []string{"kim: moved"}, notesOf(s, "moved"))
}
