package processors_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// inOneInstant are two events whose sequences say the opposite of their ranks.
func inOneInstant(id string) []fakeRecord {
	first, second := wire(id, "ASSIGNED", 1), wire(id, "CREATED", 1)
	first.value = append([]byte(`{"sequence":1,`), first.value[1:]...)
	second.value = append([]byte(`{"sequence":2,`), second.value[1:]...)
	return []fakeRecord{first, second}
}

func under(version codecs.Rules) *processors.Settings { return eternalSettings().Under(version) }

func TestATableContinuesWithItsSemanticsVersion(t *testing.T) {
	for version, want := range map[codecs.Rules]string{codecs.Rules1: "ASSIGNED", codecs.Rules2: "CREATED"} {
		f := run(t, under(version), inOneInstant("a")...)
		begun := f.checkpointRow().Settings
		require.Equal(t, under(version).Values(), begun)

		f.cfg.Settings = under(codecs.LatestRules)
		f.assign()
		f.drain()
		f.produce(inOneInstant("b")...)
		f.drain()

		require.Equal(t, map[string]string{"a": want, "b": want}, f.statuses())
		require.Equal(t, begun, f.checkpointRow().Settings, "an old replica would refuse any other")
		require.Equal(t, under(version).Hash(), f.tallies()[len(f.tallies())-1].SettingsHash)
		whole := run(t, under(version), f.input.records...)
		require.Empty(t, cmp.Diff(whole.deliveries(), f.deliveries()))
	}
}

func TestAcceptNewMeaningUpgradesTheSemanticsVersionAndNeverDowngrades(t *testing.T) {
	f := run(t, under(codecs.Rules1), inOneInstant("a")...)
	for _, own := range []codecs.Rules{codecs.Rules2, codecs.Rules1} {
		f.reconfigure(under(own))
		require.Equal(t, under(codecs.Rules2).Values(), f.checkpointRow().Settings)
	}
	f.produce(inOneInstant("b")...)
	f.drain()
	require.Equal(t, map[string]string{"a": "ASSIGNED", "b": "CREATED"}, f.statuses())
}
