package schemas_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/kafka"
	"deliverystat/model"
)

func TestOnlyAKeyThatMayHoldTheIDIsWaitedFor(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	client, err := sr.NewClient(sr.URLs(server.URL))
	require.NoError(t, err)
	decoder, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	profile, err := input.ParseProfile([]byte("name: table\nevent: {deleted: remove}"))
	require.NoError(t, err)
	table, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	r := schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler), Decoders: map[string]*input.Decoder{"orders": decoder.AnyKey(), "table": table.AnyKey()}})
	deleted := `{"op":"d","before":{"delivery_id":"pending","status":"CREATED"},"source":{"ts_ms":1790000000000}}`
	require.NotNil(t, r.Missing(&kafka.Record{Topic: "table", Key: frame(7, []byte{1}), Value: []byte(deleted)}), "only the key shows whether that ID is real")
	for value, waits := range map[string]bool{
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":1790000000}`: false,
		`{"delivery_id":"D-1"}`:                                                 false,
		`[{"delivery_id":"D-1"},{"delivery_id":"D-2"}]`:                         false,
		`[{"delivery_id":"D-1"},{"status":"CREATED","occurred_at":1790000000}]`: true,
		`no JSON`: false,
		`{"status":"CREATED","occurred_at":1790000000}`: true,
	} {
		require.Equal(t, waits, r.Missing(&kafka.Record{Topic: "orders", Key: frame(7, []byte{1}), Value: []byte(value)}) != nil, value)
		require.Nil(t, r.Missing(&kafka.Record{Topic: "orders", Key: frame(1<<31, []byte{1}), Value: []byte(value)}), value)
	}
}
