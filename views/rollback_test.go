package views_test

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

func TestAPositionBeyondALogThatHasGoneBackIsNeverFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		s.at(10, 5)
		log := &fakeLog{topicID: topicA, stable: []int64{10, 5}, visible: map[int32]int64{0: 99, 1: 99}}
		f := views.NewFreshness(views.FreshnessConfig{
			Log: views.TruncatedLog{Log: log}, Positions: s.positions, Interval: interval, Logger: quiet(),
		})
		start(t, f.Run)
		synctest.Wait()
		frozen := s.at(10, 20) // no probe has seen these records

		for _, ends := range [][]int64{{10, 5}, {10, 19}, {11, 19}, {11, 21}} {
			log.set(func(l *fakeLog) { l.stable = ends })
			pass(interval)
			require.False(t, of(f, frozen).known, ends)
			if ends[1] < 20 {
				require.EqualValues(t, -1, f.Ends(frozen)[1].Lag, ends)
			}
		}
		require.Equal(t, seen{0, 0, true}, of(f, s.at(11, 21)))
	})
}

func TestALowerOffsetOfANewLeaderOnlyDelaysTheNextProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &movingPosition{}
		p := s.at(10)
		log := &fakeLog{topicID: topicA, stable: []int64{10}}
		f := views.NewFreshness(views.FreshnessConfig{
			Log: views.ElectingLog{Log: log}, Positions: s.positions, Interval: interval, Logger: quiet(),
		})
		start(t, f.Run)
		synctest.Wait()

		log.set(func(l *fakeLog) { l.stable = []int64{8} })
		pass(2 * interval)
		require.Equal(t, seen{0, 2 * interval, true}, of(f, p))

		log.set(func(l *fakeLog) { l.stable = []int64{10} })
		pass(interval)
		require.Equal(t, seen{0, 0, true}, of(f, p))
	})
}

func TestResponsesAreFreshAgainOnceTheCountsHaveTheWarning(t *testing.T) {
	for cause, position := range map[model.Cause]int64{"rolled_back": 4, model.CauseTopicReplaced: 10} {
		synctest.Test(t, func(t *testing.T) {
			table := newFakeTable(1)
			table.recovered.Store(true)
			log := &fakeLog{topicID: topicA, stable: []int64{10}}
			r := views.NewReplica(newCounts(t, table), newDeliveries(newFakeTable(1)),
				views.FreshnessConfig{Log: views.TruncatedLog{Log: log}, Interval: interval, Logger: quiet()})
			table.write(0, total("", live("CREATED", 10)), countsCheckpoint(topicA, 10))
			start(t, r.Freshness.Run)
			synctest.Wait()
			log.set(func(l *fakeLog) { l.stable = []int64{4} })
			pass(interval)
			require.False(t, of(r.Freshness, r.Counts.Snapshot().Position).known)

			warn := func(p *model.PartitionCounts) {
				p.Incidents, p.Excess = []model.Incident{{Cause: cause, At: 1}}, max(0, p.Position-4)
			}
			table.write(0, total("", live("CREATED", 4)), countsCheckpointOf(warn, topicA, position))
			table.write(0, total("", live("CREATED", 3)), countsCheckpointOf(warn, topicA, 3))
			pass(interval)

			require.Equal(t, []int64{position}, r.Counts.Snapshot().Position.Next)
			require.Equal(t, seen{0, 0, true}, of(r.Freshness, r.Counts.Snapshot().Position))
		})
	}
}

func TestTheIncidentOfOnePartitionLetsAllGoBackInTime(t *testing.T) {
	table := newFakeTable(2)
	deliveries := newDeliveries(table)
	withIncident := func(position, at int64) tablestore.Change {
		row := checkpointRow(topicA, position, epoch)
		checkpoint, err := stored.ReadCheckpointRow(row.Value)
		require.NoError(t, err)
		checkpoint.Incidents = []model.Incident{{Cause: "rolled_back", At: at}}
		row.Value = stored.AppendCheckpointRow(nil, checkpoint)
		return row
	}
	table.write(0, withIncident(10, 1))
	table.write(1, checkpointRow(topicA, 20, epoch))
	table.wipe(1)
	table.recovered.Store(true)
	table.write(1, checkpointRow(topicA, 5, epoch))
	_, ready := deliveries.Position()
	require.False(t, ready, "an earlier rollback excuses nothing")

	table.write(0, withIncident(10, 2))

	at, ready := deliveries.Position()
	require.True(t, ready)
	require.Equal(t, []int64{10, 5}, at.Next)
}

func TestDeliveriesFollowATableThatHasGoneBackInTime(t *testing.T) {
	table := newFakeTable(1)
	deliveries := newDeliveries(table)
	table.write(0, checkpointRow(topicA, 10, epoch))
	table.wipe(0)
	table.recovered.Store(true)
	row := checkpointRow(topicA, 4, epoch)
	checkpoint, err := stored.ReadCheckpointRow(row.Value)
	require.NoError(t, err)
	checkpoint.Incidents = []model.Incident{{Cause: "rolled_back", At: 1}}
	row.Value = stored.AppendCheckpointRow(nil, checkpoint)

	table.write(0, row)
	table.write(0, checkpointRow(topicA, 5, epoch)) // the incident has expired

	at, ready := deliveries.Position()
	require.True(t, ready)
	require.Equal(t, []int64{5}, at.Next)
}
