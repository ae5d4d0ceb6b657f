package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/codecs"
)

// problemType is one type of problem (RFC 9457): what openapi.yaml lists. All
// occurrences of a type have its title and status.
type problemType struct {
	Type   string `json:"type"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	// RetryAfter is the value of the Retry-After header; 0 omits it.
	RetryAfter time.Duration `json:"-"`
}

// The problem types. Their names are part of the contract; clients must accept
// further ones.
var (
	problemInvalidParameters  = problemType{"/problems/invalid-parameters", "Invalid parameters", http.StatusBadRequest, 0}
	problemInvalidDeliveryID  = problemType{"/problems/invalid-delivery-id", "Invalid delivery ID", http.StatusBadRequest, 0}
	problemUnauthorized       = problemType{"/problems/unauthorized", "Bearer token required", http.StatusUnauthorized, 0}
	problemSignInRequired     = problemType{"/problems/sign-in-required", "Sign-in required", http.StatusUnauthorized, 0}
	problemForbidden          = problemType{"/problems/forbidden", "Not allowed", http.StatusForbidden, 0}
	problemCrossOrigin        = problemType{"/problems/cross-origin", "Page of another origin", http.StatusForbidden, 0}
	problemNotFound           = problemType{"/problems/not-found", "No such path", http.StatusNotFound, 0}
	problemUnknownStatus      = problemType{"/problems/unknown-status", "Unknown status", http.StatusNotFound, 0}
	problemDeliveryNotFound   = problemType{"/problems/delivery-not-found", "Delivery not found", http.StatusNotFound, 0}
	problemAlreadyTaken       = problemType{"/problems/already-taken", "Already taken", http.StatusConflict, 0}
	problemNotesFull          = problemType{"/problems/notes-full", "No room for the note", http.StatusConflict, 0}
	problemChangedSince       = problemType{"/problems/changed-since", "Changed since it was read", http.StatusConflict, 0}
	problemNotAuthor          = problemType{"/problems/not-author", "Not the author", http.StatusForbidden, 0}
	problemBatchNotFound      = problemType{"/problems/batch-not-found", "Batch not found", http.StatusNotFound, 0}
	problemStatusConflict     = problemType{"/problems/status-conflict", "Status conflict", http.StatusConflict, 0}
	problemNoHistory          = problemType{"/problems/no-history", "No history", http.StatusNotFound, 0}
	problemMethodNotAllowed   = problemType{"/problems/method-not-allowed", "Method not allowed", http.StatusMethodNotAllowed, 0}
	problemAPIRoleRequired    = problemType{"/problems/api-role-required", "Role api required", http.StatusMisdirectedRequest, 0}
	problemInternal           = problemType{"/problems/internal", "Internal error", http.StatusInternalServerError, 0}
	problemRecovering         = problemType{"/problems/recovering", "Recovering", http.StatusServiceUnavailable, 2 * time.Second}
	problemPositionNotReached = problemType{"/problems/position-not-reached", "Position not reached", http.StatusServiceUnavailable, time.Second}
	problemTooStale           = problemType{"/problems/too-stale", "Answer too stale", http.StatusServiceUnavailable, time.Second}
	problemGroupsUnavailable  = problemType{"/problems/groups-unavailable", "Groups unavailable", http.StatusServiceUnavailable, 10 * time.Second}
	problemWindowUnavailable  = problemType{"/problems/window-unavailable", "Window unavailable", http.StatusServiceUnavailable, 10 * time.Second}
	problemFeatureOff         = problemType{"/problems/feature-off", "Feature off", http.StatusServiceUnavailable, 10 * time.Second}
	problemSignInUnavailable  = problemType{"/problems/sign-in-unavailable", "Sign-in unavailable", http.StatusServiceUnavailable, 10 * time.Second}
	problemNotSaved           = problemType{"/problems/not-saved", "Not saved", http.StatusServiceUnavailable, 2 * time.Second}
	problemOverloaded         = problemType{"/problems/overloaded", "Overloaded", http.StatusServiceUnavailable, time.Second}
)

// paramError describes one invalid parameter, header or body field of a request.
type paramError struct {
	Parameter string `json:"parameter"`
	Detail    string `json:"detail"`
}

// problemError is the body of an error response. Several requests may share it.
type problemError struct {
	problemType

	Detail     string                `json:"detail"`
	Instance   string                `json:"instance,omitempty"`
	Errors     []paramError          `json:"errors,omitempty"`
	Taken      *codecs.DeliveryClaim `json:"taken,omitempty"`
	MaybeSaved bool                  `json:"maybe_saved,omitempty"`
	KeptSince  string                `json:"kept_since,omitempty"`
	AsOf       json.RawMessage       `json:"as_of,omitempty"`
}

func (p *problemError) Error() string { return p.Title + ": " + p.Detail }

// with returns a problem of type t. detail describes this occurrence.
func (t problemType) with(detail string) *problemError {
	return &problemError{problemType: t, Detail: detail}
}

// invalid returns the problem that lists all of errs, of which there is at least one.
func invalid(errs ...paramError) *problemError {
	detail := errs[0].Detail
	if len(errs) > 1 {
		detail = fmt.Sprintf("%d errors in the request: see errors", len(errs))
	} else if errs[0].Parameter != "" {
		detail = errs[0].Parameter + ": " + detail
	}
	return &problemError{problemType: problemInvalidParameters, Detail: detail, Errors: errs}
}

func (p *problemError) respond(w http.ResponseWriter, r *http.Request) {
	own, h := *p, w.Header()
	if id := h.Get(headerRequestID); id != "" {
		own.Instance = "urn:deliverystat:request:" + id
	}
	body := mustMarshal(&own)
	h.Set("Content-Type", "application/problem+json")
	h.Set("Content-Length", strconv.Itoa(len(body)+1))
	if p.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(p.RetryAfter/time.Second)))
	}
	w.WriteHeader(p.Status)
	if r.Method != http.MethodHead {
		_, _ = w.Write(append(body, '\n')) // fails only if the client has disconnected
	}
}

// handle adapts a handler that either responds, or returns the problem to respond with.
func handle(serve func(http.ResponseWriter, *http.Request) *problemError) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if problem := serve(w, r); problem != nil {
			problem.respond(w, r)
		}
	}
}

// sortErrors sorts errs by parameter, in place, so that responses do not depend on map order.
func sortErrors(errs []paramError) []paramError {
	slices.SortStableFunc(errs, func(x, y paramError) int { return strings.Compare(x.Parameter, y.Parameter) })
	return errs
}
