package views_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

func TestListsAreBuiltFromTheScanOfARecovery(t *testing.T) {
	t.Parallel()
	for name, complete := range map[string]bool{"complete": true, "interrupted": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := newMarket(1)
				checkpoint := checkpointRowOf(m.settings, topicA, 0, epoch)
				a, b := rowIn(t, "a", "CREATED", epoch), rowIn(t, "b", "CREATED", epoch)
				m.table.write(0, a, b, checkpoint)
				ownScan := false
				m.table.reading = func() { ownScan = true }
				scanner := m.table.sink.(tablestore.Scanner)

				scan := scanner.Scan(0, 3)
				require.Nil(t, scanner.Scan(0, 3), "one scan at a time")
				done := make(chan error, 1)
				go func() { done <- m.deliveries.Index(t.Context()) }()
				require.True(t, scan.Row(a.Key, a.Value))
				m.table.write(0, rowIn(t, "b", "ASSIGNED", epoch), checkpoint) // newer than the scan
				<-time.After(time.Minute)
				require.Empty(t, done)
				require.False(t, m.deliveries.Indexed())
				if complete {
					require.True(t, scan.Row(b.Key, b.Value) && scan.Row(checkpoint.Key, checkpoint.Value))
				}
				scan.End(complete)

				require.NoError(t, <-done)
				require.Equal(t, !complete, ownScan)
				require.Nil(t, scanner.Scan(0, 3), "it is indexed")
				list, ok := m.deliveries.List(t.Context(), &model.LiveQuery{Limit: 10, Order: model.ByID})
				require.True(t, ok)
				require.Len(t, list.Deliveries, 2)
				require.Equal(t, status(t, "CREATED"), list.Deliveries[0].Status)
				require.Equal(t, status(t, "ASSIGNED"), list.Deliveries[1].Status)
			})
		})
	}
}

func TestABatchReplacesRowsThatAScanHasAlreadyIndexed(t *testing.T) {
	t.Parallel()
	m := newMarket(1)
	checkpoint := checkpointRowOf(m.settings, topicA, 0, epoch)
	rows := []tablestore.Change{rowIn(t, "a", "CREATED", epoch), rowIn(t, "b", "CREATED", epoch), rowIn(t, "c", "CREATED", epoch)}
	m.table.write(0, append(rows, checkpoint)...)

	scan := m.table.sink.(tablestore.Scanner).Scan(0, len(rows))
	require.True(t, scan.Row(rows[0].Key, rows[0].Value) && scan.Row(rows[1].Key, rows[1].Value))
	m.table.write(0, rowIn(t, "a", "ASSIGNED", epoch), tablestore.Change{Key: "b"}, checkpoint)
	require.True(t, scan.Row(rows[2].Key, rows[2].Value)) // reuses the slot of b
	scan.End(true)
	m.table.write(0, rowIn(t, "c", "ASSIGNED", epoch), checkpoint)

	for name, want := range map[string]int{"CREATED": 0, "ASSIGNED": 2} {
		list, ok := m.deliveries.List(t.Context(), &model.LiveQuery{Limit: 10, Status: new(status(t, name))})
		require.True(t, ok)
		require.EqualValues(t, want, list.Total, name)
	}
}
