package api

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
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
type accepts struct {
	dimensions []string
	filters    bool // by dimension, if there are any
	combined   bool // by several dimensions at once
	groups     bool // paramOrder and paramLimit are about groups
	params     []string
	lifecycle  *codecs.Lifecycle // for paramStatus
}

// countable reports whether serve could count by a dimension of this name.
func countable(name string) bool {
	attribute, ok := codecs.ParseAttribute(name)
	return ok && attribute != codecs.OrderID
}

// notCounted says how to get counts by a dimension that there are none of.
func (a *accepts) notCounted(name string) string {
	return fmt.Sprintf("this deployment does not count by %s: set --dimensions=%s on all replicas and rebuild the tables",
		name, strings.Join(append(slices.Clone(a.dimensions), name), ","))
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

// parseQuery reads the query string of a read of an input of n partitions (0 if
// that is not known yet). It finds all faults at once, ordered by parameter.
func parseQuery(raw string, n int, accept accepts) (query, []fault) {
	q := query{maxStaleness: -1, olderThan: -1, limit: defaultLimit}
	var faults []fault
	add := func(parameter, format string, args ...any) {
		faults = append(faults, fault{parameter, fmt.Sprintf(format, args...)})
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		add("", "the query string is malformed: %s", clip(err.Error()))
	}
	names := make([]string, 0, len(values))
	for name := range values {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		if len(values[name]) > 1 {
			add(clip(name), "given %d times", len(values[name]))
			continue
		}
		value := values[name][0]
		switch {
		case slices.Contains(accept.dimensions, name):
			if len(q.where) > 0 && !accept.combined {
				add(name, "cannot be combined with %s here: closed deliveries are counted by one dimension at a time", q.where[0].Dimension)
			}
			dimension, _ := codecs.ParseAttribute(name) // what is counted by is an attribute
			q.where = append(q.where, codecs.DimensionValue{Dimension: dimension, Value: value})
		case !slices.Contains(accept.params, name):
			if accept.filters && countable(name) {
				add(name, "%s", accept.notCounted(name))
				continue
			}
			add(clip(name), "unknown parameter; valid parameters: %s", listOf(slices.Concat(accept.dimensions, accept.params)))
		case name == paramBy:
			if !slices.Contains(accept.dimensions, value) {
				if countable(value) {
					add(name, "%s", accept.notCounted(value))
				} else {
					add(name, "%q is not a counted dimension; valid dimensions: %s", clip(value), listOf(accept.dimensions))
				}
			}
			q.by = value
		case name == paramMinPosition:
			q.hasPosition = true
			if value == "" {
				add(name, "must be a position such as 3:1043 or 0:17,3:1043")
			} else if q.position, err = codecs.ParsePosition(value, n); err != nil {
				add(name, "%s", clip(err.Error()))
			}
		case name == paramWait:
			if q.wait, err = time.ParseDuration(value); err != nil || q.wait < 0 || q.wait > MaxWait {
				add(name, "must be a duration between 0s and %s, such as 500ms", MaxWait)
			}
		case name == paramMaxStaleness:
			if q.maxStaleness, err = time.ParseDuration(value); err != nil || q.maxStaleness < 0 {
				add(name, "must be a duration of at least 0s, such as 10s")
			}
		case name == paramStatus:
			status, known := accept.lifecycle.Lookup(value)
			if known {
				q.status = &status
			} else {
				add(name, "%q is not a status of the lifecycle: see /v1/statuses", clip(value))
			}
		case name == paramOrderStatus:
			status, known := accept.lifecycle.Lookup(value)
			if !known || accept.lifecycle.Terminal(status) {
				add(name, "%q is not a live status: see /v1/statuses", clip(value))
			}
			q.orderStatus = &status
		case name == paramOrderID:
			if q.orderID = value; value == "" {
				add(name, "must not be empty")
			}
		case name == paramSearch:
			if q.search = strings.TrimSpace(value); q.search == "" || len(q.search) > maxSearch {
				add(name, "must be a substring of 1 to %d bytes", maxSearch)
			}
		case name == paramTakenBy:
			q.takenBy = &value
		case name == paramStuck:
			q.stuck = parseBool(value, name, add)
		case name == paramDurations:
			q.durations = parseBool(value, name, add)
		case name == paramClosed:
			q.closed = parseBool(value, name, add)
		case name == paramSnoozed:
			if q.snoozedLast = value == "last"; !q.snoozedLast {
				add(name, "must be last or omitted")
			}
		case name == paramOlderThan:
			if q.olderThan, err = time.ParseDuration(value); err != nil || q.olderThan < 0 {
				add(name, "must be a duration of at least 0s, such as 30m")
			}
		case name == paramOrder:
			// Judged below, with the other parameters.
		case name == paramLimit:
			if n, err := strconv.ParseUint(value, 10, 32); err != nil || n < 1 || n > maxLimit {
				add(name, "must be a number from 1 to %d", maxLimit)
			} else {
				q.limit = int(n)
			}
		case name == paramCursor:
			if q.cursor = value; value == "" {
				add(name, detailCursor)
			}
		case name == paramClosedSince:
			q.closedSince = parseClosedSince(value, add)
		case name == paramAt:
			q.at = parseTime(value, name, add)
		case name == paramFrom:
			q.from = parseTime(value, name, add)
		case name == paramTo:
			q.to = parseTime(value, name, add)
		case name == paramStep:
			if q.step = parseStep(value); q.step < time.Minute || q.step%time.Minute != 0 {
				add(name, "must be whole minutes, hours or days, such as 5m, 1h or 1d")
			}
		}
	}
	if len(q.where) > 0 && q.by != "" && (!q.fromRows() || values.Has(paramAt)) {
		add(paramBy, "cannot be combined with %s, except for live deliveries with %s=true or %s=true", q.where[0].Dimension, paramStuck, paramDurations)
	}
	lists := slices.Contains(accept.params, paramStatus)
	switch {
	case accept.groups:
		if q.groupOrder = orderValue; values.Has(paramOrder) {
			q.groupOrder = values.Get(paramOrder)
		}
		q.checkGroups(values.Has, add)
	case lists:
		q.checkList(values, accept.lifecycle, add)
	}
	if q.after, err = q.readCursor(); err != nil {
		add(paramCursor, "%s", err)
	}
	if values.Has(paramAt) && (q.hasPosition || q.maxStaleness >= 0 || q.combined()) {
		add(paramAt, "cannot be combined with %s or with several dimensions", listOf(consistency()))
	}
	if q.closedSince != 0 && !lists && (values.Has(paramAt) || q.combined()) {
		add(paramClosedSince, "cannot be combined with %s or with several dimensions", paramAt)
	}
	if values.Has(paramWait) && !q.hasPosition {
		add(paramWait, "requires %s", paramMinPosition)
	}
	sortFaults(faults)
	return q, faults
}

// checkList sets the order of a list, and reports invalid combinations.
func (q *query) checkList(values url.Values, lifecycle *codecs.Lifecycle, add func(parameter, format string, args ...any)) {
	if q.status != nil {
		terminal := lifecycle.Terminal(*q.status)
		if values.Has(paramClosed) && q.closed != terminal {
			add(paramClosed, "contradicts %s=%s", paramStatus, lifecycle.Name(*q.status))
		}
		q.closed = terminal
	}
	for name, given := range map[string]bool{
		paramStuck: q.stuck, paramOlderThan: q.olderThan >= 0, paramTakenBy: q.takenBy != nil, paramSnoozed: q.snoozedLast,
	} {
		if given && q.closed {
			add(name, "applies only to live deliveries")
		}
	}
	if q.closedSince != 0 && !q.closed {
		add(paramClosedSince, "requires %s=true or a terminal %s", paramClosed, paramStatus)
	}
	if q.order = q.usualOrder(); !values.Has(paramOrder) {
		return
	}
	order, known := listOrders()[values.Get(paramOrder)]
	switch {
	case q.closed && (!known || order != codecs.ByID && order != codecs.ByClosing):
		add(paramOrder, "must be id or closed_at for closed deliveries")
	case !known || !q.closed && order == codecs.ByClosing:
		add(paramOrder, "must be id, since or excess")
	case order == codecs.ByExcess && !q.stuck:
		add(paramOrder, "excess requires %s", paramStuck)
	}
	q.order = order
}

func parseBool(value, name string, add func(parameter, format string, args ...any)) bool {
	if value != "true" && value != "false" {
		add(name, "must be true or false")
	}
	return value == "true"
}

// parseTime reads a time of the past. A + that was not escaped arrives as a space.
func parseTime(value, name string, add func(parameter, format string, args ...any)) time.Time {
	t, err := time.Parse(time.RFC3339, strings.Replace(value, " ", "+", 1))
	if err != nil || t.Unix() < 0 {
		add(name, "must be an RFC 3339 time such as 2026-12-17T13:05:00Z or 2026-12-17T22:05:00+09:00")
		return time.Time{}
	}
	return t
}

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

// sortFaults orders faults by parameter: what a map yields has no order.
func sortFaults(faults []fault) {
	slices.SortStableFunc(faults, func(x, y fault) int { return strings.Compare(x.Parameter, y.Parameter) })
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
