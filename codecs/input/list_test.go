package input_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func member(id, status string) string {
	return fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":1796032800}`, id, status)
}

// decodeAll returns what each event of a record is: its delivery and status, or why it is
// none.
func decodeAll(t testing.TB, d *input.Decoder, value string) (all []string) {
	t.Helper()
	var out input.Decoded
	next := -1
	d.AnyKey().DecodeAll(record("any", []byte(value)), &out, func(e input.Element) {
		if e.Index >= 0 {
			next++
			require.Equal(t, next, e.Index)
		}
		all = append(all, summary(&out))
		var alone input.Decoded // a record that holds this one alone is the same event
		d.AnyKey().Decode(record("any", e.Value()), &alone)
		require.Equal(t, out, alone, "%s", e.Value())
	})
	return all
}

func summary(out *input.Decoded) string {
	switch out.Outcome {
	case input.IsEvent:
		return out.Event.DeliveryID + " " + model.BuiltinLifecycle().Name(out.Event.Status)
	case input.IsIgnored:
		return "ignored"
	default:
		return string(out.Reason)
	}
}

func TestSeveralEventsInOneRecord(t *testing.T) {
	a, b := member("a", "CREATED"), member("b", "DELIVERED")
	native, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	for value, want := range map[string][]string{
		a:                                  {"a CREATED"},
		`[` + a + `]`:                      {"a CREATED"},
		`[` + a + `, ` + b + `]`:           {"a CREATED", "b DELIVERED"},
		quoteJSON(`[` + a + `,` + b + `]`): {"a CREATED", "b DELIVERED"},
		`{"schema":null,"payload":[` + a + `,` + b + `]}`:                  {"a CREATED", "b DELIVERED"},
		`[` + cloud(`"data":`+a) + `,` + cloud(`"data":`+b) + `]`:          {"a CREATED", "b DELIVERED"}, // a batch of CloudEvents
		`[` + quoteJSON(a) + `,7,null,{"delivery_id":"c"},[` + b + `],[]]`: {"a CREATED", "unreadable", "ignored", "missing_field", "unreadable", "unreadable"},
		`[]`:                       {"ignored"},
		`[` + a + `,`:              {"unreadable"},
		"\x00\x00\x00\x00\x01" + a: {"a CREATED"},
	} {
		require.Equal(t, want, decodeAll(t, native, value), value)
	}

	canal, err := profile(t, `
name: canal
event:
  events: data
  delivery_id: id
  status: state
  occurred_at: [changed, es]
  zone: Asia/Seoul
  only: {type: [INSERT, UPDATE]}
`).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	const rows = `{"id":"11","state":"CREATED","changed":"2026-12-24 19:00:00"},{"id":"22","state":"PICKED_UP"}`
	for value, want := range map[string][]string{
		`{"type":"UPDATE","es":1798106400000,"data":[` + rows + `]}`:       {"11 CREATED", "22 PICKED_UP"},
		`{"type":"DELETE","es":1798106400000,"data":[` + rows + `]}`:       {"ignored"},
		`{"type":"UPDATE","data":[` + rows + `]}`:                          {"11 CREATED", "missing_field"},
		cloud(`"data":{"es":1798106400000,"data":[` + rows + `]}`):         {"11 CREATED", "22 PICKED_UP"},
		`{"type":"INSERT","id":"33","state":"CREATED","es":1798106400000}`: {"33 CREATED"},
	} {
		require.Equal(t, want, decodeAll(t, canal, value), value)
	}
}

func TestTooManyEventsInOneRecordAreOneRejection(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	value := "[" + strings.Repeat("7,", 400_000) + "7]"
	var out input.Decoded
	d.DecodeAll(record("any", []byte(value)), &out, func(e input.Element) {
		require.Equal(t, -1, e.Index)
		require.Equal(t, "value holds 400001 events, more than 10000", out.Detail)
	})
	require.Equal(t, [][]byte{[]byte(value)}, d.Split([]byte(value)))

	// Each event has the key and the headers of the record.
	list := []byte("[" + strings.Repeat("7,", 9_000) + "7]")
	d.DecodeAll(record("any", list, "id", "e-1"), &out, func(e input.Element) { require.GreaterOrEqual(t, e.Index, 0) })
	for _, large := range []*input.Record{record(strings.Repeat("k", 8000), list), record("", list, slices.Repeat([]string{"x", "y.."}, 400)...)} {
		d.DecodeAll(large, &out, func(e input.Element) { require.Equal(t, -1, e.Index) })
		require.Equal(t, "value holds 9001 events, too many for a key and headers of 8000 bytes", out.Detail)
	}

	// The envelope of a long list is not repeated for each event.
	long := profile(t, "name: x\nevent: {events: data}\n")
	d, err = long.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	value = `{"x":"` + strings.Repeat("x", 100_000) + `","data":[` + strings.Repeat("7,", 9_000) + `7]}`
	bytes := 0
	d.DecodeAll(record("any", []byte(value)), &out, func(e input.Element) { bytes += len(e.Value()) })
	require.Less(t, bytes, 1<<20)
}

func FuzzDecodeAll(f *testing.F) {
	a := member("a", "CREATED")
	f.Add([]byte(`{"type":"UPDATE","data":[` + a + `,7]}`))
	f.Add([]byte(quoteJSON(`[` + a + `,` + quoteJSON(`[1]`) + `]`)))
	f.Add([]byte(cloud(`"data":{"data":[` + a + `,{"data":[]}]}`)))
	f.Add([]byte("\x00\x00\x00\x00\x01[1]"))
	d, err := profile(f, "name: x\nevent: {events: data, only: {type: [UPDATE]}}\n").NewDecoder(input.FormatAuto)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, value []byte) {
		var out input.Decoded
		d.AnyKey().DecodeAll(record("any", value), &out, func(e input.Element) {
			require.LessOrEqual(t, len(e.Value()), len(value)+2)
			if out.Outcome == input.IsRejected {
				require.NotEmpty(t, out.Detail)
			}
		})
	})
}

// An input record belongs to one delivery.
func TestAnInputRecordHoldsAtMostOneEvent(t *testing.T) {
	a, b := member("a", "CREATED"), member("b", "DELIVERED")
	require.Equal(t, "a", accepted(t, "a", `[`+a+`]`).DeliveryID)
	require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, latest(t, "a", `[]`))
	require.Contains(t, rejected(t, model.Unreadable, "a", `[`+a+`,`+b+`]`), "--sources")

	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	var split []string
	for _, value := range d.Split([]byte(` [` + a + `,` + b + `]`)) {
		id, ok := d.DeliveryID(value)
		require.True(t, ok)
		split = append(split, id)
	}
	require.Equal(t, []string{"a", "b"}, split)
	_, ok := d.DeliveryID([]byte(`[` + a + `,` + b + `]`))
	require.False(t, ok)
	require.Equal(t, [][]byte{[]byte(a)}, d.Split([]byte(a)))
	require.Equal(t, [][]byte{[]byte("{")}, d.Split([]byte("{")))
}
