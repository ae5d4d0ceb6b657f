package api

import (
	"net/http"
	"strings"
	"time"
)

// sessionCookie is the cookie by which a browser may read. An EventSource cannot send a header.
const sessionCookie = "deliverystat_session"

// sessionLife is long enough for a screen on a wall. The cookie ends with its token too.
const sessionLife = 30 * 24 * time.Hour

// beginSession answers POST /v1/session. It needs the token itself, not a cookie.
func (a *API) beginSession(w http.ResponseWriter, r *http.Request) {
	if failInvalid(w, r, noParameters(r.URL.RawQuery)...) {
		return
	}
	if token, given := bearer(r); given && a.options.Tokens != nil {
		setSession(w, r, sessionOf(token), sessionLife)
	}
	w.WriteHeader(http.StatusNoContent)
}

// endSession answers DELETE /v1/session.
func (a *API) endSession(w http.ResponseWriter, r *http.Request) {
	if failInvalid(w, r, noParameters(r.URL.RawQuery)...) {
		return
	}
	setSession(w, r, "", -time.Second)
	w.WriteHeader(http.StatusNoContent)
}

// setSession sets the cookie without a path. Browsers then take the folder of the address that
// they asked: /v1, behind whatever prefix a proxy has put before it.
func setSession(w http.ResponseWriter, r *http.Request, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // G124: inside a network the API may be served without TLS
		Name: sessionCookie, Value: value, MaxAge: int(life / time.Second), HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https"),
	})
}
