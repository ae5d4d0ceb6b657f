package corrections

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// rowReader decodes the records of a file with the profile, or else by the native field names, which an
// export often has whatever the topic looks like.
type rowReader struct {
	*File
	settings                 *counting.Settings
	format                   Format
	own, strict, native, utc *input.Decoder
	anyStatus                *input.Decoder // strict without its filters on the status; nil if there are none
	timeField                string         // the folded name at which the profile expects the time

	decoded  input.Decoded
	columns  columns
	zoneless bool                 // a time had no zone
	deleted  int                  // rows that look soft-deleted, and have no column removed
	unclear  Problems             // closed_at that is no time
	dropped  Problems             // promised_by or starts_at that is invalid
	reopened map[model.Status]int // live rows that have a closed_at

	headerAttributes []string // the attributes among the columns of a table

	timeless     timelessRows
	damagedRows  damagedRows
	zone         *time.Location // of times without one; nil unless it has a name
	hasAmbiguous bool           // a time is in a repeated hour of that zone

	readable   [numColumns]bool  // an optional column has had a value
	unreadable [numColumns]error // the first that could not be read

	// Sets of dimensions, as bits. An empty cell is like an absent one, so only the end of the file shows
	// whether it has a field of the profile.
	mapped    uint8   // those that the profile has found in any row
	completed []uint8 // by row, those that are from a native column instead

	// texts is shared by many rows: the garbage collector would otherwise mark millions of strings.
	texts strings.Builder
	// full holds the rows before Rows. One growing slice would be copied five times over.
	full [][]Row
}

func newRowReader(format Format, s *counting.Settings) (*rowReader, error) {
	var errs []error
	decoder := func(p *input.Profile, zone string) *input.Decoder {
		var d *input.Decoder
		var err error
		if zone != "" {
			p, err = p.InZone(zone)
		}
		if err == nil {
			d, err = p.NewSourceDecoder(input.FormatAuto, s.Lifecycle)
		}
		if errs = append(errs, err); err != nil {
			return nil
		}
		return d.AnyKey().ForSamples()
	}
	p := format.Profile
	f := &rowReader{
		File: &File{
			Unread: map[string][]string{}, Timeless: map[string]model.Status{}, Ambiguous: map[string]bool{},
			LoneOccurredAt: true, damaged: map[string]int32{},
		},
		zone:     timeparse.Zone(cmp.Or(format.Zone, p.Zone())),
		settings: s, format: format, timeField: samples.Fold(p.TimeField()), columns: newColumns(),
		reopened: map[model.Status]int{},
		own:      decoder(p, format.Zone), native: decoder(p.Native(), format.Zone), utc: decoder(p.Native(), "UTC"),
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	f.strict = f.own.RejectingIncomplete()
	f.anyStatus, f.IgnoredStatuses.Filter = f.strict.WithoutStatusFilters()
	f.IgnoredStatuses.ByID = map[string]string{}
	return f, nil
}

// finish returns the file. An export with a column of which no value can be read would seem to agree, so that is an error.
func (f *rowReader) finish(notes []string) (*File, error) {
	for i, err := range f.unreadable {
		if err != nil && !f.readable[i] {
			return nil, err
		}
	}
	f.Rows, f.Notes = slices.Concat(append(f.full, f.Rows)...), notes
	if err := f.damagedRows.check(len(f.Rows) + f.Ignored + f.Invalid.Count); err != nil {
		return nil, err
	}
	f.preferMapped()
	f.acceptTimeless()
	f.UnreadColumns = f.unreadColumns()
	if f.hasAmbiguous {
		f.Notes = append(f.Notes, "times in the hour that the end of daylight saving repeats are not proved: "+
			"export times in UTC, or with their offset")
	}
	if zone := f.format.Profile.Zone(); f.zoneless && f.format.Zone == "" && zone != "" {
		f.Notes = append(f.Notes, "times without a zone were read in "+zone+", the zone of the profile; --zone names another")
	}
	if f.deleted > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("a column marks %s as deleted, which has no effect on the counts: to remove such rows, export that column AS removed", humanize.Count(f.deleted, "row")))
	}
	for _, status := range slices.Sorted(maps.Keys(f.reopened)) {
		f.Notes = append(f.Notes, fmt.Sprintf("closed_at is set in %s with the live status %s: unless those deliveries were reopened, check the aliases of the profile",
			humanize.Count(f.reopened[status], "row"), f.settings.Lifecycle.Name(status)))
	}
	if f.unclear.Count > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("closed_at was ignored in %s, such as %s", humanize.Count(f.unclear.Count, "row"), strings.TrimSpace(f.unclear.first[0])))
	}
	if f.dropped.Count > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("promised_by or starts_at was ignored in %s, such as %s", humanize.Count(f.dropped.Count, "row"), strings.TrimSpace(f.dropped.first[0])))
	}
	return f.File, nil
}

// add decodes a record, which may hold several events. aliased is as in batch.
func (f *rowReader) add(r *samples.Record, aliased bool) {
	f.timeless.endsCutOff = false
	if r.TooLong {
		f.Invalid.addFault(r.Place.Line(), "the row exceeds %d bytes", samples.MaxRecord)
		return
	}
	record := r.AsWritten()
	record.Timestamp = r.Time // without one, a profile with $record must not date a row to the present
	record.Zoneless = &f.zoneless
	d := &f.decoded
	f.own.DecodeAll(&record, d, func(e input.Element) {
		element := input.Record{Key: record.Key, Value: e.Value(), Headers: record.Headers, Zoneless: &f.zoneless}
		f.columns.read(element.Value, !f.format.Import)
		var native bool
		switch {
		case d.Reason == model.MissingField || d.Reason == model.InvalidTime:
			native = f.decodeNative(element, d)
		case d.Outcome == input.IsIgnored && f.own.Filters():
			native = f.decodeUnfiltered(element, d)
			if d.Outcome == input.IsIgnored {
				f.noteIgnoredStatus(element)
			}
		case d.Outcome == input.IsEvent:
			f.checkID(d.Event.DeliveryID, r.Place.Line())
		}
		if f.validate(r, element.Value, d) {
			var completed uint8
			if !native {
				completed = f.complete(d)
			}
			f.dropCutOffValue(&d.Event, r.UnendedCell)
			f.checkSchedule(d, r.Place.Line())
			updated := f.updated(&d.Event, native, aliased)
			if updated {
				updated = !f.takeStatusTime(&d.Event, aliased)
			}
			f.LoneOccurredAt = f.LoneOccurredAt && f.hasOnlyOccurredAt(native)
			d.Event.Attributes = f.readAttributes(r) // the paths of a profile describe events, and may mean other things in a file
			if r.Fault != samples.NotUTF8 || f.acceptDamaged(r, &d.Event) {
				f.keep(d, r.Place.Line(), updated, completed)
			}
		}
	})
}

// complete adds the dimensions and times that the profile has not found in a row from the native
// columns, which its paths may not name. It returns the set of those dimensions.
func (f *rowReader) complete(d *input.Decoded) (completed uint8) {
	e, c := &d.Event, &f.columns
	var fields []byte
	add := func(i column, missing bool) {
		if missing && c.has(i) {
			fields = fmt.Appendf(fields, `,%q:%s`, c.names[i], c.values[i].Raw)
		}
	}
	add(columnPromisedBy, e.PromisedBy == 0)
	add(columnStartsAt, e.StartsAt == 0)
	for a, value := range e.Dimensions {
		if add(columnDimensions+column(a), value == ""); value != "" {
			f.mapped |= 1 << a
		}
	}
	if fields == nil || f.format.Import && !f.format.Profile.Maps() {
		return 0
	}
	other := decode(f.native, input.Record{Value: fmt.Appendf(nil, `{"delivery_id":"-","status":"-","occurred_at":%s%s}`, f.eventTime(e), fields)})
	e.PromisedBy, e.StartsAt, d.Detail = cmp.Or(e.PromisedBy, other.Event.PromisedBy), cmp.Or(e.StartsAt, other.Event.StartsAt), cmp.Or(d.Detail, other.Detail)
	d.Repairs |= other.Repairs
	for a, value := range other.Event.Dimensions {
		if value != "" {
			e.Dimensions[a], completed = value, completed|1<<a
		}
	}
	return completed
}

// preferMapped removes the values of a native column if the file also has the profile's field for
// that dimension: the column then means something else.
func (f *rowReader) preferMapped() {
	for i, completed := range f.completed {
		if wrong := completed & f.mapped; wrong != 0 {
			e := f.Rows[i].Event()
			for a := range e.Dimensions {
				if wrong&(1<<a) != 0 {
					e.Dimensions[a] = ""
				}
			}
			f.Rows[i].setTexts(&e)
		}
	}
}

// checkSchedule notes a promised or start time that is ignored.
func (f *rowReader) checkSchedule(d *input.Decoded, line int64) {
	switch {
	case d.Detail != "" && cmp.Or(f.format.Zone, f.format.Profile.Zone()) == "":
		d.Detail += "; --zone sets the zone of the file alone"
		fallthrough
	case d.Detail != "":
		f.dropped.Add(line, "%s", d.Detail)
	}
}

// checkID notes a row that is complete under the native names too, but for another delivery than id, which the
// profile has read. That is what a history table with its own key looks like.
func (f *rowReader) checkID(id string, line int64) {
	c := &f.columns
	other := c.values[columnID]
	if f.TwoIDs != nil || !f.format.Profile.Maps() || other.Type != gjson.String && other.Type != gjson.Number ||
		!c.has(columnStatus) || !c.has(columnOccurredAt) && !c.has(columnUpdatedAt) {
		return
	}
	// A joined ID has delivery_id as one of its parts.
	if text := other.String(); text != id && !slices.Contains(strings.Split(id, ":"), text) {
		f.TwoIDs = GuardIDs.Refuse("line %d has the delivery_id %q, but the profile reads the delivery ID %q, which may be the row's own key: "+
			"leave that column out, or add --file-profile=%s to read delivery_id", line, text, id, input.BuiltinProfileName)
	}
}

// decodeUnfiltered replaces d if the profile ignored a row with the native field names only because
// it lacks the field that a filter tests.
func (f *rowReader) decodeUnfiltered(r input.Record, d *input.Decoded) (replaced bool) {
	other := decode(f.strict, r)
	if other.Reason != model.MissingField || !f.columns.has(columnID) || !f.columns.has(columnStatus) {
		return false
	}
	replaced = f.decodeNative(r, &other)
	*d = other
	return replaced
}

// decodeNative replaces d, the profile's rejection, if the native field names fit better.
func (f *rowReader) decodeNative(r input.Record, d *input.Decoded) (replaced bool) {
	_, ownID := f.own.DeliveryID(r.Value)
	r.Value = f.columns.native()
	other := decode(f.native, r)
	if other.Outcome == input.IsEvent {
		*d = other
		return true
	}
	_, nativeID := f.native.DeliveryID(r.Value)
	if other.Reason == model.InvalidTime && decode(f.utc, r).Outcome == input.IsEvent {
		other.Detail = "the time has no zone: set --zone to that of the database session, such as UTC or Asia/Seoul"
	}
	switch {
	case nativeID && (!ownID || other.Reason == model.InvalidTime):
		*d = other
	case !ownID && f.columns.object.IsObject():
		d.Detail = fmt.Sprintf("no delivery ID among the fields %.200s: name them delivery_id, status and occurred_at (AS in SQL), "+
			"or map them with --file-profile", f.columns.object.Get("@keys").Raw)
	}
	return false
}

func decode(d *input.Decoder, r input.Record) (out input.Decoded) {
	d.Decode(&r, &out)
	return out
}

// validate reports whether d, the decoded value of a row, is a valid event, and accounts for it otherwise.
func (f *rowReader) validate(r *samples.Record, value []byte, d *input.Decoded) bool {
	line := r.Place.Line()
	verdict := f.settings.ValidateAsStated(d, time.Now().UnixNano(), false)
	f.noteTimeless(r, value, verdict.Reason)
	switch {
	case d.Outcome == input.IsIgnored && r.Fault == samples.NotUTF8:
		f.noteIgnoredDamage(r)
	case verdict.Result == counting.Ignored, f.isCleanup(d.Event.Correction):
		f.Ignored++
	case verdict.Reason == model.Future:
		f.Future++
		f.Invalid.addFault(line, "the time is in the future: check the time zone of the export (--zone)")
	case verdict.Reason != "":
		// The decoder's advice is for a topic. A file is no reason to change the profile of the deployment.
		f.Invalid.addFault(line, "%s", cmp.Or(r.Why(), strings.Replace(verdict.Detail, "map it in a profile (--profile)", "rename it (AS in SQL), or map it with --file-profile", 1)))
	case samples.IsShortened(d.Event.DeliveryID):
		f.Invalid.addFault(line, "a spreadsheet has shortened the delivery ID to %s. %s", d.Event.DeliveryID, samples.UnshortenAdvice)
	default:
		return true
	}
	return false
}

// isCleanup reports whether c, which may be nil, is the delete of a row that was closed or filtered out. In an export, so
// is a marked row without a live status. If the table has such a delivery as live, reconcile finds that the export lacks it.
func (f *rowReader) isCleanup(c *model.Correction) bool {
	return c != nil && (c.Requires != "" || !f.format.Import && c.Marked() && c.DeletedRow == model.DeletedKey)
}

// keep adds the row of an event, with the columns that events do not have.
func (f *rowReader) keep(d *input.Decoded, line int64, updated bool, completed uint8) {
	const blockRows, blockBytes, maxRowBytes = 1 << 14, 256 << 10, 2 << 10
	e := &d.Event
	removed, valid := f.flag(f.columns.values[columnRemoved], e)
	if !valid {
		f.Invalid.addFault(line, "removed is %.64s: want true, false, 1, 0, a time, or nothing", f.columns.values[columnRemoved].Raw)
		return
	}
	if !f.columns.has(columnRemoved) && !e.Correction.Marked() && f.looksDeleted(e) {
		f.deleted++
	}
	if len(f.Rows) == blockRows {
		f.full, f.Rows = append(f.full, f.Rows), make([]Row, 0, blockRows)
	}
	if f.texts.Cap()-f.texts.Len() < maxRowBytes {
		f.texts.Reset()
		f.texts.Grow(blockBytes)
	}
	if !f.format.Import {
		e.ReportedAt = 0 // reconcile places its corrections itself
	}
	row := NewRow(&f.texts, e, line)
	row.Updated, row.Removed = updated, removed || e.Correction != nil && e.Correction.Kind == model.CorrectionRemove // a delete in a change stream
	f.readClosedAt(&row, e)
	f.checkOptional(d, &row)
	f.dropAmbiguousTimes(&row, e)
	f.Rows, f.completed = append(f.Rows, row), append(f.completed, completed)
	if !row.Removed && looksDamaged(row.text) {
		for _, text := range append(e.Dimensions[:], e.DeliveryID, e.RawStatus) {
			if looksDamaged(text) && f.damaged[text] == 0 {
				f.damaged[strings.Clone(text)] = row.Line
			}
		}
	}
}

// readClosedAt reads the column closed_at. A live row may have one because its delivery was reopened, but a wrong alias looks the same.
func (f *rowReader) readClosedAt(row *Row, e *model.Event) {
	v := f.columns.values[columnClosedAt]
	if timeparse.IsUnset(v.String()) {
		return
	}
	at := f.time(v, e)
	switch live := !f.settings.Lifecycle.Terminal(e.Status); {
	case live && at != 0 && !row.Removed && !f.format.Import:
		f.reopened[e.Status]++
	case live:
	case at == 0:
		why := fmt.Sprintf("%.64s is no past date with a time of day, or has no zone (--zone)", v.Raw)
		f.unclear.Add(int64(row.Line), "%s", why)
		f.noteUnread(row, columnClosedAt, why)
	default:
		row.ClosedAt, row.OccurredAt = at, max(row.OccurredAt, at)
	}
}

// checkOptional records which optional columns of a row have a value, and which have one that the decoder has dropped.
func (f *rowReader) checkOptional(d *input.Decoded, row *Row) {
	has := [numColumns]bool{columnPromisedBy: d.Event.PromisedBy != 0, columnStartsAt: d.Event.StartsAt != 0, columnClosedAt: row.ClosedAt != 0}
	for a, value := range d.Event.Dimensions {
		has[columnDimensions+column(a)] = value != ""
	}
	for i := range has {
		f.readable[i] = f.readable[i] || has[i]
	}
	for field, action := range (d.Repairs &^ input.AttributeRepairs).All() { // attributes have their own columns
		if i := f.columns.named(field).column; action == "dropped" && i != columnEventID && !has[i] {
			f.noteUnread(row, i, cmp.Or(d.Detail, "the value is no text"))
		}
	}
}

// noteUnread records a value of an export that cannot be read.
func (f *rowReader) noteUnread(row *Row, i column, why string) {
	if f.format.Import {
		return
	}
	name := f.columns.names[i]
	if f.Unread[row.ID()] = append(f.Unread[row.ID()], name); f.unreadable[i] == nil {
		f.unreadable[i] = fmt.Errorf("no value of %s can be read, such as in line %d: %s; correct the column, or leave it out", name, row.Line, plaintext.Printable(why))
	}
}

// flag reads a Boolean as database clients print it. A time, as in deleted_at, is true.
func (f *rowReader) flag(v gjson.Result, e *model.Event) (value, valid bool) {
	if timeparse.IsUnset(v.String()) {
		return false, true
	}
	switch strings.ToLower(v.String()) {
	case "true", "t", "1", "1.0", "yes", "y":
		return true, true
	}
	return true, f.time(v, e) != 0
}

// looksDeleted reports whether the row of e has a column such as deleted_at that is set.
func (f *rowReader) looksDeleted(e *model.Event) bool {
	return slices.ContainsFunc(f.columns.values[columnDeletedAt:], func(v gjson.Result) bool {
		value, valid := f.flag(v, e)
		return value && valid
	})
}
