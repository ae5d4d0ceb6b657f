package audit_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/table"
)

// noon is the time at which the tests' deliveries begin.
var noon = time.Date(2026, time.November, 30, 12, 0, 0, 0, time.UTC)

func settings() *counting.Settings {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	return s
}

// row is the bytes of a delivery that has had one event.
func row(t *testing.T, status, region string, after time.Duration) []byte {
	t.Helper()
	l := model.BuiltinLifecycle()
	s, ok := l.Lookup(status)
	require.True(t, ok)
	at := noon.Add(after).UnixNano()
	r := &model.Row{
		Latest:   model.OrderKey{OccurredAt: at, Status: s},
		Timeline: []model.StatusTimes{{Status: s, First: at, Last: at}},
	}
	r.Dimensions[model.Region].Value = region
	return stored.AppendRow(l, nil, r)
}

// checkpointRow is the bytes of a checkpoint row. The log spans days, so that rows can
// be evicted.
func checkpointRow(position int64, streamTime time.Duration) []byte {
	return stored.AppendCheckpointRow(nil, &model.CheckpointRow{
		Next: position, Position: position, StreamTime: noon.Add(streamTime).UnixNano(), Watermark: model.None,
		FirstRecord: noon.UnixNano(), LastRecord: noon.Add(streamTime).UnixNano(), Settings: settings().Values(),
	})
}

// written is one row of a log.
type written struct {
	key   string
	value []byte
}

func tableAt(t *testing.T, target int64, log []written) *table.Snapshot {
	t.Helper()
	f := table.NewSnapshot(target)
	for _, w := range log {
		require.NoError(t, f.Apply(w.key, w.value))
	}
	return f
}

func recount(t *testing.T, f *table.Snapshot) audit.Counts {
	t.Helper()
	counts, err := audit.RecountRows(f, settings())
	require.NoError(t, err)
	return counts
}

func TestARecountIsOfTheTargetPosition(t *testing.T) {
	log := []written{
		{"D-1", row(t, "CREATED", "seoul", 0)},
		{model.CheckpointRowKey, checkpointRow(1, 0)},
		{"D-1", row(t, "DELIVERED", "seoul", time.Minute)},
		{"D-2", row(t, "CREATED", "", time.Minute)},
		{model.CheckpointRowKey, checkpointRow(3, time.Minute)},
		{"D-2", row(t, "ASSIGNED", "busan", time.Hour)},
		{model.CheckpointRowKey, checkpointRow(4, time.Hour)},
		{"D-3", row(t, "CREATED", "", time.Hour)}, // no checkpoint row after it yet
	}
	for target, want := range map[int64]audit.Counts{
		1: {
			"":             {"CREATED": {Live: 1}},
			"region=seoul": {"CREATED": {Live: 1}},
		},
		3: {
			"":             {"CREATED": {Live: 1}, "DELIVERED": {Closed: 1}},
			"region=":      {"CREATED": {Live: 1}},
			"region=seoul": {"DELIVERED": {Closed: 1}},
		},
		4: {
			"":             {"ASSIGNED": {Live: 1}, "DELIVERED": {Closed: 1}},
			"region=busan": {"ASSIGNED": {Live: 1}},
			"region=seoul": {"DELIVERED": {Closed: 1}},
		},
	} {
		t.Run(strconv.FormatInt(target, 10), func(t *testing.T) {
			f := tableAt(t, target, log)

			require.True(t, f.Reached())
			require.False(t, f.Missed())
			require.Equal(t, want, recount(t, f))
		})
	}
}

func TestAPositionThatIsNotInTheLogIsMissed(t *testing.T) {
	log := []written{{model.CheckpointRowKey, checkpointRow(1, 0)}, {model.CheckpointRowKey, checkpointRow(3, 0)}}

	missed, ahead := tableAt(t, 2, log), tableAt(t, 9, log)

	require.True(t, missed.Missed())
	require.False(t, missed.Reached())
	require.False(t, ahead.Missed())
	require.False(t, ahead.Reached())
	require.EqualValues(t, 3, ahead.Checkpoint.Position)
}

// The owner evicted a delivery and wrote its tombstone an epoch later, at the same position.
// Both epochs give the same counts. Later rows of that position are read too, so that a row
// from another program is found.
func TestRowsOfTheSamePositionFollowLater(t *testing.T) {
	log := []written{
		{"D-1", row(t, "DELIVERED", "", 0)},
		{"D-2", row(t, "CREATED", "", 25*time.Hour)},
		{model.CheckpointRowKey, checkpointRow(2, 25*time.Hour)},
	}
	want := audit.Counts{"": {"CREATED": {Live: 1}}, "region=": {"CREATED": {Live: 1}}}
	require.Equal(t, want, recount(t, tableAt(t, 2, log)))

	log = append(log, written{"D-1", nil}, written{model.CheckpointRowKey, checkpointRow(2, 25*time.Hour)})
	require.Equal(t, want, recount(t, tableAt(t, 2, log)))

	log = append(log, written{"D-X", row(t, "CREATED", "", 0)}, written{model.CheckpointRowKey, checkpointRow(2, 25*time.Hour)})
	require.Equal(t, int64(2), recount(t, tableAt(t, 2, log)).Deliveries().Live)
}

// What is abandoned counts as that, though its row says something else.
func TestStreamTimeDecidesWhatARowCountsAs(t *testing.T) {
	f := tableAt(t, 1, []written{{"D-1", row(t, "ASSIGNED", "", 0)}, {model.CheckpointRowKey, checkpointRow(1, 169*time.Hour)}})

	require.Equal(t, map[string]audit.Count{"ABANDONED": {Closed: 1}}, recount(t, f)[""])
}

func TestDifferences(t *testing.T) {
	got := audit.Counts{
		"":             {"CREATED": {Live: 3}, "DELIVERED": {Closed: 5}, "FAILED": {}},
		"region=busan": {"CREATED": {Live: 3}},
	}
	want := audit.Counts{
		"":             {"CREATED": {Live: 3}, "DELIVERED": {Closed: 6}, "ASSIGNED": {Live: 0}},
		"region=seoul": {"CREATED": {Live: 3}},
	}

	require.Equal(t, []audit.Difference{
		{Scope: "", Status: "DELIVERED", Got: audit.Count{Closed: 5}, Want: audit.Count{Closed: 6}},
		{Scope: "region=busan", Status: "CREATED", Got: audit.Count{Live: 3}},
		{Scope: "region=seoul", Status: "CREATED", Want: audit.Count{Live: 3}},
	}, audit.Compare(got, want))
	require.Empty(t, audit.Compare(got, got))
}

func TestCountsTableAtACheckpointRow(t *testing.T) {
	created := func(n int64) []byte {
		return stored.AppendCounts(nil, []model.StatusCount{{Status: "CREATED", Live: n}})
	}
	at := stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{Next: 2, Partitions: []model.PartitionCounts{
		{Partition: 0, Position: 7, Full: true}, {Partition: 1, Position: 4},
	}})
	f := audit.NewCountsTable()
	for _, w := range []written{
		{codecs.ContributionKey(0, ""), created(2)},
		{codecs.ContributionKey(1, ""), created(3)},
		{codecs.TotalKey(""), created(6)},
		{codecs.TotalKey("region=seoul"), created(1)},
		{model.CheckpointRowKey, at},
		{codecs.TotalKey("region=seoul"), nil},
		{model.CheckpointRowKey, at},
		{codecs.TotalKey(""), created(99)}, // no checkpoint row after it yet
	} {
		require.NoError(t, f.Apply(w.key, w.value))
	}

	published, err := f.Counts()

	require.NoError(t, err)
	require.Equal(t, audit.Counts{"": {"CREATED": {Live: 6}}}, published.Totals)
	require.Equal(t, map[int32]audit.Counts{0: {"": {"CREATED": {Live: 2}}}, 1: {"": {"CREATED": {Live: 3}}}}, published.Parts)
	require.EqualValues(t, 7, published.Partitions[0].Position)
	require.EqualError(t, f.Complete(), "the counts table does not have all counts of partition 1 yet")
	require.Equal(t, []audit.Difference{{Status: "CREATED", Got: audit.Count{Live: 6}, Want: audit.Count{Live: 5}}}, published.CheckTotals())
}

func TestSettingsAreReadBackAsTheyWereWritten(t *testing.T) {
	builtin, _ := input.BuiltinProfile(input.BuiltinProfileName)
	profiles := table.Profiles{builtin}
	s := settings()
	s.OrderBy, s.Lateness, s.AbandonAfter, s.TerminalSkew = counting.BySequence, 36*time.Hour, 0, 1500*time.Millisecond
	s.Dimensions = []model.Dimension{model.Service, model.Region}
	s.Mapping, s.KeyPartitioner, s.EventsTopic, s.EventsFormat = "0123456789abcdef", "crc32", "orders", "native"

	got, err := profiles.ParseSettings(s.Values())

	require.NoError(t, err)
	require.Equal(t, s.Values(), got.Values())
	_, err = profiles.ParseSettings(countingtest.FormerValues(s.Values(), 1))
	require.ErrorIs(t, err, counting.ErrNotMigrated)

	other := s.Values()
	for i := range other {
		if other[i].Name == "lifecycle" {
			other[i].Value = "of another profile"
		}
	}
	_, err = profiles.ParseSettings(other)
	require.ErrorIs(t, err, table.ErrProfile)
	_, err = profiles.ParseSettings(append(s.Values(), model.Setting{Name: "max-future", Value: "soon"}))
	require.ErrorContains(t, err, "reading setting max-future of the table")
}

// The input is read by the profile that the table was written with, in whatever place that is.
func TestTheDecoderIsThatOfTheTable(t *testing.T) {
	var profiles table.Profiles
	for _, name := range input.ReleasedProfiles() {
		p, _ := input.BuiltinProfile(name)
		profiles = append(profiles, p)
	}
	for _, p := range profiles {
		want, err := p.NewDecoder(input.FormatCloudEvents)
		require.NoError(t, err)
		s := settings()
		s.Lifecycle = p.Lifecycle()
		s.SetDecoder(want)
		s, err = profiles.ParseSettings(s.Values())
		require.NoError(t, err)
		got, err := profiles.NewDecoder(s)
		require.NoError(t, err)
		require.Equal(t, want.Mapping(), got.Mapping(), p.Name())
		require.Equal(t, input.FormatCloudEvents, got.Format())
		if s.Mapping != "" {
			_, err = profiles[:1].NewDecoder(s)
			require.ErrorIs(t, err, table.ErrProfile)
		}
	}
}

func TestUnreadableRowsAreErrors(t *testing.T) {
	require.Error(t, table.NewSnapshot(1).Apply(model.CheckpointRowKey, []byte("?")))
	require.Error(t, audit.NewCountsTable().Apply(model.CheckpointRowKey, []byte("?")))
	f := tableAt(t, 1, []written{{"D-1", []byte(strings.Repeat("\xff", 20))}, {model.CheckpointRowKey, checkpointRow(1, 0)}})
	_, err := audit.RecountRows(f, settings())
	require.ErrorContains(t, err, `reading the row of delivery "D-1"`)
}

func Example() {
	// The rows of a partition say one thing, the counts another.
	rows := audit.Counts{"": {"CREATED": {Live: 2}}}
	counted := audit.Counts{"": {"CREATED": {Live: 1}, "ASSIGNED": {Live: 1}}}
	for _, d := range audit.Compare(counted, rows) {
		fmt.Println(d.Status, d.Got.Live, "counted,", d.Want.Live, "found")
	}
	// Output:
	// ASSIGNED 1 counted, 0 found
	// CREATED 1 counted, 2 found
}
