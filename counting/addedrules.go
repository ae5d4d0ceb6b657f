package counting

import "deliverystat/model"

// AddedRules is a set of rules that a table can lack, because the release that wrote it did not have them. Each rule
// is a stored setting, which is omitted while the table lacks the rule. So a table keeps its hash until all processors
// know the rule, and a replay applies the rule only from the offset at which the rollout has added it.
type AddedRules uint16

// The added rules.
const (
	// CopiesKeepKeys is the rule that a forwarded copy has the key of its original, and not the delivery ID.
	CopiesKeepKeys AddedRules = 1 << iota

	// ContinuedAttempts is the rule that an unlisted status does not split a second attempt. OverruledEvents includes it.
	ContinuedAttempts

	// DatedDeletes is the rule that a delete without a profile has its commit time.
	DatedDeletes

	// ReplacedDocuments is the rule that a field which a MongoDB replacement lacks is null.
	ReplacedDocuments

	// ProtectedValues is the rule that an overruled event replaces no value of its delivery.
	ProtectedValues

	// KeptSequences is the rule that every row has a history if the sequences order the events.
	KeptSequences

	// Arrivals is the rule that a promise is judged at the arrival, and not at the closing. A table with this rule also
	// stores its [model.ArrivalMarks].
	Arrivals

	// AttemptValues is the rule that the ending of a failed attempt keeps all values of its delivery. Every ending
	// does so in any table, so only the stored setting remains.
	AttemptValues

	// FutureClosings is the rule that a closing which is dated up to [ClosingTolerance] beyond MaxFuture counts at that limit.
	FutureClosings

	// OverruledEvents is the rule that an unlisted status after an outcome is overruled, and so is an event after a final status.
	OverruledEvents

	// InheritingReturns is the rule that a return which starts a new delivery has the values of the previous one.
	InheritingReturns

	// KeptHandClosings is the rule that a row which was closed by hand is kept from the time of the request.
	KeptHandClosings

	// AllAddedRules is the set of all rules above. A table of release 0.11.0 lacks them all, and one of release 0.12.0
	// lacks those after AttemptValues. Append a new rule here and in [addedRules], whose order is part of the stored hash.
	AllAddedRules AddedRules = 1<<iota - 1
)

// addedRules has the stored setting of each rule, in the order of the stored hash, and the effect of adding the rule.
//
//nolint:gochecknoglobals // a fixed table
var addedRules = []struct {
	rule    AddedRules
	setting model.Setting
	effect  string
}{
	{
		CopiesKeepKeys,
		model.Setting{Name: "forwarded-keys", Value: "original"},
		"from now on, a forwarded copy keeps the key of its original",
	},
	{
		ContinuedAttempts,
		model.Setting{Name: "unlisted-after-failure", Value: "continues"},
		"from now on, an unlisted status does not split a second attempt",
	},
	{
		DatedDeletes,
		model.Setting{Name: "deletes-dated-by", Value: "commit"},
		"from now on, a delete is ordered by its commit time",
	},
	{
		ReplacedDocuments,
		model.Setting{Name: "missing-in-replacement", Value: "null"},
		"from now on, a field that a MongoDB replacement lacks is null",
	},
	{
		ProtectedValues,
		model.Setting{Name: "overruled-values", Value: "supplement"},
		"from now on, an event that a protected outcome overrules replaces no dimension or attribute",
	},
	{
		KeptSequences,
		model.Setting{Name: "kept-sequences", Value: "all"},
		"from now on, a row keeps all its sequences if they order the events",
	},
	{
		Arrivals,
		model.Setting{Name: "promises-judged-at", Value: "arrival"},
		"a promise is judged at the arrival, and a delivery that has arrived or is in a return is not overdue",
	},
	{
		AttemptValues,
		model.Setting{Name: "values-after-failure", Value: "kept"},
		"from now on, an evicted failed attempt keeps its order ID and its attributes",
	},
	{
		FutureClosings,
		model.Setting{Name: "future-closings", Value: "at-limit"},
		"from now on, a closing that is dated up to an hour beyond max-future counts at that limit",
	},
	{
		OverruledEvents,
		model.Setting{Name: "overruled-after-outcome", Value: "unlisted"},
		"from now on, an unlisted status alone reopens no delivery, and an event after a final status replaces no value",
	},
	{
		InheritingReturns,
		model.Setting{Name: "values-of-returns", Value: "inherited"},
		"from now on, a return that starts a new delivery inherits the dimensions and the order ID",
	},
	{
		KeptHandClosings,
		model.Setting{Name: "hand-closings-kept-from", Value: "request"},
		"a delivery that was closed by hand is kept from the time of the request",
	},
}

// Has reports whether a table with the settings s has an added rule.
func (s *Settings) Has(rule AddedRules) bool { return s.Lacks&rule == 0 }

// AddedRuleNames returns the names of the stored settings of all added rules.
func AddedRuleNames() []string {
	var names []string
	for _, added := range addedRules {
		names = append(names, added.setting.Name)
	}
	return names
}

// addedRuleValues returns the stored settings of the added rules that s has.
func (s *Settings) addedRuleValues() []model.Setting {
	var values []model.Setting
	for _, added := range addedRules {
		if s.Has(added.rule) {
			values = append(values, added.setting)
		}
	}
	return values
}

// LacksRule reports whether stored settings lack an added rule.
func LacksRule(stored []model.Setting, rule AddedRules) bool { return lackedRules(stored)&rule != 0 }

// NeedsFullStop reports whether a partition, whose checkpoint row may be nil, has the rules of release 0.11.0 or older.
// Its processors may be of such a release, and those would count the records of this one differently.
func NeedsFullStop(row *model.CheckpointRow) bool {
	return row != nil && LacksRule(row.Settings, CopiesKeepKeys)
}

// lackedRules returns the added rules that stored settings do not name.
func lackedRules(stored []model.Setting) AddedRules {
	var lacked AddedRules
	for _, added := range addedRules {
		if ValueOf(stored, added.setting.Name) == "" {
			lacked |= added.rule
		}
	}
	return lacked
}

// addRule adds the effect of the added rule with this setting. It returns false for any other setting. No operator has
// asked for such a rule, so it needs no --accept-new-meaning, and raises no warning. [Upgrade] asks for reread instead.
func (c *SettingsChange) addRule(setting string) bool {
	for _, added := range addedRules {
		if added.setting.Name == setting {
			c.add(added.effect, 0)
			return true
		}
	}
	return false
}
