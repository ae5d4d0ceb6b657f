package api_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/api/access"
	"deliverystat/desk"
)

// deskWorld is a world whose desk can set something; everybody may, unless tokens are given.
func deskWorld(t *testing.T, tokens ...string) (*world, *memoryDesk) {
	t.Helper()
	w := newWorld(t)
	d := newMemoryDesk()
	w.options.Desk, w.options.OpenToAll = d, true
	if len(tokens) > 0 {
		var err error
		w.options.Tokens, err = api.NewTokens(tokenFile(t, strings.Join(tokens, "\n")), slog.New(slog.DiscardHandler))
		require.NoError(t, err)
	}
	return w, d
}

// send exchanges a request with a body. Headers come as name, value, name, value.
func send(t *testing.T, h http.Handler, method, target, body string, headers ...string) *response {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, target, strings.NewReader(body))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	return exchange(t, h, r)
}

// errorsOf lists the errors of a rejected request.
func errorsOf(t *testing.T, a *response) []string {
	t.Helper()
	var names []string
	for _, f := range requireProblem(t, a, "invalid-parameters")["errors"].([]any) {
		names = append(names, f.(map[string]any)["parameter"].(string))
	}
	return names
}

func TestAThresholdIsSetAndRemoved(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	before := get(t, a, "/v1/rules")
	object := before.object(t)
	require.EqualValues(t, 0, object["version"])
	require.Empty(t, object["stuck_after"])
	require.Len(t, object["defaults"], 7)
	require.Contains(t, object["defaults"], map[string]any{"status": "DELIVERING", "after_seconds": 2400.})
	require.Contains(t, object["defaults"], map[string]any{"status": "CREATED", "after_seconds": nil})
	require.Equal(t, http.StatusNotModified, get(t, a, "/v1/rules", "If-None-Match", before.Header.Get("ETag")).StatusCode)

	set := send(t, a, http.MethodPut, "/v1/rules/stuck-after/in%20transit?region=jeju", `{"after":"1 hour","until":"22:00","zone":"Asia/Seoul","by":"kim"}`).object(t)

	require.EqualValues(t, 1, set["version"])
	limit := set["stuck_after"].([]any)[0].(map[string]any)
	until, err := time.Parse(time.RFC3339, limit["until"].(string))
	require.NoError(t, err)
	require.Equal(t, "13:00", until.Format("15:04"))
	require.Equal(t, []any{"DELIVERING", map[string]any{"region": "jeju"}, 3600., "kim"},
		[]any{limit["status"], limit["where"], limit["after_seconds"], limit["changed_by"]})

	send(t, a, http.MethodPut, "/v1/rules/stuck-after/DELIVERING", `{"after":"never"}`)
	statuses := get(t, a, "/v1/statuses").object(t)
	require.EqualValues(t, 2, statuses["limits_version"])
	require.Nil(t, statuses["statuses"].([]any)[5].(map[string]any)["stuck_after_seconds"])
	send(t, a, http.MethodDelete, "/v1/rules/stuck-after/DELIVERING?region=jeju", "")
	left := send(t, a, http.MethodDelete, "/v1/rules/stuck-after/DELIVERING", "").object(t)
	require.Empty(t, left["stuck_after"])
	require.Len(t, left["changes"], 4)
	require.Equal(t, true, left["changes"].([]any)[0].(map[string]any)["removed"])
	require.Equal(t, "somebody", left["changes"].([]any)[0].(map[string]any)["changed_by"])
	require.EqualValues(t, 2400, get(t, a, "/v1/statuses").object(t)["statuses"].([]any)[5].(map[string]any)["stuck_after_seconds"])
	require.EqualValues(t, 4, send(t, a, http.MethodDelete, "/v1/rules/stuck-after/DELIVERING", "").object(t)["version"], "there is nothing to remove")
}

func TestTheRulesNameTheThresholdsThatAnAbandonmentOvertakes(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	w.options.AbandonAfter = 7 * 24 * time.Hour
	a := w.api(t)
	require.Nil(t, send(t, a, http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"6d"}`).object(t)["unreachable"])
	send(t, a, http.MethodPut, "/v1/rules/stuck-after/ASSIGNED?region=jeju", `{"after":"7d"}`)
	require.Equal(t, map[string]any{"abandon_after_seconds": 604800., "stuck_after": []any{"ASSIGNED"}, "silent_after": []any{"CREATED"}},
		send(t, a, http.MethodPut, "/v1/rules/silent-after/CREATED", `{"after":"8d"}`).object(t)["unreachable"])
}

func TestRemovingAnOverrideTwiceKeepsThePermanentThreshold(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	const path = "/v1/rules/stuck-after/DELIVERING"
	below := send(t, a, http.MethodPut, path, `{"after":"40m"}`).object(t)["stuck_after"]
	send(t, a, http.MethodPut, path, `{"after":"2h","until":"3h"}`)
	for range 2 {
		require.Equal(t, below, send(t, a, http.MethodDelete, path+"?only=temporary", "").object(t)["stuck_after"])
	}
	require.Equal(t, []string{"only"}, errorsOf(t, send(t, a, http.MethodDelete, path+"?only=snow", "")))
}

func TestAnInvalidThresholdChangesNothing(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	a := w.api(t)
	const path = "/v1/rules/stuck-after/CREATED"
	for _, test := range []struct {
		target, body string
		want         []string
	}{
		{path, "", []string{"after"}},
		{path, `{"after":"40"}`, []string{"after"}},
		{path, `{"after":40}`, []string{"after"}},
		{path, `{"after":"40m","until":"22:00"}`, []string{"until"}},
		{path, `{"after":"40m","zone":"Moon"}`, []string{"zone"}},
		{path, `{"after":"40m","colour":"red","note":"x"}`, []string{"colour", "note"}},
		{path, `[]`, []string{""}},
		{path, `{"after":"40m"`, []string{""}},
		{path, `{"after":"40m","by":"` + strings.Repeat("x", 65) + `"}`, []string{"by"}},
		{path, `{"after":"` + strings.Repeat("x", 600_000) + `"}`, []string{""}},
		{path + "?region=a&service=b", `{"after":"40m"}`, []string{"service"}},
		{path + "?colour=red&region=a&region=b", `{"after":"40m"}`, []string{"colour", "region"}},
		{path + "?store_id=7", `{"after":"40m"}`, []string{"store_id"}},
		{"/v1/rules/stuck-after/DELIVERED", `{"after":"40m"}`, []string{"status"}},
	} {
		got := errorsOf(t, send(t, a, http.MethodPut, test.target, test.body))
		slices.Sort(got)
		if test.target == path+"?region=a&service=b" { // either is one too many
			require.Len(t, got, 1)
			continue
		}
		require.Equal(t, test.want, got, "%s %.80s", test.target, test.body)
	}
	requireProblem(t, send(t, a, http.MethodPut, "/v1/rules/stuck-after/NOPE", `{"after":"40m"}`), "unknown-status")
	require.Zero(t, d.InForce().State.Next)
}

func TestWritePermissions(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t, "plain", "t1 the wall read", "t2 Kim Min-su WRITE")
	a := w.api(t)
	const path, body = "/v1/rules/stuck-after/CREATED", `{"after":"40m"}`
	for token, want := range map[string]map[string]any{
		"plain": {"name": "", "may_change": false}, "t1": {"name": "the wall", "may_change": false}, "t2": {"name": "Kim Min-su", "may_change": true},
	} {
		header := "Bearer " + token
		you := get(t, a, "/v1/rules", "Authorization", header).object(t)["you"].(map[string]any)
		require.Equal(t, want["may_change"] == false, you["why_not"] != nil)
		require.Equal(t, true, you["tokens_accepted"])
		delete(you, "tokens_accepted")
		delete(you, "why_not")
		require.Equal(t, want, you)
		if responded := send(t, a, http.MethodPut, path, body, "Authorization", header); token != "t2" {
			requireProblem(t, responded, "forbidden")
		} else {
			require.Equal(t, "Kim Min-su", responded.object(t)["stuck_after"].([]any)[0].(map[string]any)["changed_by"])
		}
	}
	require.Equal(t, []string{"by"}, errorsOf(t, send(t, a, http.MethodPut, path, `{"after":"40m","by":"park"}`, "Authorization", "Bearer t2")))
	requireProblem(t, send(t, a, http.MethodPut, path, body), "unauthorized")
	require.EqualValues(t, 1, d.InForce().State.Limits.Version)

	w, _ = deskWorld(t)
	w.options.OpenToAll = false // serve without --api-token-file
	a = w.api(t)
	requireProblem(t, send(t, a, http.MethodPut, path, body), "forbidden")
	require.Equal(t, false, get(t, a, "/v1/rules").object(t)["you"].(map[string]any)["may_change"])
}

// A page of another origin changes nothing, wherever the service runs, and reads only if its
// origin is allowed.
func TestPagesOfOtherOrigins(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	w.options.AllowedOrigins = []string{"https://wall.example"}
	a := w.api(t)
	const path, body = "/v1/rules/stuck-after/CREATED", `{"after":"40m"}`
	for _, headers := range [][]string{
		{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "https://evil.example"}, {"Origin", "https://wall.example"}, {"Origin", "null"},
	} {
		responded := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, path, strings.NewReader(body))
		r.Header.Set(headers[0], headers[1])
		a.ServeHTTP(responded, r)
		require.Equal(t, http.StatusForbidden, responded.Code, headers)
		require.Contains(t, responded.Body.String(), "/problems/cross-origin")
	}
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, path, body, "Sec-Fetch-Site", "same-origin", "Origin", "http://example.com").StatusCode)

	w.options.PublicOrigin = "https://deliveries.example"
	behindProxy := w.api(t)
	require.Equal(t, http.StatusOK, send(t, behindProxy, http.MethodPut, path, body, "Origin", "https://deliveries.example").StatusCode)

	asked := func(method, origin string, headers ...string) http.Header {
		responded := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), method, "/v1/counts", nil)
		r.Header.Set("Origin", origin)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		a.ServeHTTP(responded, r)
		return responded.Header()
	}
	allowed := asked(http.MethodGet, "https://wall.example")
	require.Equal(t, "https://wall.example", allowed.Get("Access-Control-Allow-Origin"))
	require.Equal(t, "true", allowed.Get("Access-Control-Allow-Credentials"))
	require.Equal(t, "Accept-Encoding, Origin", allowed.Get("Vary"))
	require.Empty(t, asked(http.MethodGet, "https://evil.example").Get("Access-Control-Allow-Origin"))
	preflight := asked(http.MethodOptions, "https://wall.example", "Access-Control-Request-Method", "GET", "Access-Control-Request-Headers", "authorization")
	require.Equal(t, "GET, HEAD", preflight.Get("Access-Control-Allow-Methods"))
	require.Contains(t, preflight.Get("Access-Control-Allow-Headers"), "Authorization")

	for _, wrong := range []string{"*", "wall.example", "https://wall.example/", "https://Wall.example", "file://x", "https://a:b@c"} {
		require.Error(t, access.CheckOrigin(wrong), wrong)
	}
	require.NoError(t, access.CheckOrigin("http://localhost:3000"))
}

// An EventSource sends no header. It may read by a cookie, which changes nothing.
func TestASessionReadsOnly(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t, "t2 kim write")
	a := w.api(t)
	begun := send(t, a, http.MethodPost, "/v1/session", "", "Authorization", "Bearer t2")
	require.Equal(t, http.StatusNoContent, begun.StatusCode)
	cookie := begun.Cookies()[0]
	require.True(t, cookie.HttpOnly)
	require.Equal(t, http.SameSiteStrictMode, cookie.SameSite)
	require.NotContains(t, cookie.Value, "t2")
	with := cookie.Name + "=" + cookie.Value

	require.Equal(t, http.StatusOK, get(t, a, "/v1/counts", "Cookie", with).StatusCode)
	requireProblem(t, send(t, a, http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"40m"}`, "Cookie", with), "forbidden")
	requireProblem(t, get(t, a, "/v1/counts", "Cookie", with+"x"), "unauthorized")
	requireProblem(t, get(t, a, "/v1/counts", "Cookie", cookie.Name+"="), "unauthorized")
	requireProblem(t, send(t, a, http.MethodPost, "/v1/session", ""), "unauthorized")
	ended := send(t, a, http.MethodDelete, "/v1/session", "", "Cookie", with)
	require.Negative(t, ended.Cookies()[0].MaxAge)
	secure := send(t, a, http.MethodPost, "/v1/session", "", "Authorization", "Bearer t2", "X-Forwarded-Proto", "https")
	require.True(t, secure.Cookies()[0].Secure)
}

func TestTheCookieComesBackBehindAPathPrefix(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t, "t2 kim write")
	begun := send(t, w.api(t), http.MethodPost, "/v1/session", "", "Authorization", "Bearer t2")
	for _, prefix := range []string{"", "/deliveries"} {
		address := func(path string) *url.URL { return &url.URL{Scheme: "http", Host: "example.com", Path: prefix + path} }
		jar, err := cookiejar.New(nil)
		require.NoError(t, err)
		jar.SetCookies(address("/v1/session"), begun.Cookies())
		require.Len(t, jar.Cookies(address(streamPath)), 1, prefix)
		require.Empty(t, jar.Cookies(address("/other")), prefix)
	}
}

func TestAStaleReplicaRejectsNewClaims(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("a"), rowOf("b"))
	a := w.api(t)
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/a/taken", `{}`).StatusCode)
	w.freshness.set(time.Hour, true)

	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/b/taken", `{}`), "too-stale")
	require.NotContains(t, d.Claims(), "b")
	send(t, a, http.MethodPut, "/v1/deliveries/a/taken", `{"note":"called"}`)
	require.Equal(t, "called", d.Claims()["a"].Note)
}

func TestADeliveryIsClaimedAndReleased(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	row := rowOf("a/b")
	w.deliveries.set(at(-1, -1, 17), row)
	a := w.api(t)
	path := "/v1/deliveries/" + url.PathEscape("a/b") + "/taken"

	taken := send(t, a, http.MethodPut, path, `{"note":"called\nthe <b>courier</b>","by":"kim","until":null}`).object(t)
	require.Equal(t, "called the <b>courier</b>", taken["taken"].(map[string]any)["note"])
	require.Equal(t, taken["taken"], get(t, a, "/v1/deliveries/a%2Fb").object(t)["taken"])

	rejected := requireProblem(t, send(t, a, http.MethodPut, path, `{"by":"park"}`), "already-taken")
	require.Equal(t, taken["taken"], rejected["taken"])
	require.Equal(t, `the delivery is claimed by kim: to take over the claim, send that name as "from"`, rejected["detail"])
	rejected = requireProblem(t, send(t, a, http.MethodDelete, path+"?by=park", ""), "already-taken")
	require.Equal(t, "the delivery is claimed by kim: add ?by=kim if that is you, or ?from=kim to release another person's claim", rejected["detail"])
	require.Equal(t, "park", send(t, a, http.MethodPut, path, `{"by":"park","from":"kim","until":"2h"}`).object(t)["taken"].(map[string]any)["by"])
	require.Equal(t, map[string]any{"delivery_id": "a/b", "taken": nil}, send(t, a, http.MethodDelete, path+"?from=park&by=kim", "").object(t))
	require.Empty(t, d.Claims())

	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/none/taken", `{}`), "delivery-not-found")
	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/%FF/taken", `{}`), "invalid-delivery-id")
	require.Equal(t, []string{"note"}, errorsOf(t, send(t, a, http.MethodPut, path, `{"note":"`+strings.Repeat("배", 501)+`"}`)))
	require.Equal(t, []string{"colour"}, errorsOf(t, send(t, a, http.MethodDelete, path+"?colour=red", "")))
	w.deliveries.notReady = true
	requireProblem(t, send(t, a, http.MethodPut, path, `{}`), "recovering")
}

func TestWhatKafkaDoesNotConfirmIsNotSaved(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	a := w.api(t)
	const path, body = "/v1/rules/stuck-after/CREATED", `{"after":"40m"}`
	d.fails = &desk.UnconfirmedError{Maybe: true}
	require.Contains(t, requireProblem(t, send(t, a, http.MethodPut, path, body), "not-saved")["detail"], "not known whether it was saved")
	d.fails = errors.New("no")
	require.Contains(t, requireProblem(t, send(t, a, http.MethodPut, path, body), "not-saved")["detail"], "nothing was saved: no")
	d.off = "topic x does not exist"
	require.Equal(t, d.off, requireProblem(t, send(t, a, http.MethodPut, path, body), "feature-off")["detail"])
	require.Equal(t, d.off, get(t, a, "/v1/rules").object(t)["you"].(map[string]any)["why_not"])
	w.options.Desk = nil
	a = w.api(t)
	requireProblem(t, send(t, a, http.MethodPut, path, body), "feature-off")
	require.Len(t, get(t, a, "/v1/rules").object(t)["defaults"], 7)
}

func TestTheRulesAreUnavailableUntilTheDeskIsRead(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	a := w.api(t)
	d.unread = "no broker is reachable"

	require.Contains(t, requireProblem(t, get(t, a, "/v1/rules"), "recovering")["detail"], d.unread)
	requireProblem(t, get(t, a, "/v1/batches/b"), "recovering")
	requireProblem(t, send(t, a, http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"40m"}`), "recovering")

	d.unread = ""
	require.Len(t, get(t, a, "/v1/rules").object(t)["defaults"], 7)
}

// The stream notifies clients at once when a threshold or claim changes or expires.
func TestTheStreamAnnouncesDeskChanges(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w, d := deskWorld(t)
		s := serve(t, w.api(t))
		stream := s.subscribe(streamPath)
		stream.expect("counts", 0)
		require.JSONEq(t, `{"limits_version":0,"taken_version":0}`, stream.expect("desk", 0).data)

		end := time.Now().Add(10 * time.Second).UTC()
		require.NoError(t, d.Change(t.Context(), func(now *desk.State) ([]desk.Record, error) {
			return now.SetThresholds(desk.StuckAfter, []desk.Limit{{Status: "CREATED", After: new(int64(60)), Until: &end}}, "kim", time.Now())
		}))
		stream.expect("as_of", 250*time.Millisecond)
		require.JSONEq(t, `{"limits_version":1,"taken_version":0}`, stream.expect("desk", 250*time.Millisecond).data)
		for {
			e, ok := stream.read()
			require.True(t, ok)
			if e.kind == "desk" {
				require.Equal(t, 10*time.Second, e.after)
				return
			}
			require.Equal(t, "as_of", e.kind)
		}
	})
}

func TestSilenceAndMarginAreSetLikeStuckThresholds(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	for i, rule := range []struct {
		path, member string
		usual        any
	}{{"silent-after", "silent_after", nil}, {"at-risk-within", "at_risk_within", 600.}} {
		path := "/v1/rules/" + rule.path + "/CREATED?region=jeju"
		rules := send(t, a, http.MethodPut, path, `{"after":"2d","until":"3h"}`).object(t)
		set := rules[rule.member].(map[string]any)
		require.EqualValues(t, 172800, set["thresholds"].([]any)[0].(map[string]any)["after_seconds"])
		require.Contains(t, set["defaults"], map[string]any{"status": "CREATED", "after_seconds": rule.usual})
		require.Empty(t, rules["stuck_after"])

		left := send(t, a, http.MethodDelete, path, "").object(t)[rule.member].(map[string]any)
		require.Empty(t, left["thresholds"])
		require.Len(t, left["changes"], 2)
		require.EqualValues(t, 2*(i+1), get(t, a, "/v1/statuses").object(t)["limits_version"])
	}
}

func TestWorkingDaysAreSetAndRemoved(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	a := w.api(t)
	const path = "/v1/rules/working-days?region=KR"
	calendars := func(method, body string) []any {
		return send(t, a, method, path, body).object(t)["working_days"].(map[string]any)["calendars"].([]any)
	}
	for body, want := range map[string]string{
		``: "days", `{"days":"Mon-Fri"}`: "days", `{"days":["Mon-Fri"]}`: "zone", `{"days":["Mon"],"zone":"KST"}`: "zone",
		`{"days":["Mon"],"zone":"UTC","holidays":["25/12/2026"]}`: "holidays", `{"days":["all"],"until":"2h"}`: "until",
	} {
		require.Equal(t, []string{want}, errorsOf(t, send(t, a, http.MethodPut, path, body)), body)
	}

	calendars(http.MethodPut, `{"days":["월~금"],"zone":"Asia/Seoul","holidays":["2027-01-01","2026-12-25"]}`)
	set := calendars(http.MethodPut, `{"days":["Mon-Wed","Sat"],"by":"kim"}`)[0].(map[string]any)
	delete(set, "changed_at")
	require.Equal(t, map[string]any{
		"where": map[string]any{"region": "KR"}, "days": []any{"Mon", "Tue", "Wed", "Sat"}, "zone": "Asia/Seoul", "holidays": []any{"2026-12-25", "2027-01-01"}, "changed_by": "kim",
	}, set)
	require.Equal(t, []any{}, calendars(http.MethodPut, `{"days":["all"],"holidays":[]}`)[0].(map[string]any)["holidays"])
	require.Empty(t, calendars(http.MethodDelete, ""))
	require.EqualValues(t, 4, get(t, a, "/v1/statuses").object(t)["limits_version"])
}
