package mirror

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// A topic that can no longer be read must not look current because another topic is.
func TestEachTopicHasItsOwnAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &Mirror{Config: Config{Topics: []string{"scans", "ends"}}}
		ages := []time.Duration{time.Second, time.Hour}
		for _, age := range ages {
			c := &topicCopy{Mirror: m, ends: []int64{7}}
			c.addCheckpoint(time.Now().Add(-age))
			m.copies = append(m.copies, c)
		}

		for i, topic := range m.Topics {
			caughtUp := model.SourceFreshness{
				Topic: topic, Age: model.Age{Known: true}, Position: model.Position{Next: []int64{7}},
			}
			require.Equal(t, model.Age{Known: true, Staleness: ages[i]}, m.Age(caughtUp), topic)
		}
	})
}
