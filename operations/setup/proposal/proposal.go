package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
	"deliverystat/processors/topics"
)

// MaxRecords is the number of records that are read from a file, and by default from a topic.
const MaxRecords = 1_000_000

// AddFunc takes a record, which needs to be valid only during the call. For a topic, reached is the latest record
// timestamp so far in the record's partition, by which the partitions are merged. For a file, reached is 0.
type AddFunc func(record *samples.Record, reached int64)

// Source is a file, or one or more topics.
type Source struct {
	Name       string   // for the heading and for messages
	Topics     []string // nil for a file
	Read       func(AddFunc) error
	Repeatable bool      // Read may be called twice
	Truncated  bool      // set by Read if it has left out the end of a file
	Now        time.Time // until when the records are complete; zero for a file, where that is unknown

	Omissions []string // set by Read: a reason for each kind of record of a file that it has left out

	Extents []trial.TopicExtent // set by Read if there are several topics
}

// Settings are the settings of serve that suit the events.
type Settings struct {
	trial.Thresholds

	Dimensions []string        // those of region, service and store_id that have several values
	Filled     []string        // those that have any value
	Deliveries int             // in the sample
	Closing    map[string]bool // for each topic with events: whether any of them has a terminal status
	Unchanging bool            // the source consists of topics, in which no delivery changes its status
}

// Proposal is a proposed profile.
type Proposal struct {
	Settings

	YAML      string         // with the evidence, the questions and the settings as comments
	Profile   *input.Profile // nil if the YAML is invalid, which a question then explains
	Native    bool           // the events need no profile
	Assumed   []string       // the decisions, as short lines
	Questions []string       // if InDoubt, only those about the ID and the status
	InDoubt   bool           // the profile must not be used before the questions are answered

	demoAttributes []string // see EnableAttributes

	idPaths    string // equal in proposals that read the same delivery ID
	orderPaths string // the idPaths of the order ID that the delivery ID divides, if any
}

// Propose reads a source, and proposes a profile for a sample of whole deliveries. given may be nil.
func Propose(source *Source, given *Given) (*Proposal, error) {
	given = cmp.Or(given, &Given{})
	var sampledBy *Proposal
	first := newSampler(func(records []*entry) *input.Profile {
		sampledBy = preliminary(records, given)
		return sampledBy.Profile
	})
	p, err := first.propose(source, given)
	if errors.Is(err, ErrNoEvents) && len(source.Topics) > 0 {
		return nil, fmt.Errorf("%w. %s", err, strings.TrimSuffix(nameOtherTopics, "."))
	}
	if err != nil || sampledBy == nil || p.Profile == nil || p.idPaths == sampledBy.idPaths {
		return p, err
	}
	// A sample of whole orders has whole parcels. A new sample by parcel could hide that orders have several.
	if p.orderPaths != "" && p.orderPaths == sampledBy.idPaths {
		return p, nil
	}
	// The first records have suggested another ID, so the sample may have only parts of deliveries.
	if source.Repeatable {
		return newSampler(func([]*entry) *input.Profile { return p.Profile }).propose(source, given)
	}
	sample := first.sample(source, given)
	sample.origin.byOtherID = true
	return sample.propose()
}

// Measure reads a source with a profile. It returns the settings that suit a sample of whole deliveries, and the notes of a [Check].
func Measure(source *Source, profile *input.Profile) (_ Settings, notes []string, err error) {
	c := NewCheck(profile)
	if err := source.Read(c.Add); err != nil {
		return Settings{}, nil, err
	}
	return c.sample(source).replay(profile, false).settings, c.Notes(decoderOf(profile), trial.SettingsOf(profile)), nil
}

// preliminary returns the proposal for the first records of a source, or an empty proposal if there is none. Only the
// delivery ID is needed, for which a fifth of the records usually suffices.
func preliminary(records []*entry, given *Given) *Proposal {
	found := &Proposal{}
	for _, n := range []int{len(records) / 5, len(records)} {
		sample := Sample{given: *given}
		for _, e := range records[:n] {
			sample.Add(&e.Record)
		}
		p, err := sample.propose()
		if err != nil {
			continue // the final sample reports a lasting error
		}
		found = p
		if !p.InDoubt {
			break
		}
	}
	return found
}

// summarize fills in the fields that repeat parts of the YAML.
func (p *Proposal) summarize() {
	for _, match := range questionLine.FindAllStringSubmatch(p.YAML, -1) {
		p.Questions = append(p.Questions, match[1])
	}
	var written struct {
		Extends string
		Event   section
		Protect section
	}
	if p.Profile == nil || yaml.Unmarshal([]byte(p.YAML), &written) != nil {
		return
	}
	p.Native = written.Extends == input.BuiltinProfileName && len(written.Event)+len(written.Protect) == 0
	assume := func(what, value string) {
		if value != "" {
			p.Assumed = append(p.Assumed, oneLine(fmt.Sprintf("%s: %s", what, value)))
		}
	}
	assume("format", written.Extends)
	for _, key := range []string{
		"events", keyID, keyStatus, keyTime, "zone", "dates", "region", "service", "store_id",
		"promised_by", "starts_at", "closed_at", "only", "except", "deleted", "removed",
	} {
		if _, ok := written.Event[key]; ok {
			assume(key, written.Event.text(key))
		}
	}
	var live, terminal []string
	l := p.Profile.Lifecycle()
	for status := model.Status(1); status < l.Abandoned(); status++ {
		name := l.Name(status)
		if l.Successful(status) {
			name += " (successful)"
		}
		if l.Terminal(status) {
			terminal = append(terminal, name)
		} else {
			live = append(live, name)
		}
	}
	assume("live statuses", strings.Join(live, ", "))
	assume("terminal statuses", strings.Join(terminal, ", "))
	assume("protected against stray scans", strings.Join(slices.Sorted(maps.Keys(written.Protect)), ", "))
}

// comments returns the settings as YAML comments.
func (s *Settings) comments() string {
	var text string
	if s.Deliveries > 0 { // an empty list replaces the dimensions of an example
		text += "#   dimensions: [" + strings.Join(s.Dimensions, ", ") + "]\n"
	}
	if s.StuckAfter != "" {
		text += "#   stuck-after: " + s.StuckAfter + "\n"
	}
	if s.AbandonAfter > 0 {
		needed := topics.Window{Lateness: counting.DefaultSettings().Lateness, AbandonAfter: s.AbandonAfter}.InputRetention()
		text += fmt.Sprintf("#   abandon-after: %s\n# A rebuild then needs topics with a retention of %.0f days. "+
			"Database exports should reach back as far.\n", trial.InDays(s.AbandonAfter), needed.Hours()/24)
	}
	if text != "" {
		text = "# These settings suit the sample. Copy them to the configuration file of serve:\n" + text
	}
	for _, note := range s.Notes {
		text += "# " + note + "\n"
	}
	return text
}
