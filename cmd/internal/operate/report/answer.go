package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/deployment"
	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/operations/report"
)

// answer is all that the command prints.
type answer struct {
	*report.Result

	query  *report.Query
	labels model.DimensionLabels
	doubts deployment.Doubts
	// warnings are about the period. They are no part of doubts, because status cannot explain them.
	warnings []model.Warning
	// mayChange says that a delayed event can still reach a delivery of the period.
	mayChange bool
}

// addDoubts adds to the doubts about the deployment those about this result.
func (a *answer) addDoubts(rules counting.RuleChange, now time.Time) {
	d, q := &a.doubts, a.query
	a.mayChange = now.Before(q.Period.To.Add(max(q.Settings.Lateness, q.Settings.AbandonAfter) + q.Settings.RememberEndings))
	if a.FirstWritten.IsZero() || a.FirstWritten.After(q.Period.From) {
		a.warnings = append(a.warnings, model.Warning{Type: warnings.BeforeData, Detail: a.describeStart()})
	}
	if changed := rules.At.Truncate(time.Second); changed.After(q.Period.From) {
		d.Notes = append(d.Notes, fmt.Sprintf("the period begins before %s, when an upgrade or a change of successful or returns "+
			"changed the rules; a delivery that closed before then is counted with the earlier rules, "+
			"unless reread has found its events in Kafka", changed.UTC().Format(time.RFC3339)))
	}
	if q.Period.To.After(now) {
		d.Notes = append(d.Notes, "the period has not ended")
	}
	if a.Total.Deliveries == 0 && len(q.Where) > 0 {
		d.Notes = append(d.Notes, fmt.Sprintf("the case of a value matters, and --by=%s without --where lists the values", q.Where[0].Field))
	}
	if a.Unreadable > 0 {
		d.Notes = append(d.Notes, "left out, because they are not summaries: "+humanize.Count(a.Unreadable, "record"))
	}
}

// describeStart says where the data of the deployment begin. Its first summaries are those of its backlog and of any
// import, so the oldest closing does not prove that all later ones are there.
func (a *answer) describeStart() string {
	const remedy = "a delivery that closed before that summary counts only if its events were in Kafka or were imported"
	if a.OldestClosing.IsZero() {
		return "the deployment has written no summary yet"
	}
	return fmt.Sprintf("the period begins before the deployment's first summary of %s, and the oldest closing is at %s; %s",
		a.FirstWritten.UTC().Format(time.RFC3339), a.OldestClosing.Format(time.RFC3339), remedy)
}

// object is the output of --output=json.
type object struct {
	From           time.Time      `json:"from"`
	To             time.Time      `json:"to"`
	TimeZone       string         `json:"time_zone"`
	Total          report.Figures `json:"total"`
	Groups         []group        `json:"groups"`
	FailedAttempts []string       `json:"failed_attempts"`
	deployment.Doubts
}

func (a *answer) object() *object {
	period := a.query.Period
	o := &object{
		From: period.From.UTC(), To: period.To.UTC(), TimeZone: period.From.Location().String(),
		Total: a.Total, Groups: []group{}, FailedAttempts: a.query.Failed, Doubts: a.doubts,
	}
	o.Warnings = append(slices.Clip(o.Warnings), a.warnings...)
	for i := range a.Groups {
		o.Groups = append(o.Groups, group{a.query.By, &a.Groups[i]})
	}
	return o
}

// group is a member of groups.
type group struct {
	field report.Field
	group *report.Group
}

// MarshalJSON names the member with the value after the field, as the API does.
func (g group) MarshalJSON() ([]byte, error) {
	name, err := json.Marshal(map[report.Field]string{g.field: g.group.Value})
	if err != nil {
		return nil, err
	}
	figures, err := json.Marshal(g.group.Figures)
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "%s,%s", name[:len(name)-1], figures[1:]), nil
}
