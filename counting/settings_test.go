package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

func TestHashDependsOnEverySetting(t *testing.T) {
	base := defaultSettings()
	for name, alter := range map[string]func(*counting.Settings){
		"lifecycle":        func(s *counting.Settings) { s.Lifecycle = lifecycleWith(t, "aliases: {NEW: CREATED}") },
		"successful":       func(s *counting.Settings) { s.Lifecycle = lifecycleWith(t, "successful: [DELIVERING]") },
		"returns":          func(s *counting.Settings) { s.Lifecycle = lifecycleWith(t, "returns: []") },
		"order-by":         func(s *counting.Settings) { s.OrderBy = counting.BySequence },
		"allowed-lateness": func(s *counting.Settings) { s.Lateness++ },
		"abandon-after":    func(s *counting.Settings) { s.AbandonAfter++ },
		"max-future":       func(s *counting.Settings) { s.MaxFuture++ },
		"terminal-skew":    func(s *counting.Settings) { s.TerminalSkew++ },
		"events-format":    func(s *counting.Settings) { s.EventsFormat = input.FormatNative },
		"events-topic":     func(s *counting.Settings) { s.EventsTopic = "orders" },
		"key-partitioner":  func(s *counting.Settings) { s.KeyPartitioner = "crc32" },
		"mapping":          func(s *counting.Settings) { s.Mapping = "0123456789abcdef" },
		"deleted-rows":     func(s *counting.Settings) { s.RemovesDeleted = !s.RemovesDeleted },
		"failed-attempts":  func(s *counting.Settings) { s.Lifecycle = lifecycleWith(t, "failed_attempts: []") },
		"protect":          func(s *counting.Settings) { s.Lifecycle = lifecycleWith(t, "protect: {DELIVERED: 6h}") },
		"dimensions":       func(s *counting.Settings) { s.Dimensions = []model.Dimension{model.Service} },
	} {
		s := defaultSettings()
		require.Equal(t, base.Hash(), s.Hash())
		require.NoError(t, s.CheckSettings(base.Values()))
		alter(s)
		require.NotEqual(t, base.Hash(), s.Hash(), name)
		require.Error(t, base.CheckSettings(s.Values()), name)
		var differ *counting.SettingsError
		require.ErrorAs(t, s.CheckSettings(base.Values()), &differ)
		require.Len(t, differ.Differences, 1)
		require.Equal(t, name, differ.Differences[0].Name)
	}
}

func TestTheOrderOfDimensionsIsNoSetting(t *testing.T) {
	s, other := defaultSettings(), defaultSettings()
	s.Dimensions = []model.Dimension{model.Region, model.Service}
	other.Dimensions = []model.Dimension{model.Service, model.Region}
	require.NoError(t, s.CheckSettings(other.Values()))
	require.Equal(t, s.Hash(), other.Hash())
}

func TestCheckSettingsOfAnotherRelease(t *testing.T) {
	s := defaultSettings()
	stored := append(s.Values()[1:], model.Setting{Name: "moon-phase", Value: "full"})
	var differ *counting.SettingsError
	require.ErrorAs(t, s.CheckSettings(stored), &differ)
	require.Equal(t, []counting.SettingDifference{
		{Name: "abandon-after", Stored: "", Configured: "168h0m0s"},
		{Name: "moon-phase", Stored: "full", Configured: ""},
	}, differ.Differences)
}

func TestParseDimensions(t *testing.T) {
	got, err := counting.ParseDimensions([]string{"service", "region"})
	require.NoError(t, err)
	require.Equal(t, []model.Dimension{model.Service, model.Region}, got)
	_, err = counting.ParseDimensions([]string{"city", "region", "zip"})
	require.ErrorContains(t, err, `"city"`)
	require.ErrorContains(t, err, `"zip"`)
}
