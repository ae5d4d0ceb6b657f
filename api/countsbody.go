package api

import (
	"strings"
	"sync"

	"deliverystat/codecs"
)

// maxBodies is how many bodies are kept of one snapshot. More queries than that
// are answered too, and encoded each time.
const maxBodies = 256

// bodyKind says what a body shows.
type bodyKind byte

// The kinds of bodies.
const (
	bodyOfScope  bodyKind = iota // the counts of a scope
	bodyOfGroups                 // the counts of every value of a dimension
	bodyOfStatus                 // one count of a scope
)

// noScope, followed by a dimension, names a scope that no snapshot has, so that all values of
// the dimension that nothing is counted of share one body.
const noScope = "\x00"

// bodyKey names a body of a snapshot.
type bodyKey struct {
	kind   bodyKind
	name   string // scope or dimension
	status codecs.Status

	closedSince int64 // as in query
}

// body is an answer without its as_of object, which is new for each request.
type body struct {
	head []byte // an object without its closing brace
	etag string
}

// bodies are the answers made of one snapshot so far, each encoded once for all
// clients. They are safe for concurrent use.
type bodies struct {
	snapshot *codecs.Counts
	warnings string // the member; it can change while the snapshot does not
	position string
	asOf     []byte // up to what is new for each answer

	mu     sync.Mutex
	byName map[bodyKey]*body
}

// bodiesOf returns the bodies of snapshot.
func (a *API) bodiesOf(snapshot *codecs.Counts) *bodies {
	warnings := a.warningsOf(snapshot)
	if b := a.bodies.Load(); b != nil && b.snapshot == snapshot && b.warnings == warnings {
		return b
	}
	b := &bodies{snapshot: snapshot, warnings: warnings, position: snapshot.Position.String(), byName: map[bodyKey]*body{}}
	b.asOf = asOfHead(nil, b.position, snapshot.EventTime)
	// Two requests may do this at once, and the slower one may put back an
	// older snapshot: the next request mends it.
	a.bodies.Store(b)
	return b
}

// same reports whether other, which may be nil, has the same answers.
func (b *bodies) same(other *bodies) bool {
	return other != nil && b.snapshot == other.snapshot && b.warnings == other.warnings
}

// known returns key, or the one of the body that all scopes share of which
// nothing is counted.
func (b *bodies) known(key bodyKey) bodyKey {
	if key.kind != bodyOfGroups && key.name != "" && !strings.HasPrefix(key.name, noScope) {
		if _, ok := b.snapshot.Groups[key.name]; !ok {
			dimension, _, _ := strings.Cut(key.name, "=")
			key.name = noScope + dimension
		}
	}
	return key
}

// get returns the body that key names.
func (b *bodies) get(a *API, key bodyKey) *body {
	key = b.known(key)
	b.mu.Lock()
	defer b.mu.Unlock()
	if made := b.byName[key]; made != nil {
		return made
	}
	// The content is part of the tag: after a restart with another lifecycle, the
	// same position has another answer. The content identifies all of the query but the name.
	warnings := b.warnings
	if dimension, unknown := strings.CutPrefix(key.name, noScope); unknown {
		warnings = withUnknownValue(warnings, dimension)
	}
	head := append(a.encode(b.snapshot, key, a.windowOf(b.snapshot, key)), warnings...)
	made := &body{head: head, etag: etagOf(b.snapshot.Position.TopicID, b.position, key.name, string(head))}
	if len(b.byName) < maxBodies {
		b.byName[key] = made
	}
	return made
}

// encode makes the head of a body of counts whose closed deliveries are those of a window.
func (a *API) encode(snapshot *codecs.Counts, key bodyKey, window closedWindow) []byte {
	counts := func(scope string) codecs.ScopeCounts {
		if key.closedSince == 0 {
			return scopeOf(snapshot, scope)
		}
		return snapshot.Window.Narrow(scopeOf(snapshot, scope), key.closedSince)
	}
	switch key.kind {
	case bodyOfGroups:
		out := []byte(`{"groups":[`)
		for i, value := range valuesOf(snapshot, key.name) {
			if i > 0 {
				out = append(out, ',')
			}
			out = append(out, '{')
			out = append(out, mustMarshal(key.name)...)
			out = append(out, ':')
			out = append(out, mustMarshal(value)...)
			out = append(out, ',')
			out = append(out, members(talliesOf(a.options.Lifecycle, counts(key.name+"="+value)))...)
			out = append(out, '}')
		}
		out = append(out, `],`...)
		return append(out, members(struct {
			tallies
			closedWindow
		}{talliesOf(a.options.Lifecycle, counts("")), window})...)
	case bodyOfStatus:
		one := countOfStatus{Status: a.options.Lifecycle.Name(key.status), Count: countOf(a.options.Lifecycle, counts(key.name), key.status)}
		if a.options.Lifecycle.Terminal(key.status) {
			one.ClosedSince = &window.Since
		}
		return append([]byte{'{'}, members(one)...)
	default:
		return append([]byte{'{'}, members(struct {
			tallies
			closedWindow
		}{talliesOf(a.options.Lifecycle, counts(key.name)), window})...)
	}
}

// countOfStatus is one count as the API shows it.
type countOfStatus struct {
	Status string `json:"status"`
	Count  int64  `json:"count"`

	ClosedSince *optionalTime `json:"closed_since,omitempty"` // of a terminal status
}

// scopeOf returns the counts of a scope, none if nothing is counted of it.
func scopeOf(snapshot *codecs.Counts, scope string) codecs.ScopeCounts {
	if scope == "" {
		return snapshot.All
	}
	return snapshot.Groups[scope]
}

// members encodes an object and returns it without its braces.
func members(object any) []byte {
	b := mustMarshal(object)
	return b[1 : len(b)-1]
}
