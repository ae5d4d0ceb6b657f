package processors_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

// backlogStage returns a table of one partition that reads its input an hour late. Its allowed lateness is 5 seconds.
func backlogStage(t failer, forwarding *fakeForwarding, input ...fakeRecord) *firstStage {
	s := shortSettings()
	s.AbandonAfter, s.RememberEndings = 0, 24*time.Hour
	f := newFirstStage(t, s, input...)
	f.cfg.Forwarding, f.now = forwarding, time.Unix(0, sec(3600))
	return f
}

// keylessDelivery has an order ID only in its first event, which has no key.
func keylessDelivery(id string, at float64) []fakeRecord {
	return []fakeRecord{keyed("", wire(id, "CREATED", at, "order_id", "order of "+id)), wire(id, "DELIVERED", at+1)}
}

// readCopies appends the copies that are not in the input yet, and reads them.
func (f *firstStage) readCopies() {
	f.drain()
	copies := f.to(f.cfg.Topics.Events)
	inInput := len(slices.DeleteFunc(slices.Clone(f.input.records), func(r fakeRecord) bool { return len(r.more) == 0 }))
	for _, c := range copies[inInput:] {
		f.produce(recordOfCopy(c, time.Unix(0, sec(3600))))
	}
	f.drain()
}

func (f *firstStage) lastOrderIDs() map[string]string {
	orders := map[string]string{}
	for id, all := range f.summaries() {
		orders[id] = gjson.Get(all[len(all)-1], "order_id").Str
	}
	return orders
}

func TestAPartitionEvictsNothingUntilOldCopiesAreCounted(t *testing.T) {
	forwarding := &fakeForwarding{}
	f := backlogStage(t, forwarding, slices.Concat(keylessDelivery("a", 0), keylessDelivery("b", 10), keylessDelivery("c", 20))...)
	f.assign()
	f.drain()
	require.Equal(t, []string{"a", "b", "c"}, f.rowKeys())

	forwarding.awaits = false // as in another process
	f.crash()
	f.readCopies()
	f.check(map[string]string{"a": "DELIVERED", "b": "DELIVERED", "c": "DELIVERED"}, map[string]int64{"closed DELIVERED": 3})
	require.Equal(t, map[string]string{"a": "order of a", "b": "order of b", "c": "order of c"}, f.lastOrderIDs())

	f.produce(wire("d", "CREATED", 24)) // the copies have just changed the rows, which keeps them for 2.5 seconds
	f.drain()
	require.Len(t, f.rowKeys(), 4)
	forwarding.awaits = false
	f.drain()
	f.check(map[string]string{"c": "DELIVERED", "d": "CREATED"}, map[string]int64{"closed DELIVERED": 1, "live CREATED": 1})
	require.Equal(t, []string{"c", "d"}, f.rowKeys())
	require.Empty(t, f.checkpointRow().Incidents)
}

func TestAPartitionPausesForTheOriginalsOfAnother(t *testing.T) {
	f := backlogStage(t, &fakeForwarding{awaits: true}, wire("a", "DELIVERED", 1), wire("b", "DELIVERED", 10), wire("c", "CREATED", 3600))
	f.assign()
	f.drain()

	require.Equal(t, []string{"a", "b", "c"}, f.rowKeys())
}

func TestAnOldCopyPausesThePartitionThatReadsIt(t *testing.T) {
	f := backlogStage(t, &fakeForwarding{}, withHeaderNamed("deliverystat.forwarded", wire("a", "DELIVERED", 1)), wire("b", "DELIVERED", 10))
	f.assign()
	f.drain()

	require.Equal(t, []string{"a", "b"}, f.rowKeys())
}

func TestACurrentProducerPausesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		input  []fakeRecord
		awaits bool
	}{
		"a current original after a backlog": {[]fakeRecord{wire("a", "DELIVERED", 1), keyed("", wire("x", "CREATED", 3598))}, false},
		"an old original on an ordinary day": {[]fakeRecord{wire("a", "DELIVERED", 1), wire("b", "CREATED", 3598), keyed("", wire("x", "CREATED", 2))}, true},
	} {
		t.Run(name, func(t *testing.T) {
			forwarding := &fakeForwarding{}
			f := backlogStage(t, forwarding, append(c.input, wire("b", "ASSIGNED", 3600))...)
			f.assign()
			f.drain()

			require.Equal(t, c.awaits, forwarding.awaits)
			require.Empty(t, f.checkpointRow().Pauses)
			require.Equal(t, []string{"b"}, f.rowKeys())
		})
	}
}

func TestBeyondItsLimitAPauseEvictsTheOldestRowsAndWarns(t *testing.T) {
	f := backlogStage(t, &fakeForwarding{})
	f.cfg.PausedRows = 3
	for i, id := range []string{"a", "b", "c", "d", "e"} {
		f.produce(keylessDelivery(id, float64(10*i))...)
	}
	f.assign()
	f.drain()
	f.crash()
	require.Equal(t, []string{"c", "d", "e"}, f.rowKeys())

	f.readCopies()

	require.Equal(t, map[string]string{"a": "", "b": "", "c": "order of c", "d": "order of d", "e": "order of e"}, f.lastOrderIDs())
	require.Equal(t, []model.Incident{{Cause: "late_copy", From: 10, To: 12, Count: 2, At: sec(3600)}}, f.checkpointRow().Incidents)
}

func TestOnlyACopyThatForwardingHasDelayedWarns(t *testing.T) {
	for name, c := range map[string]struct {
		copied fakeRecord
		warns  bool
	}{
		"written in time":            {wire("a", "CREATED", 0), true},
		"written after the eviction": {wire("a", "CREATED", 0).arriving(3599), false},
		"a duplicate":                {wire("a", "DELIVERED", 1), false},
	} {
		t.Run(name, func(t *testing.T) {
			f := backlogStage(t, &fakeForwarding{}, wire("a", "DELIVERED", 1), wire("b", "CREATED", 3600), withHeaderNamed("deliverystat.forwarded", c.copied))
			f.assign()
			f.drain()

			require.Equal(t, c.warns, len(f.checkpointRow().Incidents) > 0)
		})
	}
}

// Pauses begin and end at any time, and the replay must find the table's rows from the checkpoint row.
func TestPropertyAReplayFollowsThePauses(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		forwarding := &fakeForwarding{}
		f := backlogStage(t, forwarding)
		f.cfg.PausedRows = rapid.IntRange(1, 6).Draw(t, "limit")
		f.assign()
		for step := range rapid.IntRange(1, 30).Draw(t, "steps") {
			id := fmt.Sprint("d", rapid.IntRange(0, 9).Draw(t, "id"))
			name := rapid.SampledFrom([]string{"CREATED", "PICKED_UP", "DELIVERED", "DELIVERED"}).Draw(t, "status")
			at := float64(3*step - rapid.IntRange(0, 20).Draw(t, "delay"))
			f.produce(wire(id, name, at, "order_id", fmt.Sprint("order-", step)).arriving(float64(3 * step)))
			forwarding.awaits = rapid.IntRange(0, 3).Draw(t, "awaits") > 0
			f.drain()
			if rapid.IntRange(0, 5).Draw(t, "crash") == 0 {
				f.crash()
			}
		}

		checkpoint := f.checkpointRow()
		replay := processors.NewReplay(f.cfg.Settings, checkpoint.Pauses...)
		for offset, r := range f.input.records {
			var d input.Decoded
			f.cfg.Decoder.Decode(r.decodable(), &d)
			replay.FollowPauses(int64(offset))
			replay.Apply(r.decodable(), &d, false)
		}
		replay.FollowPauses(math.MaxInt64)
		inTable, replayed := map[string]string{}, map[string]string{}
		for id, d := range f.deliveries() {
			inTable[id] = fmt.Sprint(d.Status, d.Dimensions[model.OrderID])
		}
		for id, row := range replay.Rows() {
			replayed[id] = fmt.Sprint(row.Latest.Status, row.Dimensions[model.OrderID].Value)
		}
		require.Equal(t, inTable, replayed)
		require.Equal(t, checkpoint.Watermark, replay.StreamTime().Watermark)
		require.Equal(t, f.recount(), told(f.tallies()))
	})
}

func TestACheckpointRowKeepsTheLastPauses(t *testing.T) {
	forwarding := &fakeForwarding{}
	f := backlogStage(t, forwarding)
	f.assign()
	for i := range 20 {
		forwarding.awaits = true
		f.produce(wire("a", "CREATED", float64(i)))
		f.consume(1)
		forwarding.awaits = false
		f.drain()
	}

	pauses := f.checkpointRow().Pauses
	require.Len(t, pauses, 16)
	require.Equal(t, []int64{4, 5, 19, 20}, []int64{pauses[0].From, pauses[0].To, pauses[15].From, pauses[15].To})
}
