package api

import (
	"fmt"
	"net/http"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

const pathBatch = "/v1/batches/{batch_id}"

// batchDelivery is a delivery in the request of a batch.
type batchDelivery struct {
	ID   string `json:"delivery_id"`
	From string `json:"from"`
}

// batchResponse is the response to all requests about a batch.
type batchResponse struct {
	ID      string        `json:"batch_id"`
	Results []batchResult `json:"results"`
}

type batchResult struct {
	ID          string                `json:"delivery_id"`
	Outcome     desk.Outcome          `json:"outcome"`
	Taken       *codecs.DeliveryClaim `json:"taken,omitempty"`
	NoteID      string                `json:"note_id,omitempty"`
	NoteRefused string                `json:"note_refused,omitempty"`
}

func showBatch(id string, results []desk.Result) *batchResponse {
	out := &batchResponse{ID: id, Results: make([]batchResult, len(results))}
	for i, result := range results {
		out.Results[i] = batchResult{ID: result.ID, Outcome: result.Outcome, NoteID: result.NoteID, NoteRefused: result.NoteRefused}
		if result.Claim != nil {
			out.Results[i].Taken = showClaim(result.Claim)
		}
	}
	return out
}

// getBatch serves GET /v1/batches/{batch_id}.
func (a *API) getBatch(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	if problem := a.deskUnread(); problem != nil {
		return problem
	}
	id := chi.URLParam(r, "batch_id")
	results := a.inForce().State.BatchResults(id)
	if len(results) == 0 {
		return problemBatchNotFound.with(desk.ErrNoBatch.Error())
	}
	respondJSON(w, r, showBatch(id, results))
	return nil
}

// saveBatch serves PUT /v1/batches/{batch_id}.
func (a *API) saveBatch(w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	c, errs := readBody(w, r, "action", "deliveries", "note", "until", "zone", "by")
	if errs = append(errs, noParameters(r.URL.RawQuery)...); len(errs) == 0 {
		errs = checkBatch(&c)
	}
	terms, problem := a.readTaking(sender, &c, errs)
	if problem != nil {
		return problem
	}
	batch := desk.Batch{
		By: terms.By, Release: c.Action == "release", TakeOver: c.Action == "take_over",
		Note: terms.Note, Until: terms.Until, KeepUntil: c.given["until"] == nil,
	}
	for _, d := range c.Deliveries {
		batch.Deliveries = append(batch.Deliveries, desk.BatchDelivery{ID: d.ID, From: plaintext.Printable(d.From)})
	}
	return a.changeBatch(w, r, func(state *desk.State, id string) ([]desk.Record, []desk.Result, error) {
		batch.ID = id
		return state.Batch(&batch, time.Now(), a.deliveryState)
	})
}

func checkBatch(c *change) (errs []paramError) {
	if c.Action != "claim" && c.Action != "take_over" && c.Action != "release" {
		errs = append(errs, paramError{"action", "must be claim, take_over or release"})
	}
	if n := len(c.Deliveries); n == 0 || n > desk.MaxBatchPart {
		return append(errs, paramError{"deliveries", fmt.Sprintf("must have 1 to %d entries: send further ones under the same batch ID", desk.MaxBatchPart)})
	}
	listed := map[string]bool{}
	for _, d := range c.Deliveries {
		if !model.ValidID(d.ID) || listed[d.ID] {
			return append(errs, paramError{"deliveries", fmt.Sprintf("%q is no delivery ID, or is given more than once", clip(d.ID))})
		}
		listed[d.ID] = true
	}
	return errs
}

// undoBatch serves DELETE /v1/batches/{batch_id}.
func (a *API) undoBatch(w http.ResponseWriter, r *http.Request) *problemError {
	by, problem := a.authorizeDeletion(w, r)
	if problem != nil {
		return problem
	}
	return a.changeBatch(w, r, func(state *desk.State, id string) ([]desk.Record, []desk.Result, error) {
		return state.Undo(id, by, time.Now(), a.deliveryState)
	})
}

// changeBatch commits a change of the batch in the path, and responds with its results.
func (a *API) changeBatch(w http.ResponseWriter, r *http.Request, decide func(*desk.State, string) ([]desk.Record, []desk.Result, error)) *problemError {
	id := chi.URLParam(r, "batch_id")
	var results []desk.Result // of the last decision, which is the one that was committed
	err := desk.CheckID("batch_id", id)
	if err == nil {
		err = a.options.Desk.Change(r.Context(), func(state *desk.State) (records []desk.Record, err error) {
			records, results, err = decide(state, id)
			return records, err
		})
	}
	if err != nil {
		return changeProblem(r, err)
	}
	respondChanged(w, r, showBatch(id, results))
	return nil
}
