package api

import (
	"strings"

	"deliverystat/model"
)

// noScope, followed by a dimension, is a scope that no snapshot has. All values of that dimension
// without counts share its cached body.
const noScope = "\x00"

// bodyKey identifies a cached body within a snapshot.
type bodyKey struct {
	scope    string
	ofStatus bool // the body has only the count of status
	status   model.Status

	closedSince int64 // as in query
}

// body is a response without its as_of object, which differs for each request.
type body struct {
	head *content // an object without its closing brace
	etag string
}

// bodies shares the encoded responses of one snapshot among all clients, each for a second. It is safe for concurrent use.
type bodies struct {
	snapshot *model.Counts
	warnings string // the JSON member; it can change while the snapshot does not
	position string
	asOf     []byte // the result of asOfHead

	encoded flights[bodyKey, *body]
}

func (a *API) bodiesOf(snapshot *model.Counts) *bodies {
	warnings := a.warningsOf(snapshot)
	if b := a.bodies.Load(); b != nil && b.snapshot == snapshot && b.warnings == warnings {
		return b
	}
	b := &bodies{snapshot: snapshot, warnings: warnings, position: snapshot.Position.String()}
	b.asOf = asOfHead(nil, b.position, snapshot.EventTime)
	// An older snapshot would evict the bodies that most clients need. If a race stores one, the next request replaces it.
	if snapshot == a.options.Counts.Snapshot() {
		a.bodies.Store(b)
	}
	return b
}

// same reports whether other, which may be nil, has the same responses.
func (b *bodies) same(other *bodies) bool {
	return other != nil && b.snapshot == other.snapshot && b.warnings == other.warnings
}

// normalize maps the keys of all scopes without counts to the noScope key of their dimension.
func (b *bodies) normalize(key bodyKey) bodyKey {
	if key.scope != "" {
		if _, ok := b.snapshot.Group(key.scope); !ok {
			dimension, _, _ := strings.Cut(key.scope, "=")
			key.scope = noScope + dimension
		}
	}
	return key
}

// get returns a cached body, or encodes it.
func (b *bodies) get(a *API, key bodyKey) *body {
	key = b.normalize(key)
	return b.encoded.memoize(key, func() *body {
		warnings := b.warnings
		if dimension, unknown := strings.CutPrefix(key.scope, noScope); unknown {
			warnings = withUnknownValue(warnings, dimension)
		}
		head := append(a.encode(b.snapshot, key), warnings...)
		// The tag covers the content, because after a restart with another lifecycle the same position has
		// another response. The content identifies everything in the query except key.scope.
		return &body{head: &content{bytes: head}, etag: etagOfHead(head, b.snapshot.Position.TopicID, b.position, key.scope)}
	})
}

// encode returns the head of a body.
func (a *API) encode(snapshot *model.Counts, key bodyKey) []byte {
	if !key.ofStatus {
		return a.encodeCounts(snapshot, key.scope, &query{closedSince: key.closedSince})
	}
	counts := scopeOf(snapshot, key.scope)
	if key.closedSince != 0 {
		counts = snapshot.Window.Narrow(counts, key.closedSince)
	}
	one := countOfStatus{Status: a.options.Lifecycle.Name(key.status), Count: countOf(a.options.Lifecycle, counts, key.status)}
	if a.options.Lifecycle.Terminal(key.status) {
		one.ClosedSince = new(a.windowOf(snapshot.Window, key.closedSince).Since)
	}
	return append([]byte{'{'}, members(one)...)
}

// countOfStatus is the response of GET /v1/counts/{status}.
type countOfStatus struct {
	Status string `json:"status"`
	Count  int64  `json:"count"`

	ClosedSince *optionalTime `json:"closed_since,omitempty"` // of a terminal status
}

// scopeOf returns the counts of a scope, which are empty if the snapshot lacks it.
func scopeOf(snapshot *model.Counts, scope string) model.ScopeCounts {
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
