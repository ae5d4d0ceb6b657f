package api

import (
	"net/http"
	"net/url"
	"strings"
)

const pathCounts = "/v1/counts"

// requestClass is a kind of request with its own limit of requests in flight, so that no kind can make
// another fail.
type requestClass int

const (
	classPlain        requestClass = iota // counts of one scope, which are small and never block
	classPlainWaiting                     // the same with a wait for a position
	classAggregate                        // see aggregate.go
	classList                             // without a wait for a position
	classFlow                             // may wait for a scan of all rows
	classStream
	classWaiting // anything else that may block: on a position, the history, or a write to Kafka
	classOther
	numClasses
)

// sharedPerSlot multiplies the limits of aggregates and lists. Most of them only wait for a shared result, and the
// others take turns. After a claim, all boards request their lists at the same moment.
const sharedPerSlot = 8

// shed responds with 503 immediately when too many requests of a class are in flight. chi's Throttle is not
// used because it responds in plain text.
func (a *API) shed(next http.Handler) http.Handler {
	var slots [numClasses]chan struct{}
	for class := range slots {
		slots[class] = make(chan struct{}, a.options.MaxInFlight)
	}
	slots[classAggregate] = make(chan struct{}, sharedPerSlot*a.options.MaxInFlight)
	slots[classList] = make(chan struct{}, sharedPerSlot*a.options.MaxInFlight)
	slots[classStream] = make(chan struct{}, a.options.MaxStreams)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		class := slots[a.classOf(r)]
		select {
		case class <- struct{}{}:
			defer func() { <-class }()
			next.ServeHTTP(w, r)
		default:
			problemOverloaded.with("too many requests of this kind are in flight on this replica").respond(w, r)
		}
	})
}

func (a *API) classOf(r *http.Request) requestClass {
	path := r.URL.Path
	values, _ := splitQuery(r.URL.RawQuery) // the handler rejects a malformed query at once
	counts := (r.Method == http.MethodGet || r.Method == http.MethodHead) && (path == pathCounts || strings.HasPrefix(path, pathCounts+"/"))
	switch {
	case path == pathStream:
		return classStream
	case path == pathFlow:
		return classFlow
	case path == pathList && !values.Has(paramWait):
		return classList
	case path == pathHistory || r.Method == http.MethodPut || r.Method == http.MethodDelete || values.Has(paramAt):
		return classWaiting
	case counts && !a.aggregating(values):
		if values.Has(paramWait) {
			return classPlainWaiting
		}
		return classPlain
	case values.Has(paramWait):
		return classWaiting
	case counts:
		return classAggregate
	}
	return classOther
}

// aggregating is query.aggregate for parameters that are not parsed yet.
func (a *API) aggregating(values url.Values) bool {
	for name := range values {
		if strings.HasPrefix(name, attributePrefix) {
			return true
		}
	}
	filters := 0
	for _, d := range a.options.Dimensions {
		if values.Has(d) {
			filters++
		}
	}
	return filters > 1 || values.Has(paramBy) || values.Get(paramStuck) == "true" || values.Get(paramDurations) == "true" || values.Get(paramPromises) == "true"
}
