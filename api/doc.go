// Package api serves counts and deliveries over HTTP: the public API under /v1, its OpenAPI
// description, the board, and the admin endpoints.
//
// # Guarantees
//
// A response reflects exactly the input up to its as_of.position: every accepted event before it
// once, and none after it. A request reads one snapshot, so counts add up to live and groups add
// up to the total. The positions in a replica's responses never decrease.
// as_of.staleness_seconds is an upper bound on the age of a response, rounded up. Until its first
// recovery completes, a replica returns 503 with Retry-After instead of partial counts. After
// that, reads continue through Kafka outages, and as_of reports their age.
//
// Two replicas may be at different positions at the same instant; min_position makes one wait for
// what another has returned. A response need not be the newest: see lag_records and
// staleness_seconds. A 304 means that the position is unchanged, and has the staleness in a header.
//
// # Cost
//
// Plain counts are encoded once per snapshot and second. Requests that group the counts or read the index share
// their result while the position is unchanged, for up to a second. Each kind of request has its own
// limit of requests in flight.
//
// # Errors
//
// Every error response is application/problem+json with a type from openapi.yaml, including
// unknown paths, wrong methods, load shedding and panics. All validation errors of a request are
// reported together. Internal errors are logged and not exposed.
//
// The package depends on neither Kafka nor Goka: it reads through the interfaces [Counts],
// [Deliveries] and [Freshness].
package api
