package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
)

// A delivery ended four days ago, and the export has further rows with its ID.
func TestAReusedIDIsComparedAsTheTableCountsIt(t *testing.T) {
	const unclear = "whether 1 IDs were used again (a row follows a final status, but none has the first status)"
	for name, c := range map[string]struct {
		arrived, exported []string // of today
		want              string   // live status
		differences       int
		notProved         []string
	}{
		"lost":                        {exported: []string{"CREATED"}, want: "CREATED", differences: 1},
		"arrived":                     {arrived: []string{"CREATED"}, exported: []string{"CREATED"}, want: "CREATED"},
		"a lost history":              {exported: []string{"CREATED", "PICKED_UP"}, want: "PICKED_UP", differences: 1},
		"arrived, and moved on":       {arrived: []string{"CREATED", "PICKED_UP"}, exported: []string{"", "PICKED_UP"}, want: "PICKED_UP"},
		"only its start has arrived":  {arrived: []string{"CREATED"}, exported: []string{"", "PICKED_UP"}, want: "PICKED_UP", differences: 1},
		"a scan after a final status": {arrived: []string{"PICKED_UP"}, exported: []string{"PICKED_UP"}, notProved: []string{unclear}},
	} {
		t.Run(name, func(t *testing.T) {
			testtier.Check(t, func(t *rapid.T) {
				s := counting.DefaultSettings()
				s.Lifecycle = processorstest.Lifecycles()[1] // DELIVERED is final
				s.OrderBy = rapid.SampledFrom([]counting.Order{counting.ByEventTime, counting.BySequence}).Draw(t, "order")
				decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
				require.NoError(t, err)
				p := &shop{world: &world{settings: s, decoder: decoder, table: processors.NewReplay(s)}, now: epoch + 4*day}
				event := func(id, name string, at int64, sequence int) model.Event {
					status, _ := s.Lifecycle.Parse(name)
					return model.Event{DeliveryID: id, Status: status, OccurredAt: at, Sequence: int64(sequence), Sequenced: true}
				}
				today := func(i int, name string) model.Event { return event("a", name, p.now-int64(5-i)*hour, i+1) }
				ended, traffic := event("a", "DELIVERED", epoch, 9), event("traffic", "CREATED", p.now, 1)
				p.publish(t, new(ended))
				for i, name := range c.arrived {
					p.publish(t, new(today(i, name)))
				}
				p.publish(t, new(traffic))
				x := &export{at: p.now}
				if rapid.Bool().Draw(t, "rated today") {
					ended.OccurredAt = p.now - hour
				}
				x.add(ended)
				x.rows[0].ClosedAt = epoch
				x.add(traffic)
				for i, name := range c.exported {
					if name != "" {
						x.add(today(i, name))
					}
				}
				x.rows = rapid.Permutation(x.rows).Draw(t, "rows")

				before, after := p.reconcile(t, x)

				require.Len(t, before.Differences, c.differences)
				require.Empty(t, after.Differences)
				require.ElementsMatch(t, c.notProved, after.NotProved)
				require.Equal(t, c.want, p.liveStatus("a"))
			})
		})
	}
}
