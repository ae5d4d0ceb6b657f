package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// attributePrefix marks an attribute in a request, so that no name can collide with a parameter.
const attributePrefix = "attr."

var errAttributesNeedLive = errors.New("named attributes select only in /v1/deliveries, and the current live deliveries in /v1/counts: " +
	"the counts of closed deliveries, the history, the stream and thresholds have only the dimensions region, service and store_id")

// byAttribute returns the attribute by which q groups, or "".
func (q *query) byAttribute() string {
	if name, ok := strings.CutPrefix(q.by, attributePrefix); ok {
		return name
	}
	return ""
}

// usesAttributes reports whether q filters or groups by an attribute.
func (q *query) usesAttributes() bool { return q.attributes != nil || q.byAttribute() != "" }

func (p *queryParser) checkAttributeName(name string) error {
	switch {
	case p.flow:
		return errFlowHasNoAttributes
	case !p.multiDimension: // only such routes read the index
		return errAttributesNeedLive
	case !attr.ValidName(name):
		return fmt.Errorf("%q is not the name of an attribute, which has %s: see /v1/statuses", clip(name), attr.NameRule)
	}
	return nil
}

func (p *queryParser) parseAttributeFilter(name, value string) error {
	if err := p.checkAttributeName(name); err != nil {
		return err
	}
	if len(p.attributes) == attr.Max {
		return fmt.Errorf("a request can filter by at most %d attributes", attr.Max)
	}
	if p.attributes == nil {
		p.attributes = map[string]string{}
	}
	p.attributes[name] = value
	return nil
}

// checkAttributeCounts rejects the parameters that ask for more than the current live deliveries.
func (p *queryParser) checkAttributeCounts() {
	for name, given := range map[string]bool{paramAt: p.values.Has(paramAt), paramClosedSince: p.closedSince != 0} {
		if given {
			p.reject(name, "%s", errAttributesNeedLive)
		}
	}
	if p.promises {
		p.reject(paramPromises, "also counts closed deliveries, but %s", errAttributesNeedLive)
	}
	if p.byAttribute() != "" && !p.values.Has(paramStuck) {
		p.stuck = true
	}
}

// unknownAttribute returns a warning about the first filter of q whose value no live delivery has, or nil. For a list of closed
// deliveries, those are searched too. Without the warning, a misspelled name or value would look like a courier who has
// nothing left to deliver.
func (a *API) unknownAttribute(ctx context.Context, q *query) *model.Warning {
	for _, name := range slices.Sorted(maps.Keys(q.attributes)) {
		noneHas := func(closed bool) bool {
			page, ready := a.options.Deliveries.List(ctx, &model.LiveQuery{Attributes: map[string]string{name: q.attributes[name]}, Closed: closed})
			return ready && page.Total == 0
		}
		if !noneHas(false) || q.closed && !noneHas(true) {
			continue
		}
		searched := "live"
		if q.closed {
			searched = "live or closed"
		}
		w := warnings.Described(model.Warning{Type: warnings.UnknownValue, Reason: attributePrefix + name}, nil)
		w.Detail = fmt.Sprintf("no %[2]s delivery has this value of %[1]s: a filter matches one value exactly, including its case, "+
			"and /v1/counts?by=%[1]s&limit=100 lists the values of live deliveries", w.Reason, searched)
		return &w
	}
	return nil
}

// unknownGrouping returns a warning if q groups by a name that no live delivery has, or nil. The only group would have
// the empty value, as if no delivery had a courier yet.
func (a *API) unknownGrouping(q *query) *model.Warning {
	name := q.byAttribute()
	if name == "" || a.options.AttributeNames == nil || slices.Contains(a.options.AttributeNames(), name) {
		return nil
	}
	w := warnings.Described(model.Warning{Type: warnings.UnknownValue, Reason: q.by}, nil)
	w.Detail = fmt.Sprintf("no live delivery has the attribute %s: /v1/statuses lists the names", name)
	return &w
}
