package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"strings"

	"github.com/go-chi/chi/v5"
	"github.com/go-chi/chi/v5/middleware"
)

// Check is one condition of being started or ready.
type Check struct {
	Name   string `json:"name"` // snake_case: "counts_recovered"
	OK     bool   `json:"ok"`
	Detail string `json:"detail,omitempty"` // the reason of a failure; omitted if OK
	// Warning marks a check that operators should read, but whose failure does not fail the probe.
	Warning bool `json:"warning,omitempty"`
}

// AdminOptions configure the admin endpoints.
type AdminOptions struct {
	// Started returns the checks of the startup probe.
	Started func() []Check
	// Ready returns the checks of the readiness probe: recovered once, and not draining. They must not
	// include a failure that all replicas share.
	Ready func() []Check
	// Metrics is the Prometheus handler.
	Metrics http.Handler
	// Config is the effective configuration. The caller redacts secrets.
	Config any
	// Partitions describes the partitions: owner, position, lag, state. nil: none.
	Partitions func() any
	Logger     *slog.Logger
}

// NewAdmin returns the handler of the admin address: probes, metrics, diagnostics and pprof. It has no
// authentication. Other machines get only the probes, the metrics and /partitions.
func NewAdmin(options AdminOptions) http.Handler {
	options.Logger = cmp.Or(options.Logger, slog.New(slog.DiscardHandler))
	r := chi.NewRouter()
	a := &API{options: Options{Logger: options.Logger}, router: r}
	r.Use(recordStatus, setHeaders, a.recoverPanics, middleware.GetHead)
	r.NotFound(problemNotFound.with("path not found on the admin address").respond)
	r.MethodNotAllowed(handle(a.methodNotAllowed))

	// Liveness does not check Kafka: an outage would restart every replica, although each can still
	// serve reads.
	r.Get("/livez", describe(func() any { return map[string]string{"status": "ok"} }))
	r.Get("/startupz", probe("started", options.Started))
	r.Get("/readyz", probe("ready", options.Ready))
	if options.Metrics != nil {
		r.Method(http.MethodGet, "/metrics", options.Metrics)
	}
	r.With(requireLocal).Get("/config", describe(func() any { return options.Config }))
	if options.Partitions == nil {
		options.Partitions = func() any { return map[string]any{"partitions": []any{}} }
	}
	r.Get("/partitions", describe(options.Partitions))
	r.Route("/debug/pprof", func(r chi.Router) {
		r.Use(requireLocal)
		r.HandleFunc("/", pprof.Index)
		r.HandleFunc("/cmdline", pprof.Cmdline)
		r.HandleFunc("/profile", pprof.Profile)
		r.HandleFunc("/symbol", pprof.Symbol)
		r.HandleFunc("/trace", pprof.Trace)
		r.HandleFunc("/{profile}", pprof.Index)
	})
	return r
}

// describe responds with the current value of an object.
func describe(object func() any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { writeAdmin(w, r, http.StatusOK, object()) }
}

// probe responds with 503 if a check fails that is not a warning, else with 200. The body lists every
// failure.
func probe(name string, checks func() []Check) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		results := []Check{}
		if checks != nil {
			results = append(results, checks()...)
		}
		all := true
		reasons := []string{}
		for i, c := range results {
			if c.OK {
				results[i].Detail = ""
				continue
			}
			all = all && c.Warning
			reasons = append(reasons, strings.TrimSuffix(c.Name+": "+c.Detail, ": "))
		}
		code := http.StatusOK
		if !all {
			code = http.StatusServiceUnavailable
		}
		writeAdmin(w, r, code, map[string]any{name: all, "reasons": reasons, "checks": results})
	}
}

func writeAdmin(w http.ResponseWriter, r *http.Request, code int, object any) {
	body, err := json.MarshalIndent(object, "", "  ")
	if err != nil {
		panic(fmt.Errorf("encoding the response to %s: %w", r.URL.Path, err))
	}
	w.Header().Set("Content-Type", typeJSON)
	w.WriteHeader(code)
	_, _ = w.Write(append(body, '\n')) // fails only if the client has disconnected
}
