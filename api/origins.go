package api

import (
	"cmp"
	"net/http"
	"slices"
)

// allowCORS lets pages of the allowed origins read responses (the CORS protocol of the Fetch standard).
// It allows no writes, except to the session.
func (a *API) allowCORS(next http.Handler) http.Handler {
	if len(a.options.AllowedOrigins) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Vary", "Origin")
		if origin := r.Header.Get("Origin"); slices.Contains(a.options.AllowedOrigins, origin) {
			set(h, "Access-Control-Allow-Origin", origin, "Access-Control-Allow-Credentials", "true",
				"Access-Control-Expose-Headers", "ETag, Retry-After, X-Request-ID, "+headerStaleness)
			if r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "" {
				set(h, "Access-Control-Allow-Methods", "GET, HEAD", "Access-Control-Allow-Headers", "Authorization, If-None-Match, Last-Event-ID, X-Request-ID",
					"Access-Control-Max-Age", "600")
				if r.URL.Path == pathSession {
					h.Set("Access-Control-Allow-Methods", "POST, DELETE")
				}
				w.WriteHeader(http.StatusNoContent)
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

const pathSession = "/v1/session"

// rejectCrossOrigin returns a middleware that rejects a browser's cross-origin writes, except from trusted
// origins.
func rejectCrossOrigin(trusted ...string) (func(http.Handler) http.Handler, error) {
	protection := http.NewCrossOriginProtection()
	for _, origin := range trusted {
		if err := protection.AddTrustedOrigin(origin); err != nil {
			return nil, err
		}
	}
	protection.SetDenyHandler(handle(func(_ http.ResponseWriter, r *http.Request) *problemError {
		return problemCrossOrigin.with("cross-origin request from " + clip(cmp.Or(r.Header.Get("Origin"), "another origin")) + " rejected: only pages of this service may write. " +
			"If this is its own board behind a proxy, the proxy must forward the Host header, or --api-public-origin must name that origin")
	}))
	return protection.Handler, nil
}
