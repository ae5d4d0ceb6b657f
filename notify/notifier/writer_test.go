package notifier_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"deliverystat/codecs"
	"deliverystat/health/warnings"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/notify/notifier"
)

const (
	timeout = time.Minute
	behind  = "notifications are paused: this replica has not caught up with the input and the thresholds yet"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/rcrowley/go-metrics.(*meterArbiter).tick")) // one for the whole process
}

var topics = model.NewTopics("", "")

// cluster is a broker in memory, and a read_committed consumer of the notifications.
type cluster struct {
	t       *testing.T
	brokers []string
	client  *kgo.Client
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	t.Parallel()
	fake := kafkatest.Start(t)
	client := kafkatest.Connect(t, fake, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(50*time.Millisecond))
	return &cluster{t, fake.ListenAddrs(), client}
}

func (c *cluster) create(topic, policy string) {
	_, err := kadm.NewClient(c.client).CreateTopic(c.t.Context(), 1, 1, map[string]*string{"cleanup.policy": &policy}, topic)
	require.NoError(c.t, err)
	if topic == topics.Notifications {
		c.client.AddConsumeTopics(topic)
	}
}

// recreate deletes a compacted topic and creates it again.
func (c *cluster) recreate(topic string) {
	_, err := kadm.NewClient(c.client).DeleteTopic(c.t.Context(), topic)
	require.NoError(c.t, err)
	c.create(topic, "compact")
}

func (c *cluster) produce(topic, key, value string) (offset int64) {
	r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}
	require.NoError(c.t, c.client.ProduceSync(c.t.Context(), r).FirstErr())
	return r.Offset
}

func (c *cluster) withTopics() *cluster {
	c.create(topics.Desk, "compact")
	c.create(topics.OpenNotifications, "compact")
	c.create(topics.Notifications, "delete")
	return c
}

// expect reads the next records, which must be like "D-1 raised".
func (c *cluster) expect(want ...string) (all []*codecs.Notification) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		for _, r := range c.client.PollRecords(ctx, len(want)-len(got)).Records() {
			n, err := codecs.NotificationCodec{}.Decode(r.Value)
			require.NoError(c.t, err)
			all = append(all, n.(*codecs.Notification))
			got = append(got, string(r.Key)+" "+all[len(all)-1].State)
		}
	}
	require.Equal(c.t, want, got)
	return all
}

// replica has a table in which each delivery is stuck.
type replica struct {
	*notifier.Writer

	registry     *prometheus.Registry
	owner        atomic.Bool
	behind       atomic.Bool // it has not read the input up to now
	rulesVersion atomic.Int64
	observed     atomic.Int64
	frozen       sync.Mutex // held by a test to stop the writer between two rounds
	stuck        sync.Map   // by delivery ID

	alter atomic.Pointer[func(*notifier.Replica)] // changes each observation; may be nil
}

func (c *cluster) replica(name string, stuck ...string) *replica {
	r := &replica{registry: prometheus.NewRegistry()}
	for _, id := range stuck {
		r.stuck.Store(id, true)
	}
	r.Writer = notifier.New(notifier.Config{
		Client: kafka.ClientConfig{Brokers: c.brokers, ClientID: name, Hasher: kafka.Murmur2}, Topics: topics, Instance: name,
		Lifecycle: model.BuiltinLifecycle(), Delay: time.Minute, Interval: 20 * time.Millisecond, Owner: r.owner.Load, Observe: r.observe,
		Registerer: r.registry, Logger: slog.New(slog.DiscardHandler),
	})
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx, "deliverystat topics create --notify") })
	c.t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return r
}

func (r *replica) observe() (*notifier.Replica, error) {
	r.observed.Add(1)
	r.frozen.Lock()
	defer r.frozen.Unlock()
	now, rows := time.Now(), table(maps.Collect(r.stuck.Range))
	read := now
	if r.behind.Load() {
		read = now.Add(-time.Hour)
	}
	observed := &notifier.Replica{InputReadUntil: read, Facts: notify.Facts{
		Now: now, ReadUntil: read, CompleteUntil: read, Table: rows, RulesVersion: r.rulesVersion.Load(),
		Limits: &model.Limits{Status: map[model.Status]time.Duration{0: time.Minute}},
	}}
	if alter := r.alter.Load(); alter != nil {
		(*alter)(observed)
	}
	return observed, nil
}

// awaitRounds returns when a whole round has begun and ended since the call.
func (r *replica) awaitRounds(t *testing.T) {
	t.Helper()
	before := r.observed.Load()
	require.Eventually(t, func() bool { return r.observed.Load() >= before+2 }, timeout, time.Millisecond)
}

func (r *replica) awaitProblem(t *testing.T, want string) {
	t.Helper()
	require.Eventually(t, func() bool { return r.Problem() == want }, timeout, time.Millisecond, want)
}

// metrics returns the values that are not 0, by name and label values.
func (r *replica) metrics(t *testing.T) map[string]int {
	t.Helper()
	families, err := r.registry.Gather()
	require.NoError(t, err)
	all := map[string]int{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			name := family.GetName()
			for _, label := range m.GetLabel() {
				name += " " + label.GetValue()
			}
			if value := int(m.GetGauge().GetValue() + m.GetCounter().GetValue()); value != 0 {
				all[name] = value
			}
		}
	}
	return all
}

type table map[any]any

func (t table) Attention(_ context.Context, _ *model.Limits, _ model.Clocks, yield func([]byte, model.Status, bool, model.Punctuality)) bool {
	for id := range t {
		yield([]byte(id.(string)), 0, true, model.NotJudged)
	}
	return true
}

func (t table) Get(id string) (_ model.Delivery, _ model.Reflected, found, ready bool) {
	return model.Delivery{ID: id, ClosedAt: model.None}, model.Reflected{}, t[id] != nil, true
}

func (table) Row(string) (*model.Row, int32, *model.CheckpointRow, error) {
	return &model.Row{}, 0, nil, nil
}

func TestAZombieCannotRepeatANotification(t *testing.T) {
	c := newCluster(t).withTopics()
	zombie, next := c.replica("zombie", "D-1"), c.replica("next", "D-1", "D-2")
	zombie.owner.Store(true)
	c.expect("D-1 raised")
	zombie.awaitRounds(t)
	zombie.frozen.Lock()
	next.owner.Store(true)
	c.expect("D-2 raised")
	next.owner.Store(false)
	require.Eventually(t, func() bool { return next.metrics(t)["deliverystat_notification_lag_seconds"] == 0 }, timeout, time.Millisecond)

	zombie.stuck.Store("D-2", true) // it has caught up, but does not know that it was replaced
	zombie.frozen.Unlock()
	zombie.awaitRounds(t)
	zombie.stuck.Delete("D-1")
	c.expect("D-1 cleared")
}

func TestANewWriterThatIsBehindUndoesNothing(t *testing.T) {
	c := newCluster(t).withTopics()
	first, next := c.replica("first", "D-1"), c.replica("next")
	first.owner.Store(true)
	c.expect("D-1 raised")
	first.owner.Store(false)
	c.produce(topics.Desk, "stuck-after", `{"version":3}`)

	next.behind.Store(true)
	next.rulesVersion.Store(3)
	next.owner.Store(true)
	next.awaitRounds(t)
	require.Equal(t, behind, next.Problem())
	next.rulesVersion.Store(2)
	next.awaitRounds(t)
	next.behind.Store(false)
	next.awaitRounds(t)
	require.Equal(t, behind, next.Problem())

	next.stuck.Store("D-1", true)
	next.stuck.Store("D-2", true)
	next.awaitRounds(t)
	next.rulesVersion.Store(3)
	c.expect("D-2 raised")
	next.awaitProblem(t, "")
}

func TestNotificationsAreOffUntilTheirTopicsAreUsable(t *testing.T) {
	const repair = "; run: deliverystat topics create --notify"
	c := newCluster(t)
	r := c.replica("one", "D-1")
	require.Equal(t, map[string]int{"deliverystat_notification_delay_seconds": 60}, r.metrics(t))
	r.owner.Store(true)
	for _, topic := range []string{"delivery-notifications", "delivery-notifications-open", "delivery-desk"} {
		r.awaitProblem(t, "notifications are off: topic "+topic+" does not exist"+repair)
		c.create(topic, "delete")
	}
	r.awaitProblem(t, "notifications are off: topic delivery-notifications-open has cleanup.policy=delete, want compact; "+
		"run the commands printed by: deliverystat topics create --notify --dry-run")
	require.GreaterOrEqual(t, r.metrics(t)["deliverystat_notification_lag_seconds"], 60)
	_, err := kadm.NewClient(c.client).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}, topics.OpenNotifications)
	require.NoError(t, err)
	c.expect("D-1 raised")
	r.awaitProblem(t, "")
}

func TestTheLagOfASourceIsNotThatOfTheWriter(t *testing.T) {
	const lag, ofOrders = "deliverystat_notification_lag_seconds", "deliverystat_notification_source_lag_seconds orders"
	r := newCluster(t).withTopics().replica("one")
	observe := func(age time.Duration, outage bool) map[string]int {
		r.alter.Store(new(func(o *notifier.Replica) {
			o.CompleteUntil, o.YoungUntil = o.Now.Add(-age), o.Now
			o.Sources = []warnings.SourceCompleteness{{Source: "orders", Until: o.CompleteUntil, Outage: outage}, {Source: "vans", Until: o.Now}}
		}))
		r.owner.Store(true)
		r.awaitRounds(t)
		return r.metrics(t)
	}

	got := observe(5*time.Hour, true)
	require.Equal(t, 1, got["deliverystat_notifications_paused source_behind"])
	require.Contains(t, r.Problem(), "notifications wait for topic orders")
	require.InDelta(t, 5*3600+60, got[ofOrders], timeout.Seconds())
	require.InDelta(t, 60, got["deliverystat_notification_source_lag_seconds vans"], timeout.Seconds())
	require.InDelta(t, 60, got[lag], timeout.Seconds())

	// The clock of the source needs --notify-delay to catch up, which is no pause.
	got = observe(0, false)
	require.InDelta(t, 5*3600+60, got[ofOrders], timeout.Seconds())
	require.Zero(t, got["deliverystat_notifications_paused source_behind"])
	require.Empty(t, r.Problem())
}

func TestProcessorsThatAreFiveMinutesBehindAreAPause(t *testing.T) {
	cluster := newCluster(t).withTopics()
	cluster.produce(topics.OpenNotifications, "checkpoint", fmt.Sprintf(`{"clock":%q}`, time.Now().Add(-time.Hour).Format(time.RFC3339)))
	r := cluster.replica("one")
	for _, c := range []struct{ minutes, paused int }{{6, 1}, {3, 0}} {
		r.alter.Store(new(func(o *notifier.Replica) { o.ReadUntil = o.Now.Add(-time.Duration(c.minutes) * time.Minute) }))
		r.owner.Store(true)
		r.awaitRounds(t)

		got := r.metrics(t)
		require.Equal(t, c.paused, got["deliverystat_notifications_paused backlog"], "%v", got)
	}
}

func TestTheOpenNotificationsSurviveATakeover(t *testing.T) {
	c := newCluster(t).withTopics()
	var ids []string
	for i := range 4500 { // more than two transactions
		ids = append(ids, strconv.Itoa(i))
	}
	first, next := c.replica("first", ids...), c.replica("next", ids[1:]...)
	first.owner.Store(true)
	first.awaitRounds(t)
	first.owner.Store(false)
	next.owner.Store(true)
	next.awaitRounds(t)

	require.Equal(t, 4500, first.metrics(t)["deliverystat_notifications_total stuck raised"])
	require.Equal(t, 4500, first.metrics(t)["deliverystat_notifications_raised_total backdated"])
	got := next.metrics(t)
	require.GreaterOrEqual(t, got["deliverystat_notification_lag_seconds"], 60)
	delete(got, "deliverystat_notification_lag_seconds")
	require.Equal(t, map[string]int{
		"deliverystat_notification_delay_seconds": 60, "deliverystat_notifications_open stuck": 4499, "deliverystat_notifications_total stuck cleared": 1,
	}, got)
}

func TestANewWriterDoesNotWaitForTheThresholdsOfADeletedTopic(t *testing.T) {
	c := newCluster(t).withTopics()
	c.produce(topics.Desk, "stuck-after", `{"version":3}`)
	r := c.replica("one", "D-1")
	r.owner.Store(true)
	r.awaitProblem(t, behind)

	c.recreate(topics.Desk)
	c.expect("D-1 raised")
	r.awaitProblem(t, "")
}

func TestRecreatingTheTopicRepairsAnUnreadableOpenNotification(t *testing.T) {
	c := newCluster(t).withTopics()
	first, next := c.replica("first", "D-1"), c.replica("next", "D-1")
	first.owner.Store(true)
	c.expect("D-1 raised")
	first.owner.Store(false)
	offset := c.produce(topics.OpenNotifications, "stuck/D-1", "{")
	next.owner.Store(true)
	next.awaitProblem(t, fmt.Sprintf("reading offset %d of topic delivery-notifications-open: decoding the record: unexpected end of JSON input; "+
		"delete and recreate the topic, which raises the open notifications again as backdated", offset))

	c.recreate(topics.OpenNotifications)
	require.True(t, c.expect("D-1 raised")[0].Backdated)
	next.awaitProblem(t, "")
	next.stuck.Delete("D-1")
	c.expect("D-1 cleared")
}
