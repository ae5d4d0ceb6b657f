package api

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// labelOther replaces unknown handlers and methods, so that clients cannot create series.
const labelOther = "other"

// measure observes the duration of each request in
// deliverystat_http_request_duration_seconds. The handler label is the route
// pattern, never the path.
func (a *API) measure(next http.Handler) http.Handler {
	if a.options.Registerer == nil {
		return recordStatus(next)
	}
	a.durations = promauto.With(a.options.Registerer).NewHistogramVec(prometheus.HistogramOpts{
		Name:    "deliverystat_http_request_duration_seconds",
		Help:    "HTTP request duration by route pattern, including any wait for min_position.",
		Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 30},

		NativeHistogramBucketFactor:     1.1,
		NativeHistogramMaxBucketNumber:  100,
		NativeHistogramMinResetDuration: time.Hour,
	}, []string{"handler", "method", "code"})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		recorded := &statusWriter{ResponseWriter: w}
		start := time.Now()
		defer func() { // also if a panic aborts the connection
			code := cmp.Or(recorded.status, http.StatusOK)
			if r.URL.Path == pathStream && code == http.StatusOK {
				return // the duration of a stream is not a latency
			}
			a.series(r, code).Observe(time.Since(start).Seconds())
		}()
		next.ServeHTTP(recorded, r)
	})
}

// initSeries creates the series of a healthy replica at 0, so that rate() sees the first request.
func (a *API) initSeries() error {
	a.streamClients = promauto.With(a.options.Registerer).NewGauge(prometheus.GaugeOpts{
		Name: "deliverystat_stream_clients",
		Help: "Clients of /v1/counts/stream on this replica.",
	})
	a.streamsDropped = promauto.With(a.options.Registerer).NewCounter(prometheus.CounterOpts{
		Name: "deliverystat_stream_dropped_total",
		Help: "Clients of /v1/counts/stream that were disconnected after a write timeout.",
	})
	if a.durations == nil {
		return nil
	}
	return chi.Walk(a.router, func(method, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if method == http.MethodGet {
			a.patterns[pattern] = a.durations.WithLabelValues(pattern, method, strconv.Itoa(http.StatusOK))
		} else if a.patterns[pattern] == nil {
			a.patterns[pattern] = nil // a valid label, without a cached series
		}
		return nil
	})
}

// series returns the series of a completed request. Successful GETs use a cached one, which saves the
// lookup by labels.
func (a *API) series(r *http.Request, code int) prometheus.Observer {
	handler := r.Pattern // the router has set it
	cached, known := a.patterns[handler]
	switch {
	case !known:
		handler = labelOther
	case code == http.StatusOK && r.Method == http.MethodGet:
		return cached
	}
	method := r.Method
	if method != http.MethodGet && method != http.MethodHead {
		method = labelOther
	}
	return a.durations.WithLabelValues(handler, method, strconv.Itoa(code))
}
