package api

import (
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
	"deliverystat/desk"
)

// takenAnswer is the answer to who takes a delivery, or gives it back.
type takenAnswer struct {
	ID    string `json:"delivery_id"`
	Taken *taken `json:"taken"` // null: nobody has it
}

func showTaken(t *desk.Taken) *taken {
	out := &taken{By: t.By, Note: t.Note, At: instant(t.At.UnixNano())}
	if t.Until != nil {
		out.Until = new(instant(t.Until.UnixNano()))
	}
	return out
}

// errNotLive and errRecovering end the decision on a delivery that cannot be taken.
var (
	errNotLive    = errors.New("only a live delivery can be claimed")
	errRecovering = errors.New("deliveries are still being recovered")
)

// changeTaken answers PUT and DELETE of /v1/deliveries/{id}/taken.
func (a *API) changeTaken(w http.ResponseWriter, r *http.Request) {
	who, ok := a.mayChange(w, r)
	if !ok {
		return
	}
	id, err := url.PathUnescape(chi.URLParam(r, "id"))
	if err != nil || !codecs.ValidID(id) {
		fail(w, r, problemInvalidDeliveryID, "a delivery ID is 1 to 256 bytes of UTF-8 without control characters, percent-encoded once")
		return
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
	if failInvalid(w, r, append(errs, more...)...) {
		return
	}
	want := desk.Taking{ID: id, From: codecs.Printable(c.From), KeepNote: c.given["note"] == nil, KeepUntil: c.given["until"] == nil}
	if want.By, err = who.named(c.By); err == nil {
		if want.Note, err = desk.Note(c.Note); err == nil {
			want.Until, err = terms.LeftUntil(c.Until)
		}
	}
	if err == nil {
		err = a.options.Desk.Change(r.Context(), func(set *desk.State) ([]desk.Record, error) {
			if r.Method == http.MethodDelete {
				return set.Release(id, want.By, want.From, now, a.standing)
			}
			switch d := a.standing(id); {
			case d.Unknown:
				return nil, errRecovering
			case !d.Live:
				return nil, errNotLive
			}
			return set.Take(&want, now, a.standing)
		})
	}
	switch {
	case errors.Is(err, errRecovering):
		failRecovering(w, r)
	case errors.Is(err, desk.ErrStale):
		fail(w, r, problemTooStale, err.Error())
	case errors.Is(err, errNotLive):
		fail(w, r, problemDeliveryNotFound, "not live: only a live delivery can be claimed")
	case err != nil:
		failChange(w, r, err)
	default:
		out := takenAnswer{ID: id}
		if t, ok := a.inForce().State.Taken[id]; ok && r.Method == http.MethodPut {
			out.Taken = showTaken(&t)
		}
		respondChanged(w, r, &out)
	}
}

// standing tells where a delivery stands on this replica.
func (a *API) standing(id string) desk.Standing {
	d, at, found, ready := a.options.Deliveries.Get(id)
	if !ready {
		return desk.Standing{Unknown: true}
	}
	out := desk.Standing{At: at.Position, Stale: a.inputFreshnessOf(at.Position).stale}
	if found && !d.Closed {
		out.Live, out.Status, out.Since = true, a.options.Lifecycle.Name(d.Status), time.Unix(0, d.Since)
	}
	return out
}

// releaseParameters reads who gives a delivery back: a request to delete has no body.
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
