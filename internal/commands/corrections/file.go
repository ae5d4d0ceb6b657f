package corrections

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
	"deliverystat/internal/domain/samples"
	"deliverystat/processors"
)

// MaxRows is the maximum number of rows of a file, which is held in memory.
const MaxRows = 50_000_000

// How many invalid or skipped rows are reported individually: in all, and with the same text.
const (
	listedProblems = 1000
	listedRepeats  = 10
)

// Row is a valid row of a file. It is a third of the size of a codecs.Event.
type Row struct {
	text       string // delivery ID, event ID, raw status and attributes, separated by NUL
	OccurredAt int64
	Sequence   int64
	Line       int32
	Status     codecs.Status
	Sequenced  bool
}

// NewRow returns the row of an event. Its texts are appended to block.
func NewRow(block *strings.Builder, e *codecs.Event, line int64) Row {
	start := block.Len()
	block.WriteString(e.DeliveryID)
	for _, parts := range [][]string{{e.EventID, e.RawStatus}, e.Attributes[:]} {
		for _, part := range parts {
			block.WriteByte(0)
			block.WriteString(part)
		}
	}
	return Row{block.String()[start:], e.OccurredAt, e.Sequence, int32(line), e.Status, e.Sequenced}
}

// ID returns the delivery ID.
func (r *Row) ID() string {
	id, _, _ := strings.Cut(r.text, "\x00")
	return id
}

// Event returns the event of the row, without a hash.
func (r *Row) Event() codecs.Event {
	parts := strings.Split(r.text, "\x00")
	return codecs.Event{
		DeliveryID: parts[0], EventID: parts[1], RawStatus: parts[2], Attributes: [codecs.NumAttributes]string(parts[3:]),
		Status: r.Status, OccurredAt: r.OccurredAt, Sequence: r.Sequence, Sequenced: r.Sequenced,
	}
}

// Problems lists the first rows of a kind with their causes, and counts all of them.
type Problems struct {
	Count int
	first []string
	texts map[string]int
}

// Add records the problem of a row.
func (p *Problems) Add(line int64, format string, args ...any) {
	if p.Count++; len(p.first) == listedProblems {
		return
	}
	if p.texts == nil {
		p.texts = map[string]int{}
	}
	if text := fmt.Sprintf(format, args...); p.texts[text] < listedRepeats {
		p.texts[text]++
		p.first = append(p.first, fmt.Sprintf("line %d: %s\n", line, codecs.Printable(text)))
	}
}

// String returns one line per row.
func (p *Problems) String() string {
	text := strings.Join(p.first, "")
	if more := p.Count - len(p.first); more > 0 {
		text += fmt.Sprintf("and %d more\n", more)
	}
	return text
}

// File is the content of an export or of a file of events.
type File struct {
	Rows    []Row
	Invalid Problems
	Ignored int      // rows that the profile excludes, and tombstones
	Notes   []string // how the file was read
	// UpdatedAt means that the times are those of a row's last update, which need not be its status change.
	UpdatedAt bool
}

// Columns says how the rows of a file are decoded.
type Columns struct {
	Profile *codecs.Profile
	Zone    string // of times without one, in rows with the native field names
}

// nativeDecoder returns a decoder of rows with the native field names. zone may be empty.
func nativeDecoder(zone string, lifecycle *codecs.Lifecycle) (*codecs.Decoder, error) {
	text := "name: file\nextends: " + codecs.BuiltinProfileName + "\n"
	if zone != "" {
		text += fmt.Sprintf("event: {zone: %q}\n", zone)
	}
	p, err := codecs.ParseProfile([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("want a name such as Asia/Seoul or UTC, or an offset such as +09:00, got %q", zone)
	}
	return decoderOf(p, lifecycle)
}

func decoderOf(p *codecs.Profile, lifecycle *codecs.Lifecycle) (*codecs.Decoder, error) {
	d, err := p.NewSourceDecoder(codecs.FormatAuto, lifecycle)
	if err != nil {
		return nil, err
	}
	return d.AnyKey().ForSamples(), nil
}

// CheckZone returns an error if zone is not valid for [Columns].
func CheckZone(zone string) error {
	_, err := nativeDecoder(zone, codecs.BuiltinLifecycle())
	return err
}

// ReadFile reads and validates all rows.
func ReadFile(ctx context.Context, from *samples.Reader, columns Columns, s *processors.Settings, progress *Progress) (*File, error) {
	own, err1 := decoderOf(columns.Profile, s.Lifecycle)
	native, err2 := nativeDecoder(columns.Zone, s.Lifecycle)
	utc, err3 := nativeDecoder("UTC", s.Lifecycle)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	from.Strict, from.KeepLists = true, columns.Profile.Several()
	reader := rowReader{File: &File{}, settings: s, own: own, strict: own.RejectingIncomplete(), native: native, utc: utc}
	// Parsing and decoding take about equally long, so they run side by side.
	batches := make(chan []samples.Record, 2)
	var decoding sync.WaitGroup
	decoding.Go(func() {
		for batch := range batches {
			for i := range batch {
				reader.add(&batch[i])
			}
		}
	})
	err := readBatches(ctx, from, batches, progress)
	close(batches)
	decoding.Wait()
	reader.Rows = slices.Concat(append(reader.full, reader.Rows)...)
	reader.Notes, reader.UpdatedAt = from.Notes(), reader.UpdatedAt || from.TimeIsUpdatedAt()
	return reader.File, err
}

func readBatches(ctx context.Context, from *samples.Reader, to chan<- []samples.Record, progress *Progress) error {
	const maxRecords, maxBytes = 1024, 1 << 20
	for rows := 0; ctx.Err() == nil; {
		progress.Show("reading the file: %d rows", rows)
		batch, size := make([]samples.Record, 0, maxRecords), 0
		for ; len(batch) < maxRecords && size < maxBytes; rows++ {
			batch = batch[:len(batch)+1]
			switch err := from.Read(&batch[len(batch)-1]); {
			case errors.Is(err, io.EOF):
				to <- batch[:len(batch)-1]
				return nil
			case err != nil:
				return err
			case rows == MaxRows:
				return fmt.Errorf("the file has more than %d rows: export only live and recently closed deliveries, or import it in parts", MaxRows)
			}
			size += len(batch[len(batch)-1].Value)
		}
		to <- batch
	}
	return ctx.Err()
}

type rowReader struct {
	*File
	settings                 *processors.Settings
	own, strict, native, utc *codecs.Decoder
	decoded                  codecs.Decoded
	// texts is shared by many rows: the garbage collector would otherwise mark millions of strings.
	texts strings.Builder
	// full holds the rows before Rows. One growing slice would be copied five times over.
	full [][]Row
}

func (f *rowReader) keep(e *codecs.Event, line int64) {
	const blockRows, blockBytes, maxRowBytes = 1 << 14, 256 << 10, 2 << 10
	if len(f.Rows) == blockRows {
		f.full, f.Rows = append(f.full, f.Rows), make([]Row, 0, blockRows)
	}
	if f.texts.Cap()-f.texts.Len() < maxRowBytes {
		f.texts.Reset()
		f.texts.Grow(blockBytes)
	}
	f.Rows = append(f.Rows, NewRow(&f.texts, e, line))
}

// add decodes a record, which may hold several events. It falls back to the native field names,
// which an export often has whatever the topic looks like.
func (f *rowReader) add(r *samples.Record) {
	if r.TooLong {
		f.Invalid.Add(r.Place.Line(), "the row exceeds %d bytes", samples.MaxRecord)
		return
	}
	record := r.AsWritten()
	record.Timestamp = r.Time // without one, a profile with $record must not date a row to the present
	d := &f.decoded
	f.own.DecodeAll(&record, d, func(e codecs.Element) {
		switch {
		case d.Reason == codecs.MissingField || d.Reason == codecs.InvalidTime:
			f.decodeNative(codecs.Record{Key: record.Key, Value: e.Value(), Headers: record.Headers}, d)
		case d.Outcome == codecs.IsIgnored && f.own.Filters():
			f.decodeUnfiltered(codecs.Record{Key: record.Key, Value: e.Value(), Headers: record.Headers}, d)
		}
		f.validate(r, d)
	})
}

// decodeUnfiltered replaces d if the profile ignored a row with the native field names only because
// it lacks the field that a filter tests.
func (f *rowReader) decodeUnfiltered(r codecs.Record, d *codecs.Decoded) {
	var other codecs.Decoded
	if f.strict.Decode(&r, &other); other.Reason != codecs.MissingField {
		return
	}
	if _, named := f.native.DeliveryID(r.Value); named && gjson.GetBytes(r.Value, "status").Exists() {
		f.decodeNative(r, &other)
		*d = other
	}
}

// decodeNative replaces d, the profile's rejection, if the native field names fit better.
func (f *rowReader) decodeNative(r codecs.Record, d *codecs.Decoded) {
	object := gjson.ParseBytes(r.Value)
	if at := object.Get("updated_at"); at.Exists() && !object.Get("occurred_at").Exists() {
		r.Value, f.UpdatedAt = []byte(`{"occurred_at":`+at.Raw+","+object.Raw[1:]), true
	}
	var other codecs.Decoded
	if f.native.Decode(&r, &other); other.Outcome == codecs.IsEvent {
		*d = other
		return
	}
	_, ownID := f.own.DeliveryID(r.Value)
	_, nativeID := f.native.DeliveryID(r.Value)
	if other.Reason == codecs.InvalidTime && f.needsZone(&r) {
		other.Detail = "the time has no zone: set --zone to that of the database session, such as UTC or Asia/Seoul"
	}
	switch {
	case nativeID && (!ownID || other.Reason == codecs.InvalidTime):
		*d = other
	case !ownID && object.IsObject():
		d.Detail = fmt.Sprintf("no delivery ID among the fields %.200s: name them delivery_id, status and occurred_at (AS in SQL), "+
			"or map them with --file-profile", object.Get("@keys").Raw)
	}
}

func (f *rowReader) validate(r *samples.Record, d *codecs.Decoded) {
	line := r.Place.Line()
	switch verdict := f.settings.ValidateEvent(d, time.Now().UnixNano(), false); {
	case verdict.Result == processors.Ignored:
		f.Ignored++
	case verdict.Reason == codecs.Future:
		f.Invalid.Add(line, "the time %s is in the future: check the time zone", Instant(d.Event.OccurredAt))
	case verdict.Reason != "":
		f.Invalid.Add(line, "%s", cmp.Or(r.Why(), verdict.Detail))
	case samples.IsShortened(d.Event.DeliveryID):
		f.Invalid.Add(line, "a spreadsheet has shortened the delivery ID to %s. %s", d.Event.DeliveryID, samples.UnshortenAdvice)
	default:
		f.keep(&d.Event, line)
	}
}

// needsZone reports whether --zone would make a row valid.
func (f *rowReader) needsZone(r *codecs.Record) bool {
	var d codecs.Decoded
	f.utc.Decode(r, &d)
	return d.Outcome == codecs.IsEvent
}

// Instant formats Unix nanoseconds in RFC 3339, and returns "" for codecs.None.
func Instant(t int64) string {
	if t == codecs.None {
		return ""
	}
	return time.Unix(0, t).UTC().Format(time.RFC3339Nano)
}
