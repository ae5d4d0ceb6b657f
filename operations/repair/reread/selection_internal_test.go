package reread

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
)

// The table has old readings and rejected replacements, but no warning says so, as after an acknowledgment.
func TestPropertyASelectionChangesNoReplacementAndNoGuard(t *testing.T) {
	dropped := 0
	for seed := range testtier.Seeds(t, 50) {
		w := newWorld(t, t, seed)
		w.arrive(len(w.pending) / 3)
		w.change()
		w.finish(w.begin(), oneOf(w, completed, killed, rejected))
		w.arrive(len(w.pending))
		w.change()
		w.incidents = nil
		from := w.IntN(len(w.arrived))
		inputFrom := w.IntN(len(w.input)) // the timestamps of a source and of the input are independent
		runSince := func(selecting bool) (*run, []string) {
			r := w.newRun(w.arrived[from].Timestamp)
			r.Overrides = Guards()
			r.accounts.log(topicPartition{"events", 0}).from = int64(inputFrom)
			*r.accounts.log(topicPartition{"orders", 0}) = logAccount{read: true, from: int64(from), to: int64(len(w.arrived))}
			records := slices.DeleteFunc(w.retained(), func(r *kafka.Record) bool {
				return r.Topic == "orders" && r.Offset < int64(from)
			})
			if selecting {
				s := r.newSelector()
				for _, record := range records {
					require.NoError(t, s.addRecord(t.Context(), record))
				}
				r.collection.selected = s.selected
				w.selectStored(r.collection)
			}
			w.read(r, records)
			var published []string
			for _, m := range r.batch.Pending {
				published = append(published, fmt.Sprintf("%s %s", m.Key, m.Value))
			}
			slices.Sort(published)
			return r, published
		}

		whole, want := runSince(false)
		selecting, got := runSince(true)

		require.Equal(t, want, got)
		require.Equal(t, whole.report, selecting.report)
		require.Equal(t, whole.survey.topics, selecting.survey.topics)
		for id := range w.ids {
			if !selecting.collection.selected.has(id) {
				dropped++
			}
		}
	}
	require.Positive(t, dropped)
}

func TestOnlyARunWithSinceAndWithoutAProfileChangeSelects(t *testing.T) {
	warned := []*model.CheckpointRow{{Incidents: []model.Incident{{Cause: warnings.CauseProfileChanged}}}}
	for name, change := range map[string]func(*run){
		"all records": func(r *run) { r.Since = time.Time{} },
		"a trial":     func(r *run) { r.changes = changes{"orders": {0: 5}} },
		"a warning":   func(r *run) { r.accounts.rows = warned },
	} {
		r := &run{Options: Options{Since: time.Now()}}
		require.True(t, r.selects())
		change(r)
		require.False(t, r.selects(), name)
	}
}

func TestAPlainEndingIsLeftOutWithoutBuildingItsRow(t *testing.T) { //nolint:paralleltest // it counts the allocations of the process
	s := counting.DefaultSettings()
	c := newCollection(s, false)
	c.rows, c.selected = []*model.CheckpointRow{{Endings: model.Endings{Generation: 1}}}, newSelection()
	endingAfter := func(status string) *delivery {
		row := s.Merge(nil, countingtest.Event("CREATED", 0)).Row
		row = s.Merge(row, countingtest.Event(status, 60)).Row
		return &delivery{unit: unit{0, status}, ending: stored.AppendEnding(nil, 1, s.NewEndingCodec().Append(nil, row))}
	}
	closed := endingAfter("DELIVERED")

	allocations := testing.AllocsPerRun(100, func() { c.selectStored(closed) })

	require.Zero(t, allocations)
	require.False(t, c.selected.has("DELIVERED"))
	c.selectStored(endingAfter("PICKED_UP")) // as if that status had been terminal
	require.True(t, c.selected.has("PICKED_UP"))
}

func (w *world) selectStored(c *collection) {
	for id := range w.ids {
		d := &delivery{unit: unit{0, id}}
		switch row, ending := w.table.Row(id), w.table.Ending(id); {
		case row != nil && ending != nil:
			c.selected.add(id)
		case row != nil:
			d.row = stored.AppendRow(w.settings.Lifecycle, nil, row)
		case ending != nil:
			d.ending = stored.AppendEnding(nil, 1, c.settings.NewEndingCodec().Append(nil, ending))
		}
		c.selectStored(d)
	}
}
