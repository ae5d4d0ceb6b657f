//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pb33f/jsonschema/v6"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

const (
	notifyDelay = time.Second
	notifyInCI  = "TestAnOutageAndACrashRaiseOnlyWhatIsStuck/source"
)

// notifying is a feed with a read_committed consumer of its notifications.
//
// Its producer runs only while a test awaits something, and no clock passes the newest event. So on a slow machine
// the events come later, but the same notifications are due.
type notifying struct {
	*feed
	replicas []*replica.Replica // among which the writer is looked for
	traffic  func()             // produces what is due; nil while the producer is down
	log      *notifications.Log
	ends     []int64                           // of the topic, when log was read
	check    func(*notifications.Notification) // of each record; may be nil
	schema   *jsonschema.Schema
	expected map[string][]string // see expectNext
}

// newNotifying creates the topics of notifications. The replica does not run yet.
func newNotifying(f *feed) *notifying {
	f.t.Helper()
	f.createTopics("--notify")
	return consumeNotifications(f)
}

func consumeNotifications(f *feed) *notifying {
	f.t.Helper()
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	schema, err := compiler.Compile("../codecs/delivery-notification.schema.json")
	require.NoError(f.t, err)
	f.serving = append(f.serving, "--notify", "--notify-delay="+notifyDelay.String())
	return &notifying{feed: f, replicas: []*replica.Replica{f.replica}, log: &notifications.Log{}, schema: schema, expected: map[string][]string{}}
}

// stuckAfter replaces the default threshold, from the next start.
func (n *notifying) stuckAfter(threshold string) {
	n.serving = slices.DeleteFunc(n.serving, func(flag string) bool { return strings.HasPrefix(flag, "--stuck-after=") })
	n.serving = append(n.serving, "--stuck-after="+threshold)
}

// event returns the record of an event. members are further JSON members, each with a leading comma.
func (n *notifying) event(id, status string, at time.Time, members string) kafka.Record {
	return kafka.Record{
		Topic: n.written, Partition: kafka.JavaPartition([]byte(id), agedPartitions), Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, id, status, at.Format(time.RFC3339Nano), members),
	}
}

// nowInMillis returns the time with the precision of a notification.
func nowInMillis() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// heartbeat produces a current event of a delivery that is never live, and returns its time.
func (n *notifying) heartbeat() time.Time {
	at := nowInMillis()
	n.produce(n.event("heartbeat", "DELIVERED", at, ""))
	return at
}

// steadily lets the producer send heartbeats, the first one at once.
func (n *notifying) steadily() {
	last := n.heartbeat()
	n.traffic = func() {
		if time.Since(last) > 250*time.Millisecond {
			last = n.heartbeat()
		}
	}
}

// await is eventually with a running producer and consumer. It fails at the first record that breaks a rule.
func (n *notifying) await(what string, probe func() (state string, ok bool)) {
	n.t.Helper()
	eventually(n.t, what, func() (string, bool) {
		wait(n.t.Context(), 80*time.Millisecond) // most probes scrape the metrics, which takes CPU time from the replicas
		if n.traffic != nil {
			n.traffic()
		}
		n.consume()
		return probe()
	})
}

// consume brings the log up to date.
func (n *notifying) consume() {
	n.t.Helper()
	topic := n.topic("delivery-notifications")
	ends, err := n.client.Ends(n.t.Context(), topic, kafka.Committed)
	require.NoError(n.t, err)
	if slices.Equal(ends, n.ends) {
		return
	}
	n.ends = ends
	n.log, err = notifications.Read(n.t.Context(), n.client, topic)
	require.NoError(n.t, err)
	for _, record := range n.log.All {
		value, err := jsonschema.UnmarshalJSON(bytes.NewReader(record.Value))
		require.NoError(n.t, err)
		require.NoError(n.t, n.schema.Validate(value), "%s", record.Value)
		if n.check != nil {
			n.check(&record)
		}
	}
}

// awaitRecords waits for at least so many records with a state.
func (n *notifying) awaitRecords(state string, want int) {
	n.t.Helper()
	n.await(fmt.Sprint(want, " notifications are ", state), func() (string, bool) {
		got := n.log.Deliveries(state)
		return fmt.Sprint(got), len(got) >= want
	})
}

// awaitWriter waits until a replica has completed a round, with a clock for which ok holds. That is derived from the lag,
// and is too early by the duration of the scrape.
func (n *notifying) awaitWriter(what string, ok func(clock time.Time) bool) (writer *replica.Replica) {
	n.t.Helper()
	n.await(what, func() (state string, found bool) {
		for _, r := range n.replicas {
			asked := time.Now()
			m, err := r.Metrics(n.t.Context())
			lag, writes := m.NotificationLag()
			if writes && ok(asked.Add(-lag)) {
				writer = r
				return "", true
			}
			state += fmt.Sprintf("%s: writer %t, lag %v, %v; ", r.Name, writes, lag, err)
		}
		return state, false
	})
	return writer
}

// awaitClock waits until the log has all records of a round that was judged at a time or later. Backdated records may follow.
func (n *notifying) awaitClock(at time.Time) (writer *replica.Replica) {
	n.t.Helper()
	writer = n.awaitWriter("the clock is at "+at.String(), func(clock time.Time) bool { return !clock.Before(at) })
	written, err := n.client.Ends(n.t.Context(), n.topic("delivery-notifications"), kafka.Uncommitted)
	require.NoError(n.t, err)
	n.await("the transactions of that round are decided", func() (string, bool) {
		all := true
		for p := range written {
			all = all && n.ends[p] >= written[p]
		}
		return fmt.Sprint(n.ends, " of ", written), all
	})
	return writer
}

// awaitRound waits until the log has all records that are due at present. It needs traffic, or a feed that is not awaited.
func (n *notifying) awaitRound() {
	n.t.Helper()
	n.awaitClock(time.Now())
	// A backdated condition is raised only once the table has all that Kafka had in the round that first saw the condition.
	// So a second round has to pass.
	n.awaitClock(time.Now())
}

// expectNext waits for further records, and requires that there are no others. Each is a line such as
// "D-1 stuck raised time_in_status backdated". Their order matters only within a delivery.
func (n *notifying) expectNext(lines ...string) {
	n.t.Helper()
	add := func(to map[string][]string, line string) {
		id, rest, _ := strings.Cut(line, " ")
		to[id] = append(to[id], rest)
	}
	for _, line := range lines {
		add(n.expected, line)
	}
	want := 0
	for _, its := range n.expected {
		want += len(its)
	}
	var got map[string][]string
	n.await(fmt.Sprintf("the consumer has %q", lines), func() (string, bool) {
		got = map[string][]string{}
		for _, r := range n.log.All {
			line := strings.Join([]string{r.DeliveryID, r.Kind, r.State, r.Reason}, " ")
			if r.Backdated {
				line += " backdated"
			}
			add(got, line)
		}
		return fmt.Sprint(got), len(n.log.All) >= want
	})
	require.Equal(n.t, n.expected, got)
}

// expectNoMore requires that a further round writes nothing.
func (n *notifying) expectNoMore() {
	n.t.Helper()
	n.awaitRound()
	n.expectNext()
}

// open returns the raised record of an open notification.
func (n *notifying) open(id, kind string) notifications.Notification {
	n.t.Helper()
	key := notifications.Key{DeliveryID: id, Kind: kind}
	require.Contains(n.t, n.log.Open, key)
	return n.log.Open[key]
}

// awaitNotifyCheck waits until the detail of the check notifications contains a text, and returns it. An empty text
// stands for a check that passes. The replica must be ready meanwhile.
func awaitNotifyCheck(t *testing.T, r *replica.Replica, text string) (detail string) {
	t.Helper()
	eventually(t, fmt.Sprintf("the check notifications has the detail %q", text), func() (string, bool) {
		response, err := r.GetAdmin(t.Context(), "/readyz")
		require.NoError(t, err)
		require.True(t, gjson.GetBytes(response.Body, "ready").Bool(), "%s", response.Body)
		check := gjson.GetBytes(response.Body, `checks.#(name=="notifications")`)
		detail = check.Get("detail").Str
		return string(response.Body), check.Exists() && check.Get("ok").Bool() == (text == "") && strings.Contains(detail, text)
	})
	return detail
}
