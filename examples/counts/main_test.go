package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/gokaclient"
)

// The service ends each transaction with a checkpoint row. These say that one partition is complete at offsets 1 and 2.
var checkpointRows = [][]byte{{8, 1, 34, 4, 24, 2, 56, 1}, {8, 1, 34, 4, 24, 4, 56, 1}}

func TestEachChangeIsPrintedWithItsPosition(t *testing.T) {
	const table = "p-count-per-status-table"
	tt := tester.New(t)
	view, err := newView(nil, "p-", goka.WithViewTester(tt))
	require.NoError(t, err)
	service, err := tt.ProducerBuilder()(nil, "", nil)
	require.NoError(t, err)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	printed, out := io.Pipe()
	go func() { out.CloseWithError(run(ctx, view, true, out, io.Discard)) }()
	lines := bufio.NewScanner(printed)

	for i, position := range []string{"0:1", "0:2"} {
		live := map[string]int64{"CREATED": int64(i + 1)}
		tt.Consume(table, codecs.TotalKey(""), &codecs.Totals{Live: live})
		service.Emit(table, "\x00progress", checkpointRows[i])
		tt.Catchup()

		require.True(t, lines.Scan(), "no line: %v", lines.Err())
		var counts gokaclient.Counts
		require.NoError(t, json.Unmarshal(lines.Bytes(), &counts))
		require.Equal(t, live, counts.Live)
		require.Equal(t, position, counts.Position)
	}

	stop()
	require.False(t, lines.Scan(), "another line: %s", lines.Text())
	require.NoError(t, lines.Err())
}
