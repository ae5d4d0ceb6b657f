package samples

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

// takeKey takes a line apart that a consumer printed with its key: "D-1<tab>{…}", and
// before it "CreateTime:1796000400123", partition and offset where they were asked for.
// Also what a log has before the event is left out.
func (r *Record) takeKey() {
	line := r.Value
	begin := bytes.IndexByte(line, '{')
	if begin <= 0 || !json.Valid(line[begin:]) {
		if begin = bytes.LastIndexByte(line, '\t') + 1; begin == 0 || string(line[begin:]) != "null" {
			return
		}
	}
	before, value := string(line[:begin]), line[begin:]
	fields := strings.Split(strings.TrimRight(before, "\t:|;, "), "\t")
	if key := fields[len(fields)-1]; key != "" && !strings.ContainsFunc(key, unicode.IsSpace) {
		r.Key = []byte(strings.Trim(key, `"`))
	}
	for _, field := range fields[:len(fields)-1] {
		if ms, ok := strings.CutPrefix(field, "CreateTime:"); ok {
			n, _ := strconv.ParseInt(ms, 10, 64) // 0 is none
			r.Time = n * int64(time.Millisecond)
		}
	}
	r.Value = value
}

// unwrap takes off what kcat -J, rpk and the REST proxy put around a record: topic,
// partition, offset, key and value.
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
	r.Value = content(value)
	if key := all.Get("key"); key.Type != gjson.Null {
		r.Key = content(key)
	}
	for _, name := range []string{"ts", "timestamp"} {
		if ms := all.Get(name); ms.Type == gjson.Number {
			r.Time = ms.Int() * int64(time.Millisecond)
		}
	}
	r.Headers = headers(all.Get("headers"))
}

// content returns a text as it is without its quotes, and all else as it is written.
func content(v gjson.Result) []byte {
	if v.Type == gjson.String {
		return []byte(v.Str)
	}
	return []byte(v.Raw)
}

// headers reads [name, value, name, value], or objects with key and value.
func headers(list gjson.Result) []codecs.Header {
	var all []codecs.Header
	items := list.Array()
	for i := 0; i < len(items); i++ {
		switch {
		case items[i].IsObject():
			all = append(all, codecs.Header{Key: items[i].Get("key").String(), Value: content(items[i].Get("value"))})
		case i+1 < len(items):
			all = append(all, codecs.Header{Key: items[i].String(), Value: content(items[i+1])})
			i++
		}
	}
	return all
}

// withoutQuotes returns the content of a JSON text, and all else as it is.
func withoutQuotes(value []byte) []byte {
	if len(value) > 0 && value[0] == '"' && gjson.ValidBytes(value) {
		return []byte(gjson.ParseBytes(value).Str)
	}
	return value
}

func firstRune(b []byte) (rune, int) { return utf8.DecodeRune(b) }
