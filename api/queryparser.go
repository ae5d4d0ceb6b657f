package api

import (
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// queryParser builds a query from the parameters of one request, and collects all errors.
type queryParser struct {
	query
	querySpec

	partitions int
	errs       []paramError
}

// paramParsers has the parser of each query parameter that is not a dimension. A parser sees only
// its own value. It may store an invalid one, so that checkCombinations reports its conflicts too.
//
//nolint:gochecknoglobals // a fixed table
var paramParsers = map[string]func(p *queryParser, value string) error{
	paramBy:           (*queryParser).parseBy,
	paramMinPosition:  (*queryParser).parseMinPosition,
	paramWait:         (*queryParser).parseWait,
	paramMaxStaleness: func(p *queryParser, v string) error { return parseAge(&p.maxStaleness, v, "10s") },
	paramClosedSince:  (*queryParser).parseClosedSince,
	paramStatus:       (*queryParser).parseStatus,
	paramOrderID:      func(p *queryParser, v string) error { return parseNonEmpty(&p.orderID, v, "must not be empty") },
	paramSearch:       (*queryParser).parseSearch,
	paramWhole:        func(p *queryParser, v string) error { return parseBool(&p.searchWhole, v) },
	paramTakenBy:      func(p *queryParser, v string) error { p.claimedBy = &v; return nil },
	paramOwner:        func(p *queryParser, v string) error { return parseNonEmpty(&p.owner, v, "must not be empty") },
	paramStuck:        func(p *queryParser, v string) error { return parseBool(&p.stuck, v) },
	paramOlderThan:    func(p *queryParser, v string) error { return parseAge(&p.olderThan, v, "30m") },
	paramOrder:        func(*queryParser, string) error { return nil }, // see checkGroups and checkList
	paramLimit:        func(p *queryParser, v string) error { return parseCount(&p.limit, v, maxLimit) },
	paramCursor:       func(p *queryParser, v string) error { return parseNonEmpty(&p.cursor, v, detailCursor) },
	paramClosed:       func(p *queryParser, v string) error { return parseBool(&p.closed, v) },
	paramLate:         func(p *queryParser, v string) error { return parseBool(&p.late, v) },
	paramSnoozed:      (*queryParser).parseSnoozed,
	paramDurations:    func(p *queryParser, v string) error { return parseBool(&p.durations, v) },
	paramPromises:     func(p *queryParser, v string) error { return parseBool(&p.promises, v) },
	paramOverdue:      func(p *queryParser, v string) error { return parseBool(&p.overdue, v) },
	paramAtRisk:       func(p *queryParser, v string) error { return parseBool(&p.atRisk, v) },
	paramAttention:    func(p *queryParser, v string) error { return parseBool(&p.attention, v) },
	paramMinLive:      func(p *queryParser, v string) error { return parseCount(&p.minLive, v, math.MaxInt32) },
	paramOrderStatus:  (*queryParser).parseOrderStatus,
	paramAt:           func(p *queryParser, v string) error { return parseTime(&p.at, v) },
	paramFrom:         func(p *queryParser, v string) error { return parseTime(&p.from, v) },
	paramTo:           func(p *queryParser, v string) error { return parseTime(&p.to, v) },
	paramStep:         (*queryParser).parseStep,
	paramRecent:       func(p *queryParser, v string) error { return parseBool(&p.recent, v) },
}

// parseQuery parses the query string of a read route. partitions is the partition count of the
// input, or 0 if that is not known yet. It returns all errors, sorted by parameter.
func parseQuery(raw string, partitions int, spec querySpec) (query, []paramError) {
	p := queryParser{query: query{maxStaleness: -1, olderThan: -1, limit: defaultLimit}, querySpec: spec, partitions: partitions}
	p.values, p.errs = splitQuery(raw)
	names := make([]string, 0, len(p.values))
	for name := range p.values { // slices.Sorted would add allocations to every read
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		if err := p.parse(name, p.values[name]); err != nil {
			p.reject(clip(name), "%s", err)
		}
	}
	p.checkCombinations()
	return p.query, sortErrors(p.errs)
}

// splitQuery returns the well-formed parameters of a query string, and an error if it has others.
func splitQuery(raw string) (url.Values, []paramError) {
	if raw == "" { // saves the most frequent read an allocation
		return nil, nil
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return values, []paramError{{Detail: "the query string is malformed: " + clip(err.Error())}}
	}
	return values, nil
}

func (p *queryParser) reject(parameter, format string, args ...any) {
	p.errs = append(p.errs, paramError{parameter, fmt.Sprintf(format, args...)})
}

func (p *queryParser) parse(name string, values []string) error {
	switch {
	case len(values) > 1:
		return fmt.Errorf("given %d times", len(values))
	case slices.Contains(p.dimensions, name):
		return p.parseFilter(name, values[0])
	case slices.Contains(p.params, name):
		return paramParsers[name](p, values[0])
	case strings.HasPrefix(name, attributePrefix):
		return p.parseAttributeFilter(name[len(attributePrefix):], values[0])
	case p.filters && countable(name):
		return p.notCounted(name)
	case p.isAttribute(name):
		return fmt.Errorf("%s is an attribute, which filters live deliveries: write %s%[1]s", name, attributePrefix)
	}
	return fmt.Errorf("unknown parameter; valid parameters: %s", listOf(slices.Concat(p.dimensions, p.params)))
}

func (p *queryParser) parseFilter(name, value string) error {
	dimension, _ := model.ParseDimension(name) // a counted dimension always has a valid name
	p.where = append(p.where, model.DimensionValue{Dimension: dimension, Value: value})
	if p.combined() && !p.multiDimension {
		return fmt.Errorf("cannot be combined with %s here: closed deliveries are counted by one dimension at a time", p.where[0].Dimension)
	}
	return nil
}

func (p *queryParser) parseBy(value string) error {
	switch p.by = value; {
	case slices.Contains(p.dimensions, value):
		return nil
	case strings.HasPrefix(value, attributePrefix):
		return p.checkAttributeName(p.byAttribute())
	case countable(value):
		return p.notCounted(value)
	}
	refusal := fmt.Sprintf("%q is not a counted dimension; valid dimensions: %s", clip(value), listOf(p.dimensions))
	if p.multiDimension && !p.flow && attr.ValidName(value) { // whether a delivery has that attribute depends on the hour
		refusal += "; for an attribute, write " + paramBy + "=" + attributePrefix + value
	}
	return errors.New(refusal)
}

func (p *queryParser) parseMinPosition(value string) (err error) {
	if p.hasPosition = true; value == "" {
		return errors.New("must be a position such as 3:1043 or 0:17,3:1043")
	}
	if p.position, err = model.ParsePosition(value, p.partitions); err != nil {
		return errors.New(clip(err.Error()))
	}
	return nil
}

func (p *queryParser) parseWait(value string) (err error) {
	if p.wait, err = humanize.ParseDuration(value); err != nil || p.wait < 0 || p.wait > MaxWait {
		return fmt.Errorf("must be a duration between 0s and %s, such as 500ms", MaxWait)
	}
	return nil
}

func (p *queryParser) parseClosedSince(value string) error {
	var t time.Time
	err := parseTime(&t, value)
	if p.closedSince = t.UnixNano(); err == nil && (p.closedSince == 0 || !time.Unix(0, p.closedSince).Equal(t)) {
		return errors.New("is outside the range of event times")
	}
	return err
}

func (p *queryParser) parseStatus(value string) error {
	status, known := p.lifecycle.Find(value)
	if !known {
		return fmt.Errorf("%q is not a status of the lifecycle: see /v1/statuses", clip(value))
	}
	p.status = &status
	return nil
}

func (p *queryParser) parseOrderStatus(value string) error {
	status, known := p.lifecycle.Find(value)
	if p.orderStatus = &status; !known || p.lifecycle.Terminal(status) {
		return fmt.Errorf("%q is not a live status: see /v1/statuses", clip(value))
	}
	return nil
}

func (p *queryParser) parseSearch(value string) error {
	if p.search = strings.TrimSpace(value); p.search == "" || len(p.search) > maxSearch {
		return fmt.Errorf("must be a substring of 1 to %d bytes", maxSearch)
	}
	return nil
}

func (p *queryParser) parseSnoozed(value string) error {
	if p.snoozedLast = value == "last"; !p.snoozedLast {
		return errors.New("must be last or omitted")
	}
	return nil
}

func (p *queryParser) parseStep(value string) error {
	p.step, _ = humanize.ParseDuration(value) // 0 on error
	if p.step < time.Minute || p.step%time.Minute != 0 {
		return errors.New("must be whole minutes, hours or days, such as 5m, 1h or 1d")
	}
	return nil
}

func parseNonEmpty(dst *string, value, detail string) error {
	if *dst = value; value == "" {
		return errors.New(detail)
	}
	return nil
}

func parseCount[T int | int32](dst *T, value string, most T) error {
	n, err := strconv.ParseUint(value, 10, 31)
	if *dst = T(n); err != nil || n < 1 || T(n) > most {
		return fmt.Errorf("must be a number from 1 to %d", most)
	}
	return nil
}

func parseBool(dst *bool, value string) error {
	if *dst = value == "true"; !*dst && value != "false" {
		return errors.New("must be true or false")
	}
	return nil
}

func parseAge(dst *time.Duration, value, example string) (err error) {
	if *dst, err = humanize.ParseDuration(value); err != nil || *dst < 0 {
		return errors.New("must be a duration of at least 0s, such as " + example)
	}
	return nil
}

// parseTime accepts a space for the + of an offset, because that is how an unescaped + arrives.
func parseTime(dst *time.Time, value string) error {
	t, err := time.Parse(time.RFC3339, strings.Replace(value, " ", "+", 1))
	if err != nil || t.Unix() < 0 {
		return errors.New("must be an RFC 3339 time such as 2026-12-17T13:05:00Z or 2026-12-17T22:05:00+09:00")
	}
	*dst = t
	return nil
}

// checkCombinations applies the rules that involve several parameters, after all are parsed.
func (p *queryParser) checkCombinations() {
	past, list := p.values.Has(paramAt), slices.Contains(p.params, paramStatus)
	if p.usesAttributes() && !list && !p.flow {
		p.checkAttributeCounts()
	}
	if len(p.where) > 0 && p.by != "" && !p.flow && (!p.needsIndex() || past) {
		p.reject(paramBy, "cannot be combined with %s, except for current counts with %s=true, %s=true or %s=true", p.where[0].Dimension, paramStuck, paramDurations, paramPromises)
	}
	switch {
	case p.flow:
		p.checkFlow()
	case p.groups:
		p.checkGroups()
	case list:
		p.checkList()
	}
	if err := p.readCursor(); err != nil { // its checksum covers the order, which is now set
		p.reject(paramCursor, "%s", err)
	}
	if past && (p.hasPosition || p.maxStaleness >= 0 || len(p.where) > 1) {
		p.reject(paramAt, "cannot be combined with %s or with several dimensions", listOf(consistencyParams()))
	}
	if p.closedSince != 0 && !list && (past || len(p.where) > 1 && !p.promises) {
		p.reject(paramClosedSince, "cannot be combined with %s or with several dimensions", paramAt)
	}
	if p.values.Has(paramWait) && !p.hasPosition {
		p.reject(paramWait, "requires %s", paramMinPosition)
	}
}

// checkGroups sets the order and page size of the groups of /v1/counts, and rejects invalid combinations.
func (p *queryParser) checkGroups() {
	for _, name := range pagingParams() {
		if p.paged = p.paged || p.values.Has(name); p.values.Has(name) && p.by == "" {
			p.reject(name, "requires %s", paramBy)
		}
	}
	if !p.values.Has(paramLimit) {
		p.limit = math.MaxInt
	}
	if p.groupOrder = orderValue; p.values.Has(paramOrder) {
		p.groupOrder = p.values.Get(paramOrder)
	}
	switch p.groupOrder {
	case orderValue, orderNatural:
		if p.values.Has(paramOrderStatus) {
			p.reject(paramOrderStatus, "requires an %s by live, stuck, stuck_share, overdue, median or p90", paramOrder)
		}
	case orderLive:
	case orderStuck, orderStuckShare:
		if !p.stuck {
			p.reject(paramOrder, "%s requires %s=true", p.groupOrder, paramStuck)
		}
	case orderOverdue:
		if !p.promises || p.values.Has(paramAt) && p.values.Has(paramOrderStatus) {
			p.reject(paramOrder, "%s requires %s=true, and with %s, has no %s", p.groupOrder, paramPromises, paramAt, paramOrderStatus)
		}
	case orderMedian, orderP90:
		if !p.durations || !p.values.Has(paramOrderStatus) {
			p.reject(paramOrder, "%s requires %s=true and %s", p.groupOrder, paramDurations, paramOrderStatus)
		}
	default:
		if !p.flow { // checkFlow knows the further order of the flow
			p.reject(paramOrder, "must be value, natural, live, stuck, stuck_share, overdue, median or p90")
		}
	}
	if p.values.Has(paramMinLive) && p.groupOrder != orderStuckShare {
		p.reject(paramMinLive, "requires %s=%s", paramOrder, orderStuckShare)
	}
	if p.closedSince != 0 && p.needsIndex() && !p.promises && !p.usesAttributes() {
		p.reject(paramClosedSince, "cannot be combined with %s or %s, which describe live deliveries", paramStuck, paramDurations)
	}
}

// checkList sets the order of a list, and rejects invalid combinations.
func (p *queryParser) checkList() {
	if p.status != nil {
		terminal := p.lifecycle.Terminal(*p.status)
		if p.values.Has(paramClosed) && p.closed != terminal {
			p.reject(paramClosed, "contradicts %s=%s", paramStatus, p.lifecycle.Name(*p.status))
		}
		p.closed = terminal
	}
	if p.late && p.status == nil && !p.values.Has(paramClosed) {
		p.closed, p.withLive = true, true
	}
	for name, given := range map[string]bool{
		paramStuck: p.stuck, paramOlderThan: p.olderThan >= 0, paramTakenBy: p.claimedBy != nil, paramSnoozed: p.snoozedLast,
		paramOverdue: p.overdue, paramAtRisk: p.atRisk, paramAttention: p.attention, paramOwner: p.owner != "",
	} {
		if given && p.closed {
			p.reject(name, "applies only to live deliveries")
		} else if given && p.late {
			p.reject(name, "cannot be combined with %s", paramLate)
		}
	}
	if p.overdue && p.atRisk {
		p.reject(paramAtRisk, "cannot be combined with %s: no delivery is both", paramOverdue)
	}
	if p.closedSince != 0 && !p.listsPast() {
		p.reject(paramClosedSince, "requires %s=true, %s=true or a terminal %s", paramClosed, paramLate, paramStatus)
	}
	if p.order = p.defaultOrder(); !p.values.Has(paramOrder) {
		return
	}
	order, known := listOrders()[p.values.Get(paramOrder)]
	switch {
	case p.listsPast() && (!known || order != model.ByID && order != model.ByClosing):
		p.reject(paramOrder, "must be id or closed_at for closed or late deliveries")
	case !known || !p.listsPast() && order == model.ByClosing:
		p.reject(paramOrder, "must be id, since, excess, promise, recent, urgency or priority")
	case order == model.ByExcess && !p.stuck:
		p.reject(paramOrder, "excess requires %s", paramStuck)
	case order == model.ByPromise && !p.overdue && !p.atRisk:
		p.reject(paramOrder, "promise requires %s or %s", paramOverdue, paramAtRisk)
	case order == model.ByRecency && !p.stuck && !p.overdue:
		p.reject(paramOrder, "recent requires %s or %s", paramStuck, paramOverdue)
	case model.RanksByAttention(order) && !p.attention:
		p.reject(paramOrder, "%s requires %s", p.values.Get(paramOrder), paramAttention)
	}
	p.order = order
}
