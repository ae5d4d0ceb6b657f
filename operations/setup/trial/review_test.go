package trial_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

const day = 24 * time.Hour

// shop is a review in which no setting has its default.
type shop struct {
	*trial.Review
	lifecycle *model.Lifecycle
	sequence  int64
}

func newShop(t *testing.T, order counting.Order) *shop {
	p, err := input.ParseProfile([]byte("name: p\nlifecycle: [{name: PACKED}, {name: SENT}, {name: SIGNED, terminal: true}]"))
	require.NoError(t, err)
	return &shop{lifecycle: p.Lifecycle(), Review: trial.NewReview(&counting.Settings{
		Lifecycle: p.Lifecycle(), OrderBy: order, Lateness: 2 * time.Hour, AbandonAfter: 3 * day, MaxFuture: time.Minute,
		TerminalSkew: 5 * time.Minute, RememberEndings: 9 * day, Dimensions: []model.Dimension{model.StoreID},
	})}
}

func (s *shop) add(id any, name string, after time.Duration) {
	status, _ := s.lifecycle.Parse(name)
	s.sequence++
	e := &model.Event{
		DeliveryID: fmt.Sprint(id), Status: status, Sequence: s.sequence, Sequenced: true,
		OccurredAt: time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC).Add(after).UnixNano(),
	}
	e.Dimensions[model.Region], e.Dimensions[model.StoreID] = "north", e.DeliveryID
	s.Add(e)
}

func TestTheCountsFollowTheSettings(t *testing.T) {
	s := newShop(t, counting.ByEventTime)
	for id := range 20 { // these advance all partitions
		s.add(id, "PACKED", 4*day)
	}
	s.add("silent", "SENT", 0)
	s.add("early", "SIGNED", 4*day-3*time.Hour)
	require.True(t, s.Unchanging())
	s.add("slow clock", "SENT", 4*day-time.Hour)
	s.add("slow clock", "SIGNED", 4*day-61*time.Minute)

	require.Equal(t, "live: PACKED 20; closed: SIGNED 1; closed over 2h0m0s before the last event: SIGNED 1, ABANDONED 1", s.Counts())
	require.False(t, s.Unchanging())
	require.Equal(t, []string{"store_id"}, s.Dimensions(2))
	require.Equal(t, []string{"region", "store_id"}, s.Dimensions(1))
}

func TestTheOrderIsThatOfTheSettings(t *testing.T) {
	s := newShop(t, counting.BySequence)
	s.add(1, "PACKED", time.Hour)
	s.add(1, "SENT", 0)

	require.Equal(t, "live: SENT 1; closed: none", s.Counts())
}

func TestThresholdsAndAbandonAfter(t *testing.T) {
	for name, c := range map[string]struct {
		deliveries      int
		apart, underWay time.Duration
		stuckAfter      string
		abandonAfter    time.Duration
		lacksOlder      bool
	}{
		"meals":            {40, time.Hour, 20 * time.Minute, "UNKNOWN=30m,PACKED=15m,SENT=30m", 3 * day, false},
		"parcels":          {40, day, 8 * day, "UNKNOWN=10d,PACKED=15m,SENT=10d", 20 * day, false},
		"a short sample":   {40, time.Hour, 4 * day, "UNKNOWN=5d,PACKED=15m,SENT=5d", 10 * day, true},
		"a few long steps": {5, day, 4 * day, "", 6 * day, false},
		"one long step":    {1, day, 4 * day, "", 3 * day, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, counting.ByEventTime)
			for id := range c.deliveries {
				sent := time.Duration(id) * c.apart
				s.add(id, "SIGNED", sent+c.underWay)
				s.add(id, "PACKED", sent-10*time.Minute)
				s.add(id, "SENT", sent)
			}

			got := s.Thresholds(time.Time{})

			require.Equal(t, c.stuckAfter, got.StuckAfter)
			require.Equal(t, c.abandonAfter, got.AbandonAfter)
			require.Equal(t, c.lacksOlder, got.LacksOlder)
			require.Equal(t, c.underWay > 3*day, len(s.Findings(false)) == 1, "deliveries continued after they were abandoned")
		})
	}
}

func TestAFewStuckDeliveriesHaveLittleEffectOnAThreshold(t *testing.T) {
	s := newShop(t, counting.ByEventTime)
	for id := range 100 {
		wait := 20 * time.Minute
		if id%30 == 0 {
			wait = day
		}
		s.add(id, "SENT", time.Duration(id)*time.Hour)
		s.add(id, "SIGNED", time.Duration(id)*time.Hour+wait)
	}

	require.Equal(t, "UNKNOWN=45m,PACKED=45m,SENT=45m", s.Thresholds(time.Time{}).StuckAfter, "20 minutes, times 1.5, plus a quarter")
}

func TestASampleWithoutAWholeDeliveryLacksOlderOnes(t *testing.T) {
	s := newShop(t, counting.ByEventTime)
	require.False(t, s.Thresholds(time.Time{}).LacksOlder, "it is empty")
	s.add(1, "SENT", 0)
	s.add(2, "SIGNED", time.Hour)

	require.True(t, s.Thresholds(time.Time{}).LacksOlder)
}
