package stored_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// reader reads bytes and writes what it read anew.
type reader struct {
	name  string
	bytes []byte // an example
	again func([]byte) ([]byte, error)
}

// readers returns one reader for each message of a topic.
func readers() []reader {
	l := model.BuiltinLifecycle()
	row := benchmarkRow(l)
	row.Dimensions[model.Region].Key = &model.OrderKey{OccurredAt: 1, Status: 3, EventID: strings.Repeat("e", 200)}
	return []reader{
		{"row", stored.AppendRow(l, nil, row), func(b []byte) ([]byte, error) {
			v, err := stored.ReadRow(l, b)
			if err != nil {
				return nil, err
			}
			return stored.AppendRow(l, nil, v), nil
		}},
		{
			"checkpoint row",
			stored.AppendCheckpointRow(nil, &model.CheckpointRow{TopicID: "t", Next: 300, Position: -300, StreamTime: 1, Watermark: 2, FirstRecord: 3, LastRecord: 4, Settings: []model.Setting{{Name: "a", Value: "b"}}}),
			func(b []byte) ([]byte, error) {
				v, err := stored.ReadCheckpointRow(b)
				if err != nil {
					return nil, err
				}
				return stored.AppendCheckpointRow(nil, v), nil
			},
		},
		{
			"counts checkpoint row",
			stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{TopicID: "t", Next: 300, Partitions: []model.PartitionCounts{{Partition: 1, TopicID: "i", Position: 2, StreamTime: 3, Watermark: 4, SettingsHash: 5, Full: true, Audit: model.Audit{
				At: 6, Rows: []model.StatusCount{{Status: "A", Live: -1}}, Table: []model.StatusCount{{Status: "B", Closed: 2}},
			}}}}),
			func(b []byte) ([]byte, error) {
				v, err := stored.ReadCountsCheckpointRow(b)
				if err != nil {
					return nil, err
				}
				return stored.AppendCountsCheckpointRow(nil, v), nil
			},
		},
		{
			"tally",
			stored.AppendTally(nil, &model.Tally{
				Partition: 3, TopicID: "t", Full: true, Part: 1, Parts: 2, Position: 300, StreamTime: 1, Watermark: 2, SettingsHash: 3,
				Scopes: []model.ScopeCounts{{Scope: "region=seoul", Counts: []model.StatusCount{{Status: "CREATED", Live: 1, Closed: 2}, {Status: "DELIVERED", Live: -300, Closed: 300}}}, {Scope: "", Counts: nil}},
				Check:  true, Audited: 4, Drift: []model.StatusCount{{Status: "CREATED", Live: 5, Closed: 0}},
			}),
			func(b []byte) ([]byte, error) {
				v, err := stored.ReadTally(b)
				if err != nil {
					return nil, err
				}
				return stored.AppendTally(nil, v), nil
			},
		},
		{
			"past counts", stored.AppendPastCounts(nil, &model.PastCounts{
				Position: model.Position{TopicID: "t", Next: []int64{300, 0}}, EventTime: 1, Staleness: 300, Window: 400,
				Scopes: []model.ScopeCounts{{Scope: "", Counts: []model.StatusCount{{Status: "CREATED", Live: 1, Closed: 2}}}, {Scope: "region=seoul", Counts: nil}}, Complete: "region",
			}),
			func(b []byte) ([]byte, error) {
				v, err := stored.ReadPastCounts(b)
				if err != nil {
					return nil, err
				}
				return stored.AppendPastCounts(nil, v), nil
			},
		},
		{
			"counts row", stored.AppendCounts(nil, []model.StatusCount{{Status: "CREATED", Live: 1, Closed: 2}, {Status: "DELIVERED", Live: -300, Closed: 300}}),
			func(b []byte) ([]byte, error) {
				v, err := stored.ReadCounts(b)
				if err != nil {
					return nil, err
				}
				return stored.AppendCounts(nil, v), nil
			},
		},
	}
}

// Truncation within a field is an error. Between fields, it is indistinguishable from a shorter
// message, and must decode as one.
func TestTruncatedBytesFailOrDecodeAPrefix(t *testing.T) {
	for _, r := range readers() {
		whole, err := r.again(r.bytes)
		require.NoError(t, err, r.name)
		require.Equal(t, r.bytes, whole, r.name)
		failed := 0
		for n := range r.bytes {
			again, err := r.again(r.bytes[:n])
			if err != nil {
				require.ErrorContains(t, err, "reading "+r.name)
				failed++
				continue
			}
			if r.name != "row" { // a row always has a latest event
				require.Equal(t, r.bytes[:n], again, "%s cut at %d", r.name, n)
			}
		}
		require.Greater(t, failed, len(r.bytes)/2, r.name)
	}
}

func TestVersionsOfLaterReleasesAreRejected(t *testing.T) {
	for _, r := range readers() {
		require.Equal(t, []byte{1 << 3, 1}, r.bytes[:2], "version first")
		_, err := r.again(append([]byte{1 << 3, 2}, r.bytes[2:]...))
		require.ErrorContains(t, err, "version 2, written by a later release", r.name)
		_, err = r.again(r.bytes[2:])
		require.ErrorContains(t, err, "missing format version", r.name)
		_, err = r.again(nil)
		require.ErrorContains(t, err, "missing format version", r.name)
	}
}

// Later releases may add fields of any type anywhere.
func TestUnknownFieldsAreSkipped(t *testing.T) {
	var unknown []byte
	unknown = protowire.AppendVarint(protowire.AppendTag(unknown, 500, protowire.VarintType), 1<<63)
	unknown = protowire.AppendString(protowire.AppendTag(unknown, 501, protowire.BytesType), "later")
	unknown = protowire.AppendFixed32(protowire.AppendTag(unknown, 1000, protowire.Fixed32Type), 7)
	unknown = protowire.AppendFixed64(protowire.AppendTag(unknown, 1<<29-1, protowire.Fixed64Type), 7)
	unknown = protowire.AppendTag(unknown, 99, protowire.StartGroupType)
	unknown = protowire.AppendVarint(protowire.AppendTag(unknown, 1, protowire.VarintType), 1)
	unknown = protowire.AppendTag(unknown, 99, protowire.EndGroupType)
	for _, r := range readers() {
		for _, b := range [][]byte{bytes.Join([][]byte{unknown, r.bytes}, nil), bytes.Join([][]byte{r.bytes, unknown}, nil), interleave(r.bytes, unknown)} {
			again, err := r.again(b)
			require.NoError(t, err, r.name)
			require.Equal(t, r.bytes, again, r.name)
		}
	}
}

// interleave puts unknown before each field of b and into its messages, which
// are the fields that themselves parse as such.
func interleave(b, unknown []byte) []byte {
	var out []byte
	for len(b) > 0 {
		field, typ, n := protowire.ConsumeTag(b)
		m := protowire.ConsumeFieldValue(field, typ, b[n:])
		out = append(out, unknown...)
		value := b[n : n+m]
		if content, k := protowire.ConsumeBytes(value); typ == protowire.BytesType && k > 0 && isMessage(content) {
			out = protowire.AppendBytes(protowire.AppendTag(out, field, typ), interleave(content, unknown))
		} else {
			out = append(append(out, b[:n]...), value...)
		}
		b = b[n+m:]
	}
	return out
}

// isMessage reports whether b is a stored message: it begins with a field 1 that is a text or a
// time.
func isMessage(b []byte) bool {
	return len(b) > 1 && (b[0] == 0x0a && int(b[1]) < len(b)-1 || b[0] == 0x09 && len(b) > 9)
}

func TestWrongWireTypesAreErrors(t *testing.T) {
	for _, r := range readers() {
		// As often as there is a field number, give it a type that no field has.
		for field := protowire.Number(1); field < 12; field++ {
			b := append(bytes.Clone(r.bytes), protowire.AppendTag(nil, field, protowire.Fixed32Type)...)
			b = protowire.AppendFixed32(b, 7)
			if _, err := r.again(b); err != nil {
				require.ErrorContains(t, err, "wire type", r.name)
				continue
			}
			require.Greater(t, int(field), 2, r.name) // every message has the fields 1 and 2
		}
	}
}

func TestRowUnderAnotherLifecycle(t *testing.T) {
	old, err := model.NewLifecycle([]model.StatusInfo{{Name: "A"}, {Name: "B"}, {Name: "C"}, {Name: "D", Terminal: true}})
	require.NoError(t, err)
	row := &model.Row{
		Latest: model.OrderKey{OccurredAt: 9, Status: 2, EventID: "e"}, // B
		Timeline: []model.StatusTimes{
			{Status: model.Unknown, First: 5, Last: 6}, {Status: 1, First: 1, Last: 2}, {Status: 2, First: 3, Last: 9}, {Status: 3, First: 4, Last: 4}, {Status: 4, First: 7, Last: 8},
		},
	}
	row.Dimensions[model.Region] = model.RowDimension{Value: "seoul", Key: &model.OrderKey{OccurredAt: 8, Status: 4}}
	b := stored.AppendRow(old, nil, row)

	// Other ranks, B and C are gone.
	l, err := model.NewLifecycle([]model.StatusInfo{{Name: "D", Terminal: true}, {Name: "E"}, {Name: "A"}})
	require.NoError(t, err)
	got, err := stored.ReadRow(l, b)
	require.NoError(t, err)
	require.Equal(t, model.OrderKey{OccurredAt: 9, Status: model.Unknown, EventID: "e"}, got.Latest)
	require.Equal(t, "B", got.RawStatus)
	require.Equal(t, model.Status(1), got.Dimensions[model.Region].Key.Status)
	require.Equal(t, []model.StatusTimes{{Status: model.Unknown, First: 3, Last: 9}, {Status: 1, First: 7, Last: 8}, {Status: 3, First: 1, Last: 2}}, got.Timeline)

	// ABANDONED is never stored.
	row.Latest.Status = old.Abandoned()
	row.Timeline = append(row.Timeline, model.StatusTimes{Status: old.Abandoned(), First: 10, Last: 11})
	got, err = stored.ReadRow(old, stored.AppendRow(old, nil, row))
	require.NoError(t, err)
	require.Equal(t, model.Unknown, got.Latest.Status)
	require.Equal(t, model.StatusTimes{Status: model.Unknown, First: 5, Last: 11}, got.Timeline[0])
	require.Len(t, got.Timeline, 5)

	// A name that the producer sent is kept.
	row.Latest.Status, row.RawStatus = 2, "b"
	got, err = stored.ReadRow(l, stored.AppendRow(old, nil, row))
	require.NoError(t, err)
	require.Equal(t, "b", got.RawStatus)
}

// Strings of what was read are not part of the bytes.
func TestReadKeepsNothingOfItsInput(t *testing.T) {
	l := model.BuiltinLifecycle()
	b := stored.AppendRow(l, nil, benchmarkRow(l))
	row, err := stored.ReadRow(l, b)
	require.NoError(t, err)
	clear(b)
	require.Equal(t, benchmarkRow(l), row)

	// A timeline has no room for the next entry of another copy.
	grown := append(row.Timeline, model.StatusTimes{Status: 9})
	require.NotSame(t, &grown[0], &row.Timeline[0])
}

func TestAppendKeepsWhatIsBefore(t *testing.T) {
	l := model.BuiltinLifecycle()
	testtier.Check(t, func(t *rapid.T) {
		row := anyRow(l).Draw(t, "row")
		before := rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "before")
		b := stored.AppendRow(l, bytes.Clone(before), row)
		if !bytes.HasPrefix(b, before) || !bytes.Equal(b[len(before):], stored.AppendRow(l, nil, row)) {
			t.Fatal("appending is not the same as encoding alone")
		}
	})
}

// A field must end where the message that it is in ends, also if there are more
// bytes after that.
func TestFieldsEndWithTheirMessage(t *testing.T) {
	for name, b := range map[string][]byte{
		"text":    {8, 1, 0x12, 2, 0x22, 3, 0x18, 0, 0x18, 0},
		"time":    {8, 1, 0x12, 2, 0x09, 3, 0x18, 0, 0x18, 0, 0x18, 0, 0x18, 0},
		"integer": {8, 1, 0x12, 2, 0x18, 0x80, 0x18, 0},
		"message": {8, 1, 0x2a, 2, 0x0a, 2, 0x18, 0},
		"unknown": {8, 1, 0x12, 2, 0x7a, 2, 0x18, 0},
	} {
		_, err := stored.ReadRow(model.BuiltinLifecycle(), b)
		require.ErrorContains(t, err, "unexpected EOF", name)
	}
}

func TestTimelineHasTimesForEachStatus(t *testing.T) {
	for name, b := range map[string][]byte{
		"no times":         {8, 1, 0x32, 4, 1, 2, 3, 4},
		"no statuses":      {8, 1, 0x3a, 1, 0},
		"too few times":    {8, 1, 0x32, 8, 1, 2, 3, 4, 5, 6, 7, 8, 0x3a, 1, 0},
		"too many times":   {8, 1, 0x32, 4, 1, 2, 3, 4, 0x3a, 2, 0, 0},
		"too many last":    {8, 1, 0x32, 4, 1, 2, 3, 4, 0x3a, 1, 0, 0x42, 2, 0, 0},
		"part of a status": {8, 1, 0x32, 5, 1, 2, 3, 4, 5, 0x3a, 1, 0},
		"part of a time":   {8, 1, 0x32, 4, 1, 2, 3, 4, 0x3a, 1, 0x80},
	} {
		_, err := stored.ReadRow(model.BuiltinLifecycle(), b)
		require.ErrorContains(t, err, "timeline does not have a time for each status", name)
	}
}

// One event often carried several dimensions, so its key is written once.
func TestKeyOfSeveralDimensionsIsWrittenOnce(t *testing.T) {
	l := model.BuiltinLifecycle()
	row := benchmarkRow(l)
	for _, a := range []model.Dimension{model.OrderID, model.StoreID, model.Service} {
		row.Dimensions[a].Key = &model.OrderKey{OccurredAt: 1, Status: 1, EventID: "the first event"}
	}
	b := stored.AppendRow(l, nil, row)
	require.Equal(t, 1, bytes.Count(b, []byte("the first event")))
	got, err := stored.ReadRow(l, b)
	require.NoError(t, err)
	require.Equal(t, row, got)
}

func TestDamagedTagsAreErrors(t *testing.T) {
	for _, r := range readers() {
		for _, tail := range [][]byte{{0, 0}, {1, 0, 0, 0, 0, 0, 0, 0, 0}, {0xff}, {0x7e, 0}, {0x7c}, {0x7b, 0x08, 0x01}} {
			_, err := r.again(append(bytes.Clone(r.bytes), tail...))
			require.ErrorContains(t, err, "reading "+r.name, "% x", tail)
		}
	}
}
