package api

import (
	"net"
	"net/http"
	"strings"

	"deliverystat/api/access"
)

// rejectForeignHosts protects an API that has no authentication. Another site can point its own name at a loopback
// address (DNS rebinding). The browser then lets that site's page read the responses, and only the Host header differs.
func (a *API) rejectForeignHosts(next http.Handler) http.Handler {
	if !a.options.LoopbackOnly {
		return next
	}
	_, publicHost, hasPublicHost := strings.Cut(a.options.PublicOrigin, "://")
	publicName := access.HostName(publicHost) // without the port, which some proxies drop
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if access.IsLoopbackHost(r.Host) || hasPublicHost && access.HostName(r.Host) == publicName {
			next.ServeHTTP(w, r)
			return
		}
		problemCrossOrigin.with("request for the host "+clip(r.Host)+" rejected: without authentication, the API serves only localhost "+
			"and loopback addresses. If this is its own board behind a proxy, --api-public-origin must name that origin").respond(w, r)
	})
}

// requireLocal rejects the requests of other machines. The peer alone does not identify those, because a sidecar proxy
// connects from a loopback address. Such a proxy keeps the pod's address as the destination, or the client's Host header.
// A reverse proxy that replaces both looks local, so SECURITY.md says which paths it may pass.
func requireLocal(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		local, known := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
		if known && access.IsLoopback(local.String()) && access.IsLoopback(r.RemoteAddr) && access.IsLoopbackHost(r.Host) {
			next.ServeHTTP(w, r)
			return
		}
		problemForbidden.with("this path is served only on loopback: request it at 127.0.0.1 on the replica's machine, "+
			"or through kubectl port-forward").respond(w, r)
	})
}
