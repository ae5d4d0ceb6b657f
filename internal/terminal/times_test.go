package terminal_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/terminal"
)

func TestAReportHasItsTimesInOneZone(t *testing.T) {
	const kept = `key "at 2026-07-01T10:00:00Z", ID 7/2026-07-01T10:00:00Z, --since=2026-07-01T10:00:00Z`
	for zone, want := range map[*time.Location]string{
		time.UTC:                      "since 2026-07-01T10:00:00Z, [2026-07-01T20:30:00.25Z].\nat  2026-07-01T10:00:00Z\n",
		time.FixedZone("KST", 9*3600): "since 2026-07-01 19:00:00 KST, [2026-07-02 05:30:00.25 KST].\nat  2026-07-01 19:00:00 KST\n",
	} {
		var text strings.Builder
		out := terminal.NewPrinter(&text)
		out.Zone = zone

		out.Line("since 2026-07-01T12:00:00+02:00, [2026-07-01T20:30:00.25Z].")
		out.Table([][]string{{"at", "2026-07-01T10:00:00Z"}})
		out.Line("%s", kept)
		out.Run("explain 2026-07-01T10:00:00Z")
		out.JSON("2026-07-01T10:00:00Z")

		require.Equal(t, want+kept+"\n    run: explain 2026-07-01T10:00:00Z\n\"2026-07-01T10:00:00Z\"\n", text.String())
	}
}
