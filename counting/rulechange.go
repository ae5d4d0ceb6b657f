package counting

import (
	"strconv"
	"time"

	"deliverystat/model"
)

// RulesHeader says that a run of reread has applied the rules to the records that Kafka retains. Its value is
// [RuleChange.ID], so that a run which began before a further change does not answer for that change.
const RulesHeader = "deliverystat.rules-applied"

// The names of the entries of model.CheckpointRow.Described that hold a [RuleChange].
const (
	rulesChangedAt = "rules-changed-at"
	rulesOutdated  = "rules-outdated"
)

// RuleChange says when a table has last gained [AddedRules], or got other successful statuses or returns. It raises no
// warning by itself, because that would pause the notifications. It is zero if the table has counted all events with its
// current rules.
type RuleChange struct {
	At           time.Time
	AwaitsReread bool
}

// RuleChangeIn returns the latest change that the checkpoint rows have recorded. It awaits reread if any row says so.
// Rows may be nil.
func RuleChangeIn(rows ...*model.CheckpointRow) (c RuleChange) {
	for _, row := range rows {
		if row == nil {
			continue
		}
		nanoseconds, err := strconv.ParseInt(ValueOf(row.Described, rulesChangedAt), 10, 64)
		if at := time.Unix(0, nanoseconds); err == nil && at.After(c.At) {
			c.At = at
		}
		c.AwaitsReread = c.AwaitsReread || ValueOf(row.Described, rulesOutdated) != ""
	}
	return c
}

// ChangesRulesOf reports whether a partition has counted events with other rules than those of s. row may be nil.
func (s *Settings) ChangesRulesOf(row *model.CheckpointRow) bool {
	return row.HasRead() && (lackedRules(row.Settings)&^s.Lacks != 0 || s.arrivalMarks() != storedArrivalMarks(row.Settings))
}

// RuleChangeOf returns the latest change of a partition that continues from a checkpoint row with the settings s. row may be nil.
func (s *Settings) RuleChangeOf(row *model.CheckpointRow, now time.Time) RuleChange {
	if s.ChangesRulesOf(row) {
		return RuleChange{At: now, AwaitsReread: true}
	}
	return RuleChangeIn(row)
}

// ID identifies the change among those of its partition.
func (c RuleChange) ID() string { return strconv.FormatInt(c.At.UnixNano(), 10) }

// Describe returns the entries for a checkpoint row.
func (c RuleChange) Describe() (entries []model.Setting) {
	if !c.At.IsZero() {
		entries = append(entries, model.Setting{Name: rulesChangedAt, Value: c.ID()})
	}
	if c.AwaitsReread {
		entries = append(entries, model.Setting{Name: rulesOutdated, Value: "true"})
	}
	return entries
}
