package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/operations/setup/trial"
)

// The closing of the old record's delivery may be among the records that were left out of another partition.
func TestAQuietPartitionStartsWithTheOthers(t *testing.T) {
	f := newFixture(t, roomy)
	old := &kgo.Record{Partition: 2, Timestamp: monday}
	recent := &kgo.Record{Partition: 2, Timestamp: monday.Add(1400 * time.Minute)}
	f.send(kgo.TryCommit, append(scans(0, 1500), old, recent)...)

	f.start()

	require.EqualValues(t, 1, f.ends[2])
}

// The commit markers have today's time, and the records that of their events.
func TestABackfillInTransactionsIsCutAtTheTimeOfARecord(t *testing.T) {
	f := newFixture(t, roomy)
	for from := 0; from < 3000; from += 500 {
		f.send(kgo.TryCommit, scans(from, from+500)...)
	}

	f.start()

	backlog := f.Backlog()
	require.InDelta(t, 775, backlog.Records, 25)
	require.Equal(t, monday.Add(time.Duration(2999-backlog.Records)*time.Minute), backlog.Since.UTC())
}

// The newest timestamps of the partition are those of the replay's markers, and only old records are beside those.
func TestAReplayInTransactionsDoesNotHideTheNewerRecordsOfItsPartition(t *testing.T) {
	f := newFixture(t, roomy)
	f.send(kgo.TryCommit, scans(0, 3000)...)
	for from := 0; from < 100; from += 20 {
		replayed := scans(from, from+20)
		for _, r := range replayed {
			r.Partition = 0
		}
		f.send(kgo.TryCommit, replayed...)
	}

	f.start()

	since := f.Backlog().Since.Add(time.Second)
	want := f.contents(f.From, since)
	require.Greater(t, len(want), 600)
	require.Equal(t, want, f.contents(f.To, since))
}

func TestTopicsShareTheLimitAndTheCut(t *testing.T) {
	f := newFixture(t, roomy, "ends", "empty")
	byTopic := map[string][]*kgo.Record{}
	for i, r := range scans(0, 3000) {
		r.Topic = []string{"scans", "scans", "ends"}[i%3]
		byTopic[r.Topic] = append(byTopic[r.Topic], r)
	}
	f.send(kgo.TryCommit, byTopic["scans"]...)
	f.send(kgo.TryCommit, byTopic["ends"]...)

	f.start()

	backlog := f.Backlog()
	require.InDelta(t, 760, backlog.Records, 40)
	require.Equal(t, monday.Add(time.Duration(2999-backlog.Records)*time.Minute), backlog.Since.UTC())
	require.InDelta(t, backlog.Records/3, backlog.Topics[1].Records, 1)
	require.Equal(t, trial.TopicExtent{Name: "empty"}, backlog.Topics[2])
	f.send(kgo.TryCommit, scans(3000, 4001-int(backlog.Records))...)
	require.ErrorIs(t, f.poll(), ErrFull)
}

func TestClosingsWithAShorterRetentionAreAWarning(t *testing.T) {
	f := newFixture(t, roomy, "ends")
	records := scans(0, 600)
	for i, r := range records {
		r.Topic, r.Partition = []string{"scans", "ends"}[i%2], 1
	}
	f.send(kgo.TryCommit, records...)
	require.NoError(t, f.From.Admin.DeleteRecords("ends", map[int32]int64{1: 150}))
	f.start()
	warned := func(closing string, abandonAfter time.Duration) int {
		f.Coverage = Coverage{Closing: map[string]bool{closing: true}, AbandonAfter: abandonAfter}
		return len(f.missingClosings(new(f.Backlog()), monday.Add(10*time.Hour)))
	}

	require.Equal(t, 1, warned("ends", 24*time.Hour))
	require.Zero(t, warned("ends", 5*time.Hour), "the deliveries without their closings are abandoned")
	require.Zero(t, warned("scans", 24*time.Hour), "the shorter topic has no closings")
}
