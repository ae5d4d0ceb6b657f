package processors_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const weekend = 3 * 24 * 3600 // seconds

// afterAWeekend returns a source that was consumed up to its second record three days ago. Since
// then another source partition has moved the stream time to now.
func afterAWeekend(t *testing.T, beforeTheOthers func(*countedTopic), waiting ...fakeRecord) *countedTopic {
	t.Helper()
	p := newCountedTopic(t, true, append([]fakeRecord{wire("a", "CREATED", 1), wire("a", "DELIVERED", 30)}, waiting...)...)
	p.source.cfg.Settings.Lateness = 24 * time.Hour
	p.restart(2)
	p.first.now = p.first.now.Add(weekend * time.Second)
	own, input, committed := p.partition, *p.input, p.committed
	p.partition, *p.input = own-1, fakeTopic{name: input.name, id: input.id, records: []fakeRecord{wire("b", "CREATED", weekend)}}
	p.reset(-1)
	p.restart(1)
	p.partition, *p.input, p.committed, p.ours = own, input, committed, true
	beforeTheOthers(p)
	return p
}

func TestAnEventThatWaitedTooLongInItsSourceIsRecorded(t *testing.T) {
	p := afterAWeekend(t, func(*countedTopic) {}, wire("stuck", "CREATED", 20))
	p.restart(1)
	require.NotContains(t, p.first.deliveries(), "stuck")
	require.Equal(t, []string{"delayed 1 in [3,4)"}, p.first.incidents())

	p.first.reset(0)
	p.restart(0)
	require.Equal(t, []string{"delayed 1 in [3,4)"}, p.first.incidents(), "after a replay of the input")
}

func TestAnEventThatItsProducerSentLateIsNoIncident(t *testing.T) {
	p := afterAWeekend(t, func(*countedTopic) {}, wire("late", "CREATED", 20).arriving(weekend))
	p.restart(1)
	require.NotContains(t, p.first.deliveries(), "late")
	require.Empty(t, p.first.incidents())
}

func TestRereadingEvictedDeliveriesIsNoIncident(t *testing.T) {
	p := afterAWeekend(t, func(p *countedTopic) { p.reset(0) })
	p.restart(2)
	require.Len(t, p.first.to("delivery-events-dead-letter"), 2)
	require.Empty(t, p.first.incidents())
}

func TestARewindSoonAfterALongStallIsNoRepair(t *testing.T) {
	p := afterAWeekend(t, func(p *countedTopic) { p.reset(3) }, wire("stuck", "CREATED", 20))
	p.restart(0)
	p.reset(2)
	p.restart(1)
	require.NotContains(t, p.first.deliveries(), "stuck")
	require.Equal(t, []string{"delayed 1 in [5,6)"}, p.first.incidents())
}
