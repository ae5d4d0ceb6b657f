package desk_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/desk"
	"deliverystat/internal/testtier"
)

var (
	people     = []string{"kim", "park", "lee"}
	deliveries = []string{"D", "WH/OUT/1"}
	noteTexts  = []string{"no answer", "refund promised"} // few, so that equal texts meet
)

// shift is three people at two replicas. Each replica has its own clock, and may be behind with the statuses.
type shift struct {
	topic    []desk.Record
	statuses []market // after each status change
	now      time.Time
	replicas [2]deskReplica
	notes    map[string]desk.NoteRecord // those that must exist, by ID
	batches  []*sentBatch
	lastID   int
}

type deskReplica struct {
	state  *desk.State
	status int // an index of statuses
}

type sentBatch struct {
	desk.Batch

	notes  map[string]string      // the ID of its note, by delivery ID
	before map[string]*desk.Claim // the claims that it has replaced
	after  map[string]*desk.Claim

	topic map[string]int // the length of the topic after it has changed a delivery
}

// request is what each change is decided on.
type request struct {
	state  *desk.State
	by     string
	now    time.Time
	lookup desk.Standings
}

// begin chooses a person and a replica. As the store does, the replica first reads the topic to its end.
func (s *shift) begin(t *rapid.T) request {
	i := rapid.IntRange(0, 1).Draw(t, "replica")
	r := &s.replicas[i]
	r.status = rapid.IntRange(r.status, len(s.statuses)-1).Draw(t, "status")
	var err error
	r.state, err = r.state.Apply(s.topic, int64(len(s.topic)))
	require.NoError(t, err)
	return request{r.state, rapid.SampledFrom(people).Draw(t, "by"), s.now.Add(time.Duration(i) * 3 * time.Second), s.statuses[r.status].lookup}
}

// commit appends records to the topic, and returns the new state. Only a colleague's claim may refuse a change.
func (s *shift) commit(t *rapid.T, r request, records []desk.Record, err error) *desk.State {
	if _, taken := errors.AsType[*desk.ClaimedError](err); !taken {
		require.NoError(t, err)
	}
	for _, record := range records {
		record.Offset = int64(len(s.topic))
		s.topic = append(s.topic, record)
	}
	after, err := r.state.Apply(s.topic, int64(len(s.topic)))
	require.NoError(t, err)
	return after
}

// expectNote requires that a delivery has got a note, which must last from now on. Without an ID, it is the latest one.
func (s *shift) expectNote(t *rapid.T, state *desk.State, delivery, id, by, text string) {
	notes := state.Handling(delivery).Notes
	require.NotEmpty(t, notes)
	note := notes[len(notes)-1]
	require.NotContains(t, s.notes, note.ID)
	require.Equal(t, []string{cmp.Or(id, note.ID), by, text}, []string{note.ID, note.By, note.Text})
	s.notes[note.ID] = note
}

func (s *shift) newID() string {
	s.lastID++
	return fmt.Sprint(s.lastID)
}

func (s *shift) until(t *rapid.T) time.Time {
	return rapid.SampledFrom([]time.Time{{}, s.now.Add(15 * time.Minute)}).Draw(t, "until")
}

func (s *shift) Claim(t *rapid.T) {
	r, id := s.begin(t), rapid.SampledFrom(deliveries).Draw(t, "delivery")
	request := desk.ClaimRequest{ID: id, By: r.by, From: rapid.SampledFrom(people).Draw(t, "from"), Until: s.until(t), KeepNote: rapid.Bool().Draw(t, "keep")}
	if !request.KeepNote {
		request.Note = rapid.SampledFrom(append([]string{""}, noteTexts...)).Draw(t, "note")
	}
	before := r.state.Handling(id)
	_, err := r.state.Release(id, "a stranger", "", r.now, r.lookup)
	current := before.ClaimNote()
	if err == nil { // the claim has ended
		current = nil
	}

	records, err := r.state.Take(&request, r.now, r.lookup)
	after := s.commit(t, r, records, err)

	switch {
	case err != nil, request.KeepNote:
		return
	case request.Note != "" && (current == nil || current.Text != request.Note):
		s.expectNote(t, after, id, "", r.by, request.Note)
	case request.Note == "" && current != nil && current.By == r.by && before.Claim.By == r.by:
		delete(s.notes, current.ID)
	}
	require.Equal(t, []string{r.by, request.Note}, []string{after.Claims[id].By, after.Claims[id].Note})
}

func (s *shift) Release(t *rapid.T) {
	r := s.begin(t)
	records, err := r.state.Release(rapid.SampledFrom(deliveries).Draw(t, "delivery"), r.by, "", r.now, r.lookup)
	s.commit(t, r, records, err)
}

func (s *shift) AddNote(t *rapid.T) {
	r, delivery, id, text := s.begin(t), rapid.SampledFrom(deliveries).Draw(t, "delivery"), s.newID(), rapid.SampledFrom(noteTexts).Draw(t, "note")
	records, err := r.state.AddNote(delivery, id, r.by, text, r.now, r.lookup)
	after := s.commit(t, r, records, err)
	s.expectNote(t, after, delivery, id, r.by, text)
	records, err = after.AddNote(delivery, id, r.by, text, r.now, r.lookup)
	require.NoError(t, err)
	require.Empty(t, records, "a retry")
}

func (s *shift) Withdraw(t *rapid.T) {
	r, delivery := s.begin(t), rapid.SampledFrom(deliveries).Draw(t, "delivery")
	notes := r.state.Handling(delivery).Notes
	if len(notes) == 0 {
		t.Skip("no note")
	}
	note := notes[rapid.IntRange(0, len(notes)-1).Draw(t, "note")]
	records, err := r.state.WithdrawNote(delivery, note.ID, r.by, r.now, r.lookup)
	if note.By != r.by {
		require.ErrorAs(t, err, new(*desk.AuthorError))
		return
	}
	s.commit(t, r, records, err)
	delete(s.notes, note.ID)
}

// Batch sends a new batch, or a further part of the last one, which may repeat deliveries.
func (s *shift) Batch(t *rapid.T) {
	r := s.begin(t)
	if len(s.batches) == 0 || rapid.Bool().Draw(t, "new") {
		s.batches = append(s.batches, &sentBatch{
			Batch: desk.Batch{
				ID: s.newID(), By: r.by, Release: rapid.Bool().Draw(t, "release"), TakeOver: rapid.Bool().Draw(t, "take over"),
				Until: s.until(t), KeepUntil: rapid.Bool().Draw(t, "keep"),
				Note: rapid.SampledFrom(append([]string{""}, noteTexts...)).Draw(t, "note"),
			},
			notes: map[string]string{}, before: map[string]*desk.Claim{}, after: map[string]*desk.Claim{}, topic: map[string]int{},
		})
	}
	b := s.batches[len(s.batches)-1]
	b.Deliveries = nil
	for _, id := range rapid.SliceOfNDistinct(rapid.SampledFrom(deliveries), 1, 2, rapid.ID).Draw(t, "deliveries") {
		b.Deliveries = append(b.Deliveries, desk.BatchDelivery{ID: id, From: rapid.SampledFrom(people).Draw(t, "from")})
	}
	records, results, err := r.state.Batch(&b.Batch, r.now, r.lookup)
	after := s.commit(t, r, records, err)
	for _, result := range results {
		if _, repeated := b.before[result.ID]; repeated || result.Outcome == desk.AlreadyClaimed || result.Outcome == desk.Unchanged && b.Note == "" {
			require.Equal(t, r.state.Handling(result.ID), after.Handling(result.ID))
			continue
		}
		b.before[result.ID], b.after[result.ID], b.notes[result.ID] = r.state.Handling(result.ID).Claim, after.Handling(result.ID).Claim, result.NoteID
		b.topic[result.ID] = len(s.topic)
		if b.Note != "" {
			s.expectNote(t, after, result.ID, result.NoteID, b.By, b.Note)
		}
	}
}

// describe returns what a person sees of a claim, apart from its note.
func describe(claim *desk.Claim) string {
	if claim == nil {
		return "unclaimed"
	}
	return fmt.Sprint(claim.By, claim.At, claim.Until, claim.Status, claim.Since)
}

func (s *shift) Undo(t *rapid.T) {
	if len(s.batches) == 0 {
		t.Skip("no batch")
	}
	r, i := s.begin(t), rapid.IntRange(0, len(s.batches)-1).Draw(t, "batch")
	b := s.batches[i]
	s.batches = slices.Delete(s.batches, i, i+1)
	records, results, err := r.state.Undo(b.ID, b.By, r.now, r.lookup)
	if len(b.before) == 0 {
		require.ErrorIs(t, err, desk.ErrNoBatch)
		return
	}
	after := s.commit(t, r, records, err)
	require.Len(t, results, len(b.before))
	for _, result := range results {
		found := r.state.Handling(result.ID)
		if result.Outcome == desk.ChangedSince {
			isAboutIt := func(record desk.Record) bool { return strings.HasSuffix(record.Key, "/"+result.ID) }
			require.True(t, slices.ContainsFunc(s.topic[b.topic[result.ID]:], isAboutIt), "nothing has changed since")
			require.Equal(t, found, after.Handling(result.ID))
			continue
		}
		require.Equal(t, describe(b.after[result.ID]), describe(found.Claim))
		require.Equal(t, describe(b.before[result.ID]), describe(after.Handling(result.ID).Claim))
		delete(s.notes, b.notes[result.ID])
	}
}

func (s *shift) NextStatus(t *rapid.T) {
	next, offset := maps.Clone(s.statuses[len(s.statuses)-1]), int64(len(s.statuses))
	s.now = s.now.Add(time.Second)
	next[rapid.SampledFrom(deliveries).Draw(t, "delivery")] = live(rapid.SampledFrom([]string{"ASSIGNED", "PICKED_UP"}).Draw(t, "status"), s.now.Sub(now), 0)
	for id, standing := range next {
		standing.At = at(offset)
		next[id] = standing
	}
	s.statuses = append(s.statuses, next)
}

func (s *shift) Wait(t *rapid.T) {
	s.now = s.now.Add(rapid.SampledFrom([]time.Duration{time.Second, 16 * time.Minute}).Draw(t, "time"))
}

// Check reads the topic as a new replica does after a compaction.
func (s *shift) Check(t *rapid.T) {
	last := map[string]int64{}
	for _, record := range s.topic {
		last[record.Key] = record.Offset
	}
	compacted := slices.DeleteFunc(slices.Clone(s.topic), func(r desk.Record) bool { return r.Offset != last[r.Key] || r.Value == nil })
	for _, records := range [][]desk.Record{s.topic, compacted} {
		state, err := (&desk.State{}).Apply(records, int64(len(s.topic)))
		require.NoError(t, err)
		var found []desk.NoteRecord
		for _, id := range deliveries {
			found = append(found, state.Handling(id).Notes...)
		}
		require.ElementsMatch(t, slices.Collect(maps.Values(s.notes)), found)
	}
}

// A note lasts, with its author, text and time, until its author withdraws it or undoes the batch that wrote it.
func TestPropertyNoNoteIsLostOrChangesItsAuthor(t *testing.T) {
	t.Parallel()
	testtier.Check(t, func(t *rapid.T) {
		first := market{}
		for _, id := range deliveries {
			first[id] = live("CREATED", -time.Hour, 0)
		}
		t.Repeat(rapid.StateMachineActions(&shift{
			statuses: []market{first}, now: now, notes: map[string]desk.NoteRecord{},
			replicas: [2]deskReplica{{state: &desk.State{}}, {state: &desk.State{}}},
		}))
	})
}
