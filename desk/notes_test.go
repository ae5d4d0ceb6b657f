package desk_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/desk"
)

// notesOf returns the claims in the record of a delivery, the latest first.
func notesOf(s *desk.State, id string) (notes []string) {
	record, ok := s.Taken[id]
	for t := &record; ok && t != nil; t = t.Previous {
		notes = append(notes, t.By+": "+t.Note)
	}
	return notes
}

func release(t *testing.T, s *desk.State, m market, id, by string) *desk.State {
	t.Helper()
	records, err := s.Release(id, by, "", now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records)
}

func TestANoteStaysUntilTheDeliveryIsEvicted(t *testing.T) {
	t.Parallel()
	m, s := market{}, &desk.State{}
	for id, until := range map[string]time.Time{"moved": {}, "snoozed": now, "released": {}} {
		m[id] = live("PICKED_UP", -time.Hour, 17)
		s = claim(t, s, m, desk.Taking{ID: id, By: "early shift", Note: "refund promised", Until: until})
	}
	m["moved"], m["other"] = live("DELIVERING", 0, 20), live("CREATED", 0, 20)
	s = release(t, s, m, "released", "early shift")
	s = release(t, s, m, "snoozed", "late shift") // succeeds, and changes nothing
	s = claim(t, s, m, desk.Taking{ID: "other", By: "late shift"})

	for _, id := range []string{"moved", "snoozed", "released"} {
		require.Equal(t, []string{"early shift: refund promised"}, notesOf(s, id), id)
		require.Equal(t, id == "released", s.Taken[id].Released, id)
		s = claim(t, s, m, desk.Taking{ID: id, By: "late shift"})
		require.Equal(t, []string{"late shift: ", "early shift: refund promised"}, notesOf(s, id), id)
		m[id] = desk.Standing{At: at(21)} // evicted
	}
	require.Empty(t, release(t, s, m, "other", "late shift").Taken)
}

func TestTheNotesOfClosedDeliveriesGoFirstAtTheLimit(t *testing.T) {
	t.Parallel()
	m, s := market{}, desk.WithClaimBounds(3, 1<<20)
	for i, id := range []string{"moved", "closed", "closed without a note", "fourth", "fifth"} {
		m[id] = live("PICKED_UP", -time.Hour, 17)
		note := map[string]string{"moved": "the oldest", "closed": "refund promised"}[id]
		records, err := s.Take(&desk.Taking{ID: id, By: "kim", Note: note}, now.Add(time.Duration(i)*time.Minute), m.lookup)
		require.NoError(t, err)
		s = applied(t, s, records)
		switch id {
		case "moved":
			m[id] = live("DELIVERING", 0, 20)
		case "closed", "closed without a note":
			m[id] = desk.Standing{Closed: true, At: at(20)}
		case "fourth":
			require.Equal(t, []string{"closed", "fourth", "moved"}, slices.Sorted(maps.Keys(s.Taken)))
		}
	}
	require.Equal(t, []string{"fifth", "fourth", "moved"}, slices.Sorted(maps.Keys(s.Taken)))
}

func TestARecordKeepsTheLastFiveEarlierNotes(t *testing.T) {
	t.Parallel()
	m, s := market{"D": live("PICKED_UP", -time.Hour, 17)}, &desk.State{}
	for i := range 20 {
		s = claim(t, s, m, desk.Taking{ID: "D", By: "desk", Note: "a draft"})
		s = claim(t, s, m, desk.Taking{ID: "D", By: "desk", Note: fmt.Sprint("call ", i)})
		s = release(t, s, m, "D", "desk")
	}
	want := []string{"desk: call 19", "desk: a draft", "desk: call 18", "desk: call 17", "desk: call 16", "desk: call 15"}
	require.Equal(t, want, notesOf(s, "D"))

	s = claim(t, s, m, desk.Taking{ID: "D", By: "desk", Note: "call 19"})
	require.Equal(t, want, notesOf(s, "D"), "undoing the release repeats no note")
	s = claim(t, s, m, desk.Taking{ID: "D", By: "lead", From: "desk", Note: "escalated"})
	want = []string{"lead: escalated", "desk: call 19", "desk: call 18", "desk: call 17", "desk: call 16", "desk: call 15"}
	require.Equal(t, want, notesOf(s, "D"), "a replaced note goes first")
}

func TestANewNoteKeepsTheNoteThatItReplaces(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17)}
	s := release(t, claim(t, &desk.State{}, m, desk.Taking{ID: "D", By: "kim", Note: "yesterday"}), m, "D", "kim")
	for _, step := range []struct {
		note string
		want []string
	}{
		{"refund promised", []string{"kim: refund promised"}},
		{"courier is sick", []string{"kim: courier is sick", "kim: refund promised"}},
		{"courier is sick", []string{"kim: courier is sick", "kim: refund promised"}}, // a retry, or a snooze
		{"refund promised", []string{"kim: refund promised", "kim: courier is sick"}},
		{"reassigned", []string{"kim: reassigned", "kim: refund promised"}},
		{"", []string{"kim: "}},
		{"called", []string{"kim: called"}},
	} {
		s = claim(t, s, m, desk.Taking{ID: "D", By: "kim", Note: step.note})
		require.Equal(t, append(step.want, "kim: yesterday"), notesOf(s, "D"))
	}
}

func TestAReplacedNoteDisplacesNoNoteOfAnotherPerson(t *testing.T) {
	t.Parallel()
	m, s := market{"D": live("PICKED_UP", -time.Hour, 17)}, &desk.State{}
	var others []string
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		s = release(t, claim(t, s, m, desk.Taking{ID: "D", By: name, Note: "by " + name}), m, "D", name)
		others = slices.Insert(others, 0, name+": by "+name)
	}
	for _, note := range []string{"first", "second"} {
		s = claim(t, s, m, desk.Taking{ID: "D", By: "kim", Note: note})
	}
	require.Equal(t, append([]string{"kim: second"}, others...), notesOf(s, "D"))

	// The space has room for two records, but not for a third note.
	m["other"], s = m["D"], desk.WithClaimBounds(10, 1300)
	long := func(letter string) string { return strings.Repeat(letter, 400) }
	s = release(t, claim(t, s, m, desk.Taking{ID: "other", By: "park", Note: long("p")}), m, "other", "park")
	for _, note := range []string{long("1"), long("2")} {
		s = claim(t, s, m, desk.Taking{ID: "D", By: "kim", Note: note})
	}
	require.Equal(t, []string{"park: " + long("p")}, notesOf(s, "other"))
	require.Equal(t, []string{"kim: " + long("2")}, notesOf(s, "D"))
}

func TestANoteKeepsItsAuthorThroughAnyNumberOfTakeovers(t *testing.T) {
	t.Parallel()
	m, shifts := market{"D": live("PICKED_UP", -time.Hour, 17)}, []string{"early", "late", "night"}
	s := claim(t, &desk.State{}, m, desk.Taking{ID: "D", By: "early", Note: "refund promised"})
	for i := 1; i <= 10; i++ {
		takeover := desk.Taking{ID: "D", By: shifts[i%3], From: shifts[(i-1)%3], KeepNote: true}
		records, err := s.Take(&takeover, now.Add(time.Duration(i)*time.Hour), m.lookup)
		require.NoError(t, err)
		s = applied(t, s, records)
		require.Equal(t, []string{takeover.By + ": refund promised", "early: refund promised"}, notesOf(s, "D"))
		require.Equal(t, now.UTC(), s.Taken["D"].Previous.At)
	}
	s = claim(t, s, m, desk.Taking{ID: "D", By: "late", Note: "paid"})
	require.Equal(t, []string{"late: paid", "early: refund promised"}, notesOf(s, "D"))
	s = claim(t, s, m, desk.Taking{ID: "D", By: "late"})
	require.Equal(t, []string{"late: ", "early: refund promised"}, notesOf(s, "D"), "nobody withdraws another person's note")
}

// Release 0.5.0 knows neither released nor previous, and ends a claim at its until.
func TestAReleasedClaimIsStoredAsAnExpiredOne(t *testing.T) {
	t.Parallel()
	m := market{"D": live("PICKED_UP", -time.Hour, 17)}
	s := claim(t, &desk.State{}, m, desk.Taking{ID: "D", By: "desk", Note: "called"})
	records, err := s.Release("D", "desk", "", now, m.lookup)
	require.NoError(t, err)
	require.JSONEq(t, `{"by":"desk","note":"called","until":"2026-12-24T11:30:00Z","at":"2026-12-24T11:30:00Z","status":"PICKED_UP",
		"since":"2026-12-24T10:30:00Z","position":"1:17","topic_id":"t1","released":true}`, string(records[0].Value))
	slowClock := now.Add(-time.Minute)
	require.Empty(t, applied(t, s, records).InForce(codecs.BuiltinLifecycle(), nil, slowClock).Taken)
}

// No delivery closes, so only the bounds remove notes.
func TestTheOldestNotesGiveWayAtTheBounds(t *testing.T) {
	t.Parallel()
	const maxRecords, maxBytes = 300, 400 << 10 // at each bound, one change checks only a sample of the records
	allLive := func(string) desk.Standing { return live("CREATED", 0, 5) }
	for name, test := range map[string]struct {
		note   string
		before int // records, somewhat below the bound
	}{
		"the number of records": {"called", 290},
		"their size":            {strings.Repeat("배", 500), 230},
	} {
		sizes := map[string]int{} // of the compacted topic, by key
		// take returns the records of a snooze that has ended. Only the oldest claim is no snooze.
		take := func(s *desk.State, i int) []desk.Record {
			when := now.Add(time.Duration(i) * time.Second)
			request := desk.Taking{ID: fmt.Sprint(i), By: "desk", Note: test.note}
			if i > 0 {
				request.Until = when
			}
			records, err := s.Take(&request, when, allLive)
			require.NoError(t, err, name)
			for _, r := range records {
				sizes[r.Key] = len(r.Key) + len(r.Value)
				if r.Value == nil {
					delete(sizes, r.Key)
				}
			}
			return records
		}
		var records []desk.Record
		for i := range test.before {
			records = append(records, take(&desk.State{}, i)...)
		}
		s := applied(t, desk.WithClaimBounds(maxRecords, maxBytes), records)
		for i := range 50 {
			s = applied(t, s, take(s, test.before+i))
			bytes := 0
			for _, size := range sizes {
				bytes += size
			}
			require.LessOrEqual(t, len(sizes), maxRecords, name)
			require.LessOrEqual(t, bytes, maxBytes, name)
		}
		kept := func(id string) bool { return notesOf(s, id) != nil }
		require.Equal(t, []bool{true, false, true}, []bool{kept("0"), kept("1"), kept("50")}, name)
	}
}
