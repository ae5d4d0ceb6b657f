package input

import (
	"fmt"
	"strings"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// The input formats that NewDecoder knows.
const (
	FormatAuto        = "auto"            // detected for each record
	FormatNative      = "native"          // the native event without an envelope
	FormatOutbox      = "debezium-outbox" // records of Debezium's outbox EventRouter
	FormatChange      = "debezium-change" // Debezium's change events, of an outbox or of a table of deliveries
	FormatCloudEvents = "cloudevents"     // CloudEvents 1.0, structured or binary
)

// Formats returns the names of the input formats.
func Formats() []string {
	return []string{FormatAuto, FormatNative, FormatOutbox, FormatChange, FormatCloudEvents}
}

// Decoder decodes the records of one input. It is safe for concurrent use.
type Decoder struct {
	lifecycle      *model.Lifecycle
	format         string
	allowed        shapes // envelopes that an event may have
	required       shapes // envelopes that it must have
	anyKey         bool
	plainKeys      bool     // see WithPlainKeys
	sampled        bool     // see ForSamples
	strict         bool     // see RejectingIncomplete
	splitting      bool     // has only the value, so it skips the filters on other parts of the record
	ignoresDeletes bool     // the profile has deleted: ignore
	keepsDeleted   bool     // see ForTable
	lacks          Rules    // see ForTable
	tracesDeletes  bool     // see traceDeletes
	unindexed      bool     // scans for each lookup: the reference of differential tests
	usage          *Usage   // see Observed
	mapping        *mapping // the profile's field mapping; nil for the native event

	// attributes are the rules of the attributes that d maps. The decoder of an input has them only in
	// sampleAttributes: a row must follow from the log and the settings of its table, which do not have these rules.
	attributes, sampleAttributes []mappingRule

	// statuses maps the status names of a source that the lifecycle lacks to canonical names.
	statuses  map[string]string
	spellings model.Spellings // alternative spellings of known names
	synonyms  model.Spellings // see model.Lifecycle.synonyms
}

// NewDecoder returns a decoder of native events in one of Formats. For other field names, use
// [Profile.NewDecoder].
func NewDecoder(format string, lifecycle *model.Lifecycle) (*Decoder, error) {
	d := &Decoder{lifecycle: lifecycle, format: format, spellings: model.NewSpellings(lifecycle), synonyms: lifecycle.SynonymsIn(lifecycle)}
	switch format {
	case FormatAuto:
		d.allowed = payloads | changes | cloudEvents
	case FormatNative:
	case FormatOutbox:
		d.allowed = payloads
	case FormatChange:
		d.allowed, d.required = payloads|changes, changes
	case FormatCloudEvents:
		d.allowed, d.required = payloads|changes|cloudEvents, cloudEvents
	default:
		return nil, fmt.Errorf("unknown events format %q, want one of %s", format, strings.Join(Formats(), ", "))
	}
	return d, nil
}

// AnyKey returns a decoder like d for records whose key need not be the delivery ID. The key
// supplies a missing ID only in records of an outbox router.
func (d *Decoder) AnyKey() *Decoder {
	other := *d
	other.anyKey = true
	return &other
}

// WithPlainKeys returns a decoder like d. If plain is true, it rejects an event whose key is the quoted or wrapped
// delivery ID, as it does for any other key.
func (d *Decoder) WithPlainKeys(plain bool) *Decoder {
	other := *d
	other.plainKeys = plain
	return &other
}

// RejectingIncomplete returns a decoder like d that rejects a record which lacks the field of an
// "only" filter and is not an event. By default, such a record is ignored.
func (d *Decoder) RejectingIncomplete() *Decoder {
	other := *d
	other.strict = true
	return &other
}

// Mapping returns a hash of the profile's field mapping, or "" for native events.
func (d *Decoder) Mapping() string {
	if d.mapping == nil {
		return ""
	}
	return d.mapping.version()
}

// Format returns the input format of d, one of Formats.
func (d *Decoder) Format() string { return d.format }

// Decode overwrites out with the outcome for r. It never fails or panics. The strings of an event
// may point into r's key and value, which must not change while the event is in use.
//
// If a record has several errors, the first in this order is the reason: the value itself, delivery
// ID, record key, status, event time, sequence, event ID, dimensions. If a JSON object repeats a
// key, in any spelling, the last one counts.
func (d *Decoder) Decode(r *Record, out *Decoded) {
	list, f := d.decode(r, out)
	if list != "" {
		f = d.decodeOnly(r, f, out)
	}
	if f != nil && f.change != nil && f.change.second != nil && !d.sampled && !d.anyKey { // the record of a sample has been split
		out.Cause = model.CauseIDChanged // a record of the input can be only one event of one delivery
	}
	d.traceDeletes(r, out)
}

// decode decodes a single event. For a list of events, it returns the list and the fields around
// it. For an event that stands for further ones, it returns only its fields.
func (d *Decoder) decode(r *Record, out *Decoded) (list string, around *fields) {
	if r.Value == nil {
		d.decodeTombstone(r, out)
		return "", nil
	}
	*out = Decoded{}
	if isCorrection(r.Value) {
		d.decodeCorrection(r, out)
		return "", nil
	}
	if d.mapping.isFlat() && !(d.mapping.knowsZone() && (strings.Contains(plaintext.Of(r.Value), `"__op"`) || strings.Contains(plaintext.Of(r.Value), `"__deleted"`))) { // the zone applies to a flattened row
		var f fields // a composite literal would be built elsewhere and copied
		f.mapping = d.mapping
		if f.scanFlat(plaintext.Of(r.Value)) && f.isPlain() {
			noteDelete(r, f.hasDeletedFlag())
			if d.attributes != nil {
				f.layers = []layer{{raw: plaintext.Of(r.Value), kind: wholeValue}, {raw: plaintext.Of(r.Value), kind: plainLayer}}
			}
			d.complete(r, &f, out)
			return "", nil
		}
	}
	return d.decodeWrapped(r, out)
}

// decodeWrapped decodes a value that is not a flat JSON object, or may have an envelope.
func (d *Decoder) decodeWrapped(r *Record, out *Decoded) (list string, around *fields) {
	f := fields{mapping: d.mapping, mapsAttributes: d.attributes != nil, marksDefaults: r.MarksDefaults, index: d.newIndex()}
	defer f.index.Release()
	if d.excludesRecord(r, &f) { // whose value need not be JSON
		*out = Decoded{Outcome: IsIgnored}
		return "", nil
	}
	text, problem := d.textOf(f.index, r.Value)
	if problem != "" {
		out.reject(model.Unreadable, problem)
		return "", nil
	}
	is, problem := f.read(text, d.allowed)
	noteDelete(r, f.sawDelete)
	if is == eventList {
		around := f // so that f escapes to the heap only here
		around.index = nil
		return f.list, &around
	}
	if d.finish(r, &f, is, problem, out); f.null {
		d.decodeTombstone(r, out)
	}
	return "", f.ifExpands(out)
}

func noteDelete(r *Record, isDelete bool) {
	if isDelete && r.Trace != nil {
		r.Trace.NoteDelete(r.Key)
	}
}

func (d *Decoder) newIndex() *jsonvalue.Index {
	if d.unindexed {
		return nil
	}
	return jsonvalue.NewIndex()
}

// finish turns the result of fields.read into an outcome.
func (d *Decoder) finish(r *Record, f *fields, is content, problem string, out *Decoded) {
	switch {
	case is == event:
		d.complete(r, f, out)
	case is == nothing || f.unwanted:
		*out = Decoded{Outcome: IsIgnored}
	default:
		out.reject(model.Unreadable, problem)
	}
}

// complete fills missing fields from the headers and validates the event.
func (d *Decoder) complete(r *Record, f *fields, out *Decoded) {
	// A payload member is common. With arbitrary keys, only the outbox router's own headers prove
	// that the key is a delivery ID.
	f.outbox = f.outbox && !d.anyKey || d.format == FormatOutbox
	if d.allowed != 0 && (f.incomplete() || d.required&^f.seen != 0) && r.Headers != nil {
		d.readHeaders(f, r.Headers())
	}
	f.addCloudEvent()
	switch missing := d.required &^ f.seen; {
	case missing == changes:
		out.reject(model.Unreadable, "value is not a change event")
	case missing == cloudEvents:
		out.reject(model.Unreadable, "record is not a CloudEvent 1.0 in structured or binary mode")
	case f.change != nil:
		d.checkChange(r, f, out)
	case d.mapping == nil && !d.sampled:
		d.check(r, f, out)
	default:
		d.checkMapped(r, f, out)
	}
}

// knowsStatus reports whether name resolves to a status.
func (d *Decoder) knowsStatus(name string) bool {
	_, resolved := d.resolveStatus(name)
	_, known := d.lifecycle.Parse(resolved)
	return known
}

// content classifies an unwrapped value.
type content uint8

const (
	event        content = iota // the fields of an event
	eventList                   // a list of events
	nothing                     // a value to ignore, such as null
	unknownShape                // JSON, but of no known shape
)
