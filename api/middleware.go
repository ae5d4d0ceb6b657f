package api

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/go-chi/chi/v5"
)

// headerRequestID carries the request ID: the client's if it is valid, else a random one.
const headerRequestID = "X-Request-Id"

// validRequestID reports whether a client's request ID is safe to copy into logs and responses.
func validRequestID(id string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return id != "" && len(id) <= 64 && strings.Trim(id, allowed) == ""
}

// setHeaders sets the request ID and the other headers that every response has.
func setHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id := r.Header.Get(headerRequestID)
		if !validRequestID(id) {
			id = rand.Text()
		}
		set(w.Header(), headerRequestID, id, "Cache-Control", "no-cache", "X-Content-Type-Options", "nosniff")
		next.ServeHTTP(w, r)
	})
}

// statusWriter records the status of a response. Flushing and deadlines reach the server's writer
// through http.ResponseController.
type statusWriter struct {
	http.ResponseWriter
	status int // 0 before the response begins
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = cmp.Or(w.status, status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *statusWriter) Write(b []byte) (int, error) {
	w.status = cmp.Or(w.status, http.StatusOK)
	return w.ResponseWriter.Write(b)
}

// Unwrap is for http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// recordStatus lets recoverPanics see whether the response has begun.
func recordStatus(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(&statusWriter{ResponseWriter: w}, r)
	})
}

// routeEscaped makes chi route by the path as it was sent, so that an ID may
// contain %2F, and so that parameters are always decoded once by their handler:
// chi would route by the decoded path unless the path needs escapes that Go would
// not have chosen.
func routeEscaped(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		chi.RouteContext(r.Context()).RoutePath = r.URL.EscapedPath()
		next.ServeHTTP(w, r)
	})
}

const detailSeeLog = "the request failed; see the log of the replica"

// recoverPanics logs a panic, and responds with a problem that reveals no details.
func (a *API) recoverPanics(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			v := recover()
			if v == nil {
				return
			}
			if err, ok := v.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(v)
			}
			a.options.Logger.ErrorContext(r.Context(), "request panicked",
				"request_id", w.Header().Get(headerRequestID), "err", fmt.Sprint(v), "stack", string(debug.Stack()))
			if sw, ok := w.(*statusWriter); ok && sw.status != 0 {
				// Abort the connection, or the client would take the partial response for a complete
				// one.
				panic(http.ErrAbortHandler)
			}
			problemInternal.with(detailSeeLog).respond(w, r)
		}()
		next.ServeHTTP(w, r)
	})
}

func notFound() *problemError { return problemNotFound.with("path not found: see /openapi.yaml") }

// methodNotAllowed responds with 405. It computes the Allow header, because chi does not pass the
// allowed methods to a custom handler.
func (a *API) methodNotAllowed(w http.ResponseWriter, r *http.Request) *problemError {
	methods := []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}
	allowed := slices.DeleteFunc(methods, func(method string) bool {
		if method == http.MethodHead { // it is served wherever GET is
			method = http.MethodGet
		}
		return !a.router.Match(chi.NewRouteContext(), method, r.URL.EscapedPath())
	})
	if len(allowed) == 0 { // chi calls this for an unknown method before it matches the path
		return notFound()
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	return problemMethodNotAllowed.with("allowed methods: " + strings.Join(allowed, ", "))
}

// requireAPIRole guards the routes that need rows or the desk.
func (a *API) requireAPIRole(next http.Handler) http.Handler {
	if !a.options.CountsOnly {
		return next
	}
	return http.HandlerFunc(needsAPIRole("deliveries, claims and thresholds").respond)
}

// rowsProblem rejects a query for counts that come from rows if this replica has none.
// The history has the stuck and promise counts that were recorded.
func (a *API) rowsProblem(q *query) *problemError {
	switch {
	case !a.options.CountsOnly || !q.at.IsZero():
	case q.usesAttributes():
		return needsAPIRole("counts by named attributes")
	case q.needsIndex():
		return needsAPIRole("current stuck counts, durations and promises")
	case q.combined():
		return needsAPIRole("counts by several dimensions")
	}
	return nil
}

func needsAPIRole(what string) *problemError {
	return problemAPIRoleRequired.with("this replica has the role counts, which does not serve " + what + ": send the request to a replica with the role api")
}
