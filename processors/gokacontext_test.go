package processors

import (
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
)

func TestContextDescribesTheRecord(t *testing.T) {
	at := time.UnixMilli(1_800_000_000_000)
	c := &txContext{group: "g", assignment: &exactlyonce.Assignment{Partition: 3}, record: &kafka.Record{
		Topic: "events", Offset: 7, Timestamp: at, Key: []byte(`"D-1"`), Headers: []*kafka.Header{{Key: []byte("h"), Value: []byte("v")}},
	}}

	value, written := c.call(func(ctx goka.Context, _ any) {
		ctx.SetValue([]any{ctx.Group(), ctx.Topic(), ctx.Partition(), ctx.Offset(), ctx.Timestamp(), ctx.Key(), ctx.Headers(), ctx.Context().Err()})
	}, "D-1", nil, nil)

	require.True(t, written)
	require.Equal(t, []any{goka.Group("g"), goka.Stream("events"), int32(3), int64(7), at, "D-1", goka.Headers{"h": []byte("v")}, nil}, value)
}

func TestALoopbackDoesNotChangeTheKeyOfItsCaller(t *testing.T) {
	c := &txContext{}
	c.loopback = func(key string, msg any) { c.call(func(ctx goka.Context, _ any) { ctx.Delete() }, key, 1, msg) }

	value, written := c.call(func(ctx goka.Context, _ any) {
		ctx.Loopback("inner", 2)
		require.Equal(t, "outer", ctx.Key())
	}, "outer", 3, nil)

	require.Equal(t, 3, value)
	require.False(t, written)
}

// A panic ends the attempt, so a callback can never lose a write silently.
func TestContextFailsForWhatTheTransactionCannotDo(t *testing.T) {
	c := &txContext{group: "g", output: "summaries", emit: func(string, any) {}}

	require.PanicsWithError(t, "topic other is not an output of group g", func() { c.Emit("other", "k", 1) })
	require.PanicsWithError(t, "group g has no loop edge", func() { c.Loopback("k", 1) })
	require.PanicsWithError(t, "cannot set nil as value", func() { c.SetValue(nil) })
	require.PanicsWithValue(t, errNotTransactional, func() { c.Join("t") })
	require.PanicsWithValue(t, errNotTransactional, func() { c.Lookup("t", "k") })
	require.PanicsWithValue(t, errNotTransactional, func() { c.DeferCommit() })
}
