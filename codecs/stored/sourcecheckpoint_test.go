package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

var anyIncidents = rapid.Custom(func(t *rapid.T) []model.Incident {
	return append([]model.Incident(nil), rapid.SliceOfN(rapid.Make[model.Incident](), 0, 2).Draw(t, "incidents")...)
})

var anySourceOffsets = rapid.Custom(func(t *rapid.T) (all []model.SourceOffsets) {
	for range rapid.IntRange(0, 2).Draw(t, "sources") {
		all = append(all, model.SourceOffsets{
			Source: anyText.Draw(t, "source"), TopicID: anyText.Draw(t, "topic"), PartitionCount: rapid.Int32().Draw(t, "count"),
			Partitions: rapid.SliceOfN(rapid.Make[model.PartitionOffset](), 1, 3).Draw(t, "offsets"),
		})
	}
	return all
})

func incidentObject(in model.Incident) object {
	o := object{}
	put(o, "cause", string(in.Cause))
	put(o, "source", in.Source)
	put(o, "partition", in.Partition)
	put(o, "from", in.From)
	put(o, "to", in.To)
	put(o, "count", in.Count)
	put(o, "at", in.At)
	put(o, "delivery", in.Delivery)
	put(o, "rewound", in.Rewound)
	put(o, "clock", in.StreamTime)
	put(o, "field", in.Field)
	put(o, "problem", in.Problem)
	return o
}

func sourceOffsetsObject(s model.SourceOffsets) object {
	o := object{}
	put(o, "source", s.Source)
	put(o, "topic_id", s.TopicID)
	put(o, "partition_count", s.PartitionCount)
	putAll(o, "partitions", s.Partitions, func(p model.PartitionOffset) object {
		offset := object{}
		put(offset, "partition", p.Partition)
		put(offset, "next", p.Next)
		return offset
	})
	return o
}

func TestSourceCheckpointsMatchTheSchema(t *testing.T) {
	schema := compileSchema(t).Messages().ByName("Checkpoint")
	testtier.Check(t, func(t *rapid.T) {
		c := rapid.Make[model.SourceCheckpoint]().Draw(t, "checkpoint")
		c.Incidents = anyIncidents.Draw(t, "incidents")
		want := object{"version": uint32(1)}
		put(want, "source", c.Source)
		put(want, "topic_id", c.TopicID)
		put(want, "partition", c.Partition)
		put(want, "next", c.Next)
		put(want, "resumed", c.Resumed)
		put(want, "partition_count", c.PartitionCount)
		put(want, "previous", c.Previous)
		put(want, "event_time", c.EventTime)
		putAll(want, "incidents", c.Incidents, incidentObject)
		holdsTo(t, schema, &c, want, stored.AppendSourceCheckpoint(nil, &c), stored.ReadSourceCheckpoint)
	})
}

func FuzzReadSourceCheckpoint(f *testing.F) {
	f.Add(stored.AppendSourceCheckpoint(nil, &model.SourceCheckpoint{Source: "orders", Next: 7, Incidents: []model.Incident{{Cause: model.CauseRetention, To: 7}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := stored.ReadSourceCheckpoint(b)
		if err != nil {
			return
		}
		again, err := stored.ReadSourceCheckpoint(stored.AppendSourceCheckpoint(nil, c))
		require.NoError(t, err)
		require.Equal(t, c, again)
	})
}

func TestGoldenCheckpoint(t *testing.T) {
	want := &model.SourceCheckpoint{Source: "orders", TopicID: "0a1b", Partition: 3, Next: 300, Resumed: true, Incidents: []model.Incident{
		{Cause: model.CauseOffsetReset, Source: "orders", Partition: 3, From: 200, To: 300, Count: 100, At: 1_798_000_000e9, Delivery: "D-1", Rewound: true},
	}}
	got, err := stored.ReadSourceCheckpoint(goldenBytes(t, "checkpoint", stored.AppendSourceCheckpoint(nil, want)))
	require.NoError(t, err)
	require.Equal(t, want, got)
}
