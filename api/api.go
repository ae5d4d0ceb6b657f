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

	"deliverystat/desk"
)

// API is the handler of the public address. It is safe for concurrent use.
type API struct {
	options   Options
	router    *chi.Mux
	durations *prometheus.HistogramVec
	// patterns are the route patterns, which are what the handler label may be,
	// each with the series of its GETs that are answered with 200.
	patterns map[string]prometheus.Observer

	bodies       atomic.Pointer[bodies]
	feed         feed
	stream       streamMetrics
	statuses     atomic.Pointer[statuses]
	defaults     *desk.InForce // while there is no desk
	window       string        // ClosedWindow in words
	replicaJSON  []byte
	countsParams []string      // of /v1/counts; built once, to save an allocation per read
	pasts        chan struct{} // holds one while somebody reads the past

	//nolint:containedctx // it ends what waits, whichever request that is
	draining context.Context
	drain    context.CancelFunc
}

// New makes the API. All faults of the options are reported at once.
func New(options Options) (*API, error) {
	if err := options.validate(); err != nil {
		return nil, err
	}
	a := &API{
		options:      options,
		patterns:     map[string]prometheus.Observer{},
		defaults:     (&desk.State{}).InForce(options.Lifecycle, options.StuckAfter, time.Now()),
		window:       options.ClosedWindow.String(),
		replicaJSON:  mustMarshal(options.Replica),
		countsParams: slices.Concat([]string{paramBy, paramAt, paramClosedSince, paramStuck, paramDurations}, paging(), consistency()),
		pasts:        make(chan struct{}, 1),
	}
	a.feed.newFrame = a.newFrame
	a.stream = newStreamMetrics(options.Registerer)
	a.draining, a.drain = newDrain()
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

// Drain ends all streams and all waiting for positions, now and from now on.
// Everything else is answered as before, until the server is shut down.
func (a *API) Drain() { a.drain() }

// routes maps paths to handlers.
func (a *API) routes() (*chi.Mux, error) {
	toChange, err := fromOurPages(a.options.ownOrigins()...)
	if err != nil {
		return nil, err
	}
	toBeginSession, err := fromOurPages(slices.Concat(a.options.AllowedOrigins, a.options.ownOrigins())...)
	if err != nil {
		return nil, err
	}
	r := chi.NewRouter()
	r.Use(a.measure, setHeaders, a.recoverPanics, a.shareWithOrigins, routeEscaped, a.shed, middleware.GetHead)
	r.NotFound(notFound)
	r.MethodNotAllowed(a.methodNotAllowed)

	routeBoard(r)
	r.Get("/openapi.yaml", specDocument().serve)
	r.Group(func(r chi.Router) { // no router of its own: chi would make a map for each request
		r.Use(a.authenticate)
		r.Get("/v1/counts", a.getCounts)
		r.Get(pathStream, a.streamCounts)
		r.Get(pathHistory, a.getHistory)
		r.Get("/v1/counts/{status}", a.getCount)
		r.Get(pathList, a.listDeliveries)
		r.Get("/v1/deliveries/{id}", a.getDelivery)
		r.Get("/v1/statuses", a.getStatuses)
		r.Get("/v1/rules", a.getRules)
	})
	r.Group(func(r chi.Router) {
		r.Use(toChange, a.authenticate)
		r.Put("/v1/rules/stuck-after/{status}", a.changeLimit)
		r.Delete("/v1/rules/stuck-after/{status}", a.changeLimit)
		r.Put("/v1/deliveries/{id}/taken", a.changeTaken)
		r.Delete("/v1/deliveries/{id}/taken", a.changeTaken)
		r.Put("/v1/deliveries/{id}/closed", a.closeDelivery)
	})
	r.Group(func(r chi.Router) {
		r.Use(toBeginSession, a.authenticate)
		r.Post(pathSession, a.beginSession)
		r.Delete(pathSession, a.endSession)
	})
	return r, nil
}
