package reconcile

import (
	"fmt"
	"slices"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/internal/humanize"
	"deliverystat/internal/memory"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// attributePolicy decides which differences of attributes a run repairs. A person's run repairs all. The job
// fills a missing value at once, because that loses nothing, and replaces a value only if the previous run agrees.
type attributePolicy struct {
	report     *AttributeReport
	previous   *comparison.Record // may be nil
	comparedAt time.Time
	scheduled  bool
	left       string          // why the run repairs nothing; "" if it may repair
	waiting    map[string]bool // the IDs of the rows that the job leaves to a person
	// shortage has kept the run from finding out which stored values are newer than the export. It is usually nil.
	shortage *memory.ExceededError

	toRepair int // deliveries
	// vouched counts the values that a person's run replaces, by the attributes that the job would leave as disputed.
	vouched map[string]int
}

// damagedColumn is one kind of damage in the column of an attribute.
type damagedColumn struct {
	name   string
	damage corrections.Damage
}

// decide completes the report as if no repair had been published yet.
func (p *attributePolicy) decide(c *attributeComparer) {
	r := p.report
	if p.left == "" && !p.scheduled { // a person vouches for the export
		p.vouched = map[string]int{}
		for i := range r.Columns {
			if r.Columns[i].Disputed {
				p.vouched[r.Columns[i].Name], r.Columns[i].Disputed = 0, false
			}
		}
	}
	unconfirmed, unchecked, waiting, damaged := 0, 0, 0, map[damagedColumn]int{}
	for d, findings := range c.all() {
		if p.repairs(d, findings) != "" {
			p.toRepair++
		}
		for i := range findings {
			f := &findings[i]
			if !f.verdict.differs() {
				continue
			}
			if _, isVouched := p.vouched[f.exported.Name]; isVouched && f.verdict == valueContradicted && p.allows(d, f) {
				p.vouched[f.exported.Name]++
			}
			switch column := r.column(f); {
			case p.waiting[d.id]:
				waiting++
			case column.damageOf(f) != corrections.Undamaged:
				damaged[damagedColumn{column.Name, column.damageOf(f)}]++
			case p.isUnchecked(f):
				unchecked++
			case f.verdict == valueContradicted && !column.Disputed && !p.allows(d, f):
				r.keys = append(r.keys, f.key(d.id))
				unconfirmed++
			}
		}
	}
	for _, column := range r.Columns {
		if column.Disputed {
			r.Advice = append(r.Advice, column.describeDispute())
		}
		for _, damage := range column.damages {
			if n := damaged[damagedColumn{column.Name, damage}]; n > 0 {
				r.Advice = append(r.Advice, damage.Describe(column.Name, n))
			}
		}
	}
	if waiting > 0 && p.left == "" {
		r.Advice = append(r.Advice, fmt.Sprintf("left %s of rows that wait for a person: "+
			"the repair of their other differences repairs those values too", humanize.Count(waiting, "value")))
	}
	if unchecked > 0 {
		r.Advice = append(r.Advice, fmt.Sprintf("left %s, because %v to check whether the stored ones are newer than the export: "+
			"raise the limit, see %s", humanize.Count(unchecked, "value"), p.shortage, memory.Guide))
	}
	switch {
	case p.left != "" && r.Differences > 0:
		r.Advice = append(r.Advice, p.left)
	case unconfirmed > 0:
		r.Advice = append(r.Advice, fmt.Sprintf("left %s (%s): %s", humanize.Count(unconfirmed, "value"), leftUnconfirmed, leftUnconfirmed.advice()))
	}
	for _, column := range r.Columns {
		if column.ofClosings > 0 {
			r.Advice = append(r.Advice, column.describeClosings())
		}
	}
}

// allows reports whether the run repairs a finding. A disputed column fills no values either: they would be as doubtful,
// and would then pass for agreement in later runs.
func (p *attributePolicy) allows(d *delivery, f *finding) bool {
	switch {
	case !f.verdict.differs(), p.left != "", p.waiting[d.id], p.report.column(f).Disputed:
		return false
	case p.report.column(f).damageOf(f) != corrections.Undamaged, p.isUnchecked(f):
		return false
	case !p.scheduled, f.verdict == valueMissing:
		return true
	}
	since := time.Unix(0, max(f.stored.At, d.export.OccurredAt))
	return p.previous.ConfirmsAttribute(p.comparedAt, f.exported.Name, f.key(d.id), since)
}

// isUnchecked reports whether a stored value may be newer than the export without the run having noticed.
func (p *attributePolicy) isUnchecked(f *finding) bool {
	return p.shortage != nil && f.stored.Name != ""
}

// repairs returns the stamped values that the run writes for a delivery.
func (p *attributePolicy) repairs(d *delivery, findings []finding) attr.Values {
	values := make([]attr.Value, 0, attr.Max)
	for i := range findings {
		if p.allows(d, &findings[i]) {
			values = append(values, findings[i].exported)
		}
	}
	return attr.Of(values...)
}

// cautionAboutVouched adds to the report which disputed values the published repairs replace.
func (p *attributePolicy) cautionAboutVouched() {
	for _, column := range p.report.Columns {
		if n := p.vouched[column.Name]; n > 0 {
			p.report.Advice = append(p.report.Advice, column.describeReplaced(n))
		}
	}
}

// recount updates the report after the table has processed the repairs.
func (p *attributePolicy) recount(c *attributeComparer) {
	remaining, ignored := 0, 0
	for d, findings := range c.all() {
		if slices.ContainsFunc(findings, func(f finding) bool { return f.verdict.differs() }) {
			remaining++
		}
		if p.repairs(d, findings) != "" {
			ignored++
		}
	}
	r := p.report
	r.Differences, r.Repaired = remaining, min(p.toRepair, max(0, r.Differences-remaining))
	if ignored > 0 {
		r.Advice = append(r.Advice, fmt.Sprintf("the repair has not changed %s: run the command again", humanize.Count(ignored, "delivery")))
	}
}
