package codecs

import (
	"fmt"
	"strings"
	"unsafe"

	"deliverystat/codecs/internal/jsonvalue"
)

// The input formats that NewDecoder knows.
const (
	FormatAuto        = "auto"            // the shape of each record tells
	FormatNative      = "native"          // the native event, nothing around it
	FormatOutbox      = "debezium-outbox" // what Debezium's outbox EventRouter makes
	FormatChange      = "debezium-change" // Debezium's change events, of an outbox or of a table of deliveries
	FormatCloudEvents = "cloudevents"     // CloudEvents 1.0, structured or binary
)

// Formats returns the names of the input formats.
func Formats() []string {
	return []string{FormatAuto, FormatNative, FormatOutbox, FormatChange, FormatCloudEvents}
}

// Decoder decodes the records of one input. It has no state: any number of
// goroutines may use one.
type Decoder struct {
	lifecycle *Lifecycle
	rules     Rules
	format    string
	in        shapes // what an event may be wrapped in
	must      shapes // what it must be wrapped in
	anyKey    bool
	sampled   bool     // see ForSamples
	strict    bool     // see RejectingIncomplete
	unindexed bool     // scans for each lookup: the reference of differential tests
	usage     *Usage   // see Observed
	profile   *mapping // where the profile says that the fields are; nil for the native event
	mapping   *mapping // profile, as it is under the rules

	// statuses says what the names of a source mean in the lifecycle, where that
	// does not know them.
	statuses  map[string]string
	spellings spellings // other spellings of the names that are known
	synonyms  spellings // see Lifecycle.synonyms
}

// NewDecoder returns a decoder for one of Formats. [Profile.NewDecoder] returns
// one for events that look otherwise.
func NewDecoder(format string, lifecycle *Lifecycle) (*Decoder, error) {
	d := &Decoder{lifecycle: lifecycle, rules: LatestRules, format: format, spellings: newSpellings(lifecycle), synonyms: lifecycle.synonymsIn(lifecycle)}
	switch format {
	case FormatAuto:
		d.in = payloads | changes | cloudEvents
	case FormatNative:
	case FormatOutbox:
		d.in = payloads
	case FormatChange:
		d.in, d.must = payloads|changes, changes
	case FormatCloudEvents:
		d.in, d.must = payloads|changes|cloudEvents, cloudEvents
	default:
		return nil, fmt.Errorf("unknown events format %q, want one of %s", format, strings.Join(Formats(), ", "))
	}
	return d, nil
}

// AnyKey returns a decoder like d for records whose key need not be the delivery
// ID. It is taken for that only where an outbox router has written the record.
func (d *Decoder) AnyKey() *Decoder {
	other := *d
	other.anyKey = true
	return &other
}

// RejectingIncomplete returns a decoder like d that rejects a record which lacks the field of only
// and is no event. d ignores it, as another kind of record.
func (d *Decoder) RejectingIncomplete() *Decoder {
	other := *d
	other.strict = true
	return &other
}

// Under returns a decoder like d that reads by the given rules. A built-in profile that
// has changed since is read as it was, so that [Decoder.Mapping] is what tables of those
// rules have.
func (d *Decoder) Under(rules Rules) *Decoder {
	other := *d
	other.rules = rules
	other.mapping = d.profile.under(rules)
	return &other
}

// Rules returns the rules by which d reads.
func (d *Decoder) Rules() Rules { return d.rules }

// Mapping identifies the mapping of the profile that d decodes by: equal texts
// mean that events are read from the same places. It is "" for native events.
func (d *Decoder) Mapping() string {
	if d.mapping == nil {
		return ""
	}
	return d.mapping.version()
}

// Format returns the one of Formats by which d was made.
func (d *Decoder) Format() string { return d.format }

// Decode never fails and never panics. out is overwritten. The strings of an
// event are parts of r's key and value where they stand there as they are: the
// event is valid as long as those are not changed, and keeps them in memory.
//
// If a record has several faults, the reason is that of the first in this
// order: the value as a whole, the delivery ID, the record key, status, event
// time, sequence, event ID, attributes. Where a JSON object has a key twice (in
// whatever spelling), the last one counts.
func (d *Decoder) Decode(r *Record, out *Decoded) {
	if list, f := d.decode(r, out); list != "" {
		d.decodeOnly(r, f, out)
	}
}

// decode decodes a record that is one event. If it holds a list of events it returns that,
// and what stands around it.
func (d *Decoder) decode(r *Record, out *Decoded) (list string, around *fields) {
	if r.Value == nil {
		*out = Decoded{Outcome: IsIgnored}
		return "", nil
	}
	*out = Decoded{}
	if isCorrection(r.Value) {
		d.decodeCorrection(r, out)
		return "", nil
	}
	if d.mapping.isFlat() {
		var f fields // a literal would be made beside it and copied
		f.rules, f.mapping = d.rules, d.mapping
		if f.scanFlat(textOf(r.Value)) && (f.isPlain() || d.in == 0 && d.rules < Rules2) {
			d.complete(r, &f, out)
			return "", nil
		}
	}
	return d.decodeWrapped(r, out)
}

// decodeWrapped decodes what is no flat JSON object, or may have something around it.
func (d *Decoder) decodeWrapped(r *Record, out *Decoded) (list string, around *fields) {
	f := fields{rules: d.rules, mapping: d.mapping, marksDefaults: r.MarksDefaults, index: d.newIndex()}
	defer f.index.Release()
	if d.excludesRecord(r, &f) { // whose value need not be JSON
		*out = Decoded{Outcome: IsIgnored}
		return "", nil
	}
	text, fault := d.textOf(f.index, r.Value)
	if fault != "" {
		out.refuse(Unreadable, fault)
		return "", nil
	}
	is, fault := f.read(text, d.in)
	if is == several {
		around := f // only here does it leave the stack
		around.index = nil
		return f.list, &around
	}
	d.finish(r, &f, is, fault, out)
	return "", nil
}

func (d *Decoder) newIndex() *jsonvalue.Index {
	if d.unindexed {
		return nil
	}
	return jsonvalue.NewIndex()
}

// finish makes an outcome of what was read.
func (d *Decoder) finish(r *Record, f *fields, is content, fault string, out *Decoded) {
	switch {
	case is == event:
		d.complete(r, f, out)
	case is == nothing || f.unwanted:
		*out = Decoded{Outcome: IsIgnored}
	default:
		out.refuse(Unreadable, fault)
	}
}

// complete adds what the record's headers say and checks the whole.
func (d *Decoder) complete(r *Record, f *fields, out *Decoded) {
	// Many things have a payload: where keys may be anything, only the router's own
	// headers tell that this one is a delivery ID.
	f.outbox = f.outbox && !d.anyKey || d.format == FormatOutbox
	if d.in != 0 && (f.incomplete() || d.must&^f.seen != 0) && r.Headers != nil {
		d.readHeaders(f, r.Headers())
	}
	f.addCloudEvent()
	switch d.must &^ f.seen {
	case changes:
		out.refuse(Unreadable, "value is not a change event")
	case cloudEvents:
		out.refuse(Unreadable, "record is not a CloudEvent 1.0 in structured or binary mode")
	default:
		if d.mapping == nil && !d.sampled {
			d.check(r, f, out)
		} else {
			d.checkWhole(r, f, out)
		}
	}
}

// knows reports whether name is a status that a producer of this input sends.
func (d *Decoder) knows(name string) bool {
	if _, ok := d.statuses[name]; ok {
		return true
	}
	_, ok := d.lifecycle.Parse(name)
	if !ok && d.rules >= Rules2 {
		_, ok = d.spellings[spelling(name)]
	}
	if !ok && d.rules >= Rules3 {
		_, ok = d.synonyms[spelling(name)]
	}
	return ok
}

// content is what the shape of a value says it holds.
type content uint8

const (
	event        content = iota // the fields of an event
	several                     // a list of events
	nothing                     // null, by design
	unknownShape                // JSON, but of no known shape
)

// textOf is b as a string without a copy. It is valid only as long as b is not
// changed, and who keeps a part of it keeps all of it in memory.
func textOf(b []byte) string {
	return unsafe.String(unsafe.SliceData(b), len(b)) //nolint:gosec // a copy of each value would cost more than reading it
}
