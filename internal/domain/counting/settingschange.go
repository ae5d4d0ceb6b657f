package counting

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"deliverystat/codecs"
)

// SettingsChange is what configured settings would change in a table.
type SettingsChange struct {
	*SettingsError // the differences

	Addition bool     // it needs no --accept-new-meaning
	Earlier  int64    // the number under which the table has had the configured settings before, or 0
	Stop     string   // why all processors must be stopped for it; "" if a rolling restart works
	Effects  []string // on existing deliveries
	FollowUp []string // what must be done afterwards
}

// The follow-ups. adaptFollowUp puts a command before those that begin with repair.
const (
	repair          = "to "
	rereadRejected  = repair + "count the events that were rejected or ignored"
	rereadOrder     = repair + "order the earlier events anew"
	rereadEnded     = repair + "restore the deliveries that were evicted too early"
	rereadAttribute = repair + "give existing deliveries the newly mapped attribute"
	rereadSchedule  = repair + "give existing deliveries their promised times and start times"
	rereadIfMapped  = repair + "fill in the new dimension, unless the profiles of the sources have always mapped it"
	reconcileNames  = "run " + reconcileCommand + ", to correct deliveries that were sent with another spelling of that name"
	rebuildIfWrong  = "if events were counted with a wrong delivery ID or time, rebuild the tables (docs/how-to/rebuild.md)"

	reconcileCommand = "deliverystat reconcile --apply with an export of your database"
)

// ChangeOf compares s with the newest settings in the checkpoint rows of a table, which are nil where a partition
// has none. It returns nil if they are equal. With accept, or if the change needs that flag, it includes the semantics version of s.
// For a semantics version that it does not know, it returns an error that wraps a *SettingsError.
func (s *Settings) ChangeOf(rows []*codecs.Progress, accept, hasSources bool) (*SettingsChange, error) {
	row, entries, err := NewestRow(rows)
	if row == nil {
		return nil, err
	}
	for _, other := range rows {
		if other == nil {
			continue
		}
		if version, known := RulesOf(other.Settings); !known {
			return nil, fmt.Errorf("the table has semantics version %d, which this release does not know and no flag opens: "+
				"run the release that wrote it, or a later one (%w)", version, s.CheckSettings(other.Settings))
		}
		if other.SettingsLog == "" && s.CheckSettings(other.Settings) != nil { // an older release has written other settings since
			row, entries = other, nil
		}
	}
	_, err = s.ForRow(row)
	differ, _ := errors.AsType[*SettingsError](err)
	if len(entries) == 0 {
		return stopped(differ, "an older release has written the table; to avoid that, upgrade first with the settings of the table"), nil
	}
	former, _, err := SettingsOf(&entries[len(entries)-1])
	if err != nil {
		return stopped(differ, "a newer release has written the table"), nil
	}
	var earlier int64
	if differ != nil {
		earlier = NumberOf(entries, s)
	}
	change := s.Under(former.Version()).ChangeFrom(former)
	if accept || !change.Addition || earlier != 0 { // a replica that has missed a rollout must not undo it
		change = s.Under(max(former.Version(), s.Version())).ChangeFrom(former)
		change.Addition, change.Earlier = change.Addition && earlier == 0, earlier
	}
	if len(change.Differences) == 0 {
		return nil, nil
	}
	change.adaptFollowUp(former, hasSources)
	return change, nil
}

// adaptFollowUp names the command with which a deployment reads its events again.
func (c *SettingsChange) adaptFollowUp(table *Settings, hasSources bool) {
	command := "deliverystat reread"
	if !hasSources {
		command += " " + table.EventsTopic
		c.FollowUp = slices.DeleteFunc(c.FollowUp, func(f string) bool { return f == rereadIfMapped })
	}
	if !table.HasEndings() { // reread would leave out all but the last day
		command = reconcileCommand
	}
	for i, f := range c.FollowUp {
		if strings.HasPrefix(f, repair) {
			c.FollowUp[i] = "run " + command + ", " + f
		}
	}
}

// stopped returns a change of which only the differences are known, or nil if there are none.
func stopped(differ *SettingsError, why string) *SettingsChange {
	if differ == nil {
		return nil
	}
	return &SettingsChange{SettingsError: differ, Stop: why}
}

// SameInput reports whether two settings have the same input, partitioned alike. Processors that differ in
// that cannot be members of one group.
func (s *Settings) SameInput(other *Settings) bool {
	return s.EventsTopic == other.EventsTopic && s.KeyPartitioner == other.KeyPartitioner
}

// ChangeFrom describes the change from former to s.
func (s *Settings) ChangeFrom(former *Settings) *SettingsChange {
	c := &SettingsChange{SettingsError: &SettingsError{Differences: s.differences(former.Values()), changes: map[string]string{}}, Addition: true}
	for _, d := range c.Differences {
		switch d.Name {
		case "lifecycle":
			c.changes[d.Name] = s.Lifecycle.ChangesFrom(former.Lifecycle)
			c.addStatuses(former.Lifecycle, s.Lifecycle)
			c.addNames(former.Lifecycle, s.Lifecycle, s.Version())
		case "mapping":
			c.addMapping(former.mappingLines(), s.mappingLines())
		case "dimensions":
			c.addDimensions(former, s)
		case "abandon-after":
			c.addPeriod(s.AbandonAfter == 0 || former.AbandonAfter != 0 && s.AbandonAfter > former.AbandonAfter,
				"abandoned deliveries stay so until their next event", "live deliveries without an event for "+s.AbandonAfter.String()+" are abandoned")
		case "allowed-lateness":
			c.addPeriod(s.Lateness > former.Lateness,
				"the window of closed deliveries grows from its current start", "deliveries that closed over "+s.Lateness.String()+" ago are evicted")
		case "remember-endings":
			if former.HasEndings() {
				c.addPeriod(s.RememberEndings > former.RememberEndings,
					"endings that have expired stay so", "endings older than "+s.RememberEndings.String()+" expire")
			}
		case "order-by", "terminal-skew":
			c.addOrder()
		case "max-future", "events-format":
			c.addMeaning(onlyNewRecords, rereadRejected)
		case versionSetting:
			c.addMeaning("the flag also upgrades the semantics version, which existing deliveries then follow; that cannot be undone, and older releases may not open the table", "")
		default: // see sameInput
			c.addMeaning("existing deliveries are kept, and stay in their partitions", "")
			c.Stop = "replicas with different values of " + d.Name + " cannot share the input"
		}
	}
	return c
}

const (
	onlyNewRecords = "only new records are read differently"
	onlyExactNames = "deliveries sent with another spelling of a removed or moved alias keep their status"
)

// add adds an effect and its follow-up, which may be "".
func (c *SettingsChange) add(effect, followUp string) {
	if !slices.Contains(c.Effects, effect) {
		c.Effects = append(c.Effects, effect)
	}
	if followUp != "" && !slices.Contains(c.FollowUp, followUp) {
		c.FollowUp = append(c.FollowUp, followUp)
	}
}

// addMeaning is add for a change that is not an addition.
func (c *SettingsChange) addMeaning(effect, followUp string) {
	c.add(effect, followUp)
	c.Addition = false
}

func (c *SettingsChange) addPeriod(longer bool, ifLonger, ifShorter string) {
	if longer {
		c.add(ifLonger, "")
	} else {
		c.addMeaning(ifShorter, "")
	}
}

func (c *SettingsChange) addOrder() {
	c.addMeaning("each delivery keeps its latest event, with which new events are compared in the new order", rereadOrder)
}

// addStatuses adds the effects on the statuses that both lifecycles have.
func (c *SettingsChange) addStatuses(was, is *codecs.Lifecycle) {
	previous := codecs.Unknown
	for old := was.First(); old < was.Abandoned(); old++ {
		name := was.Name(old)
		status, kept := is.Lookup(name)
		switch {
		case !kept:
			if renamed, ok := is.Parse(name); ok && !is.Terminal(renamed) {
				c.addMeaning("the thresholds of "+name+" no longer apply", "set the thresholds of "+is.Name(renamed))
			}
			continue
		case is.Terminal(status) && !was.Terminal(old):
			c.addMeaning("live deliveries in "+name+" close", "")
		case was.Terminal(old) && !is.Terminal(status):
			c.addMeaning("closed deliveries in "+name+" reopen, unless they were evicted", rereadEnded)
		}
		if status < previous || was.Final(old) != is.Final(status) {
			c.addOrder()
		}
		previous = status
	}
}

// addNames adds the effects on the deliveries whose latest event was sent with a name of either lifecycle.
func (c *SettingsChange) addNames(was, is *codecs.Lifecycle, version codecs.Rules) {
	for _, l := range []*codecs.Lifecycle{is, was} {
		for s := l.First(); s < l.Abandoned(); s++ {
			for _, name := range append([]string{l.Name(s)}, l.Info(s).Aliases...) {
				from, to := was.Resolve(name, version), is.Resolve(name, version)
				_, exact := was.Parse(name)
				switch {
				case was.Name(from) == is.Name(to):
				case from == codecs.Unknown:
					c.add("UNKNOWN deliveries whose status is now listed get that status", "")
				case !exact: // rows have only the name that it was a spelling of
					c.addMeaning(fmt.Sprintf("new events sent as %q count as %s, and no longer as %s", name, is.Name(to), was.Name(from)), reconcileNames)
				case was.Terminal(from) && !is.Terminal(to):
					c.addMeaning(fmt.Sprintf("closed deliveries sent as %q reopen as %s, unless they were evicted", name, is.Name(to)), rereadEnded)
				default:
					c.addMeaning(fmt.Sprintf("deliveries sent as %q change from %s to %s", name, was.Name(from), is.Name(to)), "")
				}
				if _, stays := is.Lookup(was.Name(from)); exact && stays && was.Name(from) != is.Name(to) { // other spellings were stored as that status
					c.addMeaning(onlyExactNames, reconcileNames)
				}
			}
		}
	}
}

func (s *Settings) mappingLines() []string {
	if s.Decoder == nil {
		return nil
	}
	return s.Decoder.Under(s.Version()).Describe()
}

// addMapping compares the lines of two mappings. Only the path of a further attribute or of a schedule is an addition.
func (c *SettingsChange) addMapping(was, is []string) {
	var changes []string
	for _, line := range slices.Concat(was, is) {
		added := !slices.Contains(was, line)
		if !added && slices.Contains(is, line) {
			continue
		}
		changes = append(changes, fmt.Sprintf("%q %s", line, map[bool]string{true: "added", false: "removed"}[added]))
		subject, _, _ := strings.Cut(line, " ")
		switch _, isAttribute := codecs.ParseAttribute(subject); {
		case isAttribute && added:
			c.add("existing deliveries lack a newly mapped attribute until their next event", rereadAttribute)
		case (subject == "promised_by" || subject == "starts_at") && added:
			c.add("existing deliveries lack "+subject+" until their next event that has it", rereadSchedule)
		case slices.Contains([]string{"delivery_id", "occurred_at", "times", "dates"}, subject):
			c.addMeaning(onlyNewRecords, rereadRejected)
			c.addMeaning(onlyNewRecords, rebuildIfWrong)
		default:
			c.addMeaning(onlyNewRecords, rereadRejected)
		}
	}
	if c.changes["mapping"] = strings.Join(changes, ", "); len(changes) == 0 {
		c.changes["mapping"] = "the order of its filters changed"
		c.addMeaning(onlyNewRecords, "")
	}
}

func (c *SettingsChange) addDimensions(was, is *Settings) {
	for _, d := range is.Dimensions {
		if !slices.Contains(was.Dimensions, d) {
			c.add("existing deliveries are counted by "+d.String(), rereadIfMapped)
		}
	}
	for _, d := range was.Dimensions {
		if !slices.Contains(is.Dimensions, d) {
			c.addMeaning("counts, filters and thresholds by "+d.String()+" end", "")
		}
	}
}
