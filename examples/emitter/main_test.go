package main

import (
	"strings"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestEachLineBecomesAnEventKeyedByItsDelivery(t *testing.T) {
	tt := tester.New(t)
	input := tt.NewQueueTracker("p-delivery-events")
	var out strings.Builder

	err := run(strings.NewReader("D-1 CREATED S-9\n\nD-2 DELIVERED\n"), &out, nil, "p-", goka.WithEmitterTester(tt))

	require.NoError(t, err)
	require.Equal(t, "emitted 2 events to p-delivery-events\n", out.String())
	for _, want := range []codecs.NativeEvent{{DeliveryID: "D-1", Status: "CREATED", StoreID: "S-9"}, {DeliveryID: "D-2", Status: "DELIVERED"}} {
		key, value, ok := input.Next()
		require.True(t, ok)
		require.Equal(t, want.DeliveryID, key)
		got := *value.(*codecs.NativeEvent)
		got.OccurredAt = time.Time{}
		require.Equal(t, want, got)
	}
}

func TestAnInvalidLineStopsTheEmitter(t *testing.T) {
	for _, line := range []string{"D-2", strings.Repeat("D", 257) + " CREATED"} {
		var out strings.Builder

		err := run(strings.NewReader("D-1 CREATED\n"+line+"\nD-3 CREATED\n"), &out, nil, "", goka.WithEmitterTester(tester.New(t)))

		require.ErrorContains(t, err, "line 2")
		require.Equal(t, "emitted 1 events to delivery-events\n", out.String())
	}
}
