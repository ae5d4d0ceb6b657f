package views_test

import (
	"context"
	"io/fs"
	"iter"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

func TestTheFlowSaysWhyItHasNoResult(t *testing.T) {
	table := newFakeTable(1)
	deliveries := newDeliveries(table)
	scan := func(ctx context.Context, from int64) error {
		_, err := deliveries.Flow(ctx, model.Period{From: from, To: model.Unbounded}, time.Hour)
		return err
	}
	require.ErrorIs(t, scan(t.Context(), epoch-hour), model.ErrNotReady, "not recovered")
	table.recovered.Store(true)
	require.ErrorIs(t, scan(t.Context(), epoch-hour), model.ErrNotReady, "no checkpoint row")

	table.write(0, rowIn(t, "D-1", "CREATED", epoch), checkpointRow(topicA, 1, epoch))
	require.NoError(t, scan(t.Context(), epoch-hour))
	require.Equal(t, &model.PeriodNotKeptError{KeptSince: deliveries.KeptSince()}, scan(t.Context(), epoch-48*hour))

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, scan(ended, epoch-hour), context.Canceled)

	table.write(0, tablestore.Change{Key: "D-2", Value: []byte{0xff}}, checkpointRow(topicA, 2, epoch))
	err := scan(t.Context(), epoch-hour)
	require.ErrorContains(t, err, "decoding a row")
	require.NotErrorIs(t, err, model.ErrNotReady)
}

// failingTable ends its scans with an error while it is broken.
type failingTable struct {
	*fakeTable

	broken atomic.Bool
}

func (f *failingTable) Rows(partition int32, begin func()) (int, iter.Seq2[string, []byte], func() error) {
	n, rows, failed := f.fakeTable.Rows(partition, begin)
	if f.broken.Load() {
		failed = func() error { return fs.ErrClosed }
	}
	return n, rows, failed
}

func TestAScanThatAStoreCutsShortGivesNoFlow(t *testing.T) {
	table := &failingTable{fakeTable: newFakeTable(1)}
	deliveries := indexed(views.NewDeliveries(views.DeliveriesConfig{Settings: settings(), Logger: quiet()}, table))
	table.recovered.Store(true)
	table.write(0, rowIn(t, "D-1", "CREATED", epoch), checkpointRow(topicA, 1, epoch))
	period := model.Period{From: epoch - hour, To: model.Unbounded}
	_, err := deliveries.Flow(t.Context(), period, time.Hour)
	require.NoError(t, err)

	table.broken.Store(true)
	_, err = deliveries.Flow(t.Context(), period, time.Hour)

	require.ErrorIs(t, err, model.ErrNotReady)
}
