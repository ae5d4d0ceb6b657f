package stored_test

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// The bytes are written and read by hand. These tests hold them to the schema:
// a protobuf library that knows deliverystat.proto reads the same values from
// our bytes, and we read the same values from its bytes.

// object is a protobuf message as plain values: only fields that are present,
// repeated ones as []any.
type object = map[string]any

func compileSchema(t *testing.T) protoreflect.FileDescriptor {
	t.Helper()
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{ImportPaths: []string{".."}}}
	files, err := compiler.Compile(t.Context(), "deliverystat.proto")
	require.NoError(t, err)
	return files[0]
}

func plain(m protoreflect.Message) object {
	o := object{}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		one := func(v protoreflect.Value) any {
			if f.Message() != nil {
				return plain(v.Message())
			}
			return v.Interface()
		}
		if f.IsList() {
			var all []any
			for i := range v.List().Len() {
				all = append(all, one(v.List().Get(i)))
			}
			o[string(f.Name())] = all
		} else {
			o[string(f.Name())] = one(v)
		}
		return true
	})
	return o
}

// put sets a field; proto3 fields without presence are absent if they are zero.
func put[T comparable](o object, name string, v T) {
	var zero T
	if v != zero {
		o[name] = v
	}
}

func putTime(o object, name string, v int64) {
	if v != model.None {
		o[name] = v
	}
}

func putAll[T any](o object, name string, all []T, as func(T) object) {
	var list []any
	for _, v := range all {
		list = append(list, as(v))
	}
	putList(o, name, list)
}

func putList(o object, name string, list []any) {
	if len(list) > 0 {
		o[name] = list
	}
}

func orderKeyObject(l *model.Lifecycle, k model.OrderKey) object {
	o := object{"status": l.Name(k.Status)}
	put(o, "occurred_at", k.OccurredAt)
	put(o, "sequence", k.Sequence)
	put(o, "zero_sequence", k.ZeroSequence)
	put(o, "event_id", k.EventID)
	put(o, "hash", k.Hash)
	return o
}

// scheduleBytes follows the description in deliverystat.proto.
func scheduleBytes(l *model.Lifecycle, s model.Schedule, base int64) (b []byte) {
	promise, start := base, base
	for _, e := range s {
		flags, rest := byte(0), binary.AppendVarint(nil, e.OccurredAt-base)
		if e.PromisedBy != 0 {
			flags, rest, promise = flags+1, binary.AppendVarint(rest, e.PromisedBy-promise), e.PromisedBy
		}
		if e.StartsAt != 0 {
			flags, rest, start = flags+2, binary.AppendVarint(rest, e.StartsAt-start), e.StartsAt
		}
		if key := e.Key(); key.Sequenced() {
			flags, rest = flags+4, binary.AppendVarint(rest, e.Sequence)
		}
		b = append(binary.LittleEndian.AppendUint32(append(b, flags), crc32.ChecksumIEEE([]byte(l.Name(e.Status)))), rest...)
	}
	return b
}

func rowObject(l *model.Lifecycle, r *model.Row) object {
	o := object{"version": uint32(1), "winner": orderKeyObject(l, r.Latest)}
	put(o, "raw_status", r.RawStatus)
	if r.SkippedEnding {
		putTime(o, "horizon", r.Latest.OccurredAt)
	}
	put(o, "remembered_from", r.RememberedFrom)
	put(o, "source", uint32(r.Source))
	put(o, "forgotten_until", r.ForgottenUntil)
	if r.Summarized != (model.Closing{}) {
		closing := object{"status": l.Name(r.Summarized.Status)}
		put(closing, "closed_at", r.Summarized.ClosedAt)
		o["summarized"] = closing
	}
	var repeats []any
	previous := r.Latest.OccurredAt
	for _, t := range r.Repeats {
		repeats, previous = append(repeats, t-previous), t
		o["repeats"] = repeats
	}
	put(o, "thinned_until", r.ThinnedUntil)
	put(o, "partial_until", r.PartialUntil)
	if r.Attributes != "" {
		o["named"] = []byte(r.Attributes)
	}
	if r.ReplacedAttributes != "" {
		o["replaced_named"] = []byte(r.ReplacedAttributes)
	}
	if len(r.Schedule) > 0 {
		o["schedule"] = scheduleBytes(l, r.Schedule, r.Latest.OccurredAt)
	}
	var dimensions, keys, statuses, first, last []any
	for a, v := range r.Dimensions {
		dimensions = append(dimensions, v.Value)
		if v.Key == nil {
			continue
		}
		key := orderKeyObject(l, *v.Key)
		i := slices.IndexFunc(keys, func(k any) bool { return cmp.Equal(k.(object)["key"], key) })
		if i < 0 {
			i = len(keys)
			keys = append(keys, object{"key": key, "places": uint32(0)})
		}
		keys[i].(object)["places"] = keys[i].(object)["places"].(uint32) | 1<<a
	}
	for _, t := range r.Timeline {
		statuses = append(statuses, crc32.ChecksumIEEE([]byte(l.Name(t.Status))))
		first = append(first, t.First-r.Latest.OccurredAt)
		last = append(last, t.Last-t.First)
	}
	putList(o, "attributes", withoutEnd(dimensions, ""))
	putList(o, "attribute_keys", keys)
	putList(o, "timeline_statuses", statuses)
	putList(o, "timeline_first", first)
	putList(o, "timeline_last", withoutEnd(last, int64(0)))
	return o
}

// withoutEnd returns list without the values equal to v at its end.
func withoutEnd(list []any, v any) []any {
	for len(list) > 0 && list[len(list)-1] == v {
		list = list[:len(list)-1]
	}
	return list
}

func checkpointRowObject(p *model.CheckpointRow) object {
	o := object{"version": uint32(1)}
	put(o, "topic_id", p.TopicID)
	put(o, "next", p.Next)
	put(o, "position", p.Position)
	putTime(o, "clock", p.StreamTime)
	putTime(o, "horizon", p.Watermark)
	putTime(o, "first_record", p.FirstRecord)
	putTime(o, "last_record", p.LastRecord)
	putAll(o, "settings", p.Settings, func(s model.Setting) object {
		setting := object{}
		put(setting, "name", s.Name)
		put(setting, "value", s.Value)
		return setting
	})
	putAll(o, "recent", p.Recent, recentObject)
	putAll(o, "incidents", p.Incidents, incidentObject)
	putAll(o, "sources", p.Sources, sourceOffsetsObject)
	return o
}

func recentObject(r model.Recent) object {
	o := object{}
	put(o, "source", r.Source)
	put(o, "partition", r.Partition)
	put(o, "period", r.Period)
	put(o, "events", r.Events)
	putAll(o, "refused", r.Rejected, func(c model.ReasonCount) object {
		reason := object{}
		put(reason, "reason", string(c.Reason))
		put(reason, "events", c.Events)
		return reason
	})
	return o
}

func countsCheckpointRowObject(p *model.CountsCheckpointRow) object {
	o := object{"version": uint32(1)}
	put(o, "topic_id", p.TopicID)
	put(o, "next", p.Next)
	putAll(o, "partitions", p.Partitions, func(c model.PartitionCounts) object {
		partition := object{}
		put(partition, "partition", c.Partition)
		put(partition, "topic_id", c.TopicID)
		put(partition, "position", c.Position)
		putTime(partition, "clock", c.StreamTime)
		putTime(partition, "horizon", c.Watermark)
		put(partition, "settings_hash", c.SettingsHash)
		put(partition, "full", c.Full)
		putTime(partition, "audited", c.Audit.At)
		putAll(partition, "row_drift", c.Audit.Rows, statusCountObject)
		putAll(partition, "table_drift", c.Audit.Table, statusCountObject)
		putAll(partition, "incidents", c.Incidents, incidentObject)
		put(partition, "sources", c.Sources)
		return partition
	})
	return o
}

func statusCountObject(c model.StatusCount) object {
	o := object{}
	put(o, "status", c.Status)
	put(o, "live", c.Live)
	put(o, "closed", c.Closed)
	return o
}

func scopeObject(s model.ScopeCounts) object {
	scope := object{}
	put(scope, "scope", s.Scope)
	putAll(scope, "counts", s.Counts, statusCountObject)
	return scope
}

func tallyObject(t *model.Tally) object {
	o := object{"version": uint32(1)}
	put(o, "partition", t.Partition)
	put(o, "topic_id", t.TopicID)
	put(o, "full", t.Full)
	put(o, "part", t.Part)
	put(o, "parts", t.Parts)
	put(o, "position", t.Position)
	putTime(o, "clock", t.StreamTime)
	putTime(o, "horizon", t.Watermark)
	put(o, "settings_hash", t.SettingsHash)
	putAll(o, "scopes", t.Scopes, scopeObject)
	put(o, "check", t.Check)
	putTime(o, "audited", t.Audited)
	putAll(o, "drift", t.Drift, statusCountObject)
	putAll(o, "incidents", t.Incidents, incidentObject)
	put(o, "sources", t.Sources)
	return o
}

// holdsTo checks one value in both directions.
func holdsTo[T any](t *rapid.T, schema protoreflect.MessageDescriptor, value T, want object, b []byte, read func([]byte) (T, error)) {
	m := dynamicpb.NewMessage(schema)
	if err := proto.Unmarshal(b, m); err != nil {
		t.Fatalf("a protobuf library does not read our bytes: %v", err)
	}
	if n := len(m.GetUnknown()); n > 0 {
		t.Fatalf("%d bytes are not in the schema", n)
	}
	if diff := cmp.Diff(want, plain(m)); diff != "" {
		t.Fatalf("a protobuf library reads other values (-want +got):\n%s", diff)
	}
	theirs, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	got, err := read(theirs)
	if err != nil {
		t.Fatalf("reading a protobuf library's bytes: %v", err)
	}
	if diff := cmp.Diff(value, got); diff != "" {
		t.Fatalf("we read other values from a protobuf library's bytes (-want +got):\n%s", diff)
	}
	got, err = read(b)
	if err != nil {
		t.Fatalf("reading our bytes: %v", err)
	}
	if diff := cmp.Diff(value, got); diff != "" {
		t.Fatalf("we read other values from our bytes (-want +got):\n%s", diff)
	}
}

func TestBytesMatchTheSchema(t *testing.T) {
	schema := compileSchema(t)
	message := func(name protoreflect.Name) protoreflect.MessageDescriptor {
		m := schema.Messages().ByName(name)
		require.NotNil(t, m, name)
		return m
	}
	l := model.BuiltinLifecycle()
	t.Run("Row", func(t *testing.T) {
		testtier.Check(t, func(t *rapid.T) {
			r := anyRow(l).Draw(t, "row")
			holdsTo(t, message("Row"), r, rowObject(l, r), stored.AppendRow(l, nil, r), func(b []byte) (*model.Row, error) { return stored.ReadRow(l, b) })
		})
	})
	t.Run("Progress", func(t *testing.T) {
		testtier.Check(t, func(t *rapid.T) {
			p := anyCheckpointRow.Draw(t, "progress")
			holdsTo(t, message("Progress"), p, checkpointRowObject(p), stored.AppendCheckpointRow(nil, p), stored.ReadCheckpointRow)
		})
	})
	t.Run("CountsProgress", func(t *testing.T) {
		testtier.Check(t, func(t *rapid.T) {
			p := anyCountsCheckpointRow.Draw(t, "progress")
			holdsTo(t, message("CountsProgress"), p, countsCheckpointRowObject(p), stored.AppendCountsCheckpointRow(nil, p), stored.ReadCountsCheckpointRow)
		})
	})
	t.Run("Tally", func(t *testing.T) {
		testtier.Check(t, func(t *rapid.T) {
			tally := anyTally.Draw(t, "tally")
			holdsTo(t, message("Tally"), tally, tallyObject(tally), stored.AppendTally(nil, tally), stored.ReadTally)
		})
	})
	t.Run("StatusCounts", func(t *testing.T) {
		testtier.Check(t, func(t *rapid.T) {
			counts := anyStatusCounts.Draw(t, "counts")
			want := object{"version": uint32(1)}
			putAll(want, "counts", counts, statusCountObject)
			holdsTo(t, message("StatusCounts"), counts, want, stored.AppendCounts(nil, counts), stored.ReadCounts)
		})
	})
}

func TestPastCountsMatchTheSchema(t *testing.T) {
	schema := compileSchema(t).Messages().ByName("PastCounts")
	testtier.Check(t, func(t *rapid.T) {
		tally := anyTally.Draw(t, "counts")
		past := &model.PastCounts{
			Position:  model.Position{TopicID: tally.TopicID, Next: rapid.SliceOf(rapid.Int64Min(0)).Draw(t, "position")},
			EventTime: tally.StreamTime, Staleness: time.Duration(tally.Position), Window: time.Duration(tally.Watermark), Scopes: tally.Scopes, Complete: tally.TopicID,
		}
		if len(past.Position.Next) == 0 {
			past.Position.Next = nil
		}
		want := object{"version": uint32(1)}
		put(want, "topic_id", past.Position.TopicID)
		put(want, "position", past.Position.String())
		putTime(want, "event_time", past.EventTime)
		put(want, "staleness", int64(past.Staleness))
		put(want, "window", int64(past.Window))
		putAll(want, "scopes", past.Scopes, scopeObject)
		put(want, "complete", past.Complete)
		past.Warnings = tally.Sources
		put(want, "warnings", past.Warnings)
		holdsTo(t, schema, past, want, stored.AppendPastCounts(nil, past), stored.ReadPastCounts)
	})
}

func TestEveryMessageOfATopicHasItsVersionFirst(t *testing.T) {
	schema := compileSchema(t)
	require.Equal(t, protoreflect.FullName("deliverystat.v1"), schema.Package())
	for _, name := range []protoreflect.Name{"Row", "Progress", "CountsProgress", "Tally", "StatusCounts", "PastCounts"} {
		version := schema.Messages().ByName(name).Fields().ByNumber(1)
		require.Equal(t, protoreflect.Name("version"), version.Name(), name)
		require.Equal(t, protoreflect.Uint32Kind, version.Kind(), name)
	}
}
