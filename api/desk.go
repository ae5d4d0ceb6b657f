package api

import (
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

	"deliverystat/codecs"
	"deliverystat/desk"
)

// Desk is what the operations desk sets while the service runs.
type Desk interface {
	// InForce returns what holds now. It returns the same pointer as long as nothing changes.
	InForce() *desk.InForce
	// Taken returns who has taken which live delivery now, by delivery ID; the map is never
	// changed afterwards.
	Taken() map[string]codecs.Taken
	// Off returns why nothing can be changed now, "" if it can.
	Off() string
	// Change writes what decide returns, and returns when that is in force here. It passes on the
	// error of decide, and returns a *desk.UnconfirmedError if Kafka did not confirm in time.
	Change(ctx context.Context, decide desk.Decide) error
}

// inForce returns what the desk has set, or the limits of the flags alone.
func (a *API) inForce() *desk.InForce {
	if a.options.Desk == nil {
		return a.defaults
	}
	return a.options.Desk.InForce()
}

// limits returns how long a delivery may be in a live status now.
func (a *API) limits() *codecs.Limits { return a.inForce().Limits }

// change is a request to change what the desk sets.
type change struct {
	After string `json:"after"`
	Until string `json:"until"`
	Zone  string `json:"zone"`
	Note  string `json:"note"`
	From  string `json:"from"`
	By    string `json:"by"`

	Status string `json:"status"`
	Reason string `json:"reason"`

	given map[string]json.RawMessage // the fields of the body, including empty and null ones
}

// mayChange tells who sends r, or answers why nothing can be changed.
func (a *API) mayChange(w http.ResponseWriter, r *http.Request) (caller, bool) {
	who := a.caller(r)
	if who.whyNot != "" {
		fail(w, r, problemForbidden, who.whyNot)
		return who, false
	}
	if off := a.off(); off != "" {
		fail(w, r, problemFeatureOff, off)
		return who, false
	}
	return who, true
}

// off returns why the desk can set nothing, "" if it can.
func (a *API) off() string {
	if a.options.Desk == nil {
		return "the operations desk is not enabled"
	}
	return a.options.Desk.Off()
}

// mostBody is how long the body of a request may be, in bytes.
const mostBody = 64 << 10

// readBody reads the JSON object of a request; fields are those that the path takes. No body
// is an empty object.
func readBody(w http.ResponseWriter, r *http.Request, fields ...string) (change, []paramError) {
	var c change
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mostBody))
	if err != nil {
		return c, []paramError{{"", fmt.Sprintf("the request body is unreadable or longer than %d bytes", mostBody)}}
	}
	if len(strings.TrimSpace(string(body))) == 0 {
		return c, nil
	}
	var given map[string]json.RawMessage
	if err := json.Unmarshal(body, &given); err != nil || given == nil {
		return c, []paramError{{"", `the request body must be a JSON object such as {"` + fields[0] + `":"…"}`}}
	}
	c.given = given
	targets := map[string]*string{"after": &c.After, "until": &c.Until, "zone": &c.Zone, "note": &c.Note, "from": &c.From, "by": &c.By}
	targets["status"], targets["reason"] = &c.Status, &c.Reason
	var errs []paramError
	for name, value := range given {
		switch {
		case !slices.Contains(fields, name):
			errs = append(errs, paramError{clip(name), "unknown field; valid fields: " + strings.Join(fields, ", ")})
		case string(value) == "null":
		case json.Unmarshal(value, targets[name]) != nil:
			errs = append(errs, paramError{name, "must be a string"})
		}
	}
	return c, sortErrors(errs)
}

// terms returns what the words of a person refer to.
func (a *API) terms(c *change, now time.Time) (*desk.Terms, []paramError) {
	t := &desk.Terms{Lifecycle: a.options.Lifecycle, Dimensions: append([]string{}, a.options.Dimensions...), Now: now}
	if zone := strings.TrimSpace(c.Zone); zone != "" {
		if t.Zone = codecs.Zone(zone); t.Zone == nil {
			return t, []paramError{{"zone", fmt.Sprintf("%q is not an IANA time zone such as Asia/Seoul", clip(zone))}}
		}
	}
	return t, nil
}

// named returns the name under which a change is kept. Without names any may be given.
func (who caller) named(by string) (string, error) {
	if who.name == "" {
		if strings.TrimSpace(by) == "" {
			return "somebody", nil
		}
		return desk.Name("by", by)
	}
	if by = codecs.Printable(by); by != "" && by != who.name {
		return "", &desk.Refusal{Field: "by", Reason: "the bearer token already identifies you as " + who.name + ": omit by"}
	}
	return who.name, nil
}

// failChange answers a change that was not made.
func failChange(w http.ResponseWriter, r *http.Request, err error) {
	var refused *desk.Refusal
	var had *desk.TakenError
	var unconfirmed *desk.UnconfirmedError
	switch {
	case errors.As(err, &refused):
		failInvalid(w, r, paramError{refused.Field, refused.Reason})
	case errors.As(err, &had):
		hint := `: to take over the claim, send that name as "from"`
		if r.Method == http.MethodDelete {
			hint = fmt.Sprintf(": add ?by=%[1]s if that is you, or ?from=%[1]s to release another person's claim", url.QueryEscape(had.Taken.By))
		}
		fail(w, r, problemAlreadyTaken, had.Error()+hint, func(p *problem) { p.Taken = showTaken(&had.Taken) })
	case errors.As(err, &unconfirmed):
		fail(w, r, problemNotSaved, unconfirmed.Error())
	default:
		fail(w, r, problemNotSaved, "Kafka rejected the change; nothing was saved: "+err.Error())
	}
}

// respondChanged answers a change with what is in force now.
func respondChanged(w http.ResponseWriter, r *http.Request, v any) {
	r.Header.Del("If-None-Match") // applies only to reads
	respondJSON(w, r, v)
}
