package stored_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// requireLedger checks the bytes of a value against its golden file and its text in the schema. A suffix
// of message after a hyphen names another golden file.
func requireLedger[T any](t *testing.T, message string, value *T, write func([]byte, *T) []byte, read func([]byte) (*T, error), text string) {
	t.Helper()
	name, _, _ := strings.Cut(message, "-")
	schema := compileSchema(t).Messages().ByName(protoreflect.Name(name))
	want, got := dynamicpb.NewMessage(schema), dynamicpb.NewMessage(schema)
	require.NoError(t, prototext.Unmarshal([]byte("version: 1 "+text), want))
	require.NoError(t, proto.Unmarshal(write(nil, value), got))
	require.True(t, proto.Equal(want, got), "%s is %v", message, got)
	stored, err := read(goldenBytes(t, "ledger-"+message, write(nil, value)))
	require.NoError(t, err)
	require.Equal(t, value, stored)
}

func TestTheLedgerMatchesTheSchema(t *testing.T) {
	const none = model.None
	series := []model.Series{{
		ID: 1, Source: "s", Reason: model.Future, Day: 2, InSource: true, Partition: 3, First: 4, At: 5, Count: 6, Settled: []model.Range{{From: 7, To: 8}}, Carried: 9, Last: 10, Rewound: true,
	}}
	const seriesText = `{id: 1 source: "s" reason: "future" day: 2 in_source: true partition: 3 first: 4 at: 5 count: 6 settled {from: 7 to: 8} carried: 9 last: 10 rewound: true}`
	shift, balances := model.Shift{Minutes: -1, Events: 2, First: 3, Last: 4}, []model.Balance{{Source: "s", Reason: model.Future, Day: 1, Count: -2}}
	const shiftText, balanceText = `shift {minutes: -1 events: 2 first: 3 last: 4}`, `rejected {source: "s" reason: "future" day: 1 count: -2}`
	activity := model.Activity{
		Source: "s", Start: 1, Events: 2, First: 3, Last: 4, Rejected: []model.ReasonCount{{Reason: model.Future, Events: 5}},
		LastRejected: 6, Ignored: 7, LastIgnored: 8, Zoneless: 9, Replayed: 10, Shift: shift,
	}
	const activityText = `source: "s" start: 1 events: 2 first: 3 last: 4 rejected {reason: "future" events: 5} last_rejected: 6 ignored: 7 last_ignored: 8 zoneless: 9 replayed: 10 ` + shiftText

	requireLedger(t, "SourceReport", &model.Report{Activity: []model.Activity{activity}, Series: series, SourcesHash: 1}, stored.AppendReport, stored.ReadReport,
		`activity {`+activityText+`} series `+seriesText+` sources_hash: 1`)
	requireLedger(t, "SourceReport-repairs", &model.Report{Repairs: []model.Repair{{Cause: "c", Source: "s", Partition: 1, From: 2, To: 3, Left: 4, FirstLeft: 5}}},
		stored.AppendReport, stored.ReadReport, `repairs {cause: "c" source: "s" partition: 1 from: 2 to: 3 left: 4 first_left: 5}`)
	requireLedger(t, "Checkpoint", &model.SourceCheckpoint{Previous: 1, EventTime: 2}, stored.AppendSourceCheckpoint, stored.ReadSourceCheckpoint, `previous: 1 event_time: 2`)
	requireLedger(t, "Progress", &model.CheckpointRow{StreamTime: none, Watermark: none, FirstRecord: none, LastRecord: none, Rejected: series, Rows: 1},
		stored.AppendCheckpointRow, stored.ReadCheckpointRow, `rejected `+seriesText+` rows: 1`)
	requireLedger(t, "Tally", &model.Tally{
		StreamTime: none, Watermark: none, Audited: none, SourcesHash: 1, OtherHash: 2, Rejected: balances,
		Consumed: []model.SourceOffsets{{EventTime: 3}}, Activity: []model.Activity{activity},
	}, stored.AppendTally, stored.ReadTally, `sources_hash: 1 other_hash: 2 consumed {event_time: 3} activity {`+activityText+`} `+balanceText)
	requireLedger(t, "CountsProgress", &model.CountsCheckpointRow{
		Partitions: []model.PartitionCounts{{StreamTime: none, Watermark: none, Audit: model.Audit{At: none, DriftAt: 1}, Rejected: balances, SourcesHash: 2, OtherHash: 3}},
		Topics: []model.TopicLedger{{
			Source: "s", Hours: []model.Window{{Activity: activity}}, Days: []model.Window{{Alarm: model.Alarm{At: 1, Rejected: 2, Events: 3, Seen: 4}}},
			LastEvent: 1, Ignored: 2, LastIgnored: 3, Shift: shift, ShiftEnded: true, EventTime: 4, Consumed: []model.PartitionOffset{{Next: 5}}, TopicID: "i", Raised: 6,
		}},
		DifferSince: 1, Rows: 2,
	}, stored.AppendCountsCheckpointRow, stored.ReadCountsCheckpointRow, `partitions {drift_at: 1 sources_hash: 2 other_hash: 3 `+balanceText+`} differ_since: 1 rows: 2
		topics {source: "s" hours {`+activityText+`} days {alarm {at: 1 rejected: 2 events: 3 seen: 4}} last_event: 1 ignored: 2 last_ignored: 3
		shift_ended: true event_time: 4 consumed {next: 5} topic_id: "i" raised: 6 `+shiftText+`}`)
}

func TestADecoderSaysWhetherItAssumedAZone(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {zone: Asia/Seoul}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	event := func(at string) string { return `{"delivery_id":"a","status":"CREATED","occurred_at":` + at + `}` }
	for value, zoneless := range map[string]bool{
		event(`"2026-12-01 10:00:00"`):       true,
		event(`[2026,12,1,10,0]`):            true,
		event(`"2026-12-01T10:00:00Z"`):      false,
		event(`"2026-12-01 10:00:00 +0900"`): false,
		event(`1796119200000`):               false,
		`{"op":"c","source":{"connector":"postgresql","table":"t"},"after":` + event(`1796119200000`) + `}`: true,
	} {
		var d input.Decoded
		var assumed bool
		decoder.Decode(&input.Record{Key: "a", Value: []byte(value), Zoneless: &assumed}, &d)
		require.Equal(t, input.IsEvent, d.Outcome, value)
		require.Equal(t, zoneless, assumed, value)
	}
}
