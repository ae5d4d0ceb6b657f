package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"deliverystat/health/comparison"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/operations/repair/corrections"
)

// maxExamples is how many deliveries a report names for each attribute.
const maxExamples = 3

// AttributeReport is the result of comparing the attributes. It has no values, because they can be
// personal data, and the output of a job is logged.
type AttributeReport struct {
	// Differences counts the deliveries in which an attribute still differs, and Repaired the further ones in which
	// none differs any more.
	Differences int `json:"differences"`
	Repaired    int `json:"repaired"`
	// Columns is ordered by name. Its counts are from before any repair.
	Columns []AttributeCount `json:"columns"`
	// Advice says why differences remain, and what repairs them.
	Advice []string `json:"advice"`

	keys []uint32 // of the contradictions that the next run may confirm
}

// AttributeCount counts the values of one attribute.
type AttributeCount struct {
	Name         string `json:"name"`
	Equal        int    `json:"equal"`
	Missing      int    `json:"missing"`
	Contradicted int    `json:"contradicted"`
	TooRecent    int    `json:"too_recent"`
	// Disputed means that the column was left, because it contradicts most values, or all that events have carried.
	Disputed bool `json:"disputed"`
	// Examples has the IDs of some deliveries that differ, beginning with the contradicted ones.
	Examples []string `json:"examples"`

	damages  []corrections.Damage // that its equal values show
	evidence columnEvidence

	ofClosings      int // values with the verdict valueOfClosing
	closingExamples []string
}

func (c *attributeComparer) report() *AttributeReport {
	r := &AttributeReport{Advice: []string{}}
	for _, name := range c.names {
		r.Columns = append(r.Columns, AttributeCount{Name: name, Examples: []string{}})
	}
	for d, findings := range c.all() {
		differs := false
		for i := range findings {
			r.column(&findings[i]).add(d.id, &findings[i])
			differs = differs || findings[i].verdict.differs()
		}
		if differs {
			r.Differences++
		}
	}
	for i := range r.Columns {
		_, _, r.Columns[i].Disputed = r.Columns[i].evidence.dispute()
	}
	return r
}

func (r *AttributeReport) column(f *finding) *AttributeCount {
	return &r.Columns[slices.IndexFunc(r.Columns, func(c AttributeCount) bool { return c.Name == f.exported.Name })]
}

func (c *AttributeCount) add(id string, f *finding) {
	c.evidence.add(f)
	switch f.verdict {
	case valueOfClosing:
		c.ofClosings++
		if len(c.closingExamples) < maxExamples {
			c.closingExamples = append(c.closingExamples, id)
		}
	case valueEqual:
		c.Equal++
		if f.damage != corrections.Undamaged && !slices.Contains(c.damages, f.damage) {
			c.damages = append(c.damages, f.damage)
		}
	case valueTooRecent:
		c.TooRecent++
	case valueMissing:
		c.Missing++
		c.Examples = append(c.Examples, id)
	case valueContradicted:
		c.Examples = slices.Insert(c.Examples, min(c.Contradicted, len(c.Examples)), id)
		c.Contradicted++
	}
	c.Examples = c.Examples[:min(len(c.Examples), maxExamples)]
}

// damageOf returns the damage of the column that may have changed an exported value too.
func (c *AttributeCount) damageOf(f *finding) corrections.Damage {
	for _, damage := range c.damages {
		if damage.MayAffect(f.exported.Text) {
			return damage
		}
	}
	return corrections.Undamaged
}

// rereadWrongPath is the remedy for a contradiction whose cause is the profile. A repair would last only until the next event.
const rereadWrongPath = "if the profile reads the wrong field, correct it, restart the replicas, and run deliverystat reread"

func (c *AttributeCount) describeDispute() string {
	values, origin, _ := c.evidence.dispute()
	return fmt.Sprintf("the export contradicts %d of %d values of %s%s, so the job leaves that attribute; "+
		"check that attr_%[3]s has what the events have, such as a name and not an ID; %[5]s; "+
		"otherwise, if the export is right, run --repair without --record",
		values.contradicting, values.total(), c.Name, origin, rereadWrongPath)
}

func (c *AttributeCount) describeClosings() string {
	return fmt.Sprintf("not counted above: the closing event has another %s than the export in %s, such as %s; "+
		"no lost event explains that, so no repair changes those values; %s",
		c.Name, humanize.Count(c.ofClosings, "delivery"), strings.Join(c.closingExamples, ", "), rereadWrongPath)
}

// describeReplaced does not claim that the values have changed, because a newer event can outrank a repair.
func (c *AttributeCount) describeReplaced(n int) string {
	return fmt.Sprintf("this run has published repairs for %d of %d values of %s; "+
		"check that attr_%[3]s has what the events have, such as a name and not an ID; "+
		"if not, a correct export undoes the change: run --repair without --record on that export",
		n, c.Equal+c.Contradicted, c.Name)
}

// verdict returns the figures to record. It returns nil for nil.
func (r *AttributeReport) verdict() *comparison.Attributes {
	if r == nil {
		return nil
	}
	a := &comparison.Attributes{Differences: int64(r.Differences), Repaired: int64(r.Repaired)}
	for _, column := range r.Columns {
		a.Compared = append(a.Compared, column.Name)
		if column.Disputed {
			a.Disputed = append(a.Disputed, column.Name)
		}
	}
	a.SetSample(r.keys)
	return a
}

// print prints nothing for nil.
func (r *AttributeReport) print(out *terminal.Printer) {
	if r == nil {
		return
	}
	rows := [][]string{{"ATTRIBUTE", "EQUAL", "MISSING", "CONTRADICTED", "TOO RECENT", "SUCH AS"}}
	for _, c := range r.Columns {
		rows = append(rows, []string{
			c.Name, strconv.Itoa(c.Equal), strconv.Itoa(c.Missing), strconv.Itoa(c.Contradicted), strconv.Itoa(c.TooRecent),
			cmp.Or(strings.Join(c.Examples, ", "), "-"),
		})
	}
	out.Table(rows)
	if slices.ContainsFunc(r.Columns, func(c AttributeCount) bool { return c.TooRecent > 0 }) {
		out.Line("TOO RECENT: values that may be newer than the export, which a later export decides.")
	}
	summary := "attributes differ in " + humanize.Count(r.Differences, "delivery")
	if r.Repaired > 0 {
		summary += fmt.Sprintf(", and were repaired in %d", r.Repaired)
	}
	out.Line("%s", summary)
	for _, line := range r.Advice {
		out.Line("  %s", line)
	}
}
