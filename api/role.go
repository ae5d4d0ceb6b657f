package api

import "net/http"

// requireAPIRole guards the routes that need rows or the desk.
func (a *API) requireAPIRole(next http.Handler) http.Handler {
	if !a.options.CountsOnly {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		failAPIRole(w, r, "deliveries, claims and thresholds")
	})
}

// failNeedsRows rejects a query for counts that come from rows if this replica has none, and reports whether it did.
// The history has the stuck and promise counts that were recorded.
func (a *API) failNeedsRows(w http.ResponseWriter, r *http.Request, q *query) bool {
	switch {
	case !a.options.CountsOnly || !q.at.IsZero():
		return false
	case q.needsIndex():
		failAPIRole(w, r, "current stuck counts, durations and promises")
	case q.combined():
		failAPIRole(w, r, "counts by several dimensions")
	default:
		return false
	}
	return true
}

func failAPIRole(w http.ResponseWriter, r *http.Request, what string) {
	fail(w, r, problemAPIRoleRequired, "this replica has the role counts, which does not serve "+what+": send the request to a replica with the role api")
}
