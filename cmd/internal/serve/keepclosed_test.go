package serve_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

const keptDay = 24 * time.Hour

// serveTwoWeeks serves deliveries that have closed 20 days, 5 days and an hour ago, and an ID that was used twice.
// All closings are late.
func serveTwoWeeks(t *testing.T, flags ...string) *clitest.Served {
	t.Helper()
	s := clitest.ServeFor(t, "1", flags...)
	deliver := func(id string, ago time.Duration) {
		created := clitest.OldEvent(id, "CREATED", ago+30*time.Minute)
		created.Value = strings.Replace(created.Value, "{", fmt.Sprintf(`{"promised_by":%d,`, time.Now().Add(-ago-10*time.Minute).UnixMilli()), 1)
		clitest.Send(t, s.Address, created, clitest.OldEvent(id, "DELIVERED", ago))
	}
	deliver("evicted", 20*keptDay)
	deliver("reused", 6*keptDay)
	deliver("kept", 5*keptDay)
	deliver("recent", time.Hour)
	clitest.Send(t, s.Address, clitest.Event("reused", "CREATED", time.Minute))
	s.Await(t, `"live":1,`)
	return s
}

func TestKeepClosed(t *testing.T) { //nolint:tparallel // the last subtest changes the deliveries that the others read
	testtier.Slow(t)
	t.Parallel()
	s, usual := serveTwoWeeks(t, "--keep-closed=14d"), serveTwoWeeks(t)
	get := func(s *clitest.Served, path string) gjson.Result {
		_, counts := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")
		_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/"+path+"&wait=30s&min_position="+gjson.Get(counts, "as_of.position").Str)
		return gjson.Parse(body)
	}
	daysAgo := func(n int) string { return time.Now().UTC().AddDate(0, 0, -n).Format(time.RFC3339) }

	t.Run("the counts, the promises and their list are as without it", func(t *testing.T) {
		const members = "[counts,closed,promises,closed_window_seconds]"
		counts := get(s, "counts?promises=true")
		require.Equal(t, "[1,1]", counts.Get("[closed.DELIVERED,promises.late]").Raw)
		require.JSONEq(t, get(usual, "counts?promises=true").Get(members).Raw, counts.Get(members).Raw)
		require.Equal(t, `["recent"]`, get(s, "deliveries?late=true").Get("deliveries.#.delivery_id").Raw)
	})
	t.Run("the gauges are as without it", func(t *testing.T) {
		gauges := func(s *clitest.Served) (lines []string) {
			_, body := clitest.Get(t, "http://"+s.Admin+"/metrics")
			for line := range strings.Lines(body) {
				if name, _, _ := strings.Cut(line, "{"); strings.HasPrefix(name, "deliverystat_") && strings.HasSuffix(name, "deliveries") {
					lines = append(lines, line)
				}
			}
			return lines
		}
		require.Contains(t, gauges(s), "deliverystat_closed_deliveries{status=\"DELIVERED\"} 1\n")
		require.Equal(t, gauges(usual), gauges(s))
	})
	t.Run("lookups and lists reach back, and say how far", func(t *testing.T) {
		require.Equal(t, "DELIVERED", get(s, "deliveries/kept?").Get("status").Str)
		require.EqualValues(t, http.StatusNotFound, get(usual, "deliveries/kept?").Get("status").Int())
		keptSince := get(s, "deliveries/evicted?").Get("kept_since")
		require.WithinDuration(t, time.Now().Add(-14*keptDay), keptSince.Time(), 20*time.Minute)
		require.Equal(t, `[0,`+keptSince.Raw+`]`, get(s, "deliveries?closed=true&search=evic").Get("[total,kept_since]").Raw)
		for _, list := range []string{"closed=true", "closed=true&closed_since=" + keptSince.Str, "late=true&closed_since=" + daysAgo(13)} {
			require.Equal(t, `["recent","kept"]`, get(s, "deliveries?"+list).Get("deliveries.#.delivery_id").Raw, list)
		}
		require.Equal(t, "closed_since", get(s, "deliveries?closed=true&closed_since="+daysAgo(15)).Get("errors.0.parameter").Str)
	})
	t.Run("the flow reaches back, with both deliveries of an ID", func(t *testing.T) {
		const members = `[statuses.#(status=="CREATED").entered,statuses.#(status=="DELIVERED").entered,partial_deliveries,warnings]`
		require.Equal(t, "[4,3,0]", get(s, "flow?from="+daysAgo(13)).Get(members).Raw)
		require.Equal(t, "from", get(s, "flow?from="+daysAgo(15)).Get("errors.0.parameter").Str)
	})
	t.Run("the commands take it from the table", func(t *testing.T) {
		s.RequireVerified(t)
		require.Contains(t, clitest.Invoke(t, "explain", s.Broker, "evicted", "--output=json").Stdout, "is more than keep-closed 336h0m0s past that")
		reread := clitest.Invoke(t, "reread", s.Broker)
		require.Contains(t, reread.Stdout, "This run has corrected 0 deliveries.\n", reread.Stderr)

		export := clitest.ExportHeader + clitest.ExportRow("reused", "CREATED", time.Minute) + clitest.ExportRow("recent", "DELIVERED", time.Hour) +
			clitest.ExportRow("kept", "CANCELLED", 4*keptDay+12*time.Hour)
		repaired := s.Reconcile(t, export, "--as-of=now", "--apply")
		require.Zero(t, repaired.Code, repaired.Stdout+repaired.Stderr)
		clitest.Eventually(t, "the kept delivery is corrected", func() (string, bool) {
			status := s.DeliveryField(t, "kept", "status")
			return status, status == "CANCELLED"
		})
		s.RequireVerified(t)
	})
}

func TestANoteStaysAsLongAsItsDeliveryIsKept(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "1", "--keep-closed=14d")
	addNote := func(id string) {
		clitest.Eventually(t, id+" has a row", func() (string, bool) {
			code, body := s.AsCloser(t, http.MethodGet, "deliveries/"+id, "")
			return body, code == http.StatusOK
		})
		code, body := s.AsCloser(t, http.MethodPut, "deliveries/"+id+"/notes/n1", `{"note":"complaint"}`)
		require.Equal(t, http.StatusOK, code, body)
	}
	clitest.Send(t, s.Address, clitest.OldEvent("kept", "DELIVERED", 5*keptDay))
	addNote("kept")

	clitest.Send(t, s.Address, clitest.Event("today", "CREATED", time.Minute))
	addNote("today") // each change deletes the notes of evicted deliveries

	_, body := s.AsCloser(t, http.MethodGet, "deliveries/kept", "")
	require.Equal(t, `["complaint"]`, gjson.Get(body, "note_log.#.note").Raw, body)
}
