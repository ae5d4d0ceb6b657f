package api

import (
	"strings"
	"sync"

	"deliverystat/codecs"
)

// maxBodies limits the cached bodies per snapshot. Further ones are encoded for each request.
const maxBodies = 256

type bodyKind byte

const (
	bodyOfScope  bodyKind = iota // the counts of a scope
	bodyOfGroups                 // the counts of every value of a dimension
	bodyOfStatus                 // one count of a scope
)

// noScope, followed by a dimension, is a scope that no snapshot has. All values of that dimension
// without counts share its cached body.
const noScope = "\x00"

// bodyKey identifies a cached body within a snapshot.
type bodyKey struct {
	kind   bodyKind
	name   string // scope or dimension
	status codecs.Status

	closedSince int64 // as in query
}

// body is a response without its as_of object, which differs for each request.
type body struct {
	head []byte // an object without its closing brace
	etag string
}

// bodies caches the encoded responses of one snapshot for all clients. It is safe for concurrent use.
type bodies struct {
	snapshot *codecs.Counts
	warnings string // the JSON member; it can change while the snapshot does not
	position string
	asOf     []byte // the result of asOfHead

	mu     sync.Mutex
	byName map[bodyKey]*body
}

func (a *API) bodiesOf(snapshot *codecs.Counts) *bodies {
	warnings := a.warningsOf(snapshot)
	if b := a.bodies.Load(); b != nil && b.snapshot == snapshot && b.warnings == warnings {
		return b
	}
	b := &bodies{snapshot: snapshot, warnings: warnings, position: snapshot.Position.String(), byName: map[bodyKey]*body{}}
	b.asOf = asOfHead(nil, b.position, snapshot.EventTime)
	// Of two concurrent requests, the slower may store an older snapshot. The next request replaces it.
	a.bodies.Store(b)
	return b
}

// same reports whether other, which may be nil, has the same responses.
func (b *bodies) same(other *bodies) bool {
	return other != nil && b.snapshot == other.snapshot && b.warnings == other.warnings
}

// normalize maps the keys of all scopes without counts to the noScope key of their dimension.
func (b *bodies) normalize(key bodyKey) bodyKey {
	if key.kind != bodyOfGroups && key.name != "" && !strings.HasPrefix(key.name, noScope) {
		if _, ok := b.snapshot.Group(key.name); !ok {
			dimension, _, _ := strings.Cut(key.name, "=")
			key.name = noScope + dimension
		}
	}
	return key
}

// get returns a cached body, or encodes it.
func (b *bodies) get(a *API, key bodyKey) *body {
	key = b.normalize(key)
	b.mu.Lock()
	defer b.mu.Unlock()
	if cached := b.byName[key]; cached != nil {
		return cached
	}
	// The tag covers the content, because after a restart with another lifecycle the same position has
	// another response. The content identifies everything in the query except key.name.
	warnings := b.warnings
	if dimension, unknown := strings.CutPrefix(key.name, noScope); unknown {
		warnings = withUnknownValue(warnings, dimension)
	}
	head := append(a.encode(b.snapshot, key, a.windowOf(b.snapshot.Window, key.closedSince)), warnings...)
	cached := &body{head: head, etag: etagOf(b.snapshot.Position.TopicID, b.position, key.name, string(head))}
	if len(b.byName) < maxBodies {
		b.byName[key] = cached
	}
	return cached
}

// encode returns the head of a body.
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

// countOfStatus is the response of GET /v1/counts/{status}.
type countOfStatus struct {
	Status string `json:"status"`
	Count  int64  `json:"count"`

	ClosedSince *optionalTime `json:"closed_since,omitempty"` // of a terminal status
}

// scopeOf returns the counts of a scope, which are empty if the snapshot lacks it.
func scopeOf(snapshot *codecs.Counts, scope string) codecs.ScopeCounts {
	if scope == "" {
		return snapshot.All
	}
	counts, _ := snapshot.Group(scope)
	return counts
}

// members encodes an object and returns it without its braces.
func members(object any) []byte {
	b := mustMarshal(object)
	return b[1 : len(b)-1]
}
