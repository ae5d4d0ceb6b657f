package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"deliverystat/desk"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// Desk holds the thresholds and claims that the operations desk sets at runtime.
type Desk interface {
	// InForce returns the effective thresholds and claims. It returns the same pointer until they
	// change.
	InForce() *desk.InForce
	// Read reports whether InForce can be trusted: the desk's topic was read to its end once, or was found to be
	// missing or forbidden. failure is why the topic is not being read, or "".
	Read() (settled bool, failure string)
	// Off returns why changes are disabled, or "" if they are enabled.
	Off() string
	// Change writes the records that decide returns, and waits until they are effective on this
	// replica. It returns the error of decide, or a *desk.UnconfirmedError if Kafka did not confirm in
	// time.
	Change(ctx context.Context, decide desk.Decide) error
}

// inForce returns the state of the desk or, without a desk, the default thresholds.
func (a *API) inForce() *desk.InForce {
	if a.options.Desk == nil {
		return a.defaults
	}
	return a.options.Desk.InForce()
}

// deskUnread returns a problem while the replica has only the defaults, which may not be in force.
func (a *API) deskUnread() *problemError {
	if a.options.Desk == nil {
		return nil
	}
	if settled, failure := a.options.Desk.Read(); !settled {
		return problemRecovering.with("this replica has not read the thresholds and claims yet: " + failure)
	}
	return nil
}

func (a *API) thresholds() *model.Limits { return a.inForce().Limits }

// change is the body of a write request.
type change struct {
	After string `json:"after"`
	Until string `json:"until"`
	Zone  string `json:"zone"`
	Note  string `json:"note"`
	From  string `json:"from"`
	By    string `json:"by"`

	Status string `json:"status"`
	Reason string `json:"reason"`

	Days     []string `json:"days"`
	Holidays []string `json:"holidays"`
	Version  *int64   `json:"version"`

	Action     string          `json:"action"`
	Deliveries []batchDelivery `json:"deliveries"`

	given map[string]json.RawMessage // the fields of the body, including empty and null ones
}

// authorizeChange returns the caller, with a problem unless it may write to the desk.
func (a *API) authorizeChange(w http.ResponseWriter, r *http.Request) (caller, *problemError) {
	sender := a.caller(r)
	if !sender.Read { // its JWT has just expired
		return sender, sender.rejection(w)
	}
	if why := sender.writeDenied(); why != "" {
		return sender, problemForbidden.with(why)
	}
	if problem := a.deskUnread(); problem != nil {
		return sender, problem
	}
	if reason := a.deskDisabled(); reason != "" {
		return sender, problemFeatureOff.with(reason)
	}
	return sender, nil
}

// deskDisabled returns why the desk accepts no changes, or "".
func (a *API) deskDisabled() string {
	if a.options.Desk == nil {
		return "the operations desk is not enabled"
	}
	return a.options.Desk.Off()
}

// maxRequestBytes has room for a batch with the longest IDs and names.
const maxRequestBytes = 512 << 10

// readBody parses the JSON object of a request, which may have only the given fields. An empty body is
// an empty object.
func readBody(w http.ResponseWriter, r *http.Request, fields ...string) (change, []paramError) {
	var c change
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBytes))
	if err != nil {
		return c, []paramError{{"", fmt.Sprintf("the request body is unreadable or longer than %d bytes", maxRequestBytes)}}
	}
	if len(strings.TrimSpace(string(body))) == 0 {
		return c, nil
	}
	if err := json.Unmarshal(body, &c.given); err != nil || c.given == nil {
		return change{}, []paramError{{"", "the request body must be a JSON object; valid fields: " + strings.Join(fields, ", ")}}
	}
	targets := map[string]any{
		"after": &c.After, "until": &c.Until, "zone": &c.Zone, "note": &c.Note, "from": &c.From, "by": &c.By,
		"status": &c.Status, "reason": &c.Reason, "days": &c.Days, "holidays": &c.Holidays, "version": &c.Version,
		"action": &c.Action, "deliveries": &c.Deliveries,
	}
	var errs []paramError
	for name, value := range c.given {
		switch {
		case !slices.Contains(fields, name):
			errs = append(errs, paramError{clip(name), "unknown field; valid fields: " + strings.Join(fields, ", ")})
		case decodeField(value, targets[name]) != nil: // null leaves the zero value
			errs = append(errs, paramError{name, "must be " + formOf(targets[name])})
		}
	}
	return c, sortErrors(errs)
}

func decodeField(value json.RawMessage, target any) error {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.DisallowUnknownFields()
	return decoder.Decode(target)
}

// formOf describes the JSON that fits a field of a change.
func formOf(target any) string {
	switch target.(type) {
	case *[]string:
		return `an array of strings, such as ["…"]`
	case *[]batchDelivery:
		return `an array of objects, such as [{"delivery_id":"…","from":"…"}]`
	case **int64:
		return "a whole number"
	default:
		return "a string"
	}
}

// terms returns the context in which the input of c is parsed.
func (a *API) terms(c *change, now time.Time) (*desk.Terms, []paramError) {
	t := &desk.Terms{Lifecycle: a.options.Lifecycle, Dimensions: append([]string{}, a.options.Dimensions...), Now: now}
	if zone := strings.TrimSpace(c.Zone); zone != "" {
		if t.Zone = timeparse.Zone(zone); t.Zone == nil {
			return t, []paramError{{"zone", fmt.Sprintf("%q is not an IANA time zone such as Asia/Seoul", clip(zone))}}
		}
	}
	return t, nil
}

// author returns the name to store with a change: that of the token or JWT or, if there is none, by.
func (sender caller) author(by string) (string, error) {
	if sender.Name == "" {
		if strings.TrimSpace(by) == "" {
			return "somebody", nil
		}
		return desk.Name("by", by)
	}
	if by = plaintext.Printable(by); by != "" && by != sender.Name {
		return "", &desk.Refusal{Field: "by", Reason: "the bearer token already identifies you as " + sender.Name + ": omit by"}
	}
	return sender.Name, nil
}

// changeProblem returns the problem for a failed change.
func changeProblem(r *http.Request, err error) *problemError {
	var problem *problemError
	var rejection *desk.Refusal
	var claimed *desk.ClaimedError
	var unconfirmed *desk.UnconfirmedError
	switch {
	case errors.As(err, &problem):
		return problem
	case errors.Is(err, desk.ErrStale):
		return problemTooStale.with(err.Error())
	case errors.Is(err, desk.ErrRecovering):
		return problemRecovering.with(detailRecovering)
	case errors.Is(err, desk.ErrNotLive), errors.Is(err, desk.ErrNotFound):
		return problemDeliveryNotFound.with(err.Error())
	case errors.Is(err, desk.ErrNoBatch):
		return problemBatchNotFound.with(err.Error())
	case errors.As(err, new(*desk.AuthorError)):
		return problemNotAuthor.with(err.Error())
	case errors.As(err, new(*desk.NotesFullError)):
		return problemNotesFull.with(err.Error())
	case errors.As(err, new(*desk.OutdatedError)):
		return problemChangedSince.with(err.Error())
	case errors.As(err, &rejection):
		return invalid(paramError{rejection.Field, rejection.Reason})
	case errors.As(err, &claimed):
		hint := `: to take over the claim, send that name as "from"`
		if r.Method == http.MethodDelete {
			hint = fmt.Sprintf(": add ?by=%[1]s if that is you, or ?from=%[1]s to release another person's claim", url.QueryEscape(claimed.Claim.By))
		}
		return &problemError{problemType: problemAlreadyTaken, Detail: claimed.Error() + hint, Taken: showClaim(&claimed.Claim)}
	case errors.As(err, &unconfirmed):
		return &problemError{problemType: problemNotSaved, Detail: unconfirmed.Error(), MaybeSaved: unconfirmed.Maybe}
	default:
		return problemNotSaved.with("Kafka rejected the change; nothing was saved: " + err.Error())
	}
}

// respondChanged responds to a successful change with the new state.
func respondChanged(w http.ResponseWriter, r *http.Request, v any) {
	r.Header.Del("If-None-Match") // applies only to reads
	respondJSON(w, r, v)
}
