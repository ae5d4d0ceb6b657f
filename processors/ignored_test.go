package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

const exceptPings = "{except: {status: [PING]}}"

// pings returns n records that exceptPings ignores.
func pings(n int, at float64) []fakeRecord {
	records := events("p", n, at, 0)
	for i := range records {
		records[i] = wire(records[i].key, "PING", at)
	}
	return records
}

func TestATopicThatIsIgnoredWholeIsReported(t *testing.T) {
	bothPaths(t, func(t *testing.T, p *deployment, topic string) {
		profile, err := input.ParseProfile([]byte("name: p\nevent: " + exceptPings))
		require.NoError(t, err)
		for i := 0; topic == "" && i < len(p.inputs); i++ {
			p.inputs[i].cfg.Decoder, err = profile.NewDecoder(input.FormatAuto)
			require.NoError(t, err)
		}
		p.useProfile(exceptPings)
		ignored := []string{topic + "/ignored 0"}
		require.Empty(t, warned(p.count(pings(2, 1)...)), "two may be strays")
		p.restart()
		require.Equal(t, ignored, warned(p.count(pings(1, 2)...)))
		require.Empty(t, warned(p.count(events("a", 1, 3, 0)...)), "one partition has an event")
		require.Empty(t, warned(p.count(pings(1000, day/2)...)), "a night without deliveries")
		require.Equal(t, ignored, warned(p.count(pings(1, day+600)...)))
	})
}

func TestANightOfIgnoredRecordsAfterAnUpgradeIsNotReported(t *testing.T) {
	p := newDeployment(t, 1, 1)
	p.useProfile(exceptPings)
	p.count(wire("a", "CREATED", 1))
	p.second = newSecondStage(t, 1)
	p.restart()
	require.Empty(t, warned(p.count(pings(10, 6*hour)...)))
}
