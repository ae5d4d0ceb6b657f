package proposal

import (
	"bytes"
	"strconv"

	"github.com/cespare/xxhash/v2"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
)

// idReader assigns records to deliveries.
type idReader struct {
	decoder *input.Decoder
	keyed   bool // the key is the ID, so the value need not be decoded
}

// newIDReader returns a reader for a source that begins with the given records. It returns nil if profile is nil, or
// if the records are batches of several deliveries, which cannot be kept or dropped one by one.
func newIDReader(profile *input.Profile, first []*entry) *idReader {
	if profile == nil {
		return nil
	}
	decoder, err := profile.NewDecoder(input.FormatAuto)
	if err != nil {
		return nil
	}
	r := &idReader{decoder: decoder.AnyKey()}
	var named, keyed, batches int
	for _, e := range first {
		id, several := r.decode(new(e.AsWritten()))
		if id == "" {
			continue
		}
		named++
		if several {
			batches++
		}
		if id == string(keyText(e.Key)) {
			keyed++
		}
	}
	if 20*batches > named {
		return nil
	}
	r.keyed = named > 0 && keyed == named
	return r
}

// decode returns the ID of the first event of a record, and whether another event has another ID.
func (r *idReader) decode(record *input.Record) (id string, several bool) {
	var out input.Decoded
	r.decoder.DecodeAll(record, &out, func(input.Element) {
		switch {
		case out.Outcome != input.IsEvent:
		case id == "":
			id = out.Event.DeliveryID
		case id != out.Event.DeliveryID:
			several = true
		}
	})
	return id, several
}

// hash returns the same number for all records of a delivery. A record without an ID and without a key counts as a
// delivery of its own, so that such records keep their share.
func (r *idReader) hash(e *entry) uint64 {
	if r.keyed && len(e.Key) > 0 {
		return xxhash.Sum64(keyText(e.Key))
	}
	record := e.AsWritten()
	id, ok := r.decoder.DeliveryIDOf(&record)
	if !ok {
		id, _ = r.decode(&record)
	}
	switch {
	case id != "":
		return xxhash.Sum64String(id)
	case len(e.Key) > 0: // as in a tombstone
		return xxhash.Sum64(keyText(e.Key))
	}
	return xxhash.Sum64String("record " + strconv.Itoa(e.number))
}

// keyText returns the only value in a JSON key such as {"id":7}, or else the key.
func keyText(key []byte) []byte {
	if !bytes.HasPrefix(key, []byte("{")) && !bytes.HasPrefix(key, []byte(`"`)) {
		return key
	}
	v := gjson.ParseBytes(key)
	if payload := v.Get("payload"); payload.Exists() {
		v = payload
	}
	var text []byte
	for _, member := range v.ForEach { // a scalar yields itself
		if text != nil {
			return key
		}
		text = []byte(member.String())
	}
	return text
}
