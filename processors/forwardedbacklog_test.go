package processors_test

import (
	"slices"
	"testing"
	"time"

	"deliverystat/model"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// backlogStage returns a table of one partition that reads its input an hour late. Its allowed lateness is 5 seconds, and
// it remembers endings for a minute.
func backlogStage(t failer, forwarding *fakeForwarding, input ...fakeRecord) *firstStage {
	s := shortSettings()
	s.AbandonAfter, s.RememberEndings = 20*time.Second, time.Minute
	f := newFirstStage(t, s, input...)
	f.cfg.Forwarding, f.now = forwarding, time.Unix(0, sec(3600))
	f.assign()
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

// lastSummaries returns the outcome and the order ID in the last summary of each ID.
func (f *firstStage) lastSummaries() map[string]string {
	last := map[string]string{}
	for id, all := range f.summaries() {
		summary := gjson.Parse(all[len(all)-1])
		last[id] = summary.Get("outcome").Str + ", " + summary.Get("order_id").Str
	}
	return last
}

func TestACopyThatFollowsTheEvictionCompletesTheSummary(t *testing.T) {
	f := backlogStage(t, &fakeForwarding{}, slices.Concat(keylessDelivery("a", 0), keylessDelivery("b", 10))...)
	f.drain()
	require.Equal(t, []string{"b"}, f.rowKeys())

	f.readCopies()

	require.Equal(t, map[string]string{"a": "DELIVERED, order of a", "b": "DELIVERED, order of b"}, f.lastSummaries())
	require.Equal(t, []string{"b"}, f.rowKeys())
	require.Empty(t, f.checkpointRow().Incidents)
}

func TestAFirstStartOnAForwardedBacklogForgetsNothingForTheAllowedLateness(t *testing.T) {
	forwarding := &fakeForwarding{}
	closedByACopy := []fakeRecord{keyed("", wire("b", "DELIVERED", 51)), wire("y", "DELIVERED", 100)}
	f := backlogStage(t, forwarding, slices.Concat(
		[]fakeRecord{wire("b", "CREATED", 10, "order_id", "order of b"), wire("x", "DELIVERED", 45)}, // b is abandoned before any event is forwarded
		keylessDelivery("a", 50), closedByACopy, keylessDelivery("c", 3590))...)
	f.drain()
	forwarding.oldCopies = false // as in another process
	f.crash()

	f.readCopies()

	require.Empty(t, f.letters())
	require.Equal(t, map[string]string{"a": "DELIVERED, order of a", "b": "DELIVERED, order of b", "c": "DELIVERED, order of c", "x": "DELIVERED, ", "y": "DELIVERED, "}, f.lastSummaries())

	f.produce(wire("d", "CREATED", 3605), wire("a", "ASSIGNED", 50.5))
	f.drain()
	require.Empty(t, f.letters())
	f.produce(wire("d", "ASSIGNED", 3606), wire("a", "PICKED_UP", 50.7))
	f.drain()
	require.Len(t, f.letters(), 1, "the ending of a has expired")
}

func TestAPartitionThatIsCurrentForgetsAsUsual(t *testing.T) {
	f := backlogStage(t, &fakeForwarding{}, wire("a", "DELIVERED", 1), wire("b", "CREATED", 3599), keyed("", wire("a", "CREATED", 0)), wire("b", "ASSIGNED", 3600))

	f.readCopies()

	require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
	require.Zero(t, f.checkpointRow().Backlog)
}

// Another partition has forwarded an old event. This one has lost its oldest records, and perhaps the closing of a.
func TestABacklogAcceptsNoEventFromBeforeATruncatedInput(t *testing.T) {
	f := newFirstStage(t, reportSettings(), wire("y", "DELIVERED", 10*day), wire("z", "CREATED", 14*day), wire("a", "PICKED_UP", 9*day).arriving(14*day))
	f.input.start = 1000
	f.cfg.Forwarding, f.now = &fakeForwarding{oldCopies: true}, time.Unix(0, sec(14*day))
	f.assign()
	f.drain()

	require.Equal(t, model.Backlog{From: model.None, Until: sec(15 * day)}, f.checkpointRow().Backlog)
	require.Equal(t, []model.Reason{model.TooLate}, f.reasons())
}
