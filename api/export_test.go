package api

import (
	"github.com/go-chi/chi/v5"

	"deliverystat/model"
)

// BodiesOf returns a pointer to the cache of the encoded responses of a snapshot.
func (a *API) BodiesOf(snapshot *model.Counts) any { return a.bodiesOf(snapshot) }

// Routes lets tests walk the routes.
func (a *API) Routes() chi.Routes { return a.router }

// ProblemType is what tests see of a problem type.
type ProblemType struct {
	Type, Title string
	Status      int
	RetryAfter  bool
}

// ProblemTypes lists the problem types of the code.
func ProblemTypes() []ProblemType {
	var out []ProblemType
	for _, t := range []problemType{
		problemInvalidParameters, problemInvalidDeliveryID, problemUnauthorized, problemNotFound, problemUnknownStatus,
		problemDeliveryNotFound, problemNoHistory, problemMethodNotAllowed, problemAPIRoleRequired, problemInternal, problemRecovering, problemPositionNotReached,
		problemTooStale, problemGroupsUnavailable, problemWindowUnavailable, problemOverloaded,
		problemForbidden, problemCrossOrigin, problemAlreadyTaken, problemStatusConflict, problemFeatureOff, problemNotSaved,
		problemSignInRequired, problemSignInUnavailable, problemNotesFull, problemChangedSince, problemNotAuthor, problemBatchNotFound,
	} {
		out = append(out, ProblemType{t.Type, t.Title, t.Status, t.RetryAfter > 0})
	}
	return out
}

// AllowPanics adds a route that panics before or, with late, after it has begun
// to respond.
func (a *API) AllowPanics() {
	a.router.Get("/panic", handlePanic(false))
	a.router.Get("/panic/late", handlePanic(true))
}
