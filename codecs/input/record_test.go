package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// nativeEvent is the example of the contract.
const nativeEvent = `{"event_id":"0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11","delivery_id":"D-20261130-000042","status":"PICKED_UP",` +
	`"occurred_at":"2026-11-30T10:00:00.123456+09:00","sequence":4,"order_id":"O-77","region":"seoul","service":"courier-a","store_id":"S-9"}`

// bareFormats accept a native event without an envelope.
var bareFormats = []string{input.FormatAuto, input.FormatNative, input.FormatOutbox}

// quoteJSON returns s as a JSON string.
func quoteJSON(s string) string { return string(gjson.AppendJSONString(nil, s)) }

// decode decodes one record with headers given as pairs of key and value.
func decode(t testing.TB, format, key string, value []byte, headers ...string) input.Decoded {
	t.Helper()
	d, err := input.NewDecoder(format, model.BuiltinLifecycle())
	require.NoError(t, err)
	return decodeBy(t, d, key, value, headers...)
}

// decodeBy decodes a record into a value that is in use, as a processor does.
func decodeBy(t testing.TB, d *input.Decoder, key string, value []byte, headers ...string) input.Decoded {
	t.Helper()
	return decodeRecord(d, record(key, value, headers...))
}

// record makes a record with pairs of header names and values.
func record(key string, value []byte, headers ...string) *input.Record {
	r := &input.Record{Key: key, Value: value, Timestamp: 1_796_073_884_947_000_000}
	if len(headers) > 0 {
		r.Headers = func() []input.Header {
			var all []input.Header
			for i := 0; i < len(headers); i += 2 {
				all = append(all, input.Header{Key: headers[i], Value: []byte(headers[i+1])})
			}
			return all
		}
	}
	return r
}
