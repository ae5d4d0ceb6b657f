package api

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"deliverystat/model"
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
	paramWhole     = "search_whole"
	paramTakenBy   = "taken_by"
	paramOwner     = "owner"
	paramStuck     = "stuck"
	paramOlderThan = "older_than"
	paramOrder     = "order"
	paramLimit     = "limit"
	paramCursor    = "cursor"
	paramClosed    = "closed"
	paramSnoozed   = "snoozed"
	paramOverdue   = "overdue"
	paramAtRisk    = "at_risk"
	paramAttention = "attention"
	paramLate      = "late"

	// Of /v1/counts, which also accepts paramStuck and pagingParams.
	paramDurations   = "durations"
	paramOrderStatus = "order_status"
	paramPromises    = "promises"
	paramMinLive     = "min_live"

	// Of the history of the counts, and of the flow.
	paramAt   = "at"
	paramFrom = "from"
	paramTo   = "to"
	paramStep = "step"

	// Of the flow.
	paramRecent = "recent"
)

// The default and maximum page size of a list.
const (
	defaultLimit = 50
	maxLimit     = 500
)

// maxSearch is the maximum length of a search term in bytes, enough for any delivery ID.
const maxSearch = 256

// query is a parsed query string.
type query struct {
	values url.Values // the parameters as they were sent

	where      []model.DimensionValue // filters, sorted by dimension name
	by         string                 // groups by this dimension or attribute, if not ""
	attributes map[string]string      // filters by attributes; nil without any

	closedSince int64 // Unix nanoseconds; 0: the start of the window

	status          *model.Status // live deliveries with this status, if not nil
	orderID         string        // and of this order, if not ""
	search          string        // and with this in their ID or order ID, or at the end of an attribute, if not ""
	searchWhole     bool          // search matches no part of a text
	claimedBy       *string       // and claimed by this person, if not nil; "" is unclaimed
	owner           string        // and last claimed, but not released, by this person, if not ""
	stuck           bool          // and in their status for longer than its threshold
	overdue, atRisk bool          // and past its promise, or within the margin of it
	attention       bool          // and stuck, overdue or at risk
	olderThan       time.Duration // and longer in their status than this; negative: any
	order           model.ListOrder
	limit           int
	cursor          string
	after           *model.LiveKey // the sort key in cursor
	judgedAt        int64          // with attention, the time of the first page in Unix nanoseconds
	closed          bool           // closed deliveries instead of live ones
	late            bool           // those that arrived after their first promise
	withLive        bool           // with late and closed: live ones too
	snoozedLast     bool

	durations   bool
	promises    bool
	minLive     int32 // the least denominator of the order stuck_share
	paged       bool  // one of pagingParams was given
	groupOrder  string
	orderStatus *model.Status // groups are ordered by their numbers in this status; nil: in all

	position     model.Position // min_position
	hasPosition  bool
	wait         time.Duration
	maxStaleness time.Duration // negative: any

	at, from, to time.Time // for the history and the flow; zero if not given
	step         time.Duration
	recent       bool // the flow of the replica's shared scan of the last hours
}

// canonical returns the query string in a form that equal questions share: sorted, and without consistencyParams.
func (q *query) canonical() string {
	values := maps.Clone(q.values)
	for _, name := range consistencyParams() {
		values.Del(name)
	}
	return values.Encode()
}

// scope returns the scope of the first filter in the counts table, or "" for all deliveries.
func (q *query) scope() string {
	if len(q.where) == 0 {
		return ""
	}
	return q.where[0].Dimension.String() + "=" + q.where[0].Value
}

// countedIn reports whether a snapshot has every dimension by which q filters or groups.
func (q *query) countedIn(snapshot *model.Counts) bool {
	return (q.by == "" || snapshot.CountsBy(q.by)) &&
		!slices.ContainsFunc(q.where, func(w model.DimensionValue) bool { return !snapshot.CountsBy(w.Dimension.String()) })
}

// combined reports whether q filters by several dimensions or by an attribute, which only the index can count.
func (q *query) combined() bool { return len(q.where) > 1 || q.attributes != nil }

// needsIndex reports whether q asks for numbers that only the index of live deliveries has.
func (q *query) needsIndex() bool {
	return q.stuck || q.durations || q.promises || q.by != "" && q.usesAttributes()
}

// aggregate reports whether the cost of q, a query for current counts, grows with the state.
func (q *query) aggregate() bool { return q.by != "" || q.combined() || q.needsIndex() }

// promise returns the punctuality by which a list is filtered, or model.NotJudged.
func (q *query) promise() model.Punctuality {
	switch {
	case q.overdue:
		return model.Overdue
	case q.atRisk:
		return model.AtRisk
	case q.attention && !q.stuck: // each of the three filters selects a part of it
		return model.NeedsAttention
	}
	return model.NotJudged
}

func (q *query) countsKey() bodyKey {
	return bodyKey{scope: q.scope(), closedSince: q.closedSince}
}

// querySpec defines the parameters that a route accepts.
type querySpec struct {
	dimensions     []string
	filters        bool // a filter by an uncounted dimension gets the advice of notCounted
	multiDimension bool // filters can be combined, and can name attributes
	groups         bool // paramOrder and paramLimit are about groups
	flow           bool // the route is that of the flow
	params         []string
	lifecycle      *model.Lifecycle // for paramStatus
	attributeNames func() []string  // as Options.AttributeNames, for advice
}

// isAttribute reports whether a name that lacks its prefix is that of an attribute.
func (s *querySpec) isAttribute(name string) bool {
	return s.attributeNames != nil && slices.Contains(s.attributeNames(), name)
}

// countable reports whether serve could count by a dimension of this name.
func countable(name string) bool {
	dimension, ok := model.ParseDimension(name)
	return ok && dimension != model.OrderID
}

// notCounted returns the error for a dimension that this deployment does not count by.
func (s *querySpec) notCounted(name string) error {
	return fmt.Errorf("this deployment does not count by %s: restart the replicas with --dimensions=%s",
		name, strings.Join(append(slices.Clone(s.dimensions), name), ","))
}

// listParams returns the parameters of lists, except dimensions and consistencyParams.
func listParams() []string {
	return []string{
		paramStatus, paramOrderID, paramSearch, paramWhole, paramTakenBy, paramStuck, paramOlderThan, paramOrder, paramLimit, paramCursor,
		paramClosed, paramClosedSince, paramSnoozed, paramOverdue, paramAtRisk, paramAttention, paramOwner, paramLate,
	}
}

// consistencyParams returns the parameters of every read whose response has one position.
func consistencyParams() []string { return []string{paramMinPosition, paramWait, paramMaxStaleness} }

func listOrders() map[string]model.ListOrder {
	return map[string]model.ListOrder{
		"id": model.ByID, "since": model.BySince, "excess": model.ByExcess, "closed_at": model.ByClosing, "promise": model.ByPromise, "recent": model.ByRecency,
		"urgency": model.ByUrgency, "priority": model.ByPriority,
	}
}

func (q *query) defaultOrder() model.ListOrder {
	switch {
	case q.listsPast():
		return model.ByClosing
	case q.attention:
		return model.ByUrgency
	case q.stuck:
		return model.ByExcess
	case q.overdue || q.atRisk:
		return model.ByPromise
	case q.olderThan >= 0:
		return model.BySince
	default:
		return model.ByID
	}
}

func listOf(names []string) string {
	return cmp.Or(strings.Join(names, ", "), "none")
}

// clip truncates client input for an error message.
func clip(s string) string {
	const maxLen = 80
	if len(s) <= maxLen {
		return s
	}
	return strings.ToValidUTF8(s[:maxLen], "") + "…"
}

// listsPast reports whether q lists closings or late arrivals, which have a time in the window of closed deliveries.
func (q *query) listsPast() bool { return q.closed || q.late }
