package deadletters

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// Letter is one dead letter. Its JSON is what list prints and replay reads.
type Letter struct {
	Time      time.Time    `json:"time"` // when the record was rejected
	Reason    model.Reason `json:"reason"`
	Detail    string       `json:"detail"` // one sentence
	Source    Source       `json:"source"`
	Partition int32        `json:"partition"` // of the dead letter
	Offset    int64        `json:"offset"`
	// Incomplete names the parts of the record that were too large to keep;
	// "" if it is complete. Only a complete record can be replayed.
	Incomplete string   `json:"incomplete,omitempty"`
	Key        Bytes    `json:"key"`
	Value      Bytes    `json:"value"`
	Headers    []Header `json:"headers"` // the record's own
	// Rejection identifies the event in the balance of rejected events, so that its replay settles it.
	Rejection string `json:"rejection,omitempty"`
	// Reread names the original record, if this one is a copy that reread has published.
	Reread string `json:"reread,omitempty"`
}

// Source identifies the record that was rejected.
type Source struct {
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Time      time.Time `json:"time"` // timestamp of the record
}

// Header is a header of a record.
type Header struct {
	Key   string `json:"key"`
	Value Bytes  `json:"value"`
}

// Bytes are written as a JSON string if they are UTF-8, and as {"base64":"…"}
// if not; nil is null.
type Bytes []byte

// MarshalJSON implements json.Marshaler.
func (b Bytes) MarshalJSON() ([]byte, error) {
	switch {
	case b == nil:
		return []byte("null"), nil
	case utf8.Valid(b):
		return plainJSON(string(b))
	default:
		return json.Marshal(encoded{b})
	}
}

// UnmarshalJSON implements json.Unmarshaler.
func (b *Bytes) UnmarshalJSON(text []byte) error {
	var s *string
	if err := json.Unmarshal(text, &s); err == nil {
		*b = nil
		if s != nil {
			*b = Bytes(*s)
		}
		return nil
	}
	var e encoded
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&e); err != nil || e.Base64 == nil {
		return errors.New(`want a string, or {"base64":"…"} for bytes that are not UTF-8`)
	}
	*b = e.Base64
	return nil
}

type encoded struct {
	Base64 []byte `json:"base64"`
}

// plainJSON encodes v without escaping <, > and &.
func plainJSON(v any) ([]byte, error) {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), err
}

// FromRecord reads a record of the dead letter topic. Fields without a header stay zero.
func FromRecord(m *kafka.Record) *Letter {
	l := &Letter{Time: m.Timestamp.UTC(), Partition: m.Partition, Offset: m.Offset, Key: m.Key, Value: m.Value, Headers: []Header{}}
	var missing []string
	var length, sum string
	for _, h := range m.Headers {
		value := string(h.Value)
		number, _ := strconv.ParseInt(value, 10, 64) // the processors wrote a number, or it is 0
		switch name := string(h.Key); name {
		case records.HeaderTopic:
			l.Source.Topic = value
		case records.HeaderPartition:
			l.Source.Partition = int32(number)
		case records.HeaderOffset:
			l.Source.Offset = number
		case records.HeaderTimestamp:
			l.Source.Time = time.UnixMilli(number).UTC()
		case records.HeaderReason:
			l.Reason = model.Reason(value)
		case records.HeaderMessage:
			l.Detail = value
		case records.HeaderValueLength:
			length = value
		case records.HeaderValueHash:
			sum = value
		case records.HeaderKeyLength:
			missing = append(missing, fmt.Sprintf("the key had %s bytes, truncated to %d", value, len(m.Key)))
		case records.HeaderHeadersDropped:
			missing = append(missing, "its headers were dropped")
		case ledger.Header:
			l.Rejection = value
		case records.HeaderReread:
			l.Reread = value
		case records.HeaderAcceptLate: // applied only to the previous replay
		default:
			l.Headers = append(l.Headers, Header{name, h.Value})
		}
	}
	if length != "" {
		missing = append(missing, fmt.Sprintf("the value had %s bytes, truncated to %d (SHA-256 %s)", length, len(m.Value), sum))
	}
	l.Incomplete = strings.Join(missing, "; ")
	return l
}

// Record returns the record that was rejected.
func (l *Letter) Record() *input.Record {
	return &input.Record{Key: string(l.Key), Value: l.Value, Topic: l.Source.Topic, Timestamp: counting.RecordTime(l.Source.Time), Headers: func() []input.Header {
		headers := make([]input.Header, 0, len(l.Headers))
		for _, h := range l.Headers {
			headers = append(headers, input.Header{Key: h.Key, Value: h.Value})
		}
		return headers
	}}
}

// message returns the rejected record for topic. acceptLate marks it to be applied even if it is late.
func (l *Letter) message(topic string, acceptLate bool) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{Topic: topic, Key: sarama.ByteEncoder(l.Key), Metadata: l.Source.Partition}
	if l.Value != nil {
		m.Value = sarama.ByteEncoder(l.Value)
	}
	for _, h := range l.Headers {
		// The key of a copy need not lead to its partition, so the record must be forwarded again.
		if h.Key != records.HeaderAcceptLate && h.Key != records.HeaderForwarded {
			m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
		}
	}
	if l.Rejection != "" {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(ledger.Header), Value: []byte(l.Rejection)})
	}
	if acceptLate {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(records.HeaderAcceptLate), Value: []byte("true")})
	}
	return m
}

// Parse reads dead letters as Letter's JSON, one after the other. It reads all
// before it returns any, so that none is replayed if one is invalid.
func Parse(r io.Reader) ([]*Letter, error) {
	d := json.NewDecoder(r)
	d.DisallowUnknownFields()
	var letters []*Letter
	for {
		var l Letter
		switch err := d.Decode(&l); {
		case errors.Is(err, io.EOF):
			return letters, nil
		case err != nil:
			return nil, fmt.Errorf("reading dead letter %d: %w", len(letters)+1, err)
		}
		letters = append(letters, &l)
	}
}
