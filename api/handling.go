package api

import (
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/model"
)

// shownDelivery is a delivery in a response, with its owner and its notes.
type shownDelivery struct {
	codecs.DeliveryObject

	Owner      string      `json:"owner,omitempty"`
	NoteLog    []shownNote `json:"note_log,omitempty"`    // the latest first
	PastClaims []shownNote `json:"past_claims,omitempty"` // likewise
	Notes      []shownNote `json:"notes,omitempty"`       // of a closed delivery, likewise
}

// shownNote is a note, or a claim that has ended.
type shownNote struct {
	ID   string `json:"note_id,omitempty"` // only in the log
	By   string `json:"by"`
	Note string `json:"note"`
	At   string `json:"at"`
}

// maxPastClaims keeps lists small. The log has all notes.
const maxPastClaims = 6

// deskView is what a response needs of the desk, read once for all its deliveries.
type deskView struct {
	claims     map[string]model.Claim
	state      *desk.State
	thresholds *model.Limits
}

func (a *API) viewDesk() deskView {
	now := a.inForce()
	return deskView{claims: now.Claims, state: now.State, thresholds: now.Limits}
}

// showDelivery returns the JSON form of d at the time now.
func (a *API) showDelivery(d *model.Delivery, view deskView, now int64) shownDelivery {
	out := shownDelivery{DeliveryObject: codecs.DeliveryObjectOf(a.options.Lifecycle, d, view.claims, view.thresholds, now)}
	handling, start := view.state.Handling(d.ID), began(d)
	var ofClaim shownNote // what the owner has written in the latest claim
	if claim := handling.Claim; claim != nil && !d.Closed && !claim.Precedes(start) {
		out.Owner = claim.By
		if note := handling.ClaimNote(); note != nil && !handling.TakenOver {
			ofClaim = showNote(note)
		}
		if out.Taken == nil {
			out.PastClaims = []shownNote{{By: claim.By, Note: ofClaim.Note, At: codecs.FormatTime(claim.At.UnixNano())}}
		}
	}
	for i := range slices.Backward(handling.Notes) {
		if handling.Notes[i].Precedes(start) {
			continue
		}
		note := showNote(&handling.Notes[i])
		out.NoteLog = append(out.NoteLog, note)
		switch plain := (shownNote{By: note.By, Note: note.Note, At: note.At}); {
		case d.Closed:
			out.Notes = append(out.Notes, plain)
		case note.ID != ofClaim.ID && len(out.PastClaims) < maxPastClaims:
			out.PastClaims = append(out.PastClaims, plain)
		}
	}
	return out
}

func showNote(n *desk.NoteRecord) shownNote {
	return shownNote{ID: n.ID, By: n.By, Note: n.Text, At: codecs.FormatTime(n.At.UnixNano())}
}

// began returns the time of the first event of d. Older records of the desk are about an earlier delivery with its ID.
func began(d *model.Delivery) time.Time {
	first := d.Since
	for _, status := range d.Timeline {
		first = min(first, status.First)
	}
	return time.Unix(0, first)
}

// owners returns the names in the claims that were not released, in order. Their deliveries may have closed:
// finding that out would cost a read of each.
func owners(state *desk.State) []string {
	names := map[string]bool{}
	for _, t := range state.Claims {
		if !t.Released {
			names[t.By] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// ownedBy returns the IDs of the deliveries whose owner has this name, in any letter case. Some may be closed.
func (a *API) ownedBy(name string, view deskView) map[string]bool {
	ids := map[string]bool{}
	for id, t := range view.state.Claims {
		if t.Released || !strings.EqualFold(t.By, name) {
			continue
		}
		d, _, found, _ := a.options.Deliveries.Get(id)
		ids[id] = !found || !t.Precedes(began(&d)) // the list may find one that has arrived since
	}
	return ids
}
