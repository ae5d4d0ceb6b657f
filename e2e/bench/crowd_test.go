package main

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// A rejected request is fast, and would improve the figures if it counted as a success.
func TestOverloadCountsAsFailure(t *testing.T) {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := requests.Add(1)
		if n == 10 {
			w.Header().Set("Connection", "close")
		}
		if n%5 == 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	address := server.Listener.Addr().String()

	c := &crowd{address: address, request: []byte("GET / HTTP/1.1\r\nHost: test\r\n\r\n")}
	require.NoError(t, c.repeat(t.Context()))
	require.Equal(t, []int64{8, 2}, []int64{c.successes.Load(), c.failures.Load()})

	took, failures := probeCounts(t.Context(), address, 15)
	require.Len(t, took, 15)
	require.Equal(t, 3, failures)
}
