package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// DeskFlags returns the flags of a replica at which the users kim and park may write, and the-wall may read.
func DeskFlags(t *testing.T) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("of-kim kim write\nof-park park write\nof-the-wall the wall read\n"), 0o600))
	return []string{"--api-token-file=" + file, "--dimensions=region"}
}

// ShiftFlags returns the flags of a replica at which the users early and late may claim deliveries.
func ShiftFlags(t *testing.T) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("of-early early shift write\nof-late late shift write\nof-the-wall the wall read\n"), 0o600))
	return []string{"--api-token-file=" + file, "--stuck-after=5h"}
}

// RequestAs sends a request with the token of a user, and returns the status code and the body.
func RequestAs(t *testing.T, r *replica.Replica, who, method, path, body string) (int, map[string]any) {
	t.Helper()
	a := TryRequestAs(t.Context(), r, who, method, path, body)
	require.NoError(t, a.Err)
	return a.Code, a.Body
}

// DeskResponse is the outcome of one user's request.
type DeskResponse struct {
	Who  string
	Code int
	Body map[string]any
	Err  error
}

// TryRequestAs is [RequestAs] for goroutines: it returns an error instead of failing the test.
func TryRequestAs(ctx context.Context, r *replica.Replica, who, method, path, body string) DeskResponse {
	q, err := http.NewRequestWithContext(ctx, method, "http://"+r.HTTP+path, strings.NewReader(body))
	if err != nil {
		return DeskResponse{Err: err}
	}
	q.Header.Set("Authorization", "Bearer of-"+who)
	response, err := http.DefaultClient.Do(q)
	if err != nil {
		return DeskResponse{Err: err}
	}
	a := DeskResponse{Who: who, Code: response.StatusCode}
	a.Err = errors.Join(json.NewDecoder(response.Body).Decode(&a.Body), response.Body.Close())
	return a
}

// AwaitClaimable waits until a replica knows a delivery, and is current enough to accept a claim.
func AwaitClaimable(t *testing.T, r *replica.Replica, id string) {
	t.Helper()
	Eventually(t, "replica "+r.Name+" has "+id, func() (string, bool) {
		code, row := RequestAs(t, r, "the-wall", http.MethodGet, "/v1/deliveries/"+id, "")
		asOf, _ := row["as_of"].(map[string]any)
		return fmt.Sprint(row), code == http.StatusOK && asOf["stale"] == false
	})
}

// AwaitThresholds waits until each replica works with a version of the thresholds.
func AwaitThresholds(t *testing.T, version int, replicas ...*replica.Replica) {
	t.Helper()
	for _, r := range replicas {
		Eventually(t, "replica "+r.Name+" has version "+strconv.Itoa(version)+" of the limits", func() (string, bool) {
			_, rules := RequestAs(t, r, "the-wall", http.MethodGet, "/v1/rules", "")
			return strconv.FormatFloat(rules["version"].(float64), 'f', 0, 64), rules["version"] == float64(version)
		})
	}
}

// StringOf returns a JSON value if it is a string, and "" otherwise.
func StringOf(v any) string {
	text, _ := v.(string)
	return text
}
