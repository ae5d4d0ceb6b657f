package api

import (
	"net/http"
	"strings"
	"time"
)

// sessionCookie authorizes a browser's reads, because an EventSource cannot send a header.
const sessionCookie = "deliverystat_session"

// sessionMaxAge is long enough for a wall display. Revoking the token ends the session earlier.
const sessionMaxAge = 30 * 24 * time.Hour

// beginSession serves POST /v1/session. It needs the token itself: a cookie or a JWT gets no session.
func (a *API) beginSession(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	if a.caller(r).credential == byToken {
		token, _ := bearer(r.Header.Get("Authorization"))
		setSession(w, r, sessionOf(token), sessionMaxAge)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// endSession serves DELETE /v1/session.
func (a *API) endSession(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	setSession(w, r, "", -time.Second)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// setSession sets the cookie without a path. Browsers then default to the directory of the request URL:
// /v1, after any prefix that a proxy adds.
func setSession(w http.ResponseWriter, r *http.Request, value string, maxAge time.Duration) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // G124: inside a network the API may be served without TLS
		Name: sessionCookie, Value: value, MaxAge: int(maxAge / time.Second), HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https"),
	})
}
