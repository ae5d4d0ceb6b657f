package api

import (
	_ "embed"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/api/board"
	"deliverystat/desk"
	"deliverystat/model"
)

//go:embed openapi.yaml
var spec []byte

// Spec returns the OpenAPI description of the API, as GET /openapi.yaml does.
func Spec() []byte { return slices.Clone(spec) }

// document is a static response. It accepts no parameters.
type document struct {
	contentType string
	policy      string // Content-Security-Policy, if not ""; such a page reads its parameters itself
	etag        string
	body        *content
}

func newDocument(contentType string, body []byte) *document {
	return &document{contentType: contentType, etag: etagOf(string(body)), body: &content{bytes: body}}
}

func (d *document) serve(w http.ResponseWriter, r *http.Request) *problemError {
	if d.policy != "" {
		w.Header().Set("Content-Security-Policy", d.policy)
	} else if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	d.body.respond(w, r, d.contentType, d.etag, nil)
	return nil
}

// noParameters returns an error for each parameter, for routes that accept none.
func noParameters(raw string) []paramError {
	values, errs := splitQuery(raw)
	for name := range values {
		errs = append(errs, paramError{Parameter: clip(name), Detail: "unknown parameter; this path accepts none"})
	}
	return sortErrors(errs)
}

// routeBoard adds the routes of the board's page and its assets.
func routeBoard(r chi.Router) {
	page := newDocument("text/html; charset=utf-8", board.Page())
	page.policy = board.Policy
	r.Get("/", handle(page.serve))
	loaded := map[string]*document{}
	for _, f := range board.Files() {
		loaded[f.Name] = newDocument(f.ContentType, f.Content)
	}
	r.Get("/board/{file}", handle(func(w http.ResponseWriter, r *http.Request) *problemError {
		if d, ok := loaded[chi.URLParam(r, "file")]; ok {
			return d.serve(w, r)
		}
		return notFound()
	}))
}

// headerTime carries the replica's clock. The header Date has only whole seconds, and boards whose refreshes are a
// second apart share no scan.
const headerTime = "Deliverystat-Time"

// statuses caches the response of GET /v1/statuses for one state of the desk.
type statuses struct {
	*document

	of         *desk.InForce
	dimensions []string
	attributes attributeNames
	promises   bool
}

// attributeNames has the attributes of the live and of the closed deliveries.
type attributeNames struct{ live, closed []string }

func (a *API) attributeNames() (names attributeNames) {
	if a.options.AttributeNames != nil {
		names.live = a.options.AttributeNames()
	}
	if a.options.ClosedAttributeNames != nil {
		names.closed = a.options.ClosedAttributeNames()
	}
	return names
}

func (n attributeNames) equal(other attributeNames) bool {
	return slices.Equal(n.live, other.live) && slices.Equal(n.closed, other.closed)
}

// getStatuses serves GET /v1/statuses.
func (a *API) getStatuses(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	now := a.inForce()
	known := a.statuses.Load()
	dimensions := append([]string{}, a.options.Dimensions...)
	if snapshot := a.completeCounts(); snapshot != nil { // during a rollout, a client must not be offered one that fails
		dimensions = slices.DeleteFunc(dimensions, func(d string) bool { return !snapshot.CountsBy(d) })
	}
	promises := a.options.HasPromises != nil && a.options.HasPromises()
	attributes := a.attributeNames()
	sameNames := known != nil && slices.Equal(known.dimensions, dimensions) && known.attributes.equal(attributes)
	if !sameNames || known.of != now || known.promises != promises {
		known = &statuses{statusesDocument(&a.options, dimensions, attributes, promises, now), now, dimensions, attributes, promises}
		a.statuses.Store(known)
	}
	w.Header().Set(headerTime, time.Now().UTC().Format("2006-01-02T15:04:05.000Z"))
	return known.serve(w, r)
}

func statusesDocument(o *Options, dimensions []string, attributes attributeNames, promises bool, now *desk.InForce) *document {
	lifecycle := o.Lifecycle
	type status struct {
		Name       string            `json:"name"`
		Rank       int               `json:"rank"`
		Terminal   bool              `json:"terminal"`
		Successful bool              `json:"successful"`
		Return     bool              `json:"return"`
		Aliases    []string          `json:"aliases"`
		Labels     map[string]string `json:"labels"`
		StuckAfter *float64          `json:"stuck_after_seconds"`
	}
	out := struct {
		Statuses      []status `json:"statuses"`
		Dimensions    []string `json:"dimensions"`
		Version       string   `json:"version"`
		LimitsVersion int64    `json:"limits_version"`

		CountsOnly       bool                         `json:"counts_only,omitempty"`
		HasPromises      bool                         `json:"has_promises,omitempty"`
		DimensionLabels  map[string]map[string]string `json:"dimension_labels,omitempty"`
		Attributes       []string                     `json:"attributes,omitempty"`
		ClosedAttributes []string                     `json:"closed_attributes,omitempty"`
		AttributeLabels  map[string]map[string]string `json:"attribute_labels,omitempty"`
		DeliveryURL      string                       `json:"delivery_url,omitempty"`
		TimeZone         string                       `json:"time_zone,omitempty"`
	}{
		Dimensions: dimensions, Version: lifecycle.Version(), LimitsVersion: now.State.Version(),
		CountsOnly: o.CountsOnly, HasPromises: promises, DimensionLabels: o.DimensionLabels, DeliveryURL: o.DeliveryURL,
		TimeZone: o.TimeZone, Attributes: attributes.live, ClosedAttributes: attributes.closed, AttributeLabels: o.AttributeLabels,
	}
	for rank := range lifecycle.Len() {
		info := lifecycle.Info(model.Status(rank))
		s := status{
			Name: info.Name, Rank: rank, Terminal: info.Terminal, Successful: info.Successful, Return: info.Return,
			Aliases: append([]string{}, info.Aliases...), Labels: maps.Collect(maps.All(info.Labels)), // never null
		}
		if after := now.Limits.Status[model.Status(rank)]; after > 0 {
			s.StuckAfter = new(after.Seconds())
		}
		out.Statuses = append(out.Statuses, s)
	}
	return newDocument(typeJSON, append(mustMarshal(&out), '\n'))
}
