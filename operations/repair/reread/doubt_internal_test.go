package reread

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/kafka"
)

// scan is an event of the parcel P1 at an hour of one day. Its record has no time zone.
type scan struct {
	status string
	hour   int
}

func hourInUTC(hour int) time.Time { return time.Date(2025, 11, 1, hour, 0, 0, 0, time.UTC) }

func inZone(zone string) choices {
	return choices{id: "parcel", region: "to", zone: zone, order: counting.ByEventTime}
}

// countedInUTC returns a deployment that has counted the scans from a source, with the zone UTC.
func countedInUTC(t *testing.T, scans ...scan) *world {
	t.Helper()
	w := &world{Rand: rand.New(rand.NewPCG(0, 0)), t: t, rt: t, ids: map[string]bool{}}
	for i, s := range scans {
		at := hourInUTC(s.hour)
		value := fmt.Appendf(nil, `{"parcel":"P1","state":%q,"at":%q,"to":"south"}`, s.status, at.Format(time.DateTime))
		w.pending = append(w.pending, sourceRecord{event: i, Record: kafka.Record{Key: []byte("P1"), Value: value, Timestamp: at}})
	}
	w.configure(inZone("UTC"))
	w.arrive(len(scans))
	return w
}

// Release 0.4.0 rejects a replacement for another zone, and the zone is changed back. The row then has times that the
// input seems to lack, because the replacement in the input retracts them.
func TestDoubtAfterARejectedReplacement(t *testing.T) {
	for name, c := range map[string]struct {
		scans                     []scan
		lostInInput, lostInSource int // the oldest records
		inDoubt                   int
	}{
		"nothing is lost": {scans: []scan{{"CREATED", 10}, {"PICKED_UP", 11}}},
		"the input has lost an event at another time": {
			scans: []scan{{"CREATED", 10}, {"PICKED_UP", 11}}, lostInInput: 1, inDoubt: 1,
		},
		"the input has lost an event at a retracted time, which the source restores": {
			scans: []scan{{"PICKED_UP", 11}, {"CREATED", 11}}, lostInInput: 1,
		},
		"the source has lost an event at a retracted time": {
			scans: []scan{{"PICKED_UP", 11}, {"CREATED", 11}}, lostInSource: 1, inDoubt: 1,
		},
		"both topics have lost an event at another time": {
			scans: []scan{{"CREATED", 10}, {"PICKED_UP", 11}}, lostInInput: 1, lostInSource: 1, inDoubt: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := countedInUTC(t, c.scans...)
			w.inputStart, w.sourceStart = c.lostInInput, c.lostInSource
			w.configure(inZone("Asia/Seoul"))
			w.send(w.begin(), 1, rejected)
			w.configure(inZone("UTC"))

			r := w.begin()
			w.send(r, len(r.batch.Pending), completed)

			require.EqualValues(t, c.inDoubt, r.report.InDoubt)
			row := w.table.Row("P1")
			require.Equal(t, "PICKED_UP", w.settings.Lifecycle.Name(row.Latest.Status))
			require.Equal(t, hourInUTC(11).UnixNano(), row.StatusSince())
		})
	}
}

// The closing stays with the order, which is then in no count. The parcel looks live, so the run must say that it may not be.
func TestDoubtIfALostEventStaysWithTheFormerID(t *testing.T) {
	w := &world{Rand: rand.New(rand.NewPCG(0, 0)), t: t, rt: t, ids: map[string]bool{}}
	for i, s := range []scan{{"DELIVERED", 11}, {"PICKED_UP", 10}, {"CREATED", 60}} {
		value := fmt.Appendf(nil, `{"parcel":"P%d","order":"O%[1]d","state":%q,"at":%q,"to":"south"}`, i/2, s.status, hourInUTC(s.hour).Format(time.DateTime))
		w.pending = append(w.pending, sourceRecord{event: i, Record: kafka.Record{Value: value, Timestamp: hourInUTC(max(s.hour, 11))}})
	}
	byOrder := inZone("UTC")
	byOrder.id = "order"
	w.configure(byOrder)
	w.arrive(3)
	w.sourceStart = 1
	w.configure(inZone("UTC"))

	r := w.begin()

	require.EqualValues(t, 1, r.report.InDoubt)
	require.Equal(t, "O0", r.report.FirstInDoubt)
}
