package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"deliverystat/desk"
	"deliverystat/model"
)

// Closer closes deliveries by hand.
type Closer interface {
	// Close publishes an event with a terminal status, and returns the position that reflects it.
	// Its error wraps [ErrCloseDenied] if the service cannot publish corrections.
	Close(ctx context.Context, id string, status model.Status, mark *model.Correction) (model.Position, error)
}

// ErrCloseDenied means that the service lacks the ACL for corrections, or is being upgraded.
var ErrCloseDenied = errors.New("closing deliveries is disabled")

// closeTimeout bounds publishing and counting together. In a backlog, the event waits behind the earlier ones, and a
// replica accepts closings until it is stale, by default after 30 seconds.
const closeTimeout = MaxWait

// closed is the response to a request to close a delivery.
type closed struct {
	ID         string            `json:"delivery_id"`
	Status     string            `json:"status"`
	Correction *model.Correction `json:"correction,omitempty"`
	Position   string            `json:"position"`
}

// closeDenied returns why the caller cannot close deliveries, or "".
func (a *API) closeDenied(sender caller) string {
	switch {
	case sender.Close && a.options.Closer != nil:
		return ""
	case sender.Close:
		return "closing deliveries is not enabled"
	case sender.credential == byJWT:
		return sender.lacksGroup("closing a delivery requires", "--api-jwt-close-groups")
	}
	return "closing a delivery requires a token in the Authorization header whose line in --api-token-file has the close permission, such as TOKEN NAME write,close"
}

// closeDelivery serves PUT /v1/deliveries/{id}/closed.
func (a *API) closeDelivery(w http.ResponseWriter, r *http.Request) *problemError {
	sender := a.caller(r)
	if !sender.Read { // its JWT has just expired
		return sender.rejection(w)
	}
	if why := a.closeDenied(sender); why != "" {
		return problemForbidden.with(why)
	}
	id, problem := deliveryID(r)
	if problem != nil {
		return problem
	}
	status, mark, errs := a.readClosing(w, r, sender)
	if len(errs) > 0 {
		return invalid(errs...)
	}
	lifecycle := a.options.Lifecycle
	d, at, found, ready := a.options.Deliveries.Get(id)
	switch {
	case !ready:
		return problemRecovering.with(detailRecovering)
	case a.freshnessOf(at.Position).stale: // the real final event may be waiting, and would lose to the correction
		return problemTooStale.with("this replica is behind, so the delivery may have ended already; retry when the counts are current")
	case !found:
		return a.deliveryNotFound()
	case d.Status == status:
		respondChanged(w, r, &closed{id, lifecycle.Name(status), d.Correction, at.String()})
		return nil
	case d.Closed && d.Status != lifecycle.Abandoned():
		return problemStatusConflict.with("the delivery is already closed as " + lifecycle.Name(d.Status))
	default:
		return a.publishClosing(w, r, id, status, mark)
	}
}

func (a *API) readClosing(w http.ResponseWriter, r *http.Request, sender caller) (model.Status, *model.Correction, []paramError) {
	c, errs := readBody(w, r, "status", "reason", "by")
	if errs = append(errs, noParameters(r.URL.RawQuery)...); len(errs) > 0 {
		return 0, nil, errs
	}
	status, err := a.options.Lifecycle.FindTerminal(c.Status)
	if err != nil {
		errs = append(errs, paramError{"status", err.Error()})
	}
	mark := &model.Correction{Kind: model.CorrectionClose, AsOf: time.Now()}
	if mark.Reason, err = desk.Note(c.Reason); err != nil || mark.Reason == "" {
		errs = append(errs, paramError{"reason", "the reason must have 1 to 500 characters"})
	}
	mark.By, err = sender.author(c.By)
	if rejection, ok := errors.AsType[*desk.Refusal](err); ok {
		errs = append(errs, paramError{rejection.Field, rejection.Reason})
	}
	return status, mark, errs
}

// publishClosing responds once this replica has counted the event.
func (a *API) publishClosing(w http.ResponseWriter, r *http.Request, id string, status model.Status, mark *model.Correction) *problemError {
	var position model.Position
	err := a.await(r.Context(), closeTimeout, func(ctx context.Context) (err error) {
		if position, err = a.options.Closer.Close(ctx, id, status, mark); err != nil {
			return err
		}
		if err = a.options.Deliveries.Wait(ctx, position); err == nil {
			_, err = a.options.Counts.Wait(ctx, position)
		}
		return err
	})
	name := a.options.Lifecycle.Name
	switch d, _, found, _ := a.options.Deliveries.Get(id); {
	case errors.Is(err, ErrCloseDenied):
		return problemFeatureOff.with(err.Error())
	case err != nil:
		return &problemError{
			problemType: problemNotSaved, MaybeSaved: true,
			Detail: fmt.Sprintf("the delivery may or may not have been closed, and the request can be repeated: %v", err),
		}
	case found && d.Status != status:
		return problemStatusConflict.with("a newer event has made the delivery " + name(d.Status))
	default:
		// The position finds the event. Delivery IDs are not logged at this level.
		a.options.Logger.Info("closed a delivery by hand", "position", position.String(), "status", name(status), "by", mark.By)
		respondChanged(w, r, &closed{id, name(status), d.Correction, position.String()})
		return nil
	}
}
