package processors

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"runtime"
	"slices"
	"testing"
	"time"
	"unsafe"
	"weak"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// The index gives what a search through all entries gives, in the same order,
// whichever way due times move.
func TestPropertyIndexFindsWhatIsDue(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		x := newIndex()
		due := rapid.Map(rapid.IntRange(0, 12), func(n int) int64 {
			if n == 12 {
				return math.MaxInt64
			}
			return int64(n)
		})
		naive := func(streamTime, evictsBefore int64) *entry {
			all := slices.Collect(x.entries.all())
			slices.SortFunc(all, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.key, b.key)) })
			for _, e := range all {
				if e.due < streamTime && (e.due < evictsBefore || !e.closed) {
					return e
				}
			}
			return nil
		}
		pick := func(t *rapid.T) *entry {
			var keys []string
			for e := range x.entries.all() {
				keys = append(keys, e.key)
			}
			slices.Sort(keys)
			if len(keys) == 0 {
				return nil
			}
			return x.entries.get(rapid.SampledFrom(keys).Draw(t, "key"))
		}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				key := fmt.Sprint(rapid.IntRange(0, 30).Draw(t, "new"))
				if x.entries.get(key) == nil {
					x.add(&entry{key: key, due: due.Draw(t, "due"), closed: rapid.Bool().Draw(t, "closed")})
				}
			},
			"update": func(t *rapid.T) {
				if e := pick(t); e != nil {
					x.update(e, 0, rapid.Bool().Draw(t, "closed"), due.Draw(t, "due"))
				}
			},
			"remove": func(t *rapid.T) {
				if e := pick(t); e != nil {
					x.remove(e)
				}
			},
			"expire": func(t *rapid.T) {
				streamTime := rapid.Int64Range(0, 13).Draw(t, "stream time")
				evictsBefore := min(streamTime, rapid.Int64Range(-5, 20).Draw(t, "evicts before"))
				for {
					want, got := naive(streamTime, evictsBefore), x.next(streamTime, evictsBefore)
					require.Same(t, want, got)
					if got == nil {
						return
					}
					x.remove(got)
				}
			},
		})
	})
}

func TestPropertyEntryMapIsAMap(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		m, want := newEntryMap(), map[string]*entry{}
		for _, n := range rapid.SliceOfN(rapid.IntRange(0, 40), 100, 200).Draw(t, "added or removed") {
			key := fmt.Sprint(n)
			if e := want[key]; e != nil {
				m.remove(e)
				delete(want, key)
				require.Nil(t, m.get(key))
			} else {
				want[key] = &entry{key: key}
				m.add(want[key])
			}
			for key, e := range want {
				require.Same(t, e, m.get(key))
			}
		}
		require.ElementsMatch(t, slices.Collect(maps.Values(want)), slices.Collect(m.all()))
		require.Len(t, want, m.used)
	})
}

func TestEntryMapFindsWhatWasLoaded(t *testing.T) {
	for _, n := range []int{0, 1, 256, 1000} {
		m := newEntryMap()
		for i := range n {
			m.load(&entry{key: fmt.Sprint(i)})
		}
		m.flush()

		require.Equal(t, n, m.used)
		for i := range n {
			require.NotNil(t, m.get(fmt.Sprint(i)))
		}
	}
}

func TestEntryMapTellsKeysOfOneHashApart(t *testing.T) {
	m, a := newEntryMap(), &entry{key: "a"}
	m.place(entrySlot{maphash.String(m.seed, "a"), &entry{key: "b"}})
	require.Nil(t, m.get("a"))
	m.add(a)
	require.Same(t, a, m.get("a"))
}

// What is empty leaves nothing in memory, however many values come and go.
func TestTallyRemovesEmptyScopes(t *testing.T) {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	tl := newTally(s, new(counting.NewStreamTime()))
	for i := range 10 {
		row := &model.Row{}
		row.Dimensions[model.Region].Value = fmt.Sprint(i)
		d := &delivery{RowState: counting.RowState{Status: 1, ClosedAt: model.None}, scopes: tl.setOf(&delivery{row: row}, 0)}
		tl.add(d, +1)
		if i%2 == 0 {
			tl.flush(false)
		}
		tl.add(d, -1)
		tl.flush(i == 3)
	}
	require.Equal(t, 1, tl.scopes.Len())
	require.Zero(t, tl.sets.Len())
	require.Zero(t, tl.scopes.states.Len())
	require.Len(t, tl.scopes.unpacked, 1)
}

// The values of a row are parts of the record or of the bytes it was read from,
// which must not stay in memory for them.
func TestTallyCopiesTheValuesOfARow(t *testing.T) {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	value := []byte("seoul")
	row := &model.Row{}
	row.Dimensions[model.Region].Value = unsafe.String(&value[0], len(value)) //nolint:gosec // what the decoder does with the bytes of a record
	tl := newTally(s, new(counting.NewStreamTime()))
	tl.add(&delivery{RowState: counting.RowState{Status: 1, ClosedAt: model.None}, scopes: tl.setOf(&delivery{row: row}, 0)}, +1)

	copy(value, "#####")

	require.Equal(t, "region=seoul", tl.flush(false)[1].Scope)
}

func TestRowCacheIsBounded(t *testing.T) {
	c := newRowCache(10)
	entries := make([]*entry, 100)
	for i := range entries {
		entries[i] = &entry{row: []byte{1}}
		c.touch(entries[i])
		c.touch(entries[0]) // used all the time
	}
	var held int
	for _, e := range entries {
		if e.row != nil {
			held++
		}
	}
	require.LessOrEqual(t, held, 10)
	require.NotNil(t, entries[0].row)
	require.NotNil(t, entries[99].row)
}

func TestDirtyRowsLeaveTheCacheWhenTheEpochEnds(t *testing.T) {
	p := newPartition(counting.DefaultSettings(), 10, nil)
	cached := func() (n int) {
		for e := range p.index.entries.all() {
			if e.row != nil {
				n++
			}
		}
		return n
	}
	for i := range 102 {
		event := model.Event{DeliveryID: fmt.Sprint(i), Status: 1, OccurredAt: input.MinEventTime}
		_, err := p.process(&input.Record{Timestamp: input.MinEventTime}, &input.Decoded{Event: event}, 0, false)
		require.NoError(t, err)
	}
	require.Equal(t, 102, cached(), "nothing else has them")

	_, err := p.endEpoch(0, 0)

	require.NoError(t, err)
	require.Equal(t, 5+2, cached(), "the old generation and the young one")
}

// The full cache holds 160 rows.
func TestTheRowCacheShrinksForManyLiveDeliveriesAndDoesNotSwing(t *testing.T) {
	p := newPartition(counting.DefaultSettings(), 160, nil)
	live := 0
	for _, step := range []struct{ live, rows int }{{320, 160}, {321, 20}} {
		for ; live < step.live; live++ {
			event := model.Event{DeliveryID: fmt.Sprint(live), Status: 1, OccurredAt: input.MinEventTime}
			_, err := p.process(&input.Record{Timestamp: input.MinEventTime}, &input.Decoded{Event: event}, 0, false)
			require.NoError(t, err)
		}
		_, err := p.endEpoch(0, 0)
		require.NoError(t, err)
		p.committed()
		require.Equal(t, step.rows, 2*p.rows.limit, "%d live", live)
	}
	for _, step := range []struct{ live, rows int }{{319, 20}, {240, 20}, {239, 160}, {320, 160}} {
		p.rows.adapt(int64(step.live))
		require.Equal(t, step.rows, 2*p.rows.limit, "%d live", step.live)
	}
}

func TestAbandonedRowsTakeNoPlaceInTheCache(t *testing.T) {
	p := newPartition(counting.DefaultSettings(), 10, nil)
	_, err := p.row(&entry{closed: true, row: stored.PackedRow(nil).Pack(&model.Row{})})
	require.NoError(t, err)
	require.Empty(t, p.rows.young)
}

// Nearly all events are about live deliveries: a row that closes leaves its room to them.
func TestRowCacheKeepsNoClosedRows(t *testing.T) {
	c, row := newRowCache(10), &model.Row{RawStatus: "x"}
	e := &entry{}
	c.keep(e, row)
	require.Equal(t, row, new(stored.RowBuffer).Unpack(e.row))
	e.closed = true
	c.keep(e, row)
	require.Nil(t, e.row)

	c = rowCache{}
	c.keep(e, row)
	require.Equal(t, row, new(stored.RowBuffer).Unpack(e.row), "without a table, memory is all there is")
}

// A log of years is replayed in the memory of its last days.
func TestReplayRemovesEvictedDeliveries(t *testing.T) {
	r := NewReplay(counting.DefaultSettings())
	apply := func(id string, day int) {
		at := input.MinEventTime + int64(day)*int64(24*time.Hour)
		delivered, _ := model.BuiltinLifecycle().Parse("DELIVERED")
		event := model.Event{DeliveryID: id, Status: delivered, OccurredAt: at}
		require.Equal(t, counting.Applied, r.Apply(&input.Record{Key: id, Timestamp: at}, &input.Decoded{Event: event}, false).Result)
	}
	apply("a", 0)
	first := weak.Make(r.p.index.entries.get("a"))

	apply("b", 3)

	runtime.GC()
	require.Nil(t, first.Value())
	require.NotNil(t, r.Row("b"))
}

// The row in memory is overwritten by the next event.
func TestARowOfAReplayStaysAsItWas(t *testing.T) {
	r := NewReplay(counting.DefaultSettings())
	apply := func(eventID string) {
		event := model.Event{DeliveryID: "a", EventID: eventID, Status: 1, OccurredAt: input.MinEventTime}
		require.Equal(t, counting.Applied, r.Apply(&input.Record{Key: "a", Timestamp: input.MinEventTime}, &input.Decoded{Event: event}, false).Result)
	}
	apply("e1")
	before := r.Row("a")

	apply("e2")

	require.Equal(t, "e1", before.Latest.EventID)
	require.Equal(t, "e2", r.Row("a").Latest.EventID)
}
