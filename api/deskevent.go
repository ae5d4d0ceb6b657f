package api

import (
	"fmt"
	"slices"

	"deliverystat/desk"
	"deliverystat/model"
)

// Every open board hears of every claim, but a claim changes only the lists that can contain its delivery. So a stream with
// a filter says when its client has nothing to reload.

// maxLocatedClaims limits the reads that delay one event. More claims than this probably concern most filters anyway.
const maxLocatedClaims = 100

// deskChange is the step from one state of the desk to a later one.
type deskChange struct{ before, after *desk.InForce }

// deskEvent returns the event that announces a changed or expired threshold or claim. change.before is nil for a new stream.
func (a *API) deskEvent(change deskChange, filter []model.DimensionValue) []byte {
	data := mustMarshal(struct {
		Limits  int64 `json:"limits_version"`
		Taken   int64 `json:"taken_version"`
		Outside bool  `json:"claims_outside_filter,omitempty"`
	}{change.after.State.Version(), change.after.State.ClaimsVersion, a.claimsAreOutside(change, filter)})
	return fmt.Appendf(nil, "event: desk\ndata: %s\n\n", data)
}

// claimsAreOutside reports whether claims have changed, and the filter is known to exclude all their deliveries.
func (a *API) claimsAreOutside(change deskChange, filter []model.DimensionValue) bool {
	if change.before == nil || len(filter) == 0 || a.options.CountsOnly {
		return false
	}
	claimed := a.claimChanges.memoize(change, func() []model.Delivery { return a.locateClaims(change) })
	where := filter[0] // a stream has at most one
	isInside := func(d model.Delivery) bool { return d.Dimensions[where.Dimension] == where.Value }
	return len(claimed) > 0 && !slices.ContainsFunc(claimed, isInside)
}

// locateClaims returns the deliveries whose claims or notes have changed, or nil unless it knows them all.
func (a *API) locateClaims(change deskChange) []model.Delivery {
	ids := desk.ChangedDeliveries(change.before, change.after)
	if len(ids) > maxLocatedClaims {
		return nil
	}
	claimed := make([]model.Delivery, 0, len(ids))
	for id := range ids {
		d, _, found, _ := a.options.Deliveries.Get(id)
		if !found {
			return nil
		}
		claimed = append(claimed, d)
	}
	return claimed
}
