package behavior

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// Settle implements [Harness].
func (s *service) Settle(t testing.TB) {
	t.Helper()
	end := s.end(t)
	for i, r := range s.replicas {
		harness.Eventually(t, "replica "+r.Name+" reflects the input", func() (string, bool) {
			harness.RequireRunning(t, r)
			counts, reason := s.ask(t, i, atLeast(end, time.Second))
			if counts == nil {
				return reason, false
			}
			next := s.position(t, counts.AsOf)
			return fmt.Sprintf("%+v, the end is %v", counts.AsOf, end), slices.Equal(next, end) && counts.AsOf.LagRecords == 0
		})
	}
}

// atLeast returns the query for a response that reflects a position.
func atLeast(position []int64, wait time.Duration) url.Values {
	var parts []string
	for p, next := range position {
		if next > 0 {
			parts = append(parts, fmt.Sprintf("%d:%d", p, next))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return url.Values{"min_position": {strings.Join(parts, ",")}, "wait": {wait.String()}}
}

// Counts implements [Harness].
func (s *service) Counts(t testing.TB, i int, scope string) (Reading, bool) {
	t.Helper()
	var query url.Values
	if scope != "" {
		dimension, value, _ := strings.Cut(scope, "=")
		query = url.Values{dimension: {value}}
	}
	counts, _ := s.ask(t, i, query)
	if counts == nil {
		return Reading{}, false
	}
	reading := Reading{Next: s.position(t, counts.AsOf), Live: narrow(counts.Counts), Closed: narrow(counts.Closed)}
	live := 0
	for _, n := range reading.Live {
		live += n
	}
	require.EqualValues(t, live, counts.Live, "the sum of the live counts of %q on replica %d", scope, i)
	return reading, true
}

// ask requests counts from replica i. It returns nil and the reason if the replica does not respond or is not
// ready.
func (s *service) ask(t testing.TB, i int, query url.Values) (counts *replica.Counts, reason string) {
	t.Helper()
	path := "/v1/counts"
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	a, err := s.replicas[i].Get(t.Context(), path)
	switch {
	case err != nil:
		return nil, err.Error()
	case a.Status == http.StatusServiceUnavailable:
		require.NotEmpty(t, a.Header.Get("Retry-After"), "%s", a.Body)
		return nil, string(a.Body)
	}
	require.Equal(t, http.StatusOK, a.Status, "%s of replica %d: %s", path, i, a.Body)
	counts = &replica.Counts{}
	require.NoError(t, json.Unmarshal(a.Body, counts), "%s", a.Body)
	return counts, ""
}

// position reads the position of a response. A partition of which nothing is
// known is -1.
func (s *service) position(t testing.TB, asOf replica.AsOf) []int64 {
	t.Helper()
	if asOf.Position == "" {
		return slices.Repeat([]int64{-1}, s.config.Partitions)
	}
	position, err := model.ParsePosition(asOf.Position, s.config.Partitions)
	require.NoError(t, err)
	return position.Next
}

func narrow(counts map[string]int64) map[string]int {
	out := make(map[string]int, len(counts))
	for status, n := range counts {
		out[status] = int(n)
	}
	return out
}

// Delivery implements [Harness]. The response reflects all of the
// input.
func (s *service) Delivery(t testing.TB, i int, id string) (delivery model.Delivery, found bool) {
	t.Helper()
	path := "/v1/deliveries/" + url.PathEscape(id)
	if query := atLeast(s.end(t), time.Second); query != nil {
		path += "?" + query.Encode()
	}
	var response replica.Response
	harness.Eventually(t, fmt.Sprintf("replica %d responds about delivery %s", i, id), func() (string, bool) {
		harness.RequireRunning(t, s.replicas[i])
		var err error
		if response, err = s.replicas[i].Get(t.Context(), path); err != nil {
			return err.Error(), false
		}
		return string(response.Body), response.Status != http.StatusServiceUnavailable
	})
	if response.Status == http.StatusNotFound {
		require.Contains(t, string(response.Body), "not live, and not closed")
		return model.Delivery{}, false
	}
	require.Equal(t, http.StatusOK, response.Status, "%s of replica %d: %s", path, i, response.Body)
	var shown replica.Delivery
	require.NoError(t, json.Unmarshal(response.Body, &shown), "%s", response.Body)
	return s.delivery(t, &shown), true
}

// delivery converts the API's representation of a delivery to a row.
func (s *service) delivery(t testing.TB, shown *replica.Delivery) model.Delivery {
	t.Helper()
	row := model.Delivery{
		ID: shown.DeliveryID, Status: s.status(t, shown.Status), RawStatus: shown.RawStatus,
		OccurredAt: instant(t, shown.OccurredAt), Since: instant(t, shown.Since),
		Closed: shown.Closed, ClosedAt: model.None,
	}
	if shown.ClosedAt != nil {
		row.ClosedAt = instant(t, *shown.ClosedAt)
	}
	row.Dimensions[model.OrderID], row.Dimensions[model.StoreID] = shown.OrderID, shown.StoreID
	row.Dimensions[model.Region], row.Dimensions[model.Service] = shown.Dimensions["region"], shown.Dimensions["service"]
	for _, times := range shown.Timeline {
		row.Timeline = append(row.Timeline, model.StatusTimes{
			Status: s.status(t, times.Status), First: instant(t, times.First), Last: instant(t, times.Last),
		})
	}
	return row
}

func (s *service) status(t testing.TB, name string) model.Status {
	t.Helper()
	status, ok := s.rules.Lifecycle.Lookup(name)
	require.True(t, ok, "status %q", name)
	return status
}

func instant(t testing.TB, text string) int64 {
	t.Helper()
	at, err := time.Parse(time.RFC3339Nano, text)
	require.NoError(t, err)
	return at.UnixNano()
}
