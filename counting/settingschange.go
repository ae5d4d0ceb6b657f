package counting

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"deliverystat/model"
)

// SettingsChange is what configured settings would change in a table.
type SettingsChange struct {
	*SettingsError // the differences

	Addition bool     // it needs no --accept-new-meaning
	Earlier  int64    // the number under which the table has had the configured settings before, or 0
	Stop     string   // why all processors must be stopped for it; "" if a rolling restart works
	Effects  []string // on existing deliveries
	Reread   bool     // responses warn of it until deliverystat reread has run
}

// ChangeOf compares s with the newest settings in the checkpoint rows of a table, which are nil where a partition
// has none. It returns nil if they are equal. It leaves out the rows that need the migration. For counting rules
// that it does not know, it returns an error that wraps a *SettingsError.
func (s *Settings) ChangeOf(rows []*model.CheckpointRow) (*SettingsChange, error) {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *model.CheckpointRow) bool { return row == nil || NeedsMigration(row.Settings) })
	for _, row := range rows {
		if IsOfLaterRules(row.Settings) {
			return nil, fmt.Errorf("the table has the counting rules of a later release, which no flag opens: "+
				"run the release that wrote it, or a later one (%w)", s.CheckSettings(row.Settings))
		}
	}
	row, entries, err := NewestRow(rows)
	if row == nil {
		return nil, err
	}
	differ, _ := errors.AsType[*SettingsError](s.CheckSettings(row.Settings))
	if differ == nil {
		return nil, nil
	}
	former := recorded(row)
	if former == nil {
		return &SettingsChange{SettingsError: differ, Stop: "a newer release has written the table", Reread: true}, nil
	}
	change := s.ChangeFrom(former)
	change.Earlier = NumberOf(entries, s)
	change.Addition = change.Addition && change.Earlier == 0 // a replica that has missed a rollout must not undo it
	return change, nil
}

// SameInput reports whether two settings have the same input, partitioned alike. Processors that differ in
// that cannot be members of one group.
func (s *Settings) SameInput(other *Settings) bool {
	return s.EventsTopic == other.EventsTopic && s.KeyPartitioner == other.KeyPartitioner
}

// ChangeFrom describes the change from former to s.
func (s *Settings) ChangeFrom(former *Settings) *SettingsChange {
	c := &SettingsChange{SettingsError: &SettingsError{Differences: s.differences(former.Values()), changes: map[string]string{}}, Addition: true}
	for i, d := range c.Differences {
		if c.addRule(d.Name) {
			continue
		}
		switch d.Name {
		case "lifecycle":
			c.changes[d.Name] = s.Lifecycle.ChangesFrom(former.Lifecycle)
			c.addStatuses(former.Lifecycle, s.Lifecycle)
			c.addNames(former.Lifecycle, s.Lifecycle)
		case "mapping":
			c.addMapping(former.mappingLines(), s.mappingLines())
		case failedAttemptsSetting, protectSetting:
			c.addOutcomes(former.Lifecycle, s.Lifecycle)
		case successfulSetting, returnsSetting:
			c.addArrivalMarks(d, former)
		case deletedRowsSetting:
			c.addDeletes(former, s)
		case "dimensions":
			c.addDimensions(former, s)
		case "abandon-after":
			c.addPeriod(s.AbandonAfter == 0 || former.AbandonAfter != 0 && s.AbandonAfter > former.AbandonAfter,
				"abandoned deliveries stay so until their next event", "live deliveries without an event for "+s.AbandonAfter.String()+" are abandoned")
		case "allowed-lateness":
			c.addPeriod(s.Lateness > former.Lateness,
				"the window of closed deliveries grows from its current start", s.shorterWindow())
		case keepClosedSetting:
			c.Differences[i] = SettingDifference{d.Name, former.KeepsClosed().String(), s.KeepsClosed().String()} // a default is not stored
			c.addPeriod(s.KeepsClosed() >= former.KeepsClosed(), "deliveries that were evicted stay so", s.earlierEviction())
		case "remember-endings":
			c.addPeriod(s.RememberEndings > former.RememberEndings,
				"endings that have expired stay so", "endings older than "+s.RememberEndings.String()+" expire")
		case "order-by", "terminal-skew":
			c.addOrder()
		case "max-future":
			c.add(onlyNewRecords, needsFlag)
			c.Reread = c.Reread || s.MaxFuture > former.MaxFuture // what was counted under a longer one stays
		case "events-format":
			c.add(onlyNewRecords, needsFlag|needsReread)
		default: // see SameInput
			c.add("existing deliveries are kept, and stay in their partitions", needsFlag)
			c.Reread = c.Reread || d.Name == "key-partitioner" // their next events would count them again in another
			c.Stop = "replicas with different values of " + d.Name + " cannot share the input"
		}
	}
	return c
}

// shorterWindow returns the effect of shortening the allowed lateness to that of s.
func (s *Settings) shorterWindow() string {
	if s.KeepsClosed() > s.Lateness {
		return "deliveries that closed over " + s.Lateness.String() + " ago leave the window of closed deliveries"
	}
	return s.earlierEviction()
}

func (s *Settings) earlierEviction() string {
	return "deliveries that closed over " + s.KeepsClosed().String() + " ago are evicted"
}

const onlyNewRecords = "only new records are read differently"

// What an effect needs.
const (
	needsFlag   = 1 << iota // --accept-new-meaning
	needsReread             // the restart alone may leave counts that the new settings would not have given
)

func (c *SettingsChange) add(effect string, needs int) {
	if !slices.Contains(c.Effects, effect) {
		c.Effects = append(c.Effects, effect)
	}
	c.Addition, c.Reread = c.Addition && needs&needsFlag == 0, c.Reread || needs&needsReread != 0
}

func (c *SettingsChange) addPeriod(longer bool, ifLonger, ifShorter string) {
	if longer {
		c.add(ifLonger, 0)
	} else {
		c.add(ifShorter, needsFlag)
	}
}

func (c *SettingsChange) addOrder() {
	c.add("each delivery keeps its latest event, with which new events are compared in the new order", needsFlag|needsReread)
}

// addStatuses adds the effects on the statuses that both lifecycles have.
func (c *SettingsChange) addStatuses(was, is *model.Lifecycle) {
	if is.HasFinal() && is.Name(is.First()) != was.Name(was.First()) {
		c.add("after a final status, only "+is.Name(is.First())+" starts a new delivery", needsReread)
	}
	previous := model.Unknown
	for old := was.First(); old < was.Abandoned(); old++ {
		name := was.Name(old)
		status, kept := is.Lookup(name)
		switch {
		case !kept:
			if renamed, ok := is.Parse(name); ok && !is.Terminal(renamed) {
				c.add("the thresholds of "+name+" no longer apply, so set those of "+is.Name(renamed), needsFlag)
			}
			continue
		case is.Terminal(status) && !was.Terminal(old):
			c.add("live deliveries in "+name+" close", needsFlag|needsReread)
		case was.Terminal(old) && !is.Terminal(status):
			c.add("closed deliveries in "+name+" reopen, unless they were evicted", needsFlag|needsReread)
		}
		builtinChanged := was.Final(old) && is.WasFinal(status) // see addOutcomes
		if status < previous || was.Final(old) != is.Final(status) && !builtinChanged {
			c.addOrder()
		}
		previous = status
	}
}

// addOutcomes adds the effects of other failed attempts and protections. What a new release adds by default needs
// neither the flag nor reread, because no operator has asked for it.
func (c *SettingsChange) addOutcomes(was, is *model.Lifecycle) {
	for old := was.First(); old < was.Abandoned(); old++ {
		name := was.Name(old)
		status, kept := is.Lookup(name)
		if !kept {
			continue
		}
		switch failed := is.FailedAttempt(status); {
		case failed && !was.FailedAttempt(old):
			c.add("from now on, a further attempt after "+name+" continues the delivery", 0)
		case !failed && was.FailedAttempt(old):
			c.add("from now on, a much later event after "+name+" starts a new delivery", needsFlag|needsReread)
		}
		effect := "from its next event, a delivery is protected for " + is.Protection(status).String() + " after " + name
		switch before, after := was.Protection(old), is.Protection(status); {
		case after < before:
			c.add(effect, needsFlag|needsReread)
		case was.Final(old) && is.WasFinal(status):
			c.add(effect, 0)
		case after > before:
			c.add(effect, needsReread)
		}
	}
}

// addDeletes adds the effect of another reading of deleted rows. A change of the mapping has its own effects.
func (c *SettingsChange) addDeletes(was, is *Settings) {
	switch {
	case was.Mapping != is.Mapping:
	case is.RemovesDeleted:
		c.add("from now on, a row that Debezium reports as deleted removes its live delivery", 0)
	default: // only deleted: ignore does this, which the warning delete_ignored advises with a plain restart
		c.add(onlyNewRecords, needsReread)
	}
}

// addNames adds the effects on the deliveries whose latest event was sent with a name of either lifecycle.
func (c *SettingsChange) addNames(was, is *model.Lifecycle) {
	for _, l := range []*model.Lifecycle{is, was} {
		for s := l.First(); s < l.Abandoned(); s++ {
			for _, name := range append([]string{l.Name(s)}, l.Info(s).Aliases...) {
				from, to := was.Resolve(name), is.Resolve(name)
				_, exact := was.Parse(name)
				_, existed := was.Lookup(is.Name(to))
				switch {
				case was.Name(from) == is.Name(to):
				case from == model.Unknown:
					c.add("UNKNOWN deliveries whose status is now listed get that status", 0)
					// UNKNOWN is live too. Any other name may repeat a status or end a delivery, also in an event that
					// is not the latest.
					c.Reread = c.Reread || existed || is.Terminal(to)
				case !exact: // rows have only the name that it was a spelling of
					c.add(fmt.Sprintf("new events sent as %q count as %s, and no longer as %s", name, is.Name(to), was.Name(from)), needsFlag|needsReread)
				case was.Terminal(from) && !is.Terminal(to):
					c.add(fmt.Sprintf("closed deliveries sent as %q reopen as %s, unless they were evicted", name, is.Name(to)), needsFlag|needsReread)
				default:
					c.add(fmt.Sprintf("deliveries sent as %q change from %s to %s", name, was.Name(from), is.Name(to)), needsFlag|needsReread)
				}
			}
		}
	}
}

func (s *Settings) mappingLines() []string {
	if s.Decoder == nil {
		return nil
	}
	return s.Decoder.Describe()
}

// addMapping compares the lines of two mappings. Only the path of a further dimension or of a schedule is an addition.
func (c *SettingsChange) addMapping(was, is []string) {
	var changes []string
	for _, line := range slices.Concat(was, is) {
		added := !slices.Contains(was, line)
		if !added && slices.Contains(is, line) {
			continue
		}
		changes = append(changes, fmt.Sprintf("%q %s", line, map[bool]string{true: "added", false: "removed"}[added]))
		subject, _, _ := strings.Cut(line, " ")
		switch _, isDimension := model.ParseDimension(subject); {
		case isDimension && added:
			c.add("existing deliveries lack a newly mapped attribute until their next event", needsReread)
		case (subject == "promised_by" || subject == "starts_at") && added:
			c.add("existing deliveries lack "+subject+" until their next event that has it", needsReread)
		default:
			c.add(onlyNewRecords, needsFlag|needsReread)
		}
	}
	c.changes["mapping"] = strings.Join(changes, ", ")
	if len(changes) == 0 {
		c.changes["mapping"] = "the order of its filters changed"
		c.add(onlyNewRecords, needsFlag|needsReread)
	}
}

func (c *SettingsChange) addDimensions(was, is *Settings) {
	for _, d := range is.Dimensions {
		if !slices.Contains(was.Dimensions, d) {
			c.add("existing deliveries are counted by "+d.String(), 0)
		}
	}
	for _, d := range was.Dimensions {
		if !slices.Contains(is.Dimensions, d) {
			c.add("counts, filters and thresholds by "+d.String()+" end", needsFlag)
		}
	}
}
