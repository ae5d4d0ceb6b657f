package table_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// The marker is still there, so only the log start offset shows that a delivery without an ending may have had one.
func TestASearchRefusesEndingsThatHaveLostRecords(t *testing.T) {
	t.Parallel()
	b := newBroker(t)
	_, err := kadm.NewClient(b.producer).DeleteRecords(t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: 1}}})
	require.NoError(t, err)
	reader := table.NewEndingsReader(b.client, topic, 0)
	checkpoint := &model.CheckpointRow{Endings: model.Endings{Generation: 2, Epochs: 2}}

	_, err = reader.Find(t.Context(), checkpoint, "lost")

	var unavailable *table.UnavailableError
	require.ErrorAs(t, err, &unavailable)
	require.Equal(t, "endings/0 has lost its records before offset 1", unavailable.Cause)

	checkpoint.Endings.LogStart = 1 // the generation began after the deletion
	found, err := reader.Find(t.Context(), checkpoint, "lost")
	require.NoError(t, err)
	require.Equal(t, [][]byte{nil}, found.Values)
}
