package table_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// phasesOf returns phases of which only the current one has settings.
func phasesOf(t *testing.T, checkpoint *model.CheckpointRow) table.Phases {
	t.Helper()
	phases, err := table.PhasesOf(checkpoint, func(_ *model.NumberedSettings, current bool) (*counting.Settings, *input.Decoder, error) {
		if current {
			return counting.DefaultSettings(), nil, nil
		}
		return nil, nil, nil
	})
	require.NoError(t, err)
	return phases
}

func TestAnOffsetHasTheSettingsThatLastBeganAtOrBeforeIt(t *testing.T) {
	t.Parallel()
	profile := json.RawMessage(`{}`)
	phases := phasesOf(t, &model.CheckpointRow{SettingsLog: model.NewSettingsLog([]model.NumberedSettings{
		{Number: 1}, // of an older release
		{Number: 2, From: 10, Profile: profile},
		{Number: 3, From: 20, Profile: profile}, // no record was processed with it
		{Number: 4, From: 20, Profile: profile},
	})})

	require.Equal(t, table.Phases{{Number: 2, From: 10}, {Number: 3, From: 20}, {Number: 4, From: 20, Settings: counting.DefaultSettings()}}, phases)
	for offset, number := range map[int64]int64{0: 2, 10: 2, 19: 2, 20: 4, 99: 4} {
		require.Equal(t, number, phases.Since(offset)[0].Number, "offset %d", offset)
	}
	var entered []int64
	enter := func(p *table.Phase) { entered = append(entered, p.Number) }
	for _, offset := range []int64{19, 20, 21} {
		phases = phases.Advance(offset, enter)
	}
	require.Equal(t, []int64{3, 4}, entered)
}

// The processors give such a partition a log with one entry, number 1 from offset 0.
func TestACheckpointRowWithoutASettingsLogHasOnePhase(t *testing.T) {
	t.Parallel()
	require.Equal(t, table.Phases{{Number: 1, Settings: counting.DefaultSettings()}}, phasesOf(t, &model.CheckpointRow{}))
}
