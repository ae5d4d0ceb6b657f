package status_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/counting/countingtest"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// notesOfUpgrade returns the notes of a command that name an upgrade.
func (d *deployment) notesOfUpgrade(command ...string) (notes []string) {
	d.t.Helper()
	got := d.invoke(append(command, "--output=json")...)
	require.Zero(d.t, got.Code, got.Stdout+got.Stderr)
	for _, note := range gjson.Get(got.Stdout, "notes").Array() {
		if strings.Contains(note.Str, "upgrade") {
			notes = append(notes, note.Str)
		}
	}
	return notes
}

func TestCommandsAskForRereadAfterAnUpgradeUntilItHasRun(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const askForReread = "an upgrade or a change of successful or returns has changed the rules, " +
		"and earlier events are still counted with the earlier rules: run deliverystat reread before Kafka deletes them"
	status, counts, sinceYesterday := []string{"status"}, []string{"counts"}, []string{"report", "--since=1d"}
	d, stop := install(t, twoLive())
	restart := func() {
		stop()
		stop = d.serve()
		d.awaitLive(2)
	}
	d.awaitLive(2)
	restart()
	require.Empty(t, d.notesOfUpgrade(sinceYesterday...), "a new table has all rules")

	stop()
	clitest.EditCheckpointRows(t, d.broker, func(row *model.CheckpointRow) error {
		return countingtest.DropSettings(row, "overruled-after-outcome")
	})
	began := time.Now().Truncate(time.Second)
	stop = d.serve()
	d.awaitReport(func(r report) bool { return slices.Contains(r.Notes, askForReread) })
	restart()
	dryRun := d.invoke("reread", "--dry-run")
	require.Zero(t, dryRun.Code)
	require.Contains(t, dryRun.Stdout, "deliverystat reread", "the real run is next, although it corrects nothing")
	require.Zero(t, d.invoke("reread", "--since=1m").Code)
	for _, command := range [][]string{status, counts, sinceYesterday} {
		require.Contains(t, d.notesOfUpgrade(command...), askForReread, command)
	}

	reread := d.invoke("reread")
	require.Zero(t, reread.Code, reread.Stderr)
	require.Empty(t, d.notesOfUpgrade(status...))
	restart()
	require.Empty(t, d.notesOfUpgrade(counts...))

	notes := d.notesOfUpgrade(sinceYesterday...)
	require.Len(t, notes, 1, "reread cannot correct what Kafka has deleted")
	named, _, _ := strings.Cut(strings.TrimPrefix(notes[0], "the period begins before "), ",")
	upgraded, err := time.Parse(time.RFC3339, named)
	require.NoError(t, err)
	require.WithinRange(t, upgraded, began, time.Now())
	require.Empty(t, d.notesOfUpgrade("report", "--since="+upgraded.Format(time.RFC3339)))
}
