package api_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
)

func countsOnlyWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.options.CountsOnly, w.options.Deliveries = true, nil
	return w
}

func TestTheRoleCountsRespondsAsTheRoleAPIDoes(t *testing.T) {
	t.Parallel()
	full, counts := newWorld(t).api(t), countsOnlyWorld(t).api(t)
	for _, target := range []string{
		"/v1/counts", "/v1/counts?by=region", "/v1/counts?region=seoul", "/v1/counts?by=region&order=live&limit=1", "/v1/counts?stuck=false",
		"/v1/counts?min_position=0:1&wait=1s&max_staleness=1s", "/v1/counts/CREATED?region=seoul",
	} {
		got := get(t, counts, target)
		require.Equal(t, http.StatusOK, got.StatusCode, target)
		require.Equal(t, string(get(t, full, target).body), string(got.body), target)
	}
	requireProblem(t, get(t, counts, "/v1/counts?at=2026-11-30T01:00:00Z&stuck=true"), "no-history")
	require.Equal(t, true, get(t, counts, "/v1/statuses").object(t)["counts_only"])
}

func TestTheRoleCountsNamesTheRoleThatHasRows(t *testing.T) {
	t.Parallel()
	a := countsOnlyWorld(t).api(t)
	for _, request := range []string{
		"GET /v1/counts?stuck=true", "GET /v1/counts?by=region&durations=true", "GET /v1/counts?promises=true&min_position=0:1",
		"GET /v1/counts?region=a&service=b", "GET /v1/counts/CREATED?region=a&service=b", "GET /v1/counts?attr.courier=x", "GET /v1/counts?by=attr.courier",
		"GET /v1/deliveries", "GET /v1/deliveries/D-1", "GET /v1/rules",
		"PUT /v1/deliveries/D-1/taken", "DELETE /v1/deliveries/D-1/taken", "PUT /v1/deliveries/D-1/closed",
		"PUT /v1/rules/stuck-after/CREATED", "DELETE /v1/rules/silent-after/CREATED", "PUT /v1/rules/working-days",
	} {
		method, target, _ := strings.Cut(request, " ")
		got := exchange(t, a, httptest.NewRequestWithContext(t.Context(), method, target, nil))
		require.Contains(t, requireProblem(t, got, "api-role-required")["detail"], "role api", request)
	}
}

func TestTheRoleCountsRequiresAToken(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens")
	const token = "a-reader-of-the-counts-0123456789"
	require.NoError(t, os.WriteFile(file, []byte(token+"\n"), 0o600))
	w := countsOnlyWorld(t)
	var err error
	w.options.Tokens, err = api.NewTokens(file, w.options.Logger)
	require.NoError(t, err)
	a := w.api(t)
	for target, status := range map[string]int{
		"/v1/counts": http.StatusOK, "/v1/counts?by=region": http.StatusOK, "/v1/counts/CREATED": http.StatusOK,
		"/v1/counts/history": http.StatusOK, "/v1/statuses": http.StatusOK,
		"/v1/counts?stuck=true": http.StatusMisdirectedRequest, "/v1/deliveries": http.StatusMisdirectedRequest,
	} {
		require.Equal(t, status, get(t, a, target, "Authorization", "Bearer "+token).StatusCode, target)
		requireProblem(t, get(t, a, target), "unauthorized") // although the result is there to be shared
		requireProblem(t, get(t, a, target, "Authorization", "Bearer another"), "unauthorized")
	}
	requireProblem(t, get(t, a, "/v1/counts/stream"), "unauthorized")
}
