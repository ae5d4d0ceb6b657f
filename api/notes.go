package api

import (
	"net/http"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/desk"
)

// notesResponse is the response to adding or withdrawing a note.
type notesResponse struct {
	ID      string      `json:"delivery_id"`
	NoteLog []shownNote `json:"note_log"`
}

// addNote serves PUT /v1/deliveries/{id}/notes/{note_id}.
func (a *API) addNote(w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	c, errs := readBody(w, r, "note", "by")
	request, problem := a.readTaking(sender, &c, append(errs, noParameters(r.URL.RawQuery)...))
	if problem != nil {
		return problem
	}
	if request.Note == "" {
		return invalid(paramError{"note", "the note is empty"})
	}
	return a.changeNote(w, r, func(state *desk.State, delivery, id string) ([]desk.Record, error) {
		return state.AddNote(delivery, id, request.By, request.Note, time.Now(), a.deliveryState)
	})
}

// withdrawNote serves DELETE /v1/deliveries/{id}/notes/{note_id}.
func (a *API) withdrawNote(w http.ResponseWriter, r *http.Request) *problemError {
	by, problem := a.authorizeDeletion(w, r)
	if problem != nil {
		return problem
	}
	return a.changeNote(w, r, func(state *desk.State, delivery, id string) ([]desk.Record, error) {
		return state.WithdrawNote(delivery, id, by, time.Now(), a.deliveryState)
	})
}

// changeNote commits a change of the note in the path, and responds with all notes of its delivery.
func (a *API) changeNote(w http.ResponseWriter, r *http.Request, decide func(state *desk.State, delivery, id string) ([]desk.Record, error)) *problemError {
	delivery, problem := deliveryID(r)
	if problem != nil {
		return problem
	}
	id := chi.URLParam(r, "note_id")
	err := desk.CheckID("note_id", id)
	if err == nil {
		err = a.options.Desk.Change(r.Context(), func(state *desk.State) ([]desk.Record, error) { return decide(state, delivery, id) })
	}
	if err != nil {
		return changeProblem(r, err)
	}
	out := notesResponse{ID: delivery, NoteLog: []shownNote{}}
	if d, _, found, _ := a.options.Deliveries.Get(delivery); found {
		out.NoteLog = append(out.NoteLog, a.showDelivery(&d, a.viewDesk(), time.Now().UnixNano()).NoteLog...)
	}
	respondChanged(w, r, &out)
	return nil
}

// authorizeDeletion returns the name of the person who takes back something of their own.
func (a *API) authorizeDeletion(w http.ResponseWriter, r *http.Request) (string, *problemError) {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return "", problem
	}
	c, errs := readNames(r, "by")
	request, problem := a.readTaking(sender, &c, errs)
	return request.By, problem
}
