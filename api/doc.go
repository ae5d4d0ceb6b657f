// Package api serves counts and deliveries over HTTP: the public API under /v1, its OpenAPI
// description, the board, and the admin endpoints.
//
// # Files
//
// A request passes through these files, in this order. The handler of its route follows query.go.
//
//	server.go      timeouts and TLS
//	api.go         the routes; options.go and ports.go have what they read through
//	middleware.go  the request ID, panics and roles; metrics.go measures, and origins.go has CORS
//	shed.go        the limits of requests in flight
//	caller.go      who sent the request, by a token of auth.go or by a sign-in
//	query.go       the parameters, which queryparser.go reads; attributes.go has those of attributes
//	asof.go        the member as_of, with comparison.go; warnings.go has the member warnings
//	respond.go     ETags and 304; content.go compresses a shared body once, and problem.go has the errors
//
// /v1/counts begins in counts.go, and takes one of three ways:
//
//	countsbody.go  plain counts, from one snapshot; closedsince.go has the window of the closed ones
//	aggregate.go   groups, and whatever needs the index; flights.go shares a result, and large.go queues the large ones
//	history.go     the counts at a past time, and /v1/counts/history
//
// breakdown.go builds the groups, grouppage.go selects a page of them, and tallies.go encodes the numbers.
//
// The other routes:
//
//	stream.go      /v1/counts/stream; feed.go shares its events, and deskevent.go announces changes of the desk
//	flow.go        /v1/flow; flowscans.go shares its scans of the rows
//	list.go        /v1/deliveries, with cursor.go
//	deliveries.go  one delivery; handling.go adds its owner and notes, also in lists
//	claims.go      claims, with notes.go and batches.go; desk.go has what all changes of the desk share
//	rules.go       thresholds and working days
//	close.go       closing a delivery by hand
//	documents.go   /v1/statuses, openapi.yaml, and the files of package board
//	admin.go       the admin endpoints, which have their own listener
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
//
// # The board's overview
//
//   - An attribute that is unique to each delivery, such as a tracking number, is costly to group by. So with more than
//     ten values, and at least nine values for every ten deliveries that have the attribute, the table changes only
//     when the reader clicks Refresh. The table of courier is always refreshed automatically.
//   - In the order by stuck share, a group with fewer than 10 live deliveries ranks as if it had 10.
//
// # Memory of groups and lists
//
//   - A page of groups allocates less than 200 bytes for each live delivery, while the whole response has about 300
//     bytes for each group.
//   - The index of closed deliveries is a temporary file in --state-dir, which also has their attributes. If that
//     directory is not writable, the index stays in memory. Lists of closed deliveries run one at a time.
//
// # Shared results and sign-in
//
//   - Equal aggregates share one computation, and so do the first pages of equal lists. The result includes every
//     event, threshold and claim that the replica knew when the request arrived.
//   - The keys of JWTs are fetched every five minutes. An unknown key also triggers a fetch, at most every ten seconds.
//     A withdrawn key is rejected after the next fetch.
//   - 128 KiB of headers fit 200 groups with 84-character names, even if a proxy repeats them in a cookie and in
//     X-Forwarded-Groups.
//   - An outage of the issuer is logged once. A name of over 64 characters is shortened, and ends with a hash. The
//     parameter by cannot override a name.
//   - Google's Identity-Aware Proxy signs with ES256, and Cloudflare Access with RS256.
package api
