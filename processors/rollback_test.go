package processors_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

func TestEachLossOfTheTableIsRecordedOnce(t *testing.T) {
	f := run(t, shortSettings(), wire("a", "CREATED", 1))
	now := time.Now()
	recordedAfter := func(read, noticed time.Duration) time.Duration {
		f.adjust = func(a *exactlyonce.Assignment) {
			a.Loss = &tablestore.Loss{ReadAt: now.Add(read), NoticedAt: now.Add(noticed)}
		}
		f.assign()
		f.step(0)
		require.Equal(t, []string{"rolled_back 0 in [0,0)"}, f.incidents())
		return time.Duration(f.checkpointRow().Incidents[0].At - now.UnixNano())
	}

	require.Equal(t, time.Minute, recordedAfter(0, time.Minute))
	require.Equal(t, time.Minute, recordedAfter(0, 2*time.Minute), "another replica has noticed the same loss")
	require.Equal(t, 4*time.Minute, recordedAfter(3*time.Minute, 4*time.Minute), "a second loss")
	clear(f.table)
	require.Equal(t, 6*time.Minute, recordedAfter(5*time.Minute, 6*time.Minute), "a copy from before the first commit")
}

// A copy of a running broker can have newer counts than deliveries.
func TestTheCountsFollowATableThatHasGoneBackInTime(t *testing.T) {
	rolledBack := func(position int64) *model.Tally {
		tally := tallyOf(0, position, live("", position))
		tally.Incidents = []model.Incident{{Cause: "rolled_back", At: 1}}
		return tally
	}
	s := newSecondStage(t, 1)
	s.feed(tallyOf(0, 9, live("", 9)), rolledBack(4), rolledBack(3))
	s.assign()
	s.step(3)

	require.Equal(t, map[string]int64{"": 4}, s.created())
}
