package processors_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

func TestDefaultSettingsAreValid(t *testing.T) {
	require.NoError(t, counting.DefaultSettings().Validate(false))
}

func TestValidateReportsEveryFault(t *testing.T) {
	s := &counting.Settings{
		OrderBy: "age", Lateness: -1, AbandonAfter: -2, MaxFuture: -3, TerminalSkew: -4,
		Dimensions: []model.Dimension{model.Region, model.Region, model.NumDimensions},
	}
	err := s.Validate(true)
	for _, want := range []string{
		"lifecycle: missing", `order-by: "age"`, "allowed-lateness: -1ns", "abandon-after: -2ns", "max-future: -3ns",
		"terminal-skew: -4ns", "region is listed twice", "no attribute number 4",
	} {
		require.ErrorContains(t, err, want)
	}
}

func TestLatenessMustExceedWhatClocksMayDiffer(t *testing.T) {
	s := counting.DefaultSettings()
	s.Lateness = s.MaxFuture + time.Hour
	require.ErrorContains(t, s.Validate(false), "does not exceed max-future 10m0s + 1h0m0s")
	require.NoError(t, s.Validate(true))
	s.Lateness++
	require.NoError(t, s.Validate(false))
	s.TerminalSkew = s.Lateness
	require.ErrorContains(t, s.Validate(false), "does not exceed terminal-skew")
	s.TerminalSkew--
	require.NoError(t, s.Validate(false))
}

// Callers outside the module cannot name the error type of package counting.
func TestReleasedSettingsReturnTheReleasedError(t *testing.T) {
	s, stored := counting.DefaultSettings(), counting.DefaultSettings()
	require.NoError(t, s.CheckSettings(stored.Values()))
	var err error
	stored.Dimensions, err = counting.ParseDimensions([]string{"region"})
	require.NoError(t, err)

	var differ *counting.SettingsError
	require.ErrorAs(t, s.CheckSettings(stored.Values()), &differ)
	require.Equal(t, []counting.SettingDifference{{Name: "dimensions", Stored: "region"}}, differ.Differences)
}

func TestTopicNames(t *testing.T) {
	topics := model.NewTopics("green-", "orders")
	require.Equal(t, "orders", topics.Events, "a name that is given is not prefixed")
	require.Equal(t, "green-latest-delivery-table", topics.DeliveryTable)
	require.Equal(t, topics.DeliveryTable, topics.DeliveryGroup+"-table", "goka derives it from the group")
	require.Equal(t, topics.CountsTable, topics.CountsGroup+"-table")
}
