package counting

import (
	"cmp"
	"strings"

	"deliverystat/model"
)

// arrivalMarks returns the marks that a table with the settings s stores.
func (s *Settings) arrivalMarks() model.ArrivalMarks {
	if !s.Has(Arrivals) {
		return model.ArrivalMarks{}
	}
	return s.Lifecycle.ArrivalMarks()
}

// withStoredArrivalMarks returns l with the marks of a table. A table that lacks the rule has stored none, so the
// successful outcomes of l apply.
func withStoredArrivalMarks(l *model.Lifecycle, stored []model.Setting) *model.Lifecycle {
	if lackedRules(stored)&Arrivals != 0 {
		return l
	}
	return l.WithArrivalMarks(storedArrivalMarks(stored))
}

func storedArrivalMarks(stored []model.Setting) model.ArrivalMarks {
	return model.ArrivalMarks{Successful: ValueOf(stored, successfulSetting), Returns: ValueOf(stored, returnsSetting)}
}

// WithArrivalRulesOf returns s with the rule [Arrivals], the successful statuses and the returns of a table's stored
// settings. It returns s itself if they are the same. Replicas that read with the result agree on what is overdue, also
// while their profiles differ.
func (s *Settings) WithArrivalRulesOf(stored []model.Setting) *Settings {
	other := *s
	other.Lifecycle = withStoredArrivalMarks(s.Lifecycle, stored)
	other.Lacks = s.Lacks&^Arrivals | lackedRules(stored)&Arrivals
	if other.SameArrivalRules(s) {
		return s
	}
	return &other
}

// SameArrivalRules reports whether two settings with the same statuses find the same arrivals.
func (s *Settings) SameArrivalRules(other *Settings) bool {
	return s == other || s.Has(Arrivals) == other.Has(Arrivals) && s.arrivalMarks() == other.arrivalMarks()
}

// addArrivalMarks adds the effect of other successful statuses or returns. Readers derive the arrivals from the rows,
// but a summary stores its arrival; see [RuleChange]. The returns also decide which values a row has inherited, so they
// can leave wrong counts. A table without the rule [Arrivals] only gains the marks through an upgrade.
func (c *SettingsChange) addArrivalMarks(d SettingDifference, former *Settings) {
	subject := map[string]string{successfulSetting: "the successful statuses", returnsSetting: "the returns"}[d.Name]
	names := cmp.Or(strings.ReplaceAll(d.Configured, ",", ", "), "none")
	c.add(subject+" are "+names+", also for existing deliveries, whose summaries only deliverystat reread replaces", 0)
	c.Reread = c.Reread || d.Name == returnsSetting && former.Has(Arrivals)
}
