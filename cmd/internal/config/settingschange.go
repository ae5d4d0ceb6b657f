package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/internal/replacement"
	"deliverystat/processors"
)

// TableSettings returns the settings with which the input is processed. Call it after Check.
func TableSettings(n *Naming, f *Format, m *Semantics, s *Sourcing) (*processors.Settings, error) {
	decoder, err := (&Serve{Format: *f, Sourcing: *s}).Decoder()
	if err != nil {
		return nil, err
	}
	settings := m.Settings(f.Lifecycle())
	settings.EventsTopic, settings.KeyPartitioner = n.Topics().Events, n.KeyPartitioner
	settings.SetDecoder(decoder)
	return settings, nil
}

// DescribeChange returns what serve and topics check say about a change of settings: the differences, their
// effect, how to apply them, and what must follow.
func DescribeChange(c *processors.SettingsChange) []string {
	lines := []string{c.Error()}
	if len(c.Effects) > 0 {
		lines = append(lines, "effect: "+strings.Join(c.Effects, "; "))
	}
	how := "restart every replica with these settings and --accept-new-meaning, one at a time"
	switch {
	case c.Stop != "":
		how = "stop every processor and start one with --accept-new-meaning, because " + c.Stop
	case c.Addition:
		how = "restart every replica with these settings, one at a time; an addition needs no flag"
	case c.Earlier != 0:
		how += fmt.Sprintf("; this undoes a change, because they were the table's settings number %d", c.Earlier)
	}
	lines = append(lines, "to apply: "+how)
	switch {
	case len(c.FollowUp) > 0:
		lines = append(lines, "afterwards: "+strings.Join(c.FollowUp, "; "))
	case len(c.Effects) > 0:
		lines = append(lines, "afterwards: nothing")
	}
	return lines
}

// DescribeSourceChanges returns a line for each source that s reads differently than the processors that have written the checkpoint rows.
func DescribeSourceChanges(s *Serve, rows []*codecs.Progress) (lines []string, err error) {
	sources, err := s.SourceDecoders()
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *codecs.Progress) bool { return row == nil })
	for _, topic := range slices.Sorted(maps.Keys(sources)) {
		if slices.ContainsFunc(rows, func(row *codecs.Progress) bool {
			version, _ := counting.RulesOf(row.Settings)
			reading := sources[topic].Under((&processors.Settings{Rules: version}).SourceRules()).Reading()
			return len(replacement.Readings{topic: reading}.Changed(replacement.RecordedIn(row))) > 0
		}) {
			lines = append(lines, fmt.Sprintf("the profile of source %s has changed: restart every replica with it, one at a time, and run deliverystat reread", topic))
		}
	}
	return lines, err
}
