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

// answer is an answer that agrees with the description.
type answer struct {
	*http.Response
	body []byte // decompressed
}

// object decodes the body.
func (a *answer) object(t testing.TB) map[string]any {
	t.Helper()
	var out map[string]any
	require.NoError(t, json.Unmarshal(a.body, &out), "%s", a.body)
	return out
}

// exchange sends a request to h and fails the test if the description does not
// have the answer: its status, each of its headers, its whole body.
func exchange(t testing.TB, h http.Handler, r *http.Request) *answer {
	t.Helper()
	recorder := httptest.NewRecorder()
	h.ServeHTTP(patient{recorder}, r)
	return check(t, r, recorder.Result())
}

// patient is a recorder that takes deadlines, as a connection does, and lets them
// pass.
type patient struct{ *httptest.ResponseRecorder }

func (patient) SetWriteDeadline(time.Time) error { return nil }

// get exchanges a GET of target. Headers come as name, value, name, value.
func get(t testing.TB, h http.Handler, target string, headers ...string) *answer {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	return exchange(t, h, r)
}

// check holds an answer against the description.
func check(t testing.TB, r *http.Request, response *http.Response) *answer {
	t.Helper()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	if response.Header.Get("Content-Encoding") == "gzip" && len(body) > 0 {
		z, err := gzip.NewReader(bytes.NewReader(body))
		require.NoError(t, err)
		body, err = io.ReadAll(z)
		require.NoError(t, err)
	}
	a := &answer{response, body}
	if r.Method == http.MethodHead || response.StatusCode == http.StatusNotModified {
		require.Empty(t, body)
	}
	requireDescribed(t, r, a)
	response.Body = http.NoBody
	return a
}

// requireProblem checks that a is a problem of this type, with the title and the
// status that the description gives it.
func requireProblem(t testing.TB, a *answer, problem string) map[string]any {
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
