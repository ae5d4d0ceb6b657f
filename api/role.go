package api

import "net/http"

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
