package desk_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/desk"
)

func batchOf(id, by, note string, deliveries ...string) *desk.Batch {
	b := &desk.Batch{ID: id, By: by, Note: note, KeepUntil: true}
	for _, delivery := range deliveries {
		b.Deliveries = append(b.Deliveries, desk.BatchDelivery{ID: delivery})
	}
	return b
}

func outcomesOf(results []desk.Result) (outcomes []string) {
	for _, result := range results {
		outcomes = append(outcomes, result.ID+" "+string(result.Outcome))
	}
	return outcomes
}

func save(t *testing.T, s *desk.State, m market, b *desk.Batch) (*desk.State, []string) {
	t.Helper()
	records, results, err := s.Batch(b, now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records), outcomesOf(results)
}

func undo(t *testing.T, s *desk.State, m market, id string) (*desk.State, []string) {
	t.Helper()
	records, results, err := s.Undo(id, "kim", now, m.lookup)
	require.NoError(t, err)
	return applied(t, s, records), outcomesOf(results)
}

func allLive(ids ...string) market {
	m := market{}
	for _, id := range ids {
		m[id] = live("PICKED_UP", -time.Hour, 17)
	}
	return m
}

func TestABatchReportsWhatHappened(t *testing.T) {
	t.Parallel()
	m := allLive("free", "mine", "theirs")
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "mine", By: "kim"})
	s = claim(t, s, m, desk.ClaimRequest{ID: "theirs", By: "park"})
	b := batchOf("1", "kim", "", "free", "mine", "theirs", "closed")

	_, outcomes := save(t, s, m, b)
	require.Equal(t, []string{"free changed", "mine unchanged", "theirs already_taken", "closed not_live"}, outcomes)

	b.Release, b.Note = true, "end of shift"
	s, outcomes = save(t, s, m, b)
	require.Equal(t, []string{"free unchanged", "mine changed", "theirs already_taken", "closed not_live"}, outcomes)
	require.Equal(t, [][]string{{"kim: end of shift"}, {"kim: end of shift"}, nil}, [][]string{notesOf(s, "free"), notesOf(s, "mine"), notesOf(s, "theirs")})
}

func TestUndoTakesBackAllPartsAndLeavesWhatHasChanged(t *testing.T) {
	t.Parallel()
	m := allLive("a", "b", "c", "d", "e")
	s := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "a", By: "kim", Note: "wrong list", Until: now.Add(time.Hour)})
	s = claim(t, s, m, desk.ClaimRequest{ID: "b", By: "park", Note: "refund promised", Until: now})
	before := s
	s, _ = save(t, s, m, batchOf("1", "kim", "wrong list", "a", "b"))
	s, outcomes := save(t, s, m, batchOf("1", "kim", "wrong list", "b", "c", "d", "e"))
	require.Equal(t, []string{"b changed", "c changed", "d changed", "e changed"}, outcomes)
	s = addNote(t, s, m, "c", "1", "kim", "later")
	s = addNote(t, s, m, "d", "1", "park", "by a colleague")
	m["e"] = desk.Standing{Closed: true, At: at(20)}

	_, _, err := s.Undo("1", "park", now, m.lookup)
	require.ErrorAs(t, err, new(*desk.AuthorError))
	for range 2 {
		s, outcomes = undo(t, s, m, "1")
		require.Equal(t, []string{"a undone", "b undone", "c changed_since", "d undone", "e changed_since"}, outcomes)
		for _, id := range []string{"a", "b"} {
			require.Equal(t, before.Handling(id), s.Handling(id), id)
		}
		require.Equal(t, []string{"kim: wrong list", "kim: later"}, notesOf(s, "c"))
		require.Equal(t, []string{"park: by a colleague"}, notesOf(s, "d"))
		require.NotContains(t, s.Claims, "d")
	}
	_, _, err = s.Batch(batchOf("1", "kim", "wrong list", "a"), now, m.lookup)
	require.ErrorAs(t, err, new(*desk.Refusal), "a delayed part")
}

func TestOverlappingBatchesAreUndoneFromTheLatest(t *testing.T) {
	t.Parallel()
	m := allLive("D")
	release := func(id string) *desk.Batch {
		b := batchOf(id, "kim", "", "D")
		b.Release = true
		return b
	}
	for name, batches := range map[string][]*desk.Batch{
		"the same note":      {batchOf("1", "kim", "sick", "D"), batchOf("2", "kim", "sick", "D")},
		"different notes":    {batchOf("1", "kim", "sick", "D"), batchOf("2", "kim", "back", "D")},
		"released once more": {release("1"), batchOf("2", "kim", "", "D"), release("3")},
	} {
		before := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim", Note: "called"})
		s := before
		for _, b := range batches {
			s, _ = save(t, s, m, b)
		}

		s, outcomes := undo(t, s, m, "1")

		require.Equal(t, []string{"D changed_since"}, outcomes, name)
		for _, b := range slices.Backward(batches) {
			s, outcomes = undo(t, s, m, b.ID)
			require.Equal(t, []string{"D undone"}, outcomes, name)
		}
		require.Equal(t, before.Handling("D"), s.Handling("D"), name)
	}
}

func TestUndoLeavesAClaimWhoseHolderHasRepeatedTheNote(t *testing.T) {
	t.Parallel()
	m := allLive("D")
	s, _ := save(t, &desk.State{}, m, batchOf("1", "kim", "no answer", "D"))

	_, outcomes := undo(t, addNote(t, s, m, "D", "again", "kim", "no answer"), m, "1")

	require.Equal(t, []string{"D changed_since"}, outcomes)
}

func TestATakeoverLeavesAnEndedClaimEnded(t *testing.T) {
	t.Parallel()
	m := allLive("D")
	before := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "park", Note: "refund promised"})
	m["D"] = live("DELIVERING", -time.Minute, 18)
	for name, c := range map[string]struct {
		takeOver bool
		until    time.Time
		held     bool
	}{"a takeover": {takeOver: true}, "with a snooze": {true, now.Add(time.Hour), true}, "a claim": {held: true}} {
		s, outcomes := save(t, before, m, &desk.Batch{
			ID: "1", By: "kim", Note: "late shift", TakeOver: c.takeOver, Until: c.until, KeepUntil: c.until.IsZero(),
			Deliveries: []desk.BatchDelivery{{ID: "D", From: "park"}},
		})

		require.Equal(t, []string{"D changed", "kim"}, append(outcomes, s.Claims["D"].By), name)
		require.Equal(t, []string{"park: refund promised", "kim: late shift"}, notesOf(s, "D"), name)
		_, err := s.Take(&desk.ClaimRequest{ID: "D", By: "lee"}, now, m.lookup)
		_, held := errors.AsType[*desk.ClaimedError](err)
		require.Equal(t, c.held, held, name)
		s, _ = undo(t, s, m, "1")
		require.Equal(t, before.Handling("D"), s.Handling("D"), name)
	}
}

func TestATakeoverLeavesOnesOwnEndedClaimEnded(t *testing.T) {
	t.Parallel()
	m := allLive("D")
	before := claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim"})
	m["D"] = live("DELIVERING", -time.Minute, 18)
	b := batchOf("1", "kim", "", "D")
	b.TakeOver = true

	s, outcomes := save(t, before, m, b)

	require.Equal(t, []string{"D unchanged"}, outcomes)
	_, err := s.Take(&desk.ClaimRequest{ID: "D", By: "lee"}, now, m.lookup)
	require.NoError(t, err)
}

func TestUndoRestoresNoWithdrawnNote(t *testing.T) {
	t.Parallel()
	m := allLive("D")
	s := addNote(t, claim(t, &desk.State{}, m, desk.ClaimRequest{ID: "D", By: "kim"}), m, "D", "1", "kim", "a phone number")
	s, _ = save(t, s, m, batchOf("1", "kim", "wrong list", "D"))
	records, err := s.WithdrawNote("D", "1", "kim", now, m.lookup)
	require.NoError(t, err)

	s, _ = undo(t, applied(t, s, records), m, "1")

	require.Empty(t, notesOf(s, "D"))
	require.Equal(t, []string{"kim", ""}, []string{s.Claims["D"].By, s.Claims["D"].Note})
}

func TestABatchIDIsUsedOnce(t *testing.T) {
	t.Parallel()
	m := allLive("a", "b")
	s, _ := save(t, &desk.State{}, m, batchOf("1", "kim", "A", "a"))
	takeover := batchOf("1", "kim", "A", "b")
	takeover.TakeOver = true
	for _, other := range []*desk.Batch{batchOf("1", "park", "A", "b"), batchOf("1", "kim", "B", "a"), takeover} {
		_, _, err := s.Batch(other, now, m.lookup)
		require.ErrorAs(t, err, new(*desk.Refusal))
	}
}

func TestOldBatchesAreDeletedWhole(t *testing.T) {
	t.Parallel()
	ids := numbered(desk.MaxBatchPart)
	m, s := allLive(ids...), &desk.State{}
	run := func(i int, when time.Time) {
		b := batchOf(fmt.Sprint(i), "kim", "", ids...)
		b.Release = i%2 == 1
		records, _, err := s.Batch(b, when, m.lookup)
		require.NoError(t, err)
		s = applied(t, s, records)
	}
	for i := range 11 {
		run(i, now.Add(time.Duration(i)*time.Hour))
	}
	require.Equal(t, []int{0, 500}, []int{len(s.BatchResults("0")), len(s.BatchResults("1"))}, "5,000 deliveries later")
	run(11, now.Add(30*time.Hour))
	require.Equal(t, []int{0, 500}, []int{len(s.BatchResults("5")), len(s.BatchResults("6"))}, "a day later")
	_, _, err := s.Undo("5", "kim", now, m.lookup)
	require.ErrorIs(t, err, desk.ErrNoBatch)
}

func numbered(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint("D-", i))
	}
	return ids
}

// BenchmarkBatchAndUndo claims 500 deliveries with a note and undoes that, beside the notes of other deliveries.
func BenchmarkBatchAndUndo(b *testing.B) {
	for _, notes := range []int{0, 60_000} {
		b.Run(fmt.Sprint(notes, " notes"), func(b *testing.B) {
			m, s := allLive(numbered(max(notes, desk.MaxBatchPart))...), &desk.State{}
			apply := func(records []desk.Record, _ []desk.Result, err error) {
				require.NoError(b, err)
				for i := range records {
					records[i].Offset = s.Next + int64(i)
				}
				s, err = s.Apply(records, s.Next+int64(len(records)))
				require.NoError(b, err)
			}
			var stored []desk.Record
			for _, id := range numbered(notes) {
				stored = append(stored, desk.Record{Key: "note/1/" + id, Value: []byte(`{"by":"kim","note":"no answer","at":"2026-12-24T11:00:00Z"}`)})
			}
			apply(stored, nil, nil)
			for i := 0; b.Loop(); i++ {
				apply(s.Batch(batchOf(fmt.Sprint(i), "kim", "courier is sick", numbered(desk.MaxBatchPart)...), now, m.lookup))
				apply(s.Undo(fmt.Sprint(i), "kim", now, m.lookup))
			}
		})
	}
}
