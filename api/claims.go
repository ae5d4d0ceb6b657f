package api

import (
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/deliveryjson"
)

// claimResponse is the response to a claim or a release.
type claimResponse struct {
	ID    string                `json:"delivery_id"`
	Taken *codecs.DeliveryClaim `json:"taken"` // null: unclaimed
}

func showClaim(t *desk.Taken) *codecs.DeliveryClaim {
	out := &codecs.DeliveryClaim{By: t.By, Note: t.Note, At: deliveryjson.Time(t.At.UnixNano())}
	if t.Until != nil {
		out.Until = new(deliveryjson.Time(t.Until.UnixNano()))
	}
	return out
}

// changeClaim serves PUT and DELETE of /v1/deliveries/{id}/taken.
func (a *API) changeClaim(w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	id, err := url.PathUnescape(chi.URLParam(r, "id"))
	if err != nil || !codecs.ValidID(id) {
		return problemInvalidDeliveryID.with(detailDeliveryID)
	}
	var errs []paramError
	var c change
	if r.Method == http.MethodDelete {
		c.From, c.By, errs = releaseParameters(r.URL.RawQuery)
	} else {
		c, errs = readBody(w, r, "note", "until", "zone", "from", "by")
		errs = append(errs, noParameters(r.URL.RawQuery)...)
	}
	now := time.Now()
	terms, more := a.terms(&c, now)
	if errs = append(errs, more...); len(errs) > 0 {
		return invalid(errs...)
	}
	request := desk.Taking{ID: id, From: codecs.Printable(c.From), KeepNote: c.given["note"] == nil, KeepUntil: c.given["until"] == nil}
	if request.By, err = sender.author(c.By); err == nil {
		if request.Note, err = desk.Note(c.Note); err == nil {
			request.Until, err = terms.LeftUntil(c.Until)
		}
	}
	if err == nil {
		err = a.options.Desk.Change(r.Context(), func(state *desk.State) ([]desk.Record, error) {
			if r.Method == http.MethodDelete {
				return state.Release(id, request.By, request.From, now, a.deliveryState)
			}
			switch d := a.deliveryState(id); {
			case d.Unknown:
				return nil, problemRecovering.with(detailRecovering)
			case !d.Live:
				return nil, problemDeliveryNotFound.with("not live: only a live delivery can be claimed")
			}
			return state.Take(&request, now, a.deliveryState)
		})
	}
	if err != nil {
		return changeProblem(r, err)
	}
	out := claimResponse{ID: id}
	if t, ok := a.inForce().State.Taken[id]; ok && !t.Released && r.Method == http.MethodPut {
		out.Taken = showClaim(&t)
	}
	respondChanged(w, r, &out)
	return nil
}

// deliveryState returns the state of a delivery on this replica.
func (a *API) deliveryState(id string) desk.Standing {
	d, at, found, ready := a.options.Deliveries.Get(id)
	if !ready {
		return desk.Standing{Unknown: true}
	}
	out := desk.Standing{At: at.Position, Stale: a.inputFreshnessOf(at.Position).stale, Closed: found && d.Closed}
	if found && !d.Closed {
		out.Live, out.Status, out.Since = true, a.options.Lifecycle.Name(d.Status), time.Unix(0, d.Since)
	}
	return out
}

// releaseParameters parses the query string of a release, because a DELETE has no body.
func releaseParameters(raw string) (from, by string, errs []paramError) {
	values, errs := splitQuery(raw)
	for name, given := range values {
		switch {
		case len(given) > 1:
			errs = append(errs, paramError{clip(name), "given more than once"})
		case name == "from":
			from = given[0]
		case name == "by":
			by = given[0]
		default:
			errs = append(errs, paramError{clip(name), "unknown parameter; valid parameters: from, by"})
		}
	}
	return from, by, sortErrors(errs)
}
