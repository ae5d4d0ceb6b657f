package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

// TableSettings returns the settings with which the input is processed. Call it after Check.
func TableSettings(n *Naming, f *Format, m *Semantics, s *Sourcing) (*counting.Settings, error) {
	decoder, err := (&Serve{Format: *f, Sourcing: *s}).Decoder()
	if err != nil {
		return nil, err
	}
	settings := m.Settings(f.Lifecycle())
	settings.EventsTopic, settings.KeyPartitioner = n.Topics().Events, n.KeyPartitioner
	settings.SetDecoder(decoder)
	return settings, nil
}

// Change is what configured settings would change in a table.
type Change struct {
	*counting.SettingsChange

	// Unused says that the change needs no --accept-new-meaning, because the table has never counted a delivery.
	Unused bool
	// OtherRules says that the table has counted events with other rules; see [counting.RuleChange].
	OtherRules bool
	// FullStop says that no processor of an earlier release may run during the change.
	FullStop bool
}

// ChangeOf compares settings with the checkpoint rows of a table, and returns nil if they are equal. accept is the
// flag --accept-new-meaning.
func ChangeOf(settings *counting.Settings, rows []*model.CheckpointRow, accept bool) (*Change, error) {
	unused := !accept && !slices.ContainsFunc(rows, hasCounted)
	change, err := settings.ChangeOf(rows)
	if change == nil {
		return nil, err
	}
	return &Change{
		SettingsChange: change, Unused: unused && !change.Addition,
		OtherRules: slices.ContainsFunc(rows, settings.ChangesRulesOf), FullStop: slices.ContainsFunc(rows, counting.NeedsFullStop),
	}, nil
}

// hasCounted reports whether a partition has ever had a delivery. Its stream time and its eviction watermark outlast
// its rows.
func hasCounted(row *model.CheckpointRow) bool {
	return row != nil && (row.StreamTime != model.None || row.Watermark != model.None || row.Rows > 0)
}

// DescribeChange returns what serve and topics check say about a change of settings: the differences, their
// effect, how to apply them, and what must follow.
func DescribeChange(c *Change) []string {
	lines := []string{c.Error()}
	if len(c.Effects) > 0 && !c.Unused {
		lines = append(lines, "effect: "+strings.Join(c.Effects, "; "))
	}
	how := "restart every replica with these settings and --accept-new-meaning, one at a time"
	switch {
	case c.FullStop && (c.Addition || c.Unused):
		how = "stop all replicas, and start them with this release, because the table has the rules of a release before 0.12.0"
	case c.FullStop:
		how = "stop all replicas, and start them with this release and --accept-new-meaning, because the table has the rules of a release before 0.12.0"
	case c.Unused && c.Stop != "":
		how = "stop every processor and start one with these settings, because " + c.Stop
	case c.Unused:
		how = "restart every replica with these settings; a table that has never counted a delivery needs no flag"
	case c.Stop != "":
		how = "stop every processor and start one with --accept-new-meaning, because " + c.Stop
	case c.Addition:
		how = "restart every replica with these settings, one at a time; an addition needs no flag"
	case c.Earlier != 0:
		how += fmt.Sprintf("; this undoes a change, because they were the table's settings number %d", c.Earlier)
	}
	lines = append(lines, "to apply: "+how)
	switch {
	case c.Reread:
		lines = append(lines, "afterwards: run deliverystat reread, which ends the warning profile_changed")
	case c.OtherRules:
		lines = append(lines, "afterwards: run deliverystat reread, which applies the new rules to the earlier events")
	case len(c.Effects) > 0:
		lines = append(lines, "afterwards: nothing")
	}
	return lines
}

// DescribeSourceChanges returns a line for each source that s reads differently than the processors that have written the checkpoint rows.
func DescribeSourceChanges(s *Serve, rows []*model.CheckpointRow) (lines []string, err error) {
	sources, err := s.SourceDecoders()
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *model.CheckpointRow) bool { return row == nil })
	for _, topic := range slices.Sorted(maps.Keys(sources)) {
		if slices.ContainsFunc(rows, func(row *model.CheckpointRow) bool {
			return len(replacement.Readings{topic: sources[topic].Reading()}.Changed(replacement.RecordedIn(row))) > 0
		}) {
			lines = append(lines, fmt.Sprintf("the profile of source %s has changed: restart every replica with it, one at a time, and run deliverystat reread", topic))
		}
	}
	return lines, err
}
