package samples

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
)

// splitKey parses a line that a console consumer printed with its key, "D-1<tab>{…}", optionally
// after "CreateTime:1796000400123", partition and offset. It also drops a log prefix before the
// event.
func (r *Record) splitKey() {
	line := r.Value
	begin := bytes.LastIndexByte(line, '\t') + 1
	if rest := line[begin:]; begin == 0 || string(rest) != "null" && !(bytes.HasPrefix(rest, []byte("{")) && json.Valid(rest)) {
		if begin = bytes.IndexByte(line, '{'); begin <= 0 || !json.Valid(line[begin:]) {
			return
		}
	}
	r.Value = line[begin:]
	var rest []string // the headers, the key, or both
	for field := range strings.SplitSeq(strings.TrimRight(string(line[:begin]), "\t:|;, "), "\t") {
		switch name, value, _ := strings.Cut(field, ":"); name {
		case "CreateTime", "LogAppendTime":
			n, _ := strconv.ParseInt(value, 10, 64) // 0 is none
			r.Time = n * int64(time.Millisecond)
		case "Partition", "Offset", "NO_TIMESTAMP", "NO_HEADERS":
		default:
			rest = append(rest, field)
		}
	}
	if n := len(rest); n > 1 || n == 1 && printedHeaders.MatchString(rest[0]) {
		for pair := range strings.SplitSeq(rest[0], ",") {
			if name, value, ok := strings.Cut(pair, ":"); ok {
				r.Headers = append(r.Headers, input.Header{Key: name, Value: []byte(value)})
			}
		}
		rest = rest[1:]
	}
	if len(rest) == 0 {
		return
	}
	if key := rest[len(rest)-1]; key != "" && key != "null" && (key[0] == '{' || !strings.ContainsFunc(key, unicode.IsSpace)) {
		r.Key = []byte(strings.Trim(key, `"`))
	}
}

// printedHeaders distinguishes the console consumer's headers from a key such as north:701.
var printedHeaders = regexp.MustCompile(`^__\w+:|^[\w.-]+:[^,]*,[\w.-]+:`)

// unwrap removes the envelope of kcat -J, rpk and the REST proxy: topic, partition, offset, key,
// value.
func (r *Record) unwrap() {
	if !bytes.Contains(r.Value, []byte(`"partition"`)) || !bytes.Contains(r.Value, []byte(`"offset"`)) || !gjson.ValidBytes(r.Value) {
		return
	}
	all := gjson.ParseBytes(r.Value)
	value := all.Get("payload")
	if !value.Exists() {
		value = all.Get("value")
	}
	if all.Get("partition").Type != gjson.Number || all.Get("offset").Type != gjson.Number || !value.Exists() {
		return
	}
	r.Value, r.Topic = input.Unframed(content(value)), all.Get("topic").Str
	// A zero in the value was an escape in the file. kcat copies the other bytes of a binary value, which have no encoding.
	r.needsNoEncoding = utf8.Valid(r.Value) || input.IsBinary(r.Value)
	if key := all.Get("key"); key.Type != gjson.Null {
		r.Key = content(key)
	}
	for _, name := range []string{"ts", "timestamp"} {
		if ms := all.Get(name); ms.Type == gjson.Number && ms.Int() > 0 {
			r.Time = ms.Int() * int64(time.Millisecond)
		}
	}
	r.Headers = headers(all.Get("headers"))
}

// content returns the content of a string, or the raw JSON of any other value.
func content(v gjson.Result) []byte {
	if v.Type == gjson.String {
		return []byte(v.Str)
	}
	return []byte(v.Raw)
}

// headers reads [name, value, name, value], objects with key and value, or one object.
func headers(list gjson.Result) []input.Header {
	var all []input.Header
	add := func(name, value gjson.Result) bool {
		h := input.Header{Key: name.String()}
		if value.Type != gjson.Null {
			h.Value = content(value)
		}
		all = append(all, h)
		return true
	}
	if list.IsObject() {
		list.ForEach(add)
		return all
	}
	items := list.Array()
	for i := 0; i < len(items); i++ {
		switch {
		case items[i].IsObject():
			add(items[i].Get("key"), items[i].Get("value"))
		case i+1 < len(items):
			add(items[i], items[i+1])
			i++
		}
	}
	return all
}

// withoutQuotes returns the content of a JSON string, or else value.
func withoutQuotes(value []byte) []byte {
	if len(value) > 0 && value[0] == '"' && gjson.ValidBytes(value) {
		return []byte(gjson.ParseBytes(value).Str)
	}
	return value
}
