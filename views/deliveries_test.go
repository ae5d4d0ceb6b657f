package views_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

const (
	hour   = int64(time.Hour)
	minute = int64(time.Minute)
	second = int64(time.Second)
	// epoch is when the deliveries of these tests begin.
	epoch = 1_800_000_000 * second
)

// settings are those of the processors and the views: abandoned after 168h, evicted after 24h.
func settings() *counting.Settings {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	return s
}

// indexed builds the index, as Run does.
func indexed(deliveries *views.Deliveries) *views.Deliveries {
	if err := deliveries.Index(context.Background()); err != nil {
		panic(err)
	}
	return deliveries
}

func newDeliveries(table *fakeTable) *views.Deliveries {
	return indexed(views.NewDeliveries(views.DeliveriesConfig{Settings: settings(), Logger: quiet()}, table))
}

func status(t *testing.T, name string) model.Status {
	t.Helper()
	s, ok := model.BuiltinLifecycle().Lookup(name)
	require.True(t, ok, name)
	return s
}

// rowIn is a row whose only event gave it the named status at a time.
func rowIn(t *testing.T, id, name string, at int64) tablestore.Change {
	t.Helper()
	s := status(t, name)
	return tablestore.Change{Key: id, Value: stored.AppendRow(model.BuiltinLifecycle(), nil, &model.Row{
		Latest:   model.OrderKey{OccurredAt: at, Status: s},
		Timeline: []model.StatusTimes{{Status: s, First: at, Last: at}},
	})}
}

func tombstone(id string) tablestore.Change { return tablestore.Change{Key: id} }

// checkpointRow is the checkpoint row of a partition whose records span 48 hours.
func checkpointRow(topicID string, position, streamTime int64) tablestore.Change {
	return checkpointRowOf(settings(), topicID, position, streamTime)
}

// checkpointRowOf is checkpointRow for processors with these settings.
func checkpointRowOf(s *counting.Settings, topicID string, position, streamTime int64) tablestore.Change {
	return tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCheckpointRow(nil, &model.CheckpointRow{
		TopicID: topicID, Next: position, Position: position, StreamTime: streamTime, Watermark: model.None,
		FirstRecord: epoch - 48*hour, LastRecord: epoch, Settings: s.Values(),
	})}
}

// idIn returns an ID whose key belongs to partition among n.
func idIn(partition, n int32) string {
	id := "D-0"
	for kafka.Murmur2.Partition([]byte(id), n) != partition {
		id += "0"
	}
	return id
}

func TestDeliveriesAreNotReadyBeforeEveryPartitionIsKnown(t *testing.T) {
	table := newFakeTable(2)
	deliveries := newDeliveries(table)
	id := idIn(0, 2)
	table.write(0, rowIn(t, id, "CREATED", epoch), checkpointRow(topicA, 1, epoch))
	_, _, found, ready := deliveries.Get(id)
	require.False(t, found)
	require.False(t, ready, "not recovered")
	require.Equal(t, []int64{100, 101}, deliveries.Remaining())

	table.recovered.Store(true)
	require.Equal(t, []int64{0, 0}, deliveries.Remaining())
	_, _, found, ready = deliveries.Get(id)
	require.True(t, found)
	require.True(t, ready)
	_, _, _, ready = deliveries.Get("D-unknown")
	require.False(t, ready, "partition 1 was never processed, so the delivery may be there")
	_, ok := deliveries.Position()
	require.False(t, ok)

	table.write(1, checkpointRow(topicA, 0, model.None))
	_, at, found, ready := deliveries.Get("D-unknown")
	require.False(t, found)
	require.True(t, ready)
	require.Equal(t, model.Reflected{Position: model.Position{TopicID: topicA, Next: []int64{1, 0}}, EventTime: epoch}, at)
}

func TestDeliveriesAreFoundInAnyPartition(t *testing.T) {
	table := newFakeTable(3)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	id := idIn(0, 3)
	table.write(0, checkpointRow(topicA, 10, epoch))
	table.write(1, checkpointRow(topicA, 11, epoch))
	// The producer's key was wrapped, so it has another hash.
	table.write(2, rowIn(t, id, "PICKED_UP", epoch), checkpointRow(topicA, 12, epoch+1))
	d, at, found, ready := deliveries.Get(id)
	require.True(t, ready)
	require.True(t, found)
	require.Equal(t, status(t, "PICKED_UP"), d.Status)
	require.Equal(t, epoch, d.Since)
	require.Equal(t, model.Reflected{Position: model.Position{TopicID: topicA, Next: []int64{-1, -1, 12}}, EventTime: epoch + 1}, at)
}

func TestDeliveriesAreEvaluatedAtTheStreamTimeOfTheirPartition(t *testing.T) {
	for name, test := range map[string]struct {
		row        string
		streamTime int64
		found      bool
		status     string
		closed     bool
	}{
		"live":                     {"DELIVERING", epoch + 168*hour, true, "DELIVERING", false},
		"abandoned":                {"DELIVERING", epoch + 168*hour + 1, true, "ABANDONED", true},
		"abandoned long ago":       {"DELIVERING", epoch + (168+720)*hour, true, "ABANDONED", true},
		"abandoned, evicted":       {"DELIVERING", epoch + (168+720)*hour + 1, false, "", false},
		"closed":                   {"DELIVERED", epoch + 24*hour, true, "DELIVERED", true},
		"closed and evicted":       {"DELIVERED", epoch + 24*hour + 1, false, "", false},
		"stream time of the event": {"CREATED", epoch, true, "CREATED", false},
	} {
		t.Run(name, func(t *testing.T) {
			table := newFakeTable(1)
			table.recovered.Store(true)
			deliveries := newDeliveries(table)
			table.write(0, rowIn(t, "D", test.row, epoch), checkpointRow(topicA, 1, epoch))
			table.write(0, checkpointRow(topicA, 2, test.streamTime))
			d, _, found, ready := deliveries.Get("D")
			require.True(t, ready)
			require.Equal(t, test.found, found)
			if found {
				require.Equal(t, status(t, test.status), d.Status)
				require.Equal(t, test.closed, d.Closed)
			}
		})
	}
}

func TestDeliveriesReservedKeyIsNoDelivery(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	table.write(0, checkpointRow(topicA, 1, epoch))
	_, _, found, ready := deliveries.Get(model.CheckpointRowKey)
	require.False(t, found)
	require.True(t, ready)
}

func TestDeliveriesUnreadableRowIsNotAbsent(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	table.write(0, tablestore.Change{Key: "D", Value: []byte{0xff}}, checkpointRow(topicA, 1, epoch))
	_, _, found, ready := deliveries.Get("D")
	require.False(t, found)
	require.False(t, ready)
}

func TestDeliveriesOfLaterCountingRulesAreUnavailable(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	var log strings.Builder
	deliveries := indexed(views.NewDeliveries(views.DeliveriesConfig{
		Settings: settings(), Logger: slog.New(slog.NewTextHandler(&log, nil)),
	}, table))
	requireReady := func(want bool) {
		t.Helper()
		_, _, found, available := deliveries.Get("D")
		_, positioned := deliveries.Position()
		page, listed := deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
		require.Equal(t, []bool{want, want, want, want}, []bool{found, available, positioned, listed})
		require.Equal(t, want, page.Total == 1)
	}
	later := func(position int64) tablestore.Change {
		row, err := stored.ReadCheckpointRow(checkpointRow(topicA, position, epoch+2*hour).Value)
		require.NoError(t, err)
		row.Settings[len(row.Settings)-1] = model.Setting{Name: "rules", Value: "5"}
		return tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCheckpointRow(nil, row)}
	}
	for range 2 {
		log.Reset()
		table.write(0, rowIn(t, "D", "CREATED", epoch), later(2))
		requireReady(false)
		table.write(0, later(3))
		requireReady(false)
		require.Equal(t, 1, strings.Count(log.String(), "the counting rules of a later release"), "%s", &log)
		table.write(0, checkpointRow(topicA, 4, epoch+2*hour))
		requireReady(true)
	}
}

// Unlike counts, rows cannot be kept while their state store is restored. They are unavailable until it
// has reached its previous position.
func TestDeliveriesAreMonotonicForOneTopicID(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	row := rowIn(t, "D", "CREATED", epoch)
	for _, step := range []struct {
		reset    bool
		topicID  string
		position int64
		want     bool
	}{
		{false, topicA, 5, true},
		{true, topicA, 3, false},
		{false, topicA, 4, false},
		{true, topicA, 4, false}, // reset again before it has caught up
		{false, topicA, 5, true},
		{true, topicB, 1, true},
	} {
		if step.reset {
			table.wipe(0)
			table.recovered.Store(true)
			indexed(deliveries)
		}
		table.write(0, row, checkpointRow(step.topicID, step.position, epoch))
		_, _, found, available := deliveries.Get("D")
		_, positioned := deliveries.Position()
		_, listed := deliveries.List(t.Context(), &model.LiveQuery{Limit: 9})
		reached := deliveries.Wait(ended, model.Position{Next: []int64{1}}) == nil
		require.Equal(t, []bool{step.want, step.want, step.want, step.want, step.want}, []bool{found, available, positioned, listed, reached}, "%+v", step)
	}
}

func TestDeliveriesWaitUntilReadsReflectAPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newFakeTable(2)
		table.recovered.Store(true)
		deliveries := newDeliveries(table)
		table.write(0, checkpointRow(topicA, 5, epoch))

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		require.NoError(t, deliveries.Wait(ended, model.Position{Next: []int64{5, -1}}))
		require.ErrorIs(t, deliveries.Wait(ended, model.Position{Next: []int64{6, -1}}), context.Canceled)
		require.ErrorIs(t, deliveries.Wait(ended, model.Position{Next: []int64{-1, 0}}), context.Canceled)
		require.ErrorIs(t, deliveries.Wait(ended, model.Position{Next: []int64{5, -1, 1}}), context.Canceled)

		done := make(chan bool, 1)
		go func() {
			if deliveries.Wait(t.Context(), model.Position{Next: []int64{6, 2}}) == nil {
				_, at, found, _ := deliveries.Get("D")
				done <- found && at.Next[0] == 6
			}
		}()
		synctest.Wait()
		table.write(1, checkpointRow(topicA, 2, epoch))
		synctest.Wait()
		require.Empty(t, done)

		// The sink has the batch, but the store has not published it.
		table.hold = make(chan struct{})
		row := rowIn(t, "D", "CREATED", epoch)
		go table.write(0, row, checkpointRow(topicA, 6, epoch))
		synctest.Wait()
		require.Empty(t, done)
		table.hold <- struct{}{}
		require.True(t, <-done, "Get reflects the position that Wait has reached")
	})
}

// stuck returns what is stuck by status name after 30 minutes, at epoch + now.
func stuck(t *testing.T, deliveries *views.Deliveries, now time.Duration) map[string]int64 {
	t.Helper()
	after := map[model.Status]time.Duration{}
	for _, name := range []string{"CREATED", "ASSIGNED", "DELIVERED"} {
		after[status(t, name)] = 30 * time.Minute
	}
	return stuckBeyond(t, deliveries, now, &model.Limits{Status: after})
}

func stuckBeyond(t *testing.T, deliveries *views.Deliveries, now time.Duration, thresholds *model.Limits) map[string]int64 {
	t.Helper()
	counts, ready := deliveries.Stuck(time.Unix(0, epoch).Add(now), thresholds)
	require.True(t, ready)
	out := map[string]int64{}
	for i, n := range counts {
		if n != 0 {
			out[model.BuiltinLifecycle().Name(model.Status(i))] = n
		}
	}
	return out
}

func TestStuckCountsLiveDeliveriesByHowLongTheyAreInTheirStatus(t *testing.T) {
	table := newFakeTable(2)
	deliveries := newDeliveries(table)
	_, ready := deliveries.Stuck(time.Now(), &model.Limits{})
	require.False(t, ready)
	table.recovered.Store(true)

	table.write(0,
		rowIn(t, "a", "CREATED", epoch), rowIn(t, "b", "CREATED", epoch+second), rowIn(t, "c", "ASSIGNED", epoch),
		rowIn(t, "d", "DELIVERED", epoch), rowIn(t, "e", "DELIVERING", epoch),
		checkpointRow(topicA, 5, epoch))
	table.write(1, rowIn(t, "f", "CREATED", epoch), checkpointRow(topicA, 1, epoch))
	require.Empty(t, stuck(t, deliveries, 30*time.Minute))
	require.Equal(t, map[string]int64{"CREATED": 2, "ASSIGNED": 1}, stuck(t, deliveries, 30*time.Minute+1))
	require.Equal(t, map[string]int64{"CREATED": 3, "ASSIGNED": 1}, stuck(t, deliveries, time.Hour))

	// Advanced, closed, tombstoned.
	table.write(0, rowIn(t, "a", "ASSIGNED", epoch+2*second), rowIn(t, "b", "CANCELLED", epoch+2*second), tombstone("c"), checkpointRow(topicA, 8, epoch))
	require.Equal(t, map[string]int64{"CREATED": 1, "ASSIGNED": 1}, stuck(t, deliveries, time.Hour))

	// Abandoned by the stream time of its partition alone: no row says so.
	table.write(1, checkpointRow(topicA, 2, epoch+168*hour))
	require.Equal(t, map[string]int64{"CREATED": 1, "ASSIGNED": 1}, stuck(t, deliveries, 200*time.Hour))
	table.write(1, checkpointRow(topicA, 3, epoch+168*hour+1))
	require.Equal(t, map[string]int64{"ASSIGNED": 1}, stuck(t, deliveries, 200*time.Hour))

	// An event re-opens it.
	table.write(1, rowIn(t, "f", "CREATED", epoch+169*hour), checkpointRow(topicA, 4, epoch+169*hour))
	require.Equal(t, map[string]int64{"CREATED": 1, "ASSIGNED": 1}, stuck(t, deliveries, 200*time.Hour))

	// A reset of the state store clears the index.
	table.wipe(1)
	table.recovered.Store(true)
	_, ready = deliveries.Stuck(time.Unix(0, epoch), &model.Limits{})
	require.False(t, ready, "partition 1 is not indexed")
	indexed(deliveries)
	require.Equal(t, map[string]int64{"ASSIGNED": 1}, stuck(t, deliveries, 200*time.Hour))
}

func TestStuckIndexesWhatTheDiskHoldsInSeveralBatches(t *testing.T) {
	table := newFakeTable(1)
	table.recovered.Store(true)
	deliveries := newDeliveries(table)
	table.write(0, rowIn(t, "a", "CREATED", epoch), rowIn(t, "old", "CREATED", epoch-200*hour))
	table.write(0, rowIn(t, "b", "CREATED", epoch), checkpointRow(topicA, 5, epoch))
	require.Equal(t, map[string]int64{"CREATED": 2}, stuck(t, deliveries, time.Hour))
}
