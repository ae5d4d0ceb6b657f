package correct_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestRemoveByCommand(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	events := []clitest.Record{clitest.OldEvent("evicted", "DELIVERED", 3*clitest.Day), clitest.Event("live", "CREATED", time.Hour), clitest.Event("done", "DELIVERED", time.Hour), clitest.Event("kept", "CREATED", time.Minute)}
	clitest.Send(t, s.Address, events...)
	remove := []string{"remove", s.Broker, "--reason=test orders", "--by=night desk"}

	require.Equal(t, clitest.Outcome{Stdout: "live: would be removed; it is CREATED\n"}, clitest.Invoke(t, append(remove, "live", "--dry-run")...))
	require.Equal(t, clitest.Outcome{Stdout: "live: removed\ndone: removed\nevicted: removed\n"}, clitest.InvokeWithInput(t, "live\ndone\nevicted\n", remove...))

	s.AwaitCounts(t, map[string]int{"CREATED": 1})
	got := clitest.Invoke(t, append(remove, "live", "nobody")...)
	require.Equal(t, 1, got.Code)
	require.Equal(t, "live: already removed\nnobody: not found; it was never seen, or ended so long ago that the table has forgotten it\n", got.Stdout)
	require.Equal(t, "live: not changed; it was removed\n", clitest.Invoke(t, "close", "live", "--status=FAILED", "--reason=lost", s.Broker).Stdout)
	require.Contains(t, clitest.Invoke(t, "explain", "done", s.Broker).Stdout, "done is in no count, because it was removed by night desk (test orders).\n")
	code, _ := clitest.Get(t, "http://"+s.HTTP+"/v1/deliveries/done")
	require.Equal(t, http.StatusNotFound, code)

	clitest.Send(t, s.Address, append(events, clitest.Event("next", "ASSIGNED", time.Second))...)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1})
	s.RequireVerified(t)

	clitest.Send(t, s.Address, clitest.Event("live", "PICKED_UP", 0))
	got = s.Reconcile(t, clitest.ExportHeader+clitest.ExportRow("done", "DELIVERED", time.Hour), "--apply", "--partial", "--as-of=now", "--output=json")
	require.Equal(t, map[string]string{"done": "missing removed"}, clitest.Causes(t, got))
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "ASSIGNED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	s.RequireVerified(t)
}

func TestTheNotesOfARemovedDeliveryReturnWithIt(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeWithCloser(t, "1")
	clitest.Send(t, s.Address, clitest.Event("mistake", "CREATED", time.Hour), clitest.Event("other", "CREATED", time.Hour))
	awaitResponse := func(id string, want int) {
		clitest.Eventually(t, fmt.Sprint(id, " has the status ", want), func() (string, bool) {
			code, body := s.AsCloser(t, http.MethodGet, "deliveries/"+id, "")
			return body, code == want
		})
	}
	awaitResponse("other", http.StatusOK)
	addNote := func(id, text string) {
		code, body := s.AsCloser(t, http.MethodPut, "deliveries/"+id+"/taken", `{"note":"`+text+`"}`)
		require.Equal(t, http.StatusOK, code, body)
	}
	addNote("mistake", "refund promised")

	require.Zero(t, clitest.Invoke(t, "remove", s.Broker, "--reason=test orders", "mistake").Code)
	awaitResponse("mistake", http.StatusNotFound)
	addNote("other", "each change deletes obsolete notes")
	clitest.Send(t, s.Address, clitest.Event("mistake", "ASSIGNED", 0))
	awaitResponse("mistake", http.StatusOK)

	_, body := s.AsCloser(t, http.MethodGet, "deliveries/mistake", "")
	require.Equal(t, `["refund promised"]`, gjson.Get(body, "note_log.#.note").Raw)
}
