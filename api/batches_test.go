package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

func TestNotesAreAddedAndWithdrawn(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("a/b"))
	a := w.api(t)
	const path = "/v1/deliveries/a%2Fb"
	logOf := func(r *response) string { return gjson.GetBytes(r.body, "note_log.#.[note_id,by,note]").Raw }

	send(t, a, http.MethodPut, path+"/taken", `{"by":"kim"}`)
	for _, id := range []string{"1", "2", "2"} {
		send(t, a, http.MethodPut, path+"/notes/"+id, `{"by":"kim","note":"no answer"}`)
	}
	require.JSONEq(t, `[["2","kim","no answer"],["1","kim","no answer"]]`, logOf(get(t, a, path)))
	snoozed := send(t, a, http.MethodPut, path+"/taken", `{"by":"kim","until":"1h"}`)
	require.Equal(t, "no answer", gjson.GetBytes(snoozed.body, "taken.note").Str)

	requireProblem(t, send(t, a, http.MethodDelete, path+"/notes/1?by=park", ""), "not-author")
	require.JSONEq(t, `[["2","kim","no answer"]]`, logOf(send(t, a, http.MethodDelete, path+"/notes/1?by=kim", "")))
	require.Equal(t, []string{"note"}, errorsOf(t, send(t, a, http.MethodPut, path+"/notes/3", `{"note":" "}`)))
	require.Equal(t, []string{"note_id"}, errorsOf(t, send(t, a, http.MethodPut, path+"/notes/a.b", `{"note":"x"}`)))
	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/none/notes/1", `{"note":"x"}`), "delivery-not-found")
}

func TestAClaimIsSavedIfItsNoteHasNoRoom(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("D"))
	a := w.api(t)
	for i := range 100 {
		require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, fmt.Sprint("/v1/deliveries/D/notes/", i), `{"note":"x"}`).StatusCode)
	}
	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/D/notes/more", `{"note":"x"}`), "notes-full")

	problem := requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", `{"by":"kim","note":"y"}`), "notes-full")
	require.Equal(t, "the claim was saved, but the note was not saved: the delivery has 100 notes, which is the maximum: withdraw one", problem["detail"])
	require.JSONEq(t, `["kim",100,6]`, gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, "[taken.by,note_log.#,past_claims.#]").Raw)

	released := send(t, a, http.MethodPut, "/v1/batches/1", `{"by":"kim","action":"release","note":"y","deliveries":[{"delivery_id":"D"}]}`)
	require.JSONEq(t, `["changed","the delivery has 100 notes, which is the maximum: withdraw one"]`, gjson.GetBytes(released.body, "results.0.[outcome,note_refused]").Raw)
}

func TestABatchIsSavedAndUndone(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("a"), rowOf("b"), rowOf("c"))
	a := w.api(t)
	resultsOf := func(r *response) string {
		return gjson.GetBytes(r.body, "results.#.[delivery_id,outcome,taken.by]").Raw
	}
	for _, id := range []string{"b", "c"} {
		send(t, a, http.MethodPut, "/v1/deliveries/"+id+"/taken", `{"by":"park","note":"refund promised","until":"1h"}`)
	}
	before := d.Claims()
	requireProblem(t, get(t, a, "/v1/batches/1"), "batch-not-found")

	saved := send(t, a, http.MethodPut, "/v1/batches/1", `{"by":"kim","action":"claim","note":"wrong list",
		"deliveries":[{"delivery_id":"a"},{"delivery_id":"b","from":"park"},{"delivery_id":"c"},{"delivery_id":"d"}]}`)

	require.JSONEq(t, `[["a","changed"],["b","changed"],["c","already_taken","park"],["d","not_live"]]`, resultsOf(saved))
	require.JSONEq(t, `[["a","changed"],["b","changed"]]`, resultsOf(get(t, a, "/v1/batches/1")))
	require.Equal(t, before["b"].Until, d.Claims()["b"].Until)
	requireProblem(t, send(t, a, http.MethodDelete, "/v1/batches/1?by=park", ""), "not-author")
	require.JSONEq(t, `[["a","undone"],["b","undone"]]`, resultsOf(send(t, a, http.MethodDelete, "/v1/batches/1?by=kim", "")))
	require.Equal(t, before, d.Claims())
	requireProblem(t, send(t, a, http.MethodDelete, "/v1/batches/2?by=kim", ""), "batch-not-found")
}

func TestAReplicaThatRecoversChangesNoClaimAndNoNote(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("a"))
	a := w.api(t)
	const batch = `{"by":"kim","action":"claim","note":"called","deliveries":[{"delivery_id":"a"}]}`
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/batches/1", batch).StatusCode)
	before := d.InForce().State
	w.deliveries.notReady = true

	for _, r := range []struct{ method, target, body string }{
		{http.MethodPut, "/v1/deliveries/a/taken", `{"by":"kim"}`},
		{http.MethodPut, "/v1/deliveries/a/notes/1", `{"by":"kim","note":"no answer"}`},
		{http.MethodPut, "/v1/batches/2", batch},
		{http.MethodDelete, "/v1/batches/1?by=kim", ""},
	} {
		got := send(t, a, r.method, r.target, r.body)

		requireProblem(t, got, "recovering")
		require.Equal(t, "2", got.Header.Get("Retry-After"), r)
		require.Same(t, before, d.InForce().State, r)
	}
}

func TestAnInvalidBatchIsRejected(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	const one = `{"delivery_id":"a"}`
	for body, field := range map[string]string{
		`{"deliveries":[` + one + `]}`:                                               "action",
		`{"action":"claim","deliveries":[]}`:                                         "deliveries",
		`{"action":"claim","deliveries":["a"]}`:                                      "deliveries",
		`{"action":"claim","deliveries":[{"delivery_id":"a","note":"x"}]}`:           "deliveries",
		`{"action":"claim","deliveries":[` + one + `,` + one + `]}`:                  "deliveries",
		`{"action":"claim","deliveries":[` + strings.Repeat(one+",", 500) + `null]}`: "deliveries",
		`{"action":"claim","until":"soon","deliveries":[` + one + `]}`:               "until",
	} {
		require.Equal(t, []string{field}, errorsOf(t, send(t, a, http.MethodPut, "/v1/batches/1", body)), body)
	}
}

func TestASaveOverANewerCalendarIsRefused(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	save := func(query string, version int) *response {
		return send(t, a, http.MethodPut, "/v1/rules/working-days"+query, fmt.Sprintf(`{"days":["all"],"version":%d}`, version))
	}
	require.EqualValues(t, 1, gjson.GetBytes(save("", 0).body, "working_days.version").Int())
	requireProblem(t, save("", 0), "changed-since")
	require.Equal(t, http.StatusOK, save("?region=KR", 0).StatusCode, "another calendar")
	require.Equal(t, http.StatusOK, save("", 1).StatusCode)
	requireProblem(t, save("", 9), "changed-since")
}
