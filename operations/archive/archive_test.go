package archive_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/operations/archive"
	"deliverystat/operations/exit"
)

// Each record is in exactly one object, that of its timestamp's day. A record with an out-of-order timestamp
// belongs to the day of the records before it.
func TestEachRecordIsInOneObject(t *testing.T) {
	l := newLog(t, 3)
	l.produce(0, "02 23:59", "a", "DELIVERED")
	l.produce(0, "03 00:00", "b", "DELIVERED")
	l.produce(0, "02 23:58", "late", "DELIVERED")
	l.produce(1, "03 12:00", "c", "CANCELLED")
	l.produce(1, "05 00:01", "d", "DELIVERED")
	l.produce(1, "06 00:01", "today", "DELIVERED")
	folder := t.TempDir()

	said, err := l.run(folder, "06 12:00")

	require.NoError(t, err)
	require.Equal(t, "nothing is archived yet: starting with 2026-11-02, the first full day of delivery-summaries\n"+
		"dt=2026-11-02/delivery-summaries.parquet: 1 records, 0.0 MB\n"+
		"dt=2026-11-03/delivery-summaries.parquet: 3 records, 0.0 MB\n"+
		"dt=2026-11-04/delivery-summaries.parquet: 0 records, 0.0 MB\n"+
		"dt=2026-11-05/delivery-summaries.parquet: 1 records, 0.0 MB\n", said)
	require.Equal(t, map[string]string{"2026-11-02": "a", "2026-11-03": "b late c", "2026-11-04": "", "2026-11-05": "d"}, archivedIDs(t, folder))

	said, err = l.run(folder, "06 12:00")
	require.NoError(t, err)
	require.Equal(t, "nothing to do: the last complete day is 2026-11-05\n", said)
}

// Rewriting a day gives the same bytes.
func TestADayIsAFunctionOfTheLog(t *testing.T) {
	l := newLog(t, 2)
	for _, day := range []string{"02", "03", "04", "05"} {
		l.produce(0, day+" 10:00", "a"+day, "DELIVERED")
		l.produce(1, day+" 11:00", "b"+day, "DELIVERED")
	}
	one, two := t.TempDir(), t.TempDir()
	_, err := l.run(one, "06 12:00")
	require.NoError(t, err)
	for _, now := range []string{"03 12:00", "05 12:00", "06 12:00"} {
		_, err := l.run(two, now)
		require.NoError(t, err)
	}
	want := files(t, one)
	require.Len(t, want, 4)
	require.Equal(t, want, files(t, two))

	require.NoError(t, os.RemoveAll(filepath.Join(one, "dt=2026-11-03")))
	said, err := l.run(one, "06 12:00")
	require.NoError(t, err)
	require.Equal(t, "dt=2026-11-03/delivery-summaries.parquet: 2 records, 0.0 MB\n", said)
	require.Equal(t, want, files(t, one))
}

// An idle partition has no record that ends a day. A record that arrives later with an earlier timestamp is in
// the next object.
func TestARecordThatIsLateToAQuietPartitionIsNotLost(t *testing.T) {
	l := newLog(t, 2)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	l.produce(1, "02 10:00", "b", "DELIVERED")
	folder := t.TempDir()
	_, err := l.run(folder, "03 00:15")
	require.NoError(t, err)
	l.produce(1, "02 23:59", "late", "DELIVERED")
	l.produce(1, "03 10:00", "c", "DELIVERED")

	_, err = l.run(folder, "04 00:15")

	require.NoError(t, err)
	require.Equal(t, map[string]string{"2026-11-02": "a b", "2026-11-03": "late c"}, archivedIDs(t, folder))
}

// Records reach the log shortly after their timestamp.
func TestADayIsCompleteAfterTheMargin(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	folder := t.TempDir()

	said, err := l.run(folder, "03 00:14")
	require.NoError(t, err)
	require.Equal(t, "nothing to do: the first day is 2026-11-02, which is complete at 2026-11-03 00:15 UTC\n", said)
	_, err = l.run(folder, "03 00:15")
	require.NoError(t, err)
	require.Len(t, files(t, folder), 1)
}

func TestAnEmptyLogHasNoDays(t *testing.T) {
	said, err := newLog(t, 2).run(t.TempDir(), "03 12:00")

	require.NoError(t, err)
	require.Equal(t, "delivery-summaries has no records\n", said)
}

// The first run begins with the first day of which nothing was deleted.
func TestTheFirstRunBeginsWithACompleteDay(t *testing.T) {
	l := newLog(t, 3)
	for _, day := range []string{"02", "03", "04"} {
		l.produce(0, day+" 10:00", "a"+day, "DELIVERED")
		l.produce(0, day+" 11:00", "b"+day, "DELIVERED")
		l.produce(1, day+" 12:00", "c"+day, "DELIVERED")
	}
	l.cut(0, 1)
	folder := t.TempDir()

	said, err := l.run(folder, "05 12:00")

	require.NoError(t, err)
	require.Contains(t, said, "starting with 2026-11-03, the first full day")
	require.Equal(t, map[string]string{"2026-11-03": "a03 b03 c03", "2026-11-04": "a04 b04 c04"}, archivedIDs(t, folder))
}

// A partition may be quiet for longer than its records are kept.
func TestAnIdlePartitionDelaysNoDay(t *testing.T) {
	l := newLog(t, 2)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	l.produce(1, "02 10:00", "b", "DELIVERED")
	folder := t.TempDir()
	_, err := l.run(folder, "03 12:00")
	require.NoError(t, err)
	l.produce(0, "12 10:00", "c", "DELIVERED")
	l.cut(0, 1)
	l.cut(1, 1)

	_, err = l.run(folder, "12 12:00")
	require.NoError(t, err)
	l.produce(1, "13 10:00", "d", "DELIVERED")
	_, err = l.run(folder, "14 12:00")
	require.NoError(t, err)
	ids := archivedIDs(t, folder)
	require.Len(t, ids, 12)
	require.Equal(t, "c", ids["2026-11-12"])
	require.Equal(t, "d", ids["2026-11-13"])

	// A new archive cannot know the timestamp of the last deleted record.
	said, err := l.run(t.TempDir(), "14 12:00")
	require.NoError(t, err)
	require.Contains(t, said, "nothing to do: the first day is 2026-11-14")
}

// A day that retention has truncated is reported by each run, and never written in part. Later days are
// written.
func TestATruncatedDayIsReported(t *testing.T) {
	l := newLog(t, 1)
	for _, day := range []string{"02", "03", "04", "05", "06"} {
		l.produce(0, day+" 10:00", "a"+day, "DELIVERED")
		l.produce(0, day+" 11:00", "b"+day, "DELIVERED")
	}
	folder := t.TempDir()
	_, err := l.run(folder, "03 12:00")
	require.NoError(t, err)
	l.cut(0, 5) // a04 is gone, and all of the 3rd

	const truncatedError = "delivery-summaries no longer has all records of 2026-11-03 to 2026-11-04, which are not archived: to continue without them, pass --since=2026-11-05"
	_, err = l.run(folder, "07 12:00")
	require.EqualError(t, err, truncatedError)
	require.Equal(t, map[string]string{"2026-11-02": "a02 b02", "2026-11-05": "a05 b05", "2026-11-06": "a06 b06"}, archivedIDs(t, folder))
	_, err = l.run(folder, "07 12:00")
	require.EqualError(t, err, truncatedError, "until somebody has taken note of it")

	since := func(a *archive.Archive) {
		day, err := archive.ParseDay("2026-11-05")
		require.NoError(t, err)
		a.Since = &day
	}
	said, err := l.run(folder, "07 12:00", since)
	require.NoError(t, err)
	require.Equal(t, "nothing to do: the last complete day is 2026-11-06\n", said)
}

// A record that is not a summary is kept, and hides no summary of its key: it has no outcome.
func TestOtherRecordsAreStoredUnparsed(t *testing.T) {
	l := newLog(t, 1)
	unparsed := []string{"", "no JSON", `[]`, `{"delivery_id":7,"outcome":"DELIVERED"}`, `{"delivery_id":"a"}`, `{"delivery_id":"a","outcome":"DELIVERED","opened_at":"noon"}`, "\xff"}
	for _, value := range unparsed {
		l.append(0, "02 10:00", "key", value)
	}
	l.append(0, "02 10:00", "b", `{"delivery_id":"b","outcome":"DELIVERED","new":{"member":[1]},"duration_seconds":0}`)
	folder := t.TempDir()

	said, err := l.run(folder, "03 12:00")

	require.NoError(t, err)
	require.Contains(t, said, "8 records, 7 of them not summaries and stored unparsed")
	rows, err := parquet.ReadFile[archive.Row](filepath.Join(folder, "dt=2026-11-02", "delivery-summaries.parquet"))
	require.NoError(t, err)
	for i, value := range unparsed {
		require.Equal(t, archive.Row{DeliveryID: "key", Unreadable: []byte(value), Timeline: []archive.Stay{}, ToldAt: at(t, "02 10:00").UnixMicro(), Offset: int64(i)}, rows[i])
	}
	zero := 0.0
	require.Equal(t, archive.Row{DeliveryID: "b", Outcome: "DELIVERED", Duration: &zero, Timeline: []archive.Stay{}, ToldAt: at(t, "02 10:00").UnixMicro(), Offset: 7, Partial: new(false)}, rows[7])
}

// Two deployments that share a folder would mistake each other's days for their own.
func TestAFolderOfAnotherTopicIsRejected(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	folder := t.TempDir()
	_, err := l.run(folder, "03 12:00")
	require.NoError(t, err)
	rebuilt := newLog(t, 1)
	rebuilt.create("new."+topic, 2)
	rebuilt.topic = "new." + topic
	rebuilt.produce(0, "04 10:00", "a", "RETURNED")
	rebuilt.produce(1, "05 10:00", "b", "DELIVERED")

	_, err = newLog(t, 1).run(folder, "04 12:00")
	require.ErrorContains(t, err, "was written from a different topic named delivery-summaries, in another cluster or since deleted")
	_, err = rebuilt.run(folder, "06 12:00")
	require.ErrorContains(t, err, "was written from the topic delivery-summaries, not from new.delivery-summaries")
	require.Equal(t, exit.Usage, exit.Code(err))
	require.Len(t, files(t, folder), 1)

	// The first object of a recreated topic has all of its records.
	accept := func(a *archive.Archive) { a.AcceptOtherTopic = true }
	_, err = rebuilt.run(folder, "06 12:00", accept)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"2026-11-02": "a", "2026-11-03": "", "2026-11-04": "a", "2026-11-05": "b"}, archivedIDs(t, folder))
	_, err = rebuilt.run(folder, "06 12:00")
	require.NoError(t, err, "it is asked for once")
}

// Objects that are not contiguous are reported: one was copied from another run.
func TestDiscontiguousDaysAreReported(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	one, two := t.TempDir(), t.TempDir()
	_, err := l.run(one, "03 12:00")
	require.NoError(t, err)
	l.produce(0, "02 23:59", "late", "DELIVERED")
	l.produce(0, "03 10:00", "b", "DELIVERED")
	for _, folder := range []string{one, two} {
		_, err = l.run(folder, "04 12:00")
		require.NoError(t, err)
	}
	require.Equal(t, "late b", archivedIDs(t, one)["2026-11-03"])
	require.Equal(t, "b", archivedIDs(t, two)["2026-11-03"], "who had not written the 2nd before puts it there")
	third := filepath.Join(one, "dt=2026-11-03")
	require.NoError(t, os.RemoveAll(third))
	require.NoError(t, os.CopyFS(third, os.DirFS(filepath.Join(two, "dt=2026-11-03"))))

	_, err = l.run(one, "04 12:00")
	require.EqualError(t, err, filepath.Join(third, "delivery-summaries.parquet")+
		" does not start where the previous day ends: partition 0 ends at offset 1 and continues at 2; remove it and run again")
	require.NoError(t, os.RemoveAll(third))
	_, err = l.run(one, "04 12:00")
	require.NoError(t, err)
	require.Equal(t, "late b", archivedIDs(t, one)["2026-11-03"])
}

// breaking is a store that fails one of its calls, either before it has any effect or after it has succeeded.
type breaking struct {
	archive.Store
	calls, at int
	done      bool
}

var errBroken = errors.New("broken")

func (b *breaking) broken(done bool) error {
	if done == b.done {
		b.calls++
		if b.calls == b.at {
			return errBroken
		}
	}
	return nil
}

func (b *breaking) Create(d archive.Day) (archive.Draft, error) {
	if err := b.broken(false); err != nil {
		return nil, err
	}
	draft, err := b.Store.Create(d)
	if err := b.broken(true); err != nil {
		draft.Discard() // as the next run does, a day later
		return nil, err
	}
	return &breakingDraft{draft, b}, err
}

type breakingDraft struct {
	archive.Draft
	b *breaking
}

func (d *breakingDraft) Write(p []byte) (int, error) {
	if err := d.b.broken(false); err != nil {
		return 0, err
	}
	n, err := d.Draft.Write(p)
	return n, errors.Join(err, d.b.broken(true))
}

func (d *breakingDraft) Publish(ctx context.Context) (int64, error) {
	if err := d.b.broken(false); err != nil {
		return 0, err
	}
	n, err := d.Draft.Publish(ctx)
	return n, errors.Join(err, d.b.broken(true))
}

// Wherever a run is interrupted, the next one gives the result of an uninterrupted run.
func TestAnInterruptedRunLeavesNoPartialObject(t *testing.T) {
	l := newLog(t, 1)
	for _, day := range []string{"02", "03"} {
		l.produce(0, day+" 10:00", "a"+day, "DELIVERED")
	}
	undisturbed := t.TempDir()
	_, err := l.run(undisturbed, "04 12:00")
	require.NoError(t, err)
	want := files(t, undisturbed)
	for _, done := range []bool{false, true} {
		for at, firstComplete := 1, false; !firstComplete; at++ {
			folder := t.TempDir()
			_, err := l.run(folder, "04 12:00", func(a *archive.Archive) { a.Store = &breaking{Store: a.Store, at: at, done: done} })
			firstComplete = err == nil
			if !firstComplete {
				require.ErrorIs(t, err, errBroken)
				for day, content := range files(t, folder) {
					require.Equal(t, want[day], content)
				}
			}
			_, err = l.run(folder, "04 12:00")
			require.NoError(t, err)
			require.Equal(t, want, files(t, folder), "after call %d", at)
			require.False(t, firstComplete && at < 7, "each step was tried: %d", at)
		}
	}
}

// A new field of summaries fails this test until it has a column.
func TestEachMemberOfASummaryHasAColumn(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "..", "codecs", "delivery-summary.schema.json"))
	require.NoError(t, err)
	var schema struct {
		Properties map[string]struct {
			Items struct{ Properties map[string]any }
		}
	}
	require.NoError(t, json.Unmarshal(text, &schema))
	columns := map[string]bool{}
	for _, path := range parquet.SchemaOf(archive.ArrivedRow{}).Columns() {
		columns[path[0]] = true
		for _, inner := range path[1:] {
			columns[path[0]+"."+inner] = true
		}
	}
	require.Greater(t, len(schema.Properties), 10)
	for name, member := range schema.Properties {
		require.True(t, columns[name], name)
		for inner := range member.Items.Properties {
			require.True(t, columns[name+"."+inner], "%s.%s", name, inner)
		}
	}
}

// A run that was killed leaves a draft, which others may still be writing for a while.
func TestDraftsOfKilledRunsAreRemovedADayLater(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	folder := t.TempDir()
	old, young := filepath.Join(folder, ".deliverystat-2026-11-02-1-1.tmp"), filepath.Join(folder, ".deliverystat-2026-11-02-1-2.tmp")
	for _, path := range []string{old, young} {
		require.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	long := time.Now().Add(-25 * time.Hour)
	require.NoError(t, os.Chtimes(old, long, long))

	_, err := l.run(folder, "03 12:00")

	require.NoError(t, err)
	require.NoFileExists(t, old)
	require.FileExists(t, young)
}
