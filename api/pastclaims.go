package api

import (
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/deliveryjson"
)

// shownDelivery is a delivery in a response, with what remains of its claims after they have ended.
type shownDelivery struct {
	codecs.DeliveryObject

	Owner      string      `json:"owner,omitempty"`
	PastClaims []pastClaim `json:"past_claims,omitempty"` // the latest first
	Notes      []pastClaim `json:"notes,omitempty"`       // of a closed delivery, likewise
}

// pastClaim is a claim that has ended.
type pastClaim struct {
	By   string `json:"by"`
	Note string `json:"note"`
	At   string `json:"at"`
}

// deskView is what a response needs of the desk, read once for all its deliveries.
type deskView struct {
	claims     map[string]codecs.Taken
	records    map[string]desk.Taken
	thresholds *codecs.Limits
}

func (a *API) viewDesk() deskView {
	now := a.inForce()
	return deskView{claims: a.claims(), records: now.State.Taken, thresholds: now.Limits}
}

// showDelivery returns the JSON form of d at the time now.
func (a *API) showDelivery(d *codecs.Delivery, view deskView, now int64) shownDelivery {
	out := shownDelivery{DeliveryObject: deliveryjson.Of(a.options.Lifecycle, d, view.claims, view.thresholds, now)}
	latest, recorded := view.records[d.ID]
	if !recorded || precedes(&latest, d) {
		return out
	}
	if d.Closed {
		out.Notes = notesOf(&latest, d)
		return out
	}
	if !latest.Released {
		out.Owner = latest.By
	}
	if latest.CopiesNoteOf(latest.Previous) {
		latest.Note = ""
	}
	if out.Taken == nil && (!latest.Released || latest.Note != "") {
		out.PastClaims = append(out.PastClaims, showPastClaim(&latest))
	}
	for past := latest.Previous; past != nil && !precedes(past, d); past = past.Previous {
		if !past.CopiesNoteOf(past.Previous) { // release 0.9.0 stores such copies
			out.PastClaims = append(out.PastClaims, showPastClaim(past))
		}
	}
	return out
}

func showPastClaim(t *desk.Taken) pastClaim {
	return pastClaim{By: t.By, Note: t.Note, At: deliveryjson.Time(t.At.UnixNano())}
}

// notesOf returns the notes about d. A note that takeovers have kept appears once, with its author.
func notesOf(latest *desk.Taken, d *codecs.Delivery) (notes []pastClaim) {
	for t := latest; t != nil && !precedes(t, d); t = t.Previous {
		if t.Note != "" && !t.CopiesNoteOf(t.Previous) {
			notes = append(notes, showPastClaim(t))
		}
	}
	return notes
}

// precedes reports whether a claim was about an earlier delivery with the ID of d. Its record may stay until
// after the ID is used again.
func precedes(t *desk.Taken, d *codecs.Delivery) bool {
	began := d.Since
	for _, status := range d.Timeline {
		began = min(began, status.First)
	}
	return began > max(t.At.UnixNano(), t.Since.UnixNano())
}

// owners returns the names in the claims that were not released, in order. Their deliveries may have closed:
// finding that out would cost a read of each.
func owners(state *desk.State) []string {
	names := map[string]bool{}
	for _, t := range state.Taken {
		if !t.Released {
			names[t.By] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// ownedBy returns the IDs of the deliveries whose owner has this name, in any letter case. Some may be closed.
func (a *API) ownedBy(name string, view deskView) map[string]bool {
	ids := map[string]bool{}
	for id, t := range view.records {
		if t.Released || !strings.EqualFold(t.By, name) {
			continue
		}
		d, _, found, _ := a.options.Deliveries.Get(id)
		ids[id] = !found || !precedes(&t, &d) // the list may find one that has arrived since
	}
	return ids
}
