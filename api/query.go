package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
)

// The query parameters that are not dimensions.
const (
	paramBy           = "by"
	paramMinPosition  = "min_position"
	paramWait         = "wait"
	paramMaxStaleness = "max_staleness"
	paramClosedSince  = "closed_since"

	// Of lists of deliveries.
	paramStatus    = "status"
	paramOrderID   = "order_id"
	paramSearch    = "search"
	paramTakenBy   = "taken_by"
	paramStuck     = "stuck"
	paramOlderThan = "older_than"
	paramOrder     = "order"
	paramLimit     = "limit"
	paramCursor    = "cursor"
	paramClosed    = "closed"
	paramSnoozed   = "snoozed"

	// Of /v1/counts, which also takes paramStuck and those of paging.
	paramDurations   = "durations"
	paramOrderStatus = "order_status"

	// Of the history of the counts.
	paramAt   = "at"
	paramFrom = "from"
	paramTo   = "to"
	paramStep = "step"
)

// How many deliveries a list has at once: unless the request says so, and at most.
const (
	defaultLimit = 50
	maxLimit     = 500
)

// maxSearch is how many bytes can be searched for: more than a delivery ID has.
const maxSearch = 256

// query is what the query string of a request asks for.
type query struct {
	where []codecs.DimensionValue // these values of dimensions, in the order of their names
	by    string                  // groups by this dimension, if not ""

	closedSince int64 // Unix nanoseconds; 0: the start of the window

	status      *codecs.Status // live deliveries with this status, if not nil
	orderID     string         // and of this order, if not ""
	search      string         // and with this in their ID or that of the order, if not ""
	takenBy     *string        // and that this person has, if not nil; "" is nobody
	stuck       bool           // and longer in their status than they may be
	olderThan   time.Duration  // and longer in their status than this; negative: any
	order       codecs.ListOrder
	limit       int
	cursor      string
	after       *codecs.LiveKey // the place that cursor names
	closed      bool            // closed deliveries instead of live ones
	snoozedLast bool

	durations   bool
	paged       bool // one of paging was given
	groupOrder  string
	orderStatus *codecs.Status // groups are ordered by their numbers in this status; nil: in all

	position    codecs.Position // min_position
	hasPosition bool
	wait        time.Duration
	// maxStaleness is the oldest answer wanted; negative: any.
	maxStaleness time.Duration

	at, from, to time.Time // of the past; zero if not given
	step         time.Duration
}

// scope names what is counted together, by one dimension at most.
func (q *query) scope() string {
	if len(q.where) == 0 {
		return ""
	}
	return q.where[0].Dimension.String() + "=" + q.where[0].Value
}

// grouped reports whether q asks for other than the totals of all deliveries.
func (q *query) grouped() bool { return len(q.where) > 0 || q.by != "" }

// combined reports whether q asks by several dimensions at once, which only the rows of
// deliveries can tell.
func (q *query) combined() bool { return len(q.where) > 1 }

// fromRows reports whether q asks for numbers that only the index of live deliveries has.
func (q *query) fromRows() bool { return q.stuck || q.durations }

// countsKey names the body that has the counts that q asks for.
func (q *query) countsKey() bodyKey {
	if q.by != "" {
		return bodyKey{kind: bodyOfGroups, name: q.by, closedSince: q.closedSince}
	}
	return bodyKey{kind: bodyOfScope, name: q.scope(), closedSince: q.closedSince}
}

// accepts says which parameters a path takes.
type querySpec struct {
	dimensions     []string
	filters        bool // by dimension, if there are any
	multiDimension bool // by several dimensions at once
	groups         bool // paramOrder and paramLimit are about groups
	params         []string
	lifecycle      *codecs.Lifecycle // for paramStatus
}

// countable reports whether serve could count by a dimension of this name.
func countable(name string) bool {
	attribute, ok := codecs.ParseAttribute(name)
	return ok && attribute != codecs.OrderID
}

// notCounted says how to get counts by a dimension that there are none of.
func (s *querySpec) notCounted(name string) error {
	return fmt.Errorf("this deployment does not count by %s: set --dimensions=%s on all replicas and rebuild the tables",
		name, strings.Join(append(slices.Clone(s.dimensions), name), ","))
}

// listing are the parameters of lists, beside dimensions and consistency.
func listing() []string {
	return []string{
		paramStatus, paramOrderID, paramSearch, paramTakenBy, paramStuck, paramOlderThan, paramOrder, paramLimit, paramCursor,
		paramClosed, paramClosedSince, paramSnoozed,
	}
}

// consistency are the parameters of every read that has one position.
func consistency() []string { return []string{paramMinPosition, paramWait, paramMaxStaleness} }

// listOrders are the orders of lists by their names.
func listOrders() map[string]codecs.ListOrder {
	return map[string]codecs.ListOrder{"id": codecs.ByID, "since": codecs.BySince, "excess": codecs.ByExcess, "closed_at": codecs.ByClosing}
}

// usualOrder is the order of a list that asks for none.
func (q *query) usualOrder() codecs.ListOrder {
	switch {
	case q.closed:
		return codecs.ByClosing
	case q.stuck:
		return codecs.ByExcess
	case q.olderThan >= 0:
		return codecs.BySince
	default:
		return codecs.ByID
	}
}

func listOf(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// clip shortens what a client sent to what fits into a sentence.
func clip(s string) string {
	const most = 80
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "…"
}
