//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// notificationRecord returns a record of that age. Its judged_at is always old, so that only the timestamp can tell the age.
func notificationRecord(delivery, state, member string, age time.Duration) kafka.Record {
	value := fmt.Appendf(nil, `{"id":"%[1]s/stuck/1","delivery_id":%[1]q,"kind":"stuck","state":%q,"judged_at":"2020-01-01T00:00:00Z",%s}`, delivery, state, member)
	return kafka.Record{Topic: "delivery-notifications", Key: []byte(delivery), Value: value, Timestamp: time.Now().Add(-age)}
}

// notifiedService receives notifications over HTTP. It names each by its delivery and state, as in "D-1 raised".
type notifiedService struct {
	t   *testing.T
	url string

	mu       sync.Mutex
	accepted []string
}

// startNotifiedService responds with the status that respond chooses. The calls of respond never overlap.
func startNotifiedService(t *testing.T, respond func(name string) int) *notifiedService {
	t.Helper()
	s := &notifiedService{t: t}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		var n map[string]any
		err := json.NewDecoder(r.Body).Decode(&n)
		request := r.Method + " " + r.Header.Get("Content-Type")
		if err != nil || request != "POST application/json" {
			s.accepted = append(s.accepted, fmt.Sprintf("malformed %s: %v", request, err))
			return
		}
		name := fmt.Sprint(n["delivery_id"], " ", n["state"])
		status := respond(name)
		if status == http.StatusOK {
			s.accepted = append(s.accepted, name)
		}
		w.Header().Set("Location", "/login") // for a redirect
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL + "/notifications"
	return s
}

func (s *notifiedService) awaitAccepted(want ...string) {
	s.t.Helper()
	harness.Eventually(s.t, fmt.Sprintf("the service has accepted %q", want), func() (string, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		both := min(len(want), len(s.accepted))
		require.True(s.t, slices.Equal(want[:both], s.accepted[:both]), "accepted %q, want %q", s.accepted, want)
		return fmt.Sprintf("%q", s.accepted), slices.Equal(want, s.accepted)
	})
}
