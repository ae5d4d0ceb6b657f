package api_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// response is a response that conforms to openapi.yaml.
type response struct {
	*http.Response
	body []byte // decompressed
}

// object decodes the body.
func (a *response) object(t testing.TB) map[string]any {
	t.Helper()
	var out map[string]any
	require.NoError(t, json.Unmarshal(a.body, &out), "%s", a.body)
	return out
}

// exchange sends a request to h and fails the test if the description does not
// have the response: its status, each of its headers, its whole body.
func exchange(t testing.TB, h http.Handler, r *http.Request) *response {
	t.Helper()
	recorder := httptest.NewRecorder()
	h.ServeHTTP(deadlineRecorder{recorder}, r)
	return check(t, r, recorder.Result())
}

// deadlineRecorder accepts write deadlines, as a connection does, and ignores them.
type deadlineRecorder struct{ *httptest.ResponseRecorder }

func (deadlineRecorder) SetWriteDeadline(time.Time) error { return nil }

// get exchanges a GET of target. Headers come as name, value, name, value.
func get(t testing.TB, h http.Handler, target string, headers ...string) *response {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	return exchange(t, h, r)
}

// check validates a response against openapi.yaml.
func check(t testing.TB, r *http.Request, raw *http.Response) *response {
	t.Helper()
	body, err := io.ReadAll(raw.Body)
	require.NoError(t, err)
	require.NoError(t, raw.Body.Close())
	if raw.Header.Get("Content-Encoding") == "gzip" && len(body) > 0 {
		z, err := gzip.NewReader(bytes.NewReader(body))
		require.NoError(t, err)
		body, err = io.ReadAll(z)
		require.NoError(t, err)
	}
	a := &response{raw, body}
	if r.Method == http.MethodHead || raw.StatusCode == http.StatusNotModified {
		require.Empty(t, body)
	}
	requireDescribed(t, r, a)
	raw.Body = http.NoBody
	return a
}

// requireProblem checks that a is a problem of this type, with the title and the
// status that the description gives it.
func requireProblem(t testing.TB, a *response, problem string) map[string]any {
	t.Helper()
	object := a.object(t)
	require.Equal(t, "/problems/"+problem, object["type"], "%s", a.body)
	for _, p := range describedProblems(t) {
		if p.Type == object["type"] {
			require.Equal(t, p.Title, object["title"])
			require.EqualValues(t, p.Status, object["status"])
			require.Equal(t, p.Status, a.StatusCode)
			require.Equal(t, "application/problem+json", a.Header.Get("Content-Type"))
			require.Equal(t, "urn:deliverystat:request:"+a.Header.Get("X-Request-ID"), object["instance"])
			require.Equal(t, p.Status == http.StatusServiceUnavailable, a.Header.Get("Retry-After") != "")
			require.Empty(t, a.Header.Get("ETag"))
			return object
		}
	}
	t.Fatalf("%s is not described", object["type"])
	return nil
}
