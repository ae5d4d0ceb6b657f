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

func under(rules codecs.Rules) *processors.Settings { return eternalSettings().Under(rules) }

func TestATableGoesOnByTheRulesItWasBegunWith(t *testing.T) {
	for rules, want := range map[codecs.Rules]string{codecs.Rules1: "ASSIGNED", codecs.Rules2: "CREATED"} {
		f := run(t, under(rules), inOneInstant("a")...)
		begun := f.progress().Settings
		require.Equal(t, under(rules).Values(), begun)

		f.cfg.Settings = under(codecs.LatestRules)
		f.assign()
		f.drain()
		f.produce(inOneInstant("b")...)
		f.drain()

		require.Equal(t, map[string]string{"a": want, "b": want}, f.statuses())
		require.Equal(t, begun, f.progress().Settings, "an old replica would refuse any other")
		require.Equal(t, under(rules).Hash(), f.tallies()[len(f.tallies())-1].SettingsHash)
		whole := run(t, under(rules), f.input.records...)
		require.Empty(t, cmp.Diff(whole.deliveries(), f.deliveries()))
	}
}

func TestANewMeaningMovesATableToLaterRulesAndNeverBack(t *testing.T) {
	f := run(t, under(codecs.Rules1), inOneInstant("a")...)
	for _, own := range []codecs.Rules{codecs.Rules2, codecs.Rules1} {
		f.reconfigure(under(own))
		require.Equal(t, under(codecs.Rules2).Values(), f.progress().Settings)
	}
	f.produce(inOneInstant("b")...)
	f.drain()
	require.Equal(t, map[string]string{"a": "ASSIGNED", "b": "CREATED"}, f.statuses())
}
