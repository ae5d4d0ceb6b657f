package stored

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/internal/plaintext"
	"deliverystat/internal/wire"
	"deliverystat/model"
)

// Fields of the messages Row, AttributeKey, OrderKey and Closing.
const (
	rowLatest        protowire.Number = 2
	rowRawStatus     protowire.Number = 3
	rowDimensions    protowire.Number = 4
	rowDimensionKeys protowire.Number = 5
	rowStatuses      protowire.Number = 6
	rowFirst         protowire.Number = 7
	rowLast          protowire.Number = 8
	rowWatermark     protowire.Number = 9
	rowSummarized    protowire.Number = 10
	rowRepeats       protowire.Number = 11
	rowCorrections   protowire.Number = 12
	rowHistory       protowire.Number = 13
	rowSince         protowire.Number = 14
	rowSchedule      protowire.Number = 16
	rowThinnedUntil  protowire.Number = 17
	rowPartialUntil  protowire.Number = 18
	rowUnmarkedAt    protowire.Number = 19
	rowAttributes    protowire.Number = 20
	rowWithheld      protowire.Number = 21
	rowReplaced      protowire.Number = 22
	rowForgotten     protowire.Number = 23
	rowRemembered    protowire.Number = 24
	rowSource        protowire.Number = 25

	dimensionKey    protowire.Number = 1
	dimensionPlaces protowire.Number = 2

	keyOccurredAt   protowire.Number = 1
	keyStatus       protowire.Number = 2
	keySequence     protowire.Number = 3
	keyEventID      protowire.Number = 4
	keyHash         protowire.Number = 5
	keyZeroSequence protowire.Number = 6

	closingStatus protowire.Number = 1
	closingAt     protowire.Number = 2
)

var errTimeline = errors.New("timeline does not have a time for each status")

// AppendRow appends the bytes of r.
func AppendRow(l *model.Lifecycle, b []byte, r *model.Row) []byte {
	b = wire.AppendVersion(b)
	b = appendOrderKey(l, b, rowLatest, &r.Latest)
	b = wire.AppendText(b, rowRawStatus, r.RawStatus)
	b = appendDimensions(l, b, &r.Dimensions)
	if len(r.Timeline) > 0 {
		b = appendTimeline(l, b, r.Timeline, r.Latest.OccurredAt)
	}
	if r.SkippedEnding { // only its presence matters
		b = wire.AppendOptionalTime(b, rowWatermark, r.Latest.OccurredAt)
	}
	if r.Summarized != (model.Closing{}) {
		b = wire.BeginMessage(b, rowSummarized)
		start := len(b)
		b = wire.AppendText(b, closingStatus, l.Name(r.Summarized.Status))
		b = wire.AppendTime(b, closingAt, r.Summarized.ClosedAt)
		b = wire.EndMessage(b, start)
	}
	if len(r.Repeats) > 0 {
		b = wire.BeginMessage(b, rowRepeats)
		start, previous := len(b), r.Latest.OccurredAt
		for _, t := range r.Repeats {
			b, previous = protowire.AppendVarint(b, protowire.EncodeZigZag(t-previous)), t
		}
		b = wire.EndMessage(b, start)
	}
	b = wire.AppendText(b, rowCorrections, string(r.Corrections))
	b = wire.AppendText(b, rowHistory, r.History)
	b = wire.AppendInt(b, rowSince, r.Since)
	if len(r.Schedule) > 0 {
		b = wire.BeginMessage(b, rowSchedule)
		start := len(b)
		b = wire.EndMessage(model.AppendSchedule(b, r.Schedule, r.Latest.OccurredAt, l), start)
	}
	b = wire.AppendInt(b, rowThinnedUntil, r.ThinnedUntil)
	b = wire.AppendInt(b, rowPartialUntil, r.PartialUntil)
	b = wire.AppendInt(b, rowUnmarkedAt, r.UnmarkedAt)
	b = wire.AppendText(b, rowAttributes, string(r.Attributes))
	b = wire.AppendBool(b, rowWithheld, r.Withheld)
	b = wire.AppendText(b, rowReplaced, string(r.ReplacedAttributes))
	b = wire.AppendInt(b, rowForgotten, r.ForgottenUntil)
	b = wire.AppendInt(b, rowRemembered, r.RememberedFrom)
	if r.Source != 0 {
		b = wire.AppendUint(b, rowSource, uint64(r.Source))
	}
	return b
}

func appendDimensions(l *model.Lifecycle, b []byte, all *[model.NumDimensions]model.RowDimension) []byte {
	n := len(all)
	for n > 0 && all[n-1].Value == "" {
		n--
	}
	for a := range all[:n] {
		b = wire.AppendString(b, rowDimensions, all[a].Value)
	}
	var written uint64 // bit set of the dimensions whose key is written; several may share one
	for a := range all {
		if all[a].Key == nil || written>>a&1 == 1 {
			continue
		}
		var indexes uint64
		for other := a; other < len(all); other++ {
			if k := all[other].Key; k == all[a].Key || k != nil && *k == *all[a].Key {
				indexes |= 1 << other
			}
		}
		written |= indexes
		b = wire.BeginMessage(b, rowDimensionKeys)
		start := len(b)
		b = appendOrderKey(l, b, dimensionKey, all[a].Key)
		b = wire.AppendUint(b, dimensionPlaces, indexes)
		b = wire.EndMessage(b, start)
	}
	return b
}

// appendTimeline writes times as differences, which are shorter. An overflow cancels out on
// reading.
func appendTimeline(l *model.Lifecycle, b []byte, timeline []model.StatusTimes, latest int64) []byte {
	b = protowire.AppendVarint(wire.AppendTag(b, rowStatuses, protowire.BytesType), uint64(4*len(timeline)))
	lasting := 0
	for i := range timeline {
		b = binary.LittleEndian.AppendUint32(b, l.Checksum(timeline[i].Status))
		if timeline[i].Last != timeline[i].First {
			lasting = i + 1
		}
	}
	b = wire.BeginMessage(b, rowFirst)
	start := len(b)
	for i := range timeline {
		b = protowire.AppendVarint(b, protowire.EncodeZigZag(timeline[i].First-latest))
	}
	b = wire.EndMessage(b, start)
	if lasting == 0 {
		return b
	}
	b = wire.BeginMessage(b, rowLast)
	start = len(b)
	for i := range timeline[:lasting] {
		b = protowire.AppendVarint(b, protowire.EncodeZigZag(timeline[i].Last-timeline[i].First))
	}
	return wire.EndMessage(b, start)
}

func appendOrderKey(l *model.Lifecycle, b []byte, field protowire.Number, k *model.OrderKey) []byte {
	b = wire.BeginMessage(b, field)
	start := len(b)
	b = wire.AppendTime(b, keyOccurredAt, k.OccurredAt)
	b = wire.AppendText(b, keyStatus, l.Name(k.Status))
	b = wire.AppendInt(b, keySequence, k.Sequence)
	b = wire.AppendText(b, keyEventID, k.EventID) // binary UUIDs would save 20 bytes, but cost 10 ns and 80 lines
	b = wire.AppendHash(b, keyHash, k.Hash)
	b = wire.AppendBool(b, keyZeroSequence, k.ZeroSequence)
	return wire.EndMessage(b, start)
}

// inlineRow allocates a row together with a timeline that is long enough for most deliveries.
type inlineRow struct {
	model.Row
	timeline [6]model.StatusTimes
}

// ReadRow decodes a row. If another lifecycle wrote it, the latest event's status is resolved again
// from the name that was sent, and renamed statuses get their new names. Other statuses become
// UNKNOWN; the latest event then keeps its name as the raw status.
func ReadRow(l *model.Lifecycle, b []byte) (*model.Row, error) {
	inline := &inlineRow{}
	inline.Timeline = inline.timeline[:0]
	r := rowReader{Reader: wire.NewReader(bytes.Clone(b)), lifecycle: l}
	if err := r.read(&inline.Row); err != nil {
		return nil, err
	}
	return &inline.Row, nil
}

// RowBuffer decodes one row at a time into reused memory. The zero value is ready for use.
type RowBuffer struct {
	row      model.Row
	timeline []model.StatusTimes
	repeats  []int64
	schedule model.Schedule
	keys     [model.NumDimensions]model.OrderKey
	history  model.History
}

// Read is ReadRow without allocation. The row is valid until the next Read or Unpack, and its
// strings point into b.
func (buf *RowBuffer) Read(l *model.Lifecycle, b []byte) (*model.Row, error) {
	buf.timeline = slices.Grow(buf.timeline[:0], l.Len())
	buf.row = model.Row{}
	buf.row.Timeline = buf.timeline
	r := rowReader{
		Reader: wire.NewReader(b), lifecycle: l,
		keys: buf.keys[:0], times: buf.repeats[:0], schedule: buf.schedule[:0], history: &buf.history,
	}
	if err := r.read(&buf.row); err != nil {
		return nil, err
	}
	buf.repeats, buf.schedule = r.times, r.schedule
	return &buf.row, nil
}

// rowReader reads one row. The row's strings point into the message.
type rowReader struct {
	wire.Reader
	lifecycle *model.Lifecycle
	keys      []model.OrderKey // preallocated dimension keys; more are allocated as needed
	times     []int64          // preallocated for model.Row.Repeats
	schedule  model.Schedule   // and for model.Row.Schedule
	history   *model.History   // and for the validation of model.Row.History; may be nil
}

// read decodes into a row that is empty except for the capacity of its timeline.
func (r *rowReader) read(row *model.Row) error {
	var (
		version               uint64
		latestName            string
		dimensions            int
		statuses, first, last []byte // of the timeline, which is relative to the latest event
		repeats, schedule     []byte
	)
	for r.Next() {
		switch r.Field {
		case wire.FieldVersion:
			version = r.Version()
		case rowLatest:
			latestName = r.orderKey(&row.Latest)
		case rowRawStatus:
			row.RawStatus = r.string()
		case rowDimensions:
			if v := r.string(); dimensions < len(row.Dimensions) {
				row.Dimensions[dimensions].Value = v
			}
			dimensions++
		case rowDimensionKeys:
			r.dimensionKey(row)
		case rowStatuses:
			statuses = r.Bytes()
		case rowFirst:
			first = r.Bytes()
		case rowLast:
			last = r.Bytes()
		case rowRepeats:
			repeats = r.Bytes()
		case rowCorrections:
			row.Corrections = model.Corrections(r.string())
		case rowHistory:
			row.History = r.string()
		case rowSince:
			row.Since = r.Int()
		case rowRemembered:
			row.RememberedFrom = r.Int()
		case rowSource:
			row.Source = model.SourceMark(r.Uint())
		case rowForgotten:
			row.ForgottenUntil = r.Int()
		case rowSchedule:
			schedule = r.Bytes()
		case rowThinnedUntil:
			row.ThinnedUntil = r.Int()
		case rowPartialUntil:
			row.PartialUntil = r.Int()
		case rowUnmarkedAt:
			row.UnmarkedAt = r.Int()
		case rowAttributes:
			row.Attributes = model.Attributes(r.string())
		case rowReplaced:
			row.ReplacedAttributes = model.Attributes(r.string())
		case rowWithheld:
			row.Withheld = r.Bool()
		case rowWatermark:
			row.SkippedEnding = r.Time() != model.None
		case rowSummarized:
			r.closing(&row.Summarized)
		default:
			r.Skip()
		}
	}
	if r.Err == nil {
		_, err := row.Corrections.Read()
		r.Err = cmp.Or(r.timeline(row, statuses, first, last), r.repeats(row, repeats), err)
	}
	if r.Err == nil && len(schedule) > 0 {
		r.schedule, r.Err = model.ReadSchedule(r.schedule, schedule, row.Latest.OccurredAt, r.lifecycle)
		row.Schedule = r.schedule
	}
	if r.Err == nil && row.History != "" {
		r.Err = r.lifecycle.ReadHistory(row.History, cmp.Or(r.history, &model.History{}))
	}
	if err := r.Finish("row", version); err != nil {
		return err
	}
	r.lifecycle.ResolveRow(row, latestName)
	return nil
}

func (r *rowReader) string() string { return plaintext.Of(r.Bytes()) }

func (r *rowReader) orderKey(k *model.OrderKey) (name string) {
	outer := r.Enter()
	for r.Next() {
		switch r.Field {
		case keyOccurredAt:
			k.OccurredAt = r.Time()
		case keyStatus:
			name = r.string()
			k.Status, _ = r.lifecycle.Parse(name)
		case keySequence:
			k.Sequence = r.Int()
		case keyEventID:
			k.EventID = r.string()
		case keyHash:
			k.Hash = r.Hash()
		case keyZeroSequence:
			k.ZeroSequence = r.Bool()
		default:
			r.Skip()
		}
	}
	r.Leave(outer)
	return name
}

// closing reads the outcome of the last summary. An unknown status matches no outcome, so the
// summary is sent again.
func (r *rowReader) closing(o *model.Closing) {
	outer := r.Enter()
	for r.Next() {
		switch r.Field {
		case closingStatus:
			o.Status, _ = r.lifecycle.Lookup(r.string())
		case closingAt:
			o.ClosedAt = r.Time()
		default:
			r.Skip()
		}
	}
	r.Leave(outer)
}

func (r *rowReader) dimensionKey(row *model.Row) {
	outer := r.Enter()
	key := r.newKey()
	var indexes uint64
	for r.Next() {
		switch r.Field {
		case dimensionKey:
			r.orderKey(key)
		case dimensionPlaces:
			indexes = r.Uint()
		default:
			r.Skip()
		}
	}
	r.Leave(outer)
	for a := range row.Dimensions {
		if indexes>>a&1 == 1 {
			row.Dimensions[a].Key = key
		}
	}
}

func (r *rowReader) newKey() *model.OrderKey {
	n := len(r.keys)
	if n == cap(r.keys) {
		return &model.OrderKey{}
	}
	r.keys = append(r.keys, model.OrderKey{})
	return &r.keys[n]
}

// timeline reads a first and perhaps a last time for each checksum of a status.
func (r *rowReader) timeline(row *model.Row, statuses, first, last []byte) error {
	for ; len(statuses) >= 4; statuses = statuses[4:] {
		sinceLatest, n := protowire.ConsumeVarint(first)
		if n < 0 {
			return errTimeline
		}
		first = first[n:]
		t := model.StatusTimes{
			Status: r.lifecycle.WithChecksum(binary.LittleEndian.Uint32(statuses)),
			First:  row.Latest.OccurredAt + protowire.DecodeZigZag(sinceLatest),
		}
		t.Last = t.First
		if len(last) > 0 {
			sinceFirst, n := protowire.ConsumeVarint(last)
			if n < 0 {
				return errTimeline
			}
			last = last[n:]
			t.Last += protowire.DecodeZigZag(sinceFirst)
		}
		row.Timeline = append(row.Timeline, t)
	}
	if len(statuses)+len(first)+len(last) > 0 {
		return errTimeline
	}
	row.Timeline = model.NormalTimeline(row.Timeline)
	return nil
}

// repeats reads the repeated event times of the current status.
func (r *rowReader) repeats(row *model.Row, b []byte) error {
	for t := row.Latest.OccurredAt; len(b) > 0; {
		delta, n := protowire.ConsumeVarint(b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		b, t = b[n:], t+protowire.DecodeZigZag(delta)
		r.times = append(r.times, t)
		row.Repeats = r.times
	}
	return nil
}
