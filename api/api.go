package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/go-chi/chi/v5/middleware"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"

	"deliverystat/desk"
	"deliverystat/model"
)

// API is the handler of the public address. It is safe for concurrent use.
type API struct {
	options   Options
	router    *chi.Mux
	durations *prometheus.HistogramVec
	// patterns has the route patterns, which are the valid values of the handler label. Each maps to
	// its cached series for GET with status 200.
	patterns map[string]prometheus.Observer
	// These replace the histogram for streams, which last too long for it.
	streamClients  prometheus.Gauge
	streamsDropped prometheus.Counter

	bodies       atomic.Pointer[bodies]
	aggregates   flights[aggregateKey, *aggregate]
	lists        flights[listKey, *aggregate]
	claimChanges flights[deskChange, []model.Delivery]
	indexReads   flights[indexKey, *indexedGroups]
	flows        flowScans
	encoder      *encoder
	feed         feed
	statuses     atomic.Pointer[statuses]
	defaults     *desk.InForce // used if Options.Desk is nil
	replicaJSON  []byte
	countsParams []string      // of /v1/counts; built once, to save an allocation per read
	historySlot  chan struct{} // semaphore: one history read at a time

	// Reads of the index have their own turns, because they may wait for it to be built.
	encodingTurns, indexTurns turns
	sending                   sendBudget

	//nolint:containedctx // it cancels the waits of all requests
	draining context.Context
	drain    context.CancelFunc
}

// New returns the API, or an error that lists all invalid options.
func New(options Options) (*API, error) {
	if err := options.validate(); err != nil {
		return nil, err
	}
	a := &API{
		options:      options,
		patterns:     map[string]prometheus.Observer{},
		defaults:     (&desk.State{}).InForce(options.Lifecycle, options.StuckAfter, time.Now()),
		replicaJSON:  mustMarshal(options.Replica),
		countsParams: slices.Concat([]string{paramBy, paramAt, paramClosedSince, paramStuck, paramDurations, paramPromises, paramMinLive}, pagingParams(), consistencyParams()),
		historySlot:  make(chan struct{}, 1),
		flows:        flowScans{turn: semaphore.NewWeighted(1)},
		encoder:      newEncoder(options.Lifecycle),

		encodingTurns: newTurns(), indexTurns: newTurns(),
	}
	a.feed.newFrame = a.newFrame
	a.draining, a.drain = context.WithCancel(context.Background())
	var err error
	if a.router, err = a.routes(); err != nil {
		return nil, err
	}
	if err := a.initSeries(); err != nil {
		return nil, fmt.Errorf("listing routes: %w", err)
	}
	return a, nil
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.router.ServeHTTP(w, r) }

// Drain ends all current and future streams and waits for positions. Other requests are served until
// the server shuts down.
func (a *API) Drain() { a.drain() }

func (a *API) routes() (*chi.Mux, error) {
	protectWrites, err := rejectCrossOrigin(a.options.ownOrigins()...)
	if err != nil {
		return nil, err
	}
	protectSession, err := rejectCrossOrigin(slices.Concat(a.options.AllowedOrigins, a.options.ownOrigins())...)
	if err != nil {
		return nil, err
	}
	r := chi.NewRouter()
	r.Use(a.measure, setHeaders, a.recoverPanics, a.rejectForeignHosts, a.allowCORS, routeEscaped, a.shed, middleware.GetHead)
	r.NotFound(notFound().respond)
	r.MethodNotAllowed(handle(a.methodNotAllowed))

	routeBoard(r)
	r.Get("/openapi.yaml", handle(newDocument("application/yaml", spec).serve))
	r.Group(func(r chi.Router) { // not a subrouter, for which chi would allocate a map per request
		r.Use(a.authenticate)
		r.Get(pathCounts, handle(a.getCounts))
		r.Get(pathStream, handle(a.streamCounts))
		r.Get(pathHistory, handle(a.getHistory))
		r.Get("/v1/counts/{status}", handle(a.getCount))
		r.Get("/v1/statuses", handle(a.getStatuses))
	})
	r.Group(func(r chi.Router) {
		r.Use(a.authenticate, a.requireAPIRole)
		r.Get(pathList, handle(a.listDeliveries))
		r.Get("/v1/deliveries/{id}", handle(a.getDelivery))
		r.Get(pathFlow, handle(a.getFlow))
		r.Get("/v1/rules", handle(a.getRules))
		r.Get(pathBatch, handle(a.getBatch))
	})
	r.Group(func(r chi.Router) {
		r.Use(protectWrites, a.authenticate, a.requireAPIRole)
		for _, rule := range desk.Rules() {
			change := handle(func(w http.ResponseWriter, r *http.Request) *problemError { return a.changeThreshold(rule, w, r) })
			r.Put("/v1/rules/"+string(rule)+"/{status}", change)
			r.Delete("/v1/rules/"+string(rule)+"/{status}", change)
		}
		r.Put("/v1/rules/working-days", handle(a.changeWorkingDays))
		r.Delete("/v1/rules/working-days", handle(a.changeWorkingDays))
		r.Put("/v1/deliveries/{id}/taken", handle(a.changeClaim))
		r.Delete("/v1/deliveries/{id}/taken", handle(a.changeClaim))
		r.Put("/v1/deliveries/{id}/notes/{note_id}", handle(a.addNote))
		r.Delete("/v1/deliveries/{id}/notes/{note_id}", handle(a.withdrawNote))
		r.Put(pathBatch, handle(a.saveBatch))
		r.Delete(pathBatch, handle(a.undoBatch))
		r.Put("/v1/deliveries/{id}/closed", handle(a.closeDelivery))
	})
	r.Group(func(r chi.Router) {
		r.Use(protectSession, a.authenticate)
		r.Post(pathSession, handle(a.beginSession))
		r.Delete(pathSession, handle(a.endSession))
	})
	return r, nil
}
