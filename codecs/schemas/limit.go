package schemas

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// maxText limits the JSON of a record to several times Kafka's record size. Field names come from
// the schema, so a small record can repeat them a million times.
const maxText = 16 << 20

var errTooLarge = fmt.Errorf("value exceeds %d MiB as JSON", maxText>>20)

var errNotUTF8 = errors.New("a string is not valid UTF-8")

// object is a decoded Avro record.
type object struct {
	names  []string
	values []any
}

// text is a value that is already JSON.
type text string

// appendJSON appends a value from the Avro library as JSON.
func appendJSON(to []byte, v any) (_ []byte, err error) {
	if len(to) > maxText {
		return to, errTooLarge
	}
	switch v := v.(type) {
	case nil:
		return append(to, "null"...), nil
	case text:
		return append(to, v...), nil
	case bool:
		return strconv.AppendBool(to, v), nil
	case int32:
		return strconv.AppendInt(to, int64(v), 10), nil
	case int64:
		return strconv.AppendInt(to, v, 10), nil
	case float32:
		return appendFloat(to, float64(v), 32), nil
	case float64:
		return appendFloat(to, v, 64), nil
	case string:
		if !utf8.ValidString(v) {
			return to, errNotUTF8
		}
		return gjson.AppendJSONString(to, v), nil
	case []any:
		to = append(to, '[')
		for _, element := range v {
			if to, err = appendJSON(separated(to), element); err != nil {
				return to, err
			}
		}
		return append(to, ']'), nil
	case blob:
		return fmt.Appendf(to, "%q", base64.StdEncoding.EncodeToString(v)), nil
	case map[string]any:
		o := object{names: slices.Sorted(maps.Keys(v))}
		for _, name := range o.names {
			o.values = append(o.values, v[name])
		}
		return appendJSON(to, &o)
	case *object:
		to = append(to, '{')
		for i, value := range v.values {
			to = append(gjson.AppendJSONString(separated(to), v.names[i]), ':')
			if to, err = appendJSON(to, value); err != nil {
				return to, err
			}
		}
		return append(to, '}'), nil
	default:
		return to, fmt.Errorf("a value of type %T cannot be converted to JSON", v)
	}
}

// appendFloat writes a number, or null where JSON has none.
func appendFloat(to []byte, v float64, bits int) []byte {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return append(to, "null"...)
	}
	return strconv.AppendFloat(to, v, 'g', -1, bits)
}
