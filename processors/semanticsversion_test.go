package processors_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

// inOneInstant are two events whose sequences say the opposite of their ranks.
func inOneInstant(id string) []fakeRecord {
	first, second := wire(id, "ASSIGNED", 1), wire(id, "CREATED", 1)
	first.value = append([]byte(`{"sequence":1,`), first.value[1:]...)
	second.value = append([]byte(`{"sequence":2,`), second.value[1:]...)
	return []fakeRecord{first, second}
}

func under(version codecs.Rules) *counting.Settings { return eternalSettings().Under(version) }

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

// Rows of a later version could mean anything, so no flag may make this release count them.
func TestATableOfAnUnknownSemanticsVersionIsNeverOpened(t *testing.T) {
	f := run(t, under(codecs.LatestRules), wire("a", "CREATED", 1))
	row := f.checkpointRow()
	row.Settings[len(row.Settings)-1] = codecs.Setting{Name: "rules", Value: "5"}
	row.SettingsLog = codecs.NewSettingsLog([]codecs.NumberedSettings{{Number: 1, Values: row.Settings, Profile: f.cfg.Decoder.Definition()}})
	f.table[codecs.ProgressKey] = codecs.AppendProgress(nil, row)
	want := []counting.SettingDifference{{Name: "rules", Stored: "5", Configured: "4"}}

	for _, accept := range []bool{false, true} {
		var differ *counting.SettingsError
		f.cfg.AcceptNewMeaning = accept
		require.ErrorAs(t, f.tryAssign(), &differ, "accept: %v", accept)
		require.Equal(t, want, differ.Differences)

		_, err := f.cfg.Settings.ChangeOf([]*codecs.Progress{nil, row}, accept)
		require.ErrorAs(t, err, &differ, "accept: %v", accept)
		require.Equal(t, want, differ.Differences)
	}
}
