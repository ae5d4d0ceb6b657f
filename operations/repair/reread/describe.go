package reread

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

const maxExamples = 5

// describe adds a delivery to the report if the delivery changes. If a dry run tries a profile that the processors do
// not have yet, the report includes what restarting the processors with that profile would change.
func (r *run) describe(d *delivery, x *decision) error {
	var changes string
	c, examples := r.collection, r.report.Examples
	rank, _ := slices.BinarySearch(examples, d.id+": ") // the lowest IDs, so that each run shows the same examples
	if c.trial || x.completes || x.changed && rank < maxExamples {
		before, ending, err := c.stored(d, x.former)
		if err != nil {
			return err
		}
		// An ending with a live status was evicted too early, so users have not seen that delivery as counted.
		if before == nil && ending != nil && x.former.Lifecycle.Terminal(ending.Latest.Status) {
			before = ending
		}
		at := counting.StreamTimeOf(c.rows[d.partition])
		changes = differences(facts(x.former, before, at), facts(c.settings, x.after, at))
		changes = strings.Trim(changes+", "+describeValues(x), ", ")
		if changes == "" && before != nil && x.after != nil { // most arrivals move only with the closing
			changes = differences(arrivalFact(x.former, before), arrivalFact(c.settings, x.after))
		}
	}
	if x.completes && changes == "" {
		r.report.Completed++
	} else if x.changed || changes != "" {
		r.report.Corrected++
	}
	if changes != "" && rank < maxExamples {
		r.report.Examples = slices.Insert(examples[:min(len(examples), maxExamples-1)], rank, plaintext.Printable(d.id+": "+changes))
	}
	return nil
}

// describeValues names the attributes that change. It shows no values, because they can be personal data.
func describeValues(x *decision) string {
	if !x.changed || x.before == nil || x.after == nil || counting.IsReduced(x.before) {
		return ""
	}
	var parts []string
	for _, name := range changedNames(x.before.CurrentAttributes(), x.after.CurrentAttributes()) {
		parts = append(parts, "another "+name)
	}
	return strings.Join(parts, ", ")
}

func arrivalFact(s *counting.Settings, row *model.Row) []model.Setting {
	return []model.Setting{{Name: "arrived_at", Value: counting.FormatTime(cmp.Or(s.Arrival(row).At, model.None))}}
}

// facts returns what users see of a delivery. The result is nil for a delivery that is absent or removed.
func facts(s *counting.Settings, row *model.Row, at counting.StreamTime) []model.Setting {
	if row == nil {
		return nil
	}
	st, times := s.RowState(row, at), row.Schedule.Times()
	if st.Removed {
		return nil
	}
	optional := func(t int64) string { return counting.FormatTime(cmp.Or(t, model.None)) }
	all := []model.Setting{{Name: "status", Value: s.Lifecycle.Name(st.Status)}, {Name: "closed_at", Value: counting.FormatTime(st.ClosedAt)}}
	if !st.Closed { // for a closed delivery, closed_at says the same
		all = append(all, model.Setting{Name: "since", Value: counting.FormatTime(row.StatusSince())})
	}
	for a := range model.NumDimensions {
		if !counting.IsReduced(row) || slices.Contains(s.Dimensions, a) { // a reduced ending has only the dimensions
			all = append(all, model.Setting{Name: a.String(), Value: cmp.Or(row.Dimensions[a].Value, "none")})
		}
	}
	return append(all, model.Setting{Name: "promised_by", Value: optional(times.PromisedBy)}, model.Setting{Name: "starts_at", Value: optional(times.StartsAt)})
}

// differences describes how two results of facts differ. A fact that only one result has is skipped.
func differences(before, after []model.Setting) string {
	switch {
	case before == nil && after == nil:
		return ""
	case before == nil:
		return "not counted -> " + counting.ValueOf(after, "status")
	case after == nil:
		return counting.ValueOf(before, "status") + " -> not counted"
	}
	var parts []string
	for _, was := range before {
		if is := counting.ValueOf(after, was.Name); is != was.Value && is != "" {
			parts = append(parts, fmt.Sprintf("%s %s -> %s", was.Name, was.Value, is))
		}
	}
	return strings.Join(parts, ", ")
}
