package views_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
	"deliverystat/views"
)

func TestMissingRowsAreAnIncidentUntilTheyAreRewritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checkpoint := checkpointRow(topicA, 3, epoch)
		p, err := stored.ReadCheckpointRow(checkpoint.Value)
		require.NoError(t, err)
		p.Rows = 3
		checkpoint.Value = stored.AppendCheckpointRow(nil, p)
		table := newFakeTable(1)
		deliveries := views.NewDeliveries(views.DeliveriesConfig{Settings: settings(), Logger: quiet()}, table)
		table.write(0, rowIn(t, "c", "CREATED", epoch), checkpoint)
		table.recovered.Store(true)
		start(t, deliveries.Run)
		<-time.After(time.Minute)
		require.Equal(t, []model.Incident{{Cause: model.CauseRowsMissing, Count: 2}}, deliveries.Incidents())

		table.write(0, rowIn(t, "a", "CREATED", epoch), rowIn(t, "b", "CREATED", epoch), checkpoint)
		<-time.After(time.Minute)
		require.Empty(t, deliveries.Incidents())
	})
}
