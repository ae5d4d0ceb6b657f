package reread

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
)

// readCourierFrom sets the profile of the source.
func (w *world) readCourierFrom(field string) {
	p, err := input.ParseProfile([]byte("name: source\nattributes: {courier: " + field + "}"))
	require.NoError(w.t, err)
	decoder, err := p.NewSourceDecoder(input.FormatAuto, p.Lifecycle())
	require.NoError(w.t, err)
	w.source = decoder.AnyKey()
}

// sendStep sends an event with further members to the source.
func (w *world) sendStep(id, status string, hour int, members string) {
	at := time.Date(2025, 11, 1, hour, 0, 0, 0, time.UTC)
	value := fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, id, status, at.Format(time.RFC3339), members)
	w.pending = append(w.pending, sourceRecord{Record: kafka.Record{Key: []byte(id), Value: value, Timestamp: at}})
	w.arrive(1)
}

// newWorldWithMisreadAttempt has the evicted failed attempt a, whose courier was read from the field "van".
func newWorldWithMisreadAttempt(t *testing.T, members string) *world {
	t.Helper()
	w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}}
	w.upgrade(release{marks: "extends: built-in"})
	w.readCourierFrom("van")
	w.sendStep("a", "CREATED", 0, "")
	w.sendStep("a", "ASSIGNED", 1, "")
	w.sendStep("a", "PICKED_UP", 2, members)
	w.sendStep("a", "FAILED", 3, "")
	w.sendStep("b", "CREATED", 240, "")
	require.Equal(t, "van-7", w.table.Ending("a").Attributes.Get("courier"))
	return w
}

// The repeated failure keeps the corrected delivery in the table, so the second run finds a row.
func TestOneRunCorrectsAnEvictedAttemptWhoseFirstEventHasExpired(t *testing.T) {
	w := newWorldWithMisreadAttempt(t, `,"van":"van-7","rider":"Kim"`)
	w.sendStep("a", "FAILED", 241, "")
	w.readCourierFrom("rider")
	w.inputStart = 1

	first := w.begin()
	w.send(first, len(first.batch.Pending), completed)

	require.Equal(t, "Kim", w.table.Row("a").Attributes.Get("courier"))
	require.Empty(t, w.begin().batch.Pending, "a second run")
}

// The late ASSIGNED joins the two deliveries.
func TestARunRetractsTheCourierOfAnEndingBesideARow(t *testing.T) {
	w := newWorldWithMisreadAttempt(t, `,"van":"van-7"`)
	w.sendStep("a", "CREATED", 241, "")
	w.readCourierFrom("rider")

	first := w.begin()
	w.send(first, len(first.batch.Pending), completed)
	w.sendStep("a", "ASSIGNED", 239, "")

	require.Empty(t, w.table.Row("a").CurrentAttributes().Get("courier"))
}
