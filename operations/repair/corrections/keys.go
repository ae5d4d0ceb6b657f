package corrections

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/IBM/sarama"
	"github.com/tidwall/gjson"

	"deliverystat/kafka"
	"deliverystat/processors/records"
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

// detectKeyFormat returns the most frequent format among the newest events of a topic, and whether it has any.
func detectKeyFormat(ctx context.Context, client sarama.Client, topic string) (best keyFormat, sampled bool, err error) {
	partitions, err := kafka.LastOfTopics(ctx, client, keySample, topic)
	if err != nil {
		return best, false, err
	}
	sample := slices.Concat(partitions...)
	type place struct {
		partition int32
		offset    int64
	}
	forwarded := map[place]bool{} // their keys may be anything, and their copies have the keys that count
	for _, r := range sample {
		if original, ok := records.OriginalOf(r); ok {
			forwarded[place{original.Partition, original.Offset}] = true
		}
	}
	counts := map[keyFormat]int{}
	for _, r := range sample {
		if r.Value == nil || len(r.Key) == 0 || forwarded[place{r.Partition, r.Offset}] {
			continue
		}
		format := keyFormatOf(string(r.Key))
		if counts[format]++; counts[format] > counts[best] {
			best = format
		}
	}
	return best, len(counts) > 0, nil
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
