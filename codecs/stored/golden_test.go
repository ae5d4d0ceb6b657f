package stored_test

import (
	"bytes"
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// write makes the golden bytes of the current version. Bytes that a release has
// written are never written anew: put those of a new version in a new folder.
var write = flag.Bool("write-golden", false, "write the bytes of golden values that have none")

// goldenBytes returns the bytes in testdata/v1/NAME.hex.
func goldenBytes(t *testing.T, name string, current []byte) []byte {
	t.Helper()
	path := filepath.Join("testdata", "v1", name+".hex")
	if _, err := os.Stat(path); os.IsNotExist(err) && *write {
		require.NoError(t, os.WriteFile(path, hexLines(current), 0o600))
	}
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	b, err := hex.DecodeString(string(bytes.Join(bytes.Fields(text), nil)))
	require.NoError(t, err)
	return b
}

// hexLines writes b as hex, 32 bytes a line.
func hexLines(b []byte) []byte {
	var text []byte
	for len(b) > 0 {
		n := min(len(b), 32)
		text = append(hex.AppendEncode(text, b[:n]), '\n')
		b = b[n:]
	}
	return text
}

func TestGoldenBytesOfVersion1StillDecode(t *testing.T) {
	l := model.BuiltinLifecycle()
	status := func(name string) model.Status {
		s, ok := l.Lookup(name)
		require.True(t, ok, name)
		return s
	}

	rows := map[string]*model.Row{
		"row-typical": {
			Latest: model.OrderKey{
				OccurredAt: 1_796_000_400_123_456_000, Status: status("PICKED_UP"), Sequence: 4,
				EventID: "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", Hash: 0xfedcba9876543210,
			},
			Dimensions: [model.NumDimensions]model.RowDimension{
				model.OrderID: {Value: "O-77"},
				model.StoreID: {Value: "S-9"},
				model.Region:  {Value: "seoul"},
				model.Service: {Value: "courier-a"},
			},
			Timeline: []model.StatusTimes{
				{Status: status("CREATED"), First: 1_796_000_000_000_000_000, Last: 1_796_000_000_000_000_000},
				{Status: status("ASSIGNED"), First: 1_796_000_100_000_000_000, Last: 1_796_000_200_000_000_000},
				{Status: status("PICKED_UP"), First: 1_796_000_400_123_456_000, Last: 1_796_000_400_123_456_000},
			},
			SkippedEnding: true,
		},
		"row-with-repeats": {
			Latest:   model.OrderKey{OccurredAt: 900, Status: status("ASSIGNED")},
			Timeline: []model.StatusTimes{{Status: status("CREATED"), First: 200, Last: 200}, {Status: status("ASSIGNED"), First: 100, Last: 900}},
			Repeats:  []int64{300, 700},
		},
		"row-late-attribute": {
			Latest:    model.OrderKey{OccurredAt: 1_796_000_000_000_000_002, Status: model.Unknown, Sequence: -1},
			RawStatus: "길을_잃음",
			Dimensions: [model.NumDimensions]model.RowDimension{
				model.Region: {Value: "서울", Key: &model.OrderKey{
					OccurredAt: 1_796_000_000_000_000_001, Status: status("DELIVERED"), Sequence: 9, EventID: "e-1", Hash: 1,
				}},
			},
			Timeline: []model.StatusTimes{
				{Status: model.Unknown, First: -5, Last: 1_796_000_000_000_000_002},
				{Status: status("DELIVERED"), First: 1_796_000_000_000_000_001, Last: 1_796_000_000_000_000_001},
			},
		},
	}
	for name, want := range rows {
		got, err := stored.ReadRow(l, goldenBytes(t, name, stored.AppendRow(l, nil, want)))
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}

	checkpointRow := &model.CheckpointRow{
		TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Next: 1042, Position: 2000,
		StreamTime: 1_796_000_400_123_456_000, Watermark: model.None,
		FirstRecord: 1_795_900_000_000_000_000, LastRecord: 1_796_000_401_000_000_000,
		Settings: []model.Setting{{Name: "lifecycle", Value: "0123456789abcdef"}, {Name: "dimensions", Value: ""}, {Name: "allowed-lateness", Value: "24h0m0s"}},
	}
	gotCheckpointRow, err := stored.ReadCheckpointRow(goldenBytes(t, "progress", stored.AppendCheckpointRow(nil, checkpointRow)))
	require.NoError(t, err)
	require.Equal(t, checkpointRow, gotCheckpointRow)

	counts := &model.CountsCheckpointRow{
		TopicID: "00112233445566778899aabbccddeeff", Next: 17,
		Partitions: []model.PartitionCounts{
			{
				TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Position: 1042, StreamTime: 1_796_000_400_123_456_000, Watermark: 1_795_000_000_000_000_000,
				SettingsHash: 7, Full: true, Audit: model.Audit{At: model.None},
			},
			{Partition: 1, TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", StreamTime: model.None, Watermark: model.None, Audit: model.Audit{At: model.None}},
		},
	}
	gotCounts, err := stored.ReadCountsCheckpointRow(goldenBytes(t, "counts-progress", stored.AppendCountsCheckpointRow(nil, counts)))
	require.NoError(t, err)
	require.Equal(t, counts, gotCounts)

	tally := &model.Tally{
		Partition: 3, TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Full: true, Part: 1, Parts: 2,
		Position: 1042, StreamTime: 1_796_000_400_123_456_000, Watermark: model.None, SettingsHash: 0xfedcba9876543210,
		Scopes: []model.ScopeCounts{
			{Scope: "", Counts: []model.StatusCount{{Status: "CREATED", Live: 3, Closed: 0}, {Status: "DELIVERED", Live: 0, Closed: 10}}},
			{Scope: "region=서울", Counts: []model.StatusCount{{Status: "CREATED", Live: 2, Closed: 0}, {Status: "PICKED_UP", Live: -1, Closed: 0}}},
			{Scope: "region=", Counts: nil},
		},
		Audited: model.None,
	}
	gotTally, err := stored.ReadTally(goldenBytes(t, "tally", stored.AppendTally(nil, tally)))
	require.NoError(t, err)
	require.Equal(t, tally, gotTally)

	statusCounts := []model.StatusCount{{Status: "CREATED", Live: 1_000_000, Closed: 0}, {Status: "ON_A_BOAT", Live: -2, Closed: 5}}
	gotStatusCounts, err := stored.ReadCounts(goldenBytes(t, "status-counts", stored.AppendCounts(nil, statusCounts)))
	require.NoError(t, err)
	require.Equal(t, statusCounts, gotStatusCounts)
}

// Stored messages can have estimates of rejections. Only those of a checkpoint row are read, for its migration.
func TestGoldenBytesWithRecentEventsStillDecode(t *testing.T) {
	recent := []model.Recent{
		{Period: 5_986_668, Events: 12_116, Rejected: []model.ReasonCount{{Reason: model.KeyMismatch, Events: 12_000}, {Reason: model.TooLate, Events: 1}}},
		{Source: "주문", Partition: 3, Period: 5_986_667, Events: 7},
	}
	checkpointRow := &model.CheckpointRow{
		TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Next: 1042, Position: 2000,
		StreamTime: model.None, Watermark: model.None, FirstRecord: model.None, LastRecord: model.None, Recent: recent,
	}
	gotCheckpointRow, err := stored.ReadCheckpointRow(goldenBytes(t, "progress-with-recent", stored.AppendCheckpointRow(nil, checkpointRow)))
	require.NoError(t, err)
	require.Equal(t, checkpointRow, gotCheckpointRow)

	counts := &model.CountsCheckpointRow{Next: 17, Partitions: []model.PartitionCounts{{
		Partition: 1, Position: 1042, StreamTime: model.None, Watermark: model.None, Full: true, Audit: model.Audit{At: model.None},
	}}}
	gotCounts, err := stored.ReadCountsCheckpointRow(goldenBytes(t, "counts-progress-with-recent", stored.AppendCountsCheckpointRow(nil, counts)))
	require.NoError(t, err)
	require.Equal(t, counts, gotCounts)

	tally := &model.Tally{Partition: 3, Position: 1042, StreamTime: model.None, Watermark: model.None, Audited: model.None}
	gotTally, err := stored.ReadTally(goldenBytes(t, "tally-with-recent", stored.AppendTally(nil, tally)))
	require.NoError(t, err)
	require.Equal(t, tally, gotTally)
}

func TestGoldenBytesOfTheHistoryStillDecode(t *testing.T) {
	past := &model.PastCounts{
		Position:  model.Position{TopicID: "6f1e0c5e9a3b4c1d8e7f001122334455", Next: []int64{1042, 998}},
		EventTime: 1_796_000_400_123_456_000, Staleness: 40 * time.Millisecond, Window: 24 * time.Hour,
		Scopes: []model.ScopeCounts{
			{Scope: "", Counts: []model.StatusCount{{Status: "CREATED", Live: 3, Closed: 0}, {Status: "DELIVERED", Live: 0, Closed: 10}}},
			{Scope: "region=서울", Counts: []model.StatusCount{{Status: "CREATED", Live: 2, Closed: 0}}},
		},
		Complete: "region",
	}
	got, err := stored.ReadPastCounts(goldenBytes(t, "past-counts", stored.AppendPastCounts(nil, past)))
	require.NoError(t, err)
	require.Equal(t, past, got)

	past.ClosedSince = 1_795_914_900_000_000_000
	got, err = stored.ReadPastCounts(goldenBytes(t, "past-counts-with-closed-since", stored.AppendPastCounts(nil, past)))
	require.NoError(t, err)
	require.Equal(t, past, got)
}

// The content hash is part of stored rows, so it is golden too.
func TestContentHashNeverChanges(t *testing.T) {
	l := model.BuiltinLifecycle()
	e := model.Event{DeliveryID: "D-1", Status: model.Unknown, RawStatus: "ON_A_BOAT", OccurredAt: 1_796_000_000_000_000_000}
	require.Equal(t, uint64(0x483289c74d961948), l.HashEvent(&e))
	e = model.Event{
		DeliveryID: "배달-1", EventID: "e-1", Status: 4, OccurredAt: 1_796_000_000_000_000_001, Sequence: -4, Sequenced: true,
		Dimensions: [model.NumDimensions]string{"O-1", "S-1", "서울", "courier-a"},
	}
	require.Equal(t, uint64(0x0cfcd31eb46ed909), l.HashEvent(&e))
}
