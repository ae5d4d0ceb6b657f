package corrections_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/operations/repair/corrections"
)

// readUnder reads a file as reconcile or import does. mapping is the profile's section event.
func readUnder(t *testing.T, mapping, text string, imports bool) *corrections.File {
	t.Helper()
	profile, err := input.ParseProfile([]byte("name: p\nevent: {" + mapping + "}"))
	require.NoError(t, err)
	format := corrections.Format{Profile: profile, Import: imports}
	file, err := corrections.ReadFile(t.Context(), samples.NewReader(strings.NewReader(text)), format, counting.DefaultSettings(), nil, nil)
	require.NoError(t, err)
	require.Empty(t, file.Invalid.String())
	return file
}

func timesOf(row *corrections.Row) []string {
	e := row.Event()
	return []string{corrections.Instant(e.PromisedBy), corrections.Instant(e.StartsAt), corrections.Instant(row.ClosedAt)}
}

func TestTheOffsetOfARowIsTheZoneOfItsOtherTimes(t *testing.T) {
	const rows = ",promised_by,starts_at,closed_at,removed\n" +
		"east,DELIVERED,2025-11-30 10:05:00+09,2025-11-30,2025-11-30 08:00,2025-11-30 10:00,\n" +
		"west,DELIVERED,2025-11-30 10:05:00-08,2025-11-30,2025-11-30 08:00,2025-11-30 10:00,2025-11-30 10:05\n"
	for name, c := range map[string]struct{ paths, header string }{
		"no paths":                      {"", "delivery_id,status,updated_at"},
		"native names":                  {"delivery_id: s.id, status: s.state, occurred_at: s.at, promised_by: s.due, ", "delivery_id,status,updated_at"},
		"the profile's names":           {"delivery_id: id, status: state, occurred_at: at, promised_by: promised_by, starts_at: starts_at, ", "id,state,at"},
		"native names of further times": {"delivery_id: s.id, status: s.state, occurred_at: s.at, promised_by: s.due, ", "s.id,s.state,s.at"},
		"a second path of the time":     {"delivery_id: id, status: state, occurred_at: [at, sent], ", "id,state,sent"},
	} {
		for _, imports := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", import ", imports), func(t *testing.T) {
				file := readUnder(t, c.paths+"zone: $event", c.header+rows, imports)

				require.Len(t, file.Rows, 2)
				require.Equal(t, []string{"2025-11-30T14:59:59.999Z", "2025-11-29T23:00:00Z", "2025-11-30T01:00:00Z"}, timesOf(&file.Rows[0]))
				require.Equal(t, []string{"2025-12-01T07:59:59.999Z", "2025-11-30T16:00:00Z", "2025-11-30T18:00:00Z"}, timesOf(&file.Rows[1]))
				require.True(t, file.Rows[1].Removed)
			})
		}
	}
}

func TestAPromisedDayIsNotReadInUTCIfItsRowHasNoOffset(t *testing.T) {
	file := readUnder(t, "delivery_id: id, status: state, occurred_at: at, zone: $event", "id,state,at,promised_by\nD,CREATED,1764464700,2025-11-30\n", true)

	require.Zero(t, file.Rows[0].Event().PromisedBy)
	require.Contains(t, strings.Join(file.Notes, "\n"), `promised_by "2025-11-30" has no time zone`)
}

func TestNumericTimesOfAFileAreLocalIfThoseOfEventsAre(t *testing.T) {
	const row = `{"delivery_id":"D","status":"DELIVERED","updated_at":1764497100,"promised_by":1764504000,"starts_at":1764489600,"closed_at":1764496800}`

	file := readUnder(t, "delivery_id: id, status: state, occurred_at: at, zone: Asia/Seoul, unix_times: local", row, false)

	require.Equal(t, "2025-11-30T01:05:00Z", corrections.Instant(file.Rows[0].OccurredAt))
	require.Equal(t, []string{"2025-11-30T03:00:00Z", "2025-11-29T23:00:00Z", "2025-11-30T01:00:00Z"}, timesOf(&file.Rows[0]))
}
