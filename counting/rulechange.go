package counting

import (
	"strconv"
	"time"

	"deliverystat/model"
)

// RulesHeader says that a run of reread has applied the current rules to the records that Kafka retains.
const RulesHeader = "deliverystat.rules-applied"

// The names of the entries of model.CheckpointRow.Described that hold an [Upgrade].
const (
	rulesAddedAt  = "rules-added-at"
	rulesOutdated = "rules-outdated"
)

// Upgrade says when a table has last gained [AddedRules]. It is zero if the table has counted all events with its current rules.
type Upgrade struct {
	At           time.Time
	AwaitsReread bool
}

// UpgradeIn returns the latest upgrade that the checkpoint rows have recorded. It awaits reread if any row says so. Rows may be nil.
func UpgradeIn(rows ...*model.CheckpointRow) (u Upgrade) {
	for _, row := range rows {
		if row == nil {
			continue
		}
		seconds, err := strconv.ParseInt(ValueOf(row.Described, rulesAddedAt), 10, 64)
		if at := time.Unix(seconds, 0); err == nil && at.After(u.At) {
			u.At = at
		}
		u.AwaitsReread = u.AwaitsReread || ValueOf(row.Described, rulesOutdated) != ""
	}
	return u
}

// UpgradeOf returns the upgrade of a partition that continues from a checkpoint row with the settings s. row may be nil.
func (s *Settings) UpgradeOf(row *model.CheckpointRow, now time.Time) Upgrade {
	hasRead := row != nil && (row.Position > 0 || row.Rows > 0)
	if hasRead && lackedRules(row.Settings)&^s.Lacks != 0 {
		return Upgrade{At: now, AwaitsReread: true}
	}
	return UpgradeIn(row)
}

// Describe returns the entries for a checkpoint row.
func (u Upgrade) Describe() (entries []model.Setting) {
	if !u.At.IsZero() {
		entries = append(entries, model.Setting{Name: rulesAddedAt, Value: strconv.FormatInt(u.At.Unix(), 10)})
	}
	if u.AwaitsReread {
		entries = append(entries, model.Setting{Name: rulesOutdated, Value: "true"})
	}
	return entries
}
