package harness

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/replica"
)

// AwaitResponse returns the body of the first successful response. path is relative to /v1/.
func AwaitResponse(t *testing.T, r *replica.Replica, path string) (body json.RawMessage) {
	t.Helper()
	Eventually(t, "replica "+r.Name+" answers "+path, func() (string, bool) {
		response, err := r.Get(t.Context(), "/v1/"+path)
		body = response.Body
		return fmt.Sprintf("%s %v", body, err), err == nil && response.Status == http.StatusOK
	})
	return body
}

// AwaitValue waits until a gjson path has a value in the response to a request.
func AwaitValue(t *testing.T, r *replica.Replica, request, path, want string) {
	t.Helper()
	Eventually(t, request+" has "+want, func() (string, bool) {
		response, err := r.Get(t.Context(), request)
		require.NoError(t, err)
		got := gjson.GetBytes(response.Body, path).Raw
		return got + " in " + string(response.Body), response.Status == http.StatusOK && got == want
	})
}

// AwaitStatus waits until r says that a delivery has a status.
func (d *Deployment) AwaitStatus(r *replica.Replica, id, status string) {
	d.T.Helper()
	Eventually(d.T, "delivery "+id+" is "+status, func() (string, bool) {
		delivery, err := r.Delivery(d.T.Context(), url.PathEscape(id))
		if err != nil {
			return err.Error(), false
		}
		return delivery.Status, delivery.Status == status
	})
}

// ListPage is the response to a list request.
type ListPage struct {
	Deliveries []struct {
		ID     string `json:"delivery_id"`
		Status string `json:"status"`
	} `json:"deliveries"`
	Total      int64   `json:"total"`
	NextCursor *string `json:"next_cursor"`
	AsOf       struct {
		Position string `json:"position"`
	} `json:"as_of"`
}

// List returns a page of /v1/deliveries.
func (d *Deployment) List(r *replica.Replica, query string) (page ListPage) {
	d.T.Helper()
	response, err := r.Get(d.T.Context(), "/v1/deliveries?"+query)
	require.NoError(d.T, err)
	require.Equal(d.T, http.StatusOK, response.Status, "%s", response.Body)
	require.NoError(d.T, json.Unmarshal(response.Body, &page))
	return page
}

// WindowedCounts is a response with the start of its window, which is zero if it names none.
type WindowedCounts struct {
	replica.Counts
	ClosedSince time.Time `json:"closed_since"`
}

// GetWindowedCounts returns the first successful response of /v1/counts to a query.
func GetWindowedCounts(t *testing.T, r *replica.Replica, query string) (response WindowedCounts) {
	t.Helper()
	require.NoError(t, json.Unmarshal(AwaitResponse(t, r, "counts?"+query), &response))
	return response
}

// Breakdown is a response of /v1/counts with stuck and durations, or one of its groups.
type Breakdown struct {
	Region                string
	Live                  int64
	Counts, Stuck, Closed map[string]int64
	StuckTotal            int64 `json:"stuck_total"`
	Durations             map[string]struct {
		Median float64 `json:"median_seconds"`
		P90    float64 `json:"p90_seconds"`
	}
	Groups []Breakdown
	Points []Breakdown
}

// GetBreakdown requests a path, and requires a successful response.
func GetBreakdown(t *testing.T, r *replica.Replica, path string) (b Breakdown) {
	t.Helper()
	response, err := r.Get(t.Context(), path)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.Status, "%s", response.Body)
	require.NoError(t, json.Unmarshal(response.Body, &b))
	return b
}
