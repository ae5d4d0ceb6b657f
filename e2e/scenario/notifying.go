package scenario

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pb33f/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
)

// NotifyDelay is the --notify-delay of a [Notifying] deployment.
const NotifyDelay = time.Second

// Notifying is a feed with a read_committed consumer of its notifications.
//
// Its producer runs only while a test awaits something, and no clock passes the newest event. So on a slow machine
// the events come later, but the same notifications are due.
type Notifying struct {
	*Feed
	Replicas []*replica.Replica // among which the writer is looked for
	Traffic  func()             // produces what is due; nil while the producer is down
	Log      *notifications.Log
	ends     []int64                           // of the topic, when log was read
	check    func(*notifications.Notification) // of each record; may be nil
	schema   *jsonschema.Schema
	expected map[string][]string // see ExpectNext
}

// NewNotifying creates the topics of notifications. The replica does not run yet.
func NewNotifying(f *Feed) *Notifying {
	f.T.Helper()
	f.CreateTopics("--notify")
	return ConsumeNotifications(f)
}

// ConsumeNotifications is [NewNotifying] without creating the topics.
func ConsumeNotifications(f *Feed) *Notifying {
	f.T.Helper()
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	schema, err := compiler.Compile("../../codecs/delivery-notification.schema.json")
	require.NoError(f.T, err)
	f.ServeFlags = append(f.ServeFlags, "--notify", "--notify-delay="+NotifyDelay.String())
	return &Notifying{Feed: f, Replicas: []*replica.Replica{f.Replica}, Log: &notifications.Log{}, schema: schema, expected: map[string][]string{}}
}

// StuckAfter replaces the default threshold, from the next start.
func (n *Notifying) StuckAfter(threshold string) {
	n.ServeFlags = slices.DeleteFunc(n.ServeFlags, func(flag string) bool { return strings.HasPrefix(flag, "--stuck-after=") })
	n.ServeFlags = append(n.ServeFlags, "--stuck-after="+threshold)
}

// Event returns the record of an event. members are further JSON members, each with a leading comma.
func (n *Notifying) Event(id, status string, at time.Time, members string) kafka.Record {
	return kafka.Record{
		Topic: n.ProducerTopic, Partition: kafka.JavaPartition([]byte(id), Partitions), Key: []byte(id),
		Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, id, status, at.Format(time.RFC3339Nano), members),
	}
}

// NowInMillis returns the time with the precision of a notification.
func NowInMillis() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// Heartbeat produces a current event of a delivery that is never live, and returns its time.
func (n *Notifying) Heartbeat() time.Time {
	at := NowInMillis()
	n.Produce(n.Event("heartbeat", "DELIVERED", at, ""))
	return at
}

// StartHeartbeats lets the producer send heartbeats, the first one at once.
func (n *Notifying) StartHeartbeats() {
	last := n.Heartbeat()
	n.Traffic = func() {
		if time.Since(last) > 250*time.Millisecond {
			last = n.Heartbeat()
		}
	}
}

// Await waits for a condition while the producer and the consumer run. It fails at the first record that breaks a rule.
func (n *Notifying) Await(what string, probe func() (state string, ok bool)) {
	n.T.Helper()
	// The probes pace the producer, so they must not back off.
	harness.Wait{Interval: 100 * time.Millisecond}.Until(n.T, what, func() (string, bool) {
		if n.Traffic != nil {
			n.Traffic()
		}
		n.consume()
		return probe()
	})
}

// consume brings the log up to date.
func (n *Notifying) consume() {
	n.T.Helper()
	topic := n.Topic("delivery-notifications")
	ends, err := n.Client.Ends(n.T.Context(), topic, kafka.Committed)
	require.NoError(n.T, err)
	if slices.Equal(ends, n.ends) {
		return
	}
	n.ends = ends
	n.Log, err = notifications.Read(n.T.Context(), n.Client, topic)
	require.NoError(n.T, err)
	for _, record := range n.Log.All {
		value, err := jsonschema.UnmarshalJSON(bytes.NewReader(record.Value))
		require.NoError(n.T, err)
		require.NoError(n.T, n.schema.Validate(value), "%s", record.Value)
		if n.check != nil {
			n.check(&record)
		}
	}
}

// AwaitRecords waits for at least so many records with a state.
func (n *Notifying) AwaitRecords(state string, want int) {
	n.T.Helper()
	n.Await(fmt.Sprint(want, " notifications are ", state), func() (string, bool) {
		got := n.Log.Deliveries(state)
		return fmt.Sprint(got), len(got) >= want
	})
}

// AwaitWriter waits until a replica has completed a round, with a clock for which ok holds. That is derived from the lag,
// and is too early by the duration of the scrape.
func (n *Notifying) AwaitWriter(what string, ok func(clock time.Time) bool) (writer *replica.Replica) {
	n.T.Helper()
	return n.AwaitWriterOf(n.SourceName, what, ok)
}

// AwaitWriterOf is [Notifying.AwaitWriter] for the clock of any source.
func (n *Notifying) AwaitWriterOf(source, what string, ok func(clock time.Time) bool) (writer *replica.Replica) {
	n.T.Helper()
	n.Await(what, func() (state string, found bool) {
		for _, r := range n.Replicas {
			asked := time.Now()
			m, err := r.Metrics(n.T.Context())
			lag, writes := m.NotificationLag(source)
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

// AwaitClock waits until the log has all records of a round that was judged at a time or later. Backdated records may follow.
func (n *Notifying) AwaitClock(at time.Time) (writer *replica.Replica) {
	n.T.Helper()
	writer = n.AwaitWriter("the clock is at "+at.String(), func(clock time.Time) bool { return !clock.Before(at) })
	written, err := n.Client.Ends(n.T.Context(), n.Topic("delivery-notifications"), kafka.Uncommitted)
	require.NoError(n.T, err)
	n.Await("the transactions of that round are decided", func() (string, bool) {
		all := true
		for p := range written {
			all = all && n.ends[p] >= written[p]
		}
		return fmt.Sprint(n.ends, " of ", written), all
	})
	return writer
}

// AwaitRound waits until the log has all records that are due at present. It needs traffic, or a feed that is not awaited.
func (n *Notifying) AwaitRound() {
	n.T.Helper()
	n.AwaitClock(time.Now())
	// A backdated condition is raised only once the table has all that Kafka had in the round that first saw the condition.
	// So a second round has to pass.
	n.AwaitClock(time.Now())
}

// ExpectNext waits for further records, and requires that there are no others. Each is a line such as
// "D-1 stuck raised time_in_status backdated". Their order matters only within a delivery.
func (n *Notifying) ExpectNext(lines ...string) {
	n.T.Helper()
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
	n.Await(fmt.Sprintf("the consumer has %q", lines), func() (string, bool) {
		got = map[string][]string{}
		for _, r := range n.Log.All {
			line := strings.Join([]string{r.DeliveryID, r.Kind, r.State, r.Reason}, " ")
			if r.Backdated {
				line += " backdated"
			}
			add(got, line)
		}
		return fmt.Sprint(got), len(n.Log.All) >= want
	})
	require.Equal(n.T, n.expected, got)
}

// ExpectNoMore requires that a further round writes nothing.
func (n *Notifying) ExpectNoMore() {
	n.T.Helper()
	n.AwaitRound()
	n.ExpectNext()
}

// Open returns the raised record of an open notification.
func (n *Notifying) Open(id, kind string) notifications.Notification {
	n.T.Helper()
	key := notifications.Key{DeliveryID: id, Kind: kind}
	require.Contains(n.T, n.Log.Open, key)
	return n.Log.Open[key]
}

// RaiseInDoubt produces a delivery and a few junk records, and waits until the delivery is raised as not safe. The
// stuck threshold must be a few seconds.
func (n *Notifying) RaiseInDoubt(id string) {
	n.T.Helper()
	event := n.Event(id, "CREATED", NowInMillis(), "")
	junk := event
	junk.Value = []byte("test")
	n.Produce(event, junk, junk, junk, junk, junk)
	n.ExpectNext(id + " stuck raised time_in_status")
	require.False(n.T, n.Open(id, "stuck").Safe)
}
