package api_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
)

func TestALoopbackAPIServesOnlyItsOwnHostNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.LoopbackOnly, w.options.PublicOrigin = true, "https://board.example:8443"
	a := w.api(t)
	for host, served := range map[string]bool{
		"127.0.0.1:8080": true, "127.0.0.2": true, "[::1]:8080": true, "[::1]": true, "localhost:8080": true, "LOCALHOST.": true,
		"board.localhost": true, "board.example:8443": true, "Board.Example": true,

		"evil.example:8080": false, "localhost.evil.example": false, "127.0.0.1.evil.example": false, "notlocalhost": false,
		"board.example.evil.example": false, "0.0.0.0:8080": false, "192.0.2.1": false, "": false,
	} {
		for _, path := range []string{"/", "/v1/counts", "/v1/deliveries"} {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
			r.Host = host
			got := httptest.NewRecorder()
			a.ServeHTTP(deadlineRecorder{got}, r)
			if served {
				require.Equal(t, http.StatusOK, got.Code, host+path)
			} else {
				require.Equal(t, http.StatusForbidden, got.Code, host+path)
				require.Contains(t, got.Body.String(), "--api-public-origin")
			}
		}
	}
}

// adminRequest is a request that has arrived from peer at the address local.
func adminRequest(t *testing.T, method, path, peer, local, host string) *http.Request {
	t.Helper()
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(local)))
	r := httptest.NewRequestWithContext(ctx, method, path, nil)
	r.RemoteAddr, r.Host = peer, host
	return r
}

func TestOnlyTheOwnMachineGetsConfigAndProfiles(t *testing.T) {
	t.Parallel()
	h := api.NewAdmin(api.AdminOptions{Metrics: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})})
	for name, tt := range map[string]struct {
		peer, local, host string
		want              int
	}{
		"port-forward":                    {"127.0.0.1:40000", "127.0.0.1:8081", "localhost:18081", http.StatusOK},
		"IPv6":                            {"[::1]:40000", "[::1]:8081", "[::1]:8081", http.StatusOK},
		"IPv4 on a socket of both":        {"[::ffff:127.0.0.1]:40000", "[::ffff:127.0.0.1]:8081", "127.0.0.1:8081", http.StatusOK},
		"another machine":                 {"192.0.2.2:40000", "192.0.2.1:8081", "192.0.2.1:8081", http.StatusForbidden},
		"a translated destination":        {"192.0.2.2:40000", "127.0.0.1:8081", "localhost", http.StatusForbidden},
		"a sidecar, to the pod's address": {"127.0.0.6:40000", "192.0.2.1:8081", "localhost", http.StatusForbidden},
		"a sidecar, to loopback":          {"127.0.0.1:40000", "127.0.0.1:8081", "replica-0:8081", http.StatusForbidden},
	} {
		status := func(path string) int {
			got := httptest.NewRecorder()
			h.ServeHTTP(got, adminRequest(t, http.MethodGet, path, tt.peer, tt.local, tt.host))
			return got.Code
		}
		for _, path := range []string{"/config", "/debug/pprof", "/debug/pprof/", "/debug/pprof/cmdline", "/debug/pprof/goroutine"} {
			require.Equal(t, tt.want, status(path), "%s: %s", name, path)
		}
		for _, path := range []string{"/livez", "/startupz", "/readyz", "/metrics", "/partitions"} {
			require.Equal(t, http.StatusOK, status(path), "%s: %s", name, path)
		}
	}
}
