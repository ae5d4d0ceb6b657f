package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/base/config"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
)

func TestOnlyTheFlagUpgradesAnUnusedTable(t *testing.T) {
	stored := counting.DefaultSettings().Under(codecs.Rules3).Values()
	log := codecs.NewSettingsLog([]codecs.NumberedSettings{
		{Number: 1, Values: stored, Profile: []byte(`{"lifecycle":"built-in"}`)},
	})
	rows := []*codecs.Progress{nil, {Clock: codecs.None, Horizon: codecs.None, Settings: stored, SettingsLog: log}}
	settings := counting.DefaultSettings()
	settings.AbandonAfter /= 2

	change, err := config.ChangeOf(settings, rows, false)
	require.NoError(t, err)
	require.True(t, change.Unused)
	require.Len(t, change.Differences, 1, "only --abandon-after")

	accepted, err := config.ChangeOf(settings, rows, true)
	require.NoError(t, err)
	require.Greater(t, len(accepted.Differences), 1, "the semantics version too")
}
