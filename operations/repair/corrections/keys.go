package corrections

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/IBM/sarama"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
)

// keyFormat is how the producers of the input encode a delivery ID as a record key. A converter
// may write D-1 as "D-1" or {"schema":…,"payload":"D-1"}, and each form hashes to another
// partition, where the delivery would be counted a second time. The zero value is the plain ID.
type keyFormat struct {
	prefix, suffix string
	quoted         bool
}

// keySample is how many of the newest records decide the format.
const keySample = 1000

// detectKeyFormat returns the most frequent format among the newest events of a topic, and whether it has any. Only a
// key that contains the delivery ID of its record counts, because any other event is placed by its plain ID.
func detectKeyFormat(ctx context.Context, client sarama.Client, topic string, d *input.Decoder) (best keyFormat, sampled bool, err error) {
	partitions, err := kafka.LastOfTopics(ctx, client, keySample, topic)
	if err != nil {
		return best, false, err
	}
	counts := map[keyFormat]int{}
	var decoded input.Decoded
	for _, r := range slices.Concat(partitions...) {
		if r.Value == nil {
			continue
		}
		sampled = true
		d.Decode(table.Copy(r), &decoded)
		format := keyFormatOf(string(r.Key))
		if decoded.Outcome != input.IsEvent || decoded.ForeignKey || !bytes.Equal(format.key(decoded.Event.DeliveryID), r.Key) {
			continue
		}
		if counts[format]++; counts[format] > counts[best] {
			best = format
		}
	}
	return best, sampled, nil
}

// keyFormatOf finds the ID in a key: a JSON string, the payload beside a schema, or the only column.
func keyFormatOf(key string) keyFormat {
	if !strings.HasPrefix(key, `"`) && !strings.HasPrefix(key, "{") || !gjson.Valid(key) {
		return keyFormat{}
	}
	id := gjson.Parse(key)
	for depth := 0; depth < 2 && id.IsObject(); depth++ {
		var inner gjson.Result
		id.ForEach(func(name, value gjson.Result) bool {
			inner = value
			return name.Str != "payload"
		})
		id = inner
	}
	at := strings.LastIndex(key, id.Raw)
	if id.Type != gjson.String && id.Type != gjson.Number || at < 0 {
		return keyFormat{}
	}
	return keyFormat{key[:at], key[at+len(id.Raw):], id.Type == gjson.String}
}

// key returns the record key of a delivery.
func (f keyFormat) key(id string) []byte {
	if !f.quoted {
		return []byte(f.prefix + id + f.suffix)
	}
	b := bytes.NewBufferString(f.prefix)
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false) // like Jackson
	_ = encoder.Encode(id)       // a string is always encoded
	return append(b.Bytes()[:b.Len()-1], f.suffix...)
}

// Key returns the record key that the producers of the input use for a delivery.
func (t *Table) Key(id string) []byte { return t.input.keys.key(id) }

// Hasher returns the partitioner of the input.
func (t *Table) Hasher() kafka.Hasher { return t.input.config.Hasher }
