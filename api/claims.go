package api

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// claimResponse is the response to a claim or a release.
type claimResponse struct {
	ID    string                `json:"delivery_id"`
	Taken *codecs.DeliveryClaim `json:"taken"` // null: unclaimed
}

func showClaim(t *desk.Claim) *codecs.DeliveryClaim {
	out := &codecs.DeliveryClaim{By: t.By, Note: t.Note, At: codecs.FormatTime(t.At.UnixNano())}
	if t.Until != nil {
		out.Until = new(codecs.FormatTime(t.Until.UnixNano()))
	}
	return out
}

// changeClaim serves PUT and DELETE of /v1/deliveries/{id}/taken.
func (a *API) changeClaim(w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	id, problem := deliveryID(r)
	if problem != nil {
		return problem
	}
	var errs []paramError
	var c change
	if r.Method == http.MethodDelete {
		c, errs = readNames(r, "from", "by")
	} else {
		c, errs = readBody(w, r, "note", "until", "zone", "from", "by")
		errs = append(errs, noParameters(r.URL.RawQuery)...)
	}
	request, problem := a.readTaking(sender, &c, errs)
	if problem != nil {
		return problem
	}
	request.ID = id
	var full *desk.NotesFullError
	err := a.options.Desk.Change(r.Context(), func(state *desk.State) ([]desk.Record, error) {
		if r.Method == http.MethodDelete {
			return state.Release(id, request.By, request.From, time.Now(), a.deliveryState)
		}
		records, err := state.Take(&request, time.Now(), a.deliveryState)
		if full = nil; errors.As(err, &full) {
			return records, nil
		}
		return records, err
	})
	if err != nil {
		return changeProblem(r, err)
	}
	out := claimResponse{ID: id}
	if t, ok := a.inForce().State.Claims[id]; ok && !t.Released && r.Method == http.MethodPut {
		out.Taken = showClaim(&t)
	}
	if full != nil {
		return &problemError{problemType: problemNotesFull, Detail: "the claim was saved, but " + full.Error(), Taken: out.Taken}
	}
	respondChanged(w, r, &out)
	return nil
}

// readTaking validates what a claim and a batch have in common. errs are the errors of the request so far.
func (a *API) readTaking(sender caller, c *change, errs []paramError) (desk.ClaimRequest, *problemError) {
	request := desk.ClaimRequest{
		From: plaintext.Printable(c.From), KeepNote: c.given["note"] == nil, KeepUntil: c.given["until"] == nil && c.From != "",
	}
	terms, more := a.terms(c, time.Now())
	if errs = append(errs, more...); len(errs) > 0 {
		return request, invalid(errs...)
	}
	var err error
	if request.By, err = sender.author(c.By); err == nil {
		if request.Note, err = desk.Note(c.Note); err == nil {
			request.Until, err = terms.LeftUntil(c.Until)
		}
	}
	if rejection, ok := errors.AsType[*desk.Refusal](err); ok {
		return request, invalid(paramError{rejection.Field, rejection.Reason})
	}
	return request, nil
}

// deliveryID returns the ID in the path of a request.
func deliveryID(r *http.Request) (string, *problemError) {
	id, err := url.PathUnescape(chi.URLParam(r, "id"))
	if err != nil || !model.ValidID(id) {
		return "", problemInvalidDeliveryID.with(detailDeliveryID)
	}
	return id, nil
}

// deliveryState returns the state of a delivery on this replica.
func (a *API) deliveryState(id string) desk.Standing {
	d, at, found, ready := a.options.Deliveries.Get(id)
	if !ready {
		return desk.Standing{Unknown: true}
	}
	out := desk.Standing{At: at.Position, Stale: a.inputFreshnessOf(at.Position).stale, Removed: d.Removed}
	if found {
		out.Live, out.Closed = !d.Closed, d.Closed
		out.Status, out.Since, out.Began = a.options.Lifecycle.Name(d.Status), time.Unix(0, d.Since), began(&d)
	}
	return out
}

// readNames parses the query string of a DELETE, which has no body. It may have only the valid parameters.
func readNames(r *http.Request, valid ...string) (change, []paramError) {
	values, errs := splitQuery(r.URL.RawQuery)
	for name, given := range values {
		switch {
		case len(given) > 1:
			errs = append(errs, paramError{clip(name), "given more than once"})
		case !slices.Contains(valid, name):
			errs = append(errs, paramError{clip(name), "unknown parameter; valid parameters: " + strings.Join(valid, ", ")})
		}
	}
	return change{From: values.Get("from"), By: values.Get("by")}, sortErrors(errs)
}
