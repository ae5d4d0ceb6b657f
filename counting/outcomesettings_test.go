package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
)

func settingsWith(t *testing.T, profile string) *counting.Settings {
	t.Helper()
	p, err := input.ParseProfile([]byte("name: p\n" + profile))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = p.Lifecycle()
	s.SetDecoder(d)
	return s
}

func lifecycleWith(t *testing.T, profile string) *model.Lifecycle {
	t.Helper()
	return settingsWith(t, profile).Lifecycle
}

// tableOf returns the checkpoint row of a table with a profile. An earlier table lacks the settings of the outcomes.
func tableOf(t *testing.T, profile string, earlier bool) []*model.CheckpointRow {
	t.Helper()
	s := settingsWith(t, profile)
	row := &model.CheckpointRow{Settings: s.Values(), SettingsLog: model.NewSettingsLog(counting.NewSettingsLog(s, s.Decoder).Entries)}
	if earlier {
		row.Settings = countingtest.WithoutOutcomeSettings(row.Settings)
	}
	return []*model.CheckpointRow{row}
}

func TestWhatAChangeOfTheOutcomesNeeds(t *testing.T) {
	const (
		plain, protected     = "extends: built-in", "protect: {DELIVERED: 6h}"
		easypost, aftership  = "extends: easypost-v2", "extends: aftership-v2"
		nothing, reread, all = "", "reread", "flag reread"
	)
	for name, c := range map[string]struct {
		was     string
		earlier bool
		is      string
		want    string
	}{
		"an upgrade":                  {plain, true, plain, nothing},
		"with easypost-v2":            {easypost + "\nfinal: [DELIVERED]", true, easypost, nothing},
		"with aftership-v2":           {aftership + "\nfinal: [DELIVERED]", true, aftership, nothing},
		"an own final is dropped":     {"final: [DELIVERED]", false, protected, all},
		"a protection is added":       {plain, false, protected, reread},
		"a protection is shortened":   {protected, false, "protect: {DELIVERED: 1h}", all},
		"a failed attempt is dropped": {plain, false, "failed_attempts: []", all},
		"a failed attempt is added":   {plain, false, "failed_attempts: [FAILED, RETURNED]", nothing},
		"a live status is successful": {plain, false, "successful: [DELIVERING]", nothing},
		"a return is dropped":         {plain, false, "returns: [RETURNED]", reread},
		"to aftership-v3":             {aftership, false, "extends: aftership-v3", all},
		"deletes are ignored":         {plain, false, "event: {deleted: ignore}", reread},
	} {
		change, err := settingsWith(t, c.is).ChangeOf(tableOf(t, c.was, c.earlier))

		require.NoError(t, err, name)
		require.Empty(t, change.Stop, name)
		require.Equal(t, []bool{c.want == all, c.want != nothing}, []bool{!change.Addition, change.Reread}, name)
	}
}

func TestAProfileWithItsOwnFinalKeepsIt(t *testing.T) {
	l := lifecycleWith(t, "extends: easypost-v2\nfinal: [DELIVERED]")
	delivered, _ := l.Lookup("DELIVERED")

	require.True(t, l.Final(delivered))
	require.Zero(t, l.Protection(delivered))
}

// During a rolling upgrade, a replica counts with the settings of the table, and its summaries still say what is on time.
func TestStoredSettingsKeepWhatOnlyTheProfileSays(t *testing.T) {
	own := settingsWith(t, "successful: [RETURNED]\nprotect: {DELIVERED: 6h}")

	stored, decoder, ok := own.AsStored(countingtest.WithoutOutcomeSettings(own.Values()), own.Decoder)

	require.True(t, ok)
	returned, _ := stored.Lifecycle.Lookup("RETURNED")
	require.True(t, stored.Lifecycle.Successful(returned))
	require.Equal(t, model.OutcomeMarks{}, stored.Lifecycle.OutcomeMarks())
	require.False(t, decoder.RemovesDeleted())
}

func TestTheOutcomesOfATableAreReadBack(t *testing.T) {
	const profile = "failed_attempts: [FAILED, RETURNED]\nprotect: {DELIVERED: 90m, CANCELLED: 1d}"
	entries, err := tableOf(t, profile, false)[0].NumberedSettings()
	require.NoError(t, err)

	s, decoder, err := counting.SettingsOf(&entries[0])

	require.NoError(t, err)
	require.Equal(t, model.OutcomeMarks{FailedAttempts: "RETURNED,FAILED", Protections: "DELIVERED=1h30m0s,CANCELLED=24h0m0s"}, s.Lifecycle.OutcomeMarks())
	require.True(t, decoder.RemovesDeleted())
}

func TestTheArrivalMarksOfATableAreReadBack(t *testing.T) {
	entries, err := tableOf(t, "successful: [DELIVERING]\nreturns: [FAILED]", false)[0].NumberedSettings()
	require.NoError(t, err)

	s, _, err := counting.SettingsOf(&entries[0])

	require.NoError(t, err)
	require.Equal(t, model.ArrivalMarks{Successful: "DELIVERING,DELIVERED", Returns: "FAILED"}, s.Lifecycle.ArrivalMarks())
}
