package schemas

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This is the JSON mapping of Protobuf with the names of the schema. protojson cannot be used for
// an entire message: it fails for one field that is not even used, such as an Any of an unknown
// type, and cannot say which defaults were not sent.

// maxAnys bounds how deep Any is unpacked within Any, since each level is parsed again.
const maxAnys = 4

// appendMessage writes m. anys is the number of enclosing Any messages.
func (r *protobufReader) appendMessage(to []byte, m protoreflect.Message, anys int) (_ []byte, err error) {
	descriptor := m.Descriptor()
	fields := descriptor.Fields()
	switch name := descriptor.FullName(); {
	case name == "google.protobuf.Any" && hasKinds(fields, protoreflect.StringKind, protoreflect.BytesKind):
		return r.appendAny(to, m.Get(fields.Get(0)).String(), m.Get(fields.Get(1)).Bytes(), anys)
	case name == "confluent.type.Decimal" && hasKinds(fields, protoreflect.BytesKind, protoreflect.Uint32Kind, protoreflect.Int32Kind):
		// As Debezium writes a number without a fixed scale, which the decoder reads as its digits.
		unscaled := base64.StdEncoding.EncodeToString(m.Get(fields.Get(0)).Bytes())
		return fmt.Appendf(to, `{"scale":%d,"value":%q}`, m.Get(fields.Get(2)).Int(), cmp.Or(unscaled, "AA==")), nil
	case name.Parent() == "google.protobuf" && name != "google.protobuf.Any":
		text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m.Interface())
		if err != nil {
			text = []byte("null") // such as a Value without a kind
		}
		return append(to, text...), nil
	}
	to = append(to, '{')
	for i := range fields.Len() {
		field := fields.Get(i)
		sent := m.Has(field)
		if !sent && field.HasPresence() {
			continue
		}
		to = appendCase(to, field)
		to = append(gjson.AppendJSONString(separated(to), string(field.Name())), ':')
		if text, marked := unsentDefault(field); marked && !sent {
			to = fmt.Appendf(to, `"\u%04x%s"`, text[0], text[1:])
		} else if to, err = r.appendField(to, field, m.Get(field), anys); err != nil {
			return nil, err
		}
	}
	if len(to) > maxText { // a message of two bytes may have a thousand fields that are zero
		return nil, errTooLarge
	}
	return append(to, '}'), nil
}

// appendCase writes a member such as "step_case":"packed" if field is the set branch of a oneof. The plain name of the
// oneof could be status or payload, which the decoder reads without a path. A field of the schema keeps its name.
func appendCase(to []byte, field protoreflect.FieldDescriptor) []byte {
	oneof := field.ContainingOneof()
	if oneof == nil || oneof.IsSynthetic() { // as for an optional field
		return to
	}
	name := oneof.Name() + "_case"
	if field.ContainingMessage().Fields().ByName(name) != nil {
		return to
	}
	to = append(gjson.AppendJSONString(separated(to), string(name)), ':')
	return gjson.AppendJSONString(to, string(field.Name()))
}

func hasKinds(fields protoreflect.FieldDescriptors, kinds ...protoreflect.Kind) bool {
	for i, kind := range kinds {
		if i >= fields.Len() || fields.Get(i).Kind() != kind || fields.Get(i).IsList() {
			return false
		}
	}
	return true
}

// unsentDefault returns the default of a field if it may mean "not sent": see
// [input.Record.MarksDefaults]. It is marked rather than omitted, because 0 can be a status but
// must not overwrite an attribute.
func unsentDefault(field protoreflect.FieldDescriptor) (text string, marked bool) {
	switch field.Kind() {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.BoolKind:
		return "", false
	case protoreflect.EnumKind:
		if field.IsList() || field.Enum().Values().Len() == 0 {
			return "", false
		}
		text = string(field.Enum().Values().Get(0).Name())
		upper := strings.ToUpper(text)
		return text, strings.Contains(upper, "UNSPECIFIED") || strings.Contains(upper, "UNKNOWN") || strings.HasSuffix(upper, "UNSET")
	default:
		return "0", field.Cardinality() != protoreflect.Repeated
	}
}

// separated adds a comma, unless an object or an array has just begun.
func separated(to []byte) []byte {
	if last := to[len(to)-1]; last == '{' || last == '[' {
		return to
	}
	return append(to, ',')
}

// appendAny writes the message in an Any with its "@type", or only that if the schema lacks it.
func (r *protobufReader) appendAny(to []byte, url string, payload []byte, anys int) ([]byte, error) {
	to = gjson.AppendJSONString(append(to, `{"@type":`...), url)
	kind, err := r.types.FindMessageByURL(url)
	if err != nil || anys == maxAnys {
		return append(to, '}'), nil //nolint:nilerr // the event does not depend on it
	}
	message, err := unmarshal(kind.Descriptor(), payload)
	if err != nil {
		return append(to, '}'), nil //nolint:nilerr // as above
	}
	inner, err := r.appendMessage(nil, message, anys+1)
	switch {
	case err != nil:
		return nil, err
	case len(to)+len(inner) > maxText:
		return nil, errTooLarge
	case inner[0] != '{' || kind.Descriptor().FullName().Parent() == "google.protobuf":
		return fmt.Appendf(to, `,"value":%s}`, inner), nil
	case len(inner) == len("{}"):
		return append(to, '}'), nil
	}
	return append(append(to, ','), inner[1:]...), nil
}

func (r *protobufReader) appendField(to []byte, field protoreflect.FieldDescriptor, v protoreflect.Value, anys int) (_ []byte, err error) {
	switch {
	case field.IsMap():
		to = append(to, '{')
		v.Map().Range(func(key protoreflect.MapKey, v protoreflect.Value) bool {
			to = append(gjson.AppendJSONString(separated(to), key.String()), ':')
			to, err = r.appendValue(to, field.MapValue(), v, anys)
			return err == nil
		})
		return append(to, '}'), err
	case field.IsList():
		to = append(to, '[')
		for i := 0; i < v.List().Len() && err == nil; i++ {
			to, err = r.appendValue(separated(to), field, v.List().Get(i), anys)
		}
		return append(to, ']'), err
	}
	return r.appendValue(to, field, v, anys)
}

func (r *protobufReader) appendValue(to []byte, field protoreflect.FieldDescriptor, v protoreflect.Value, anys int) ([]byte, error) {
	if len(to) > maxText {
		return nil, errTooLarge
	}
	switch field.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return r.appendMessage(to, v.Message(), anys)
	case protoreflect.StringKind:
		if !utf8.ValidString(v.String()) {
			return nil, errNotUTF8
		}
		return gjson.AppendJSONString(to, v.String()), nil
	case protoreflect.BytesKind:
		return strconv.AppendQuote(to, base64.StdEncoding.EncodeToString(v.Bytes())), nil
	case protoreflect.EnumKind:
		if value := field.Enum().Values().ByNumber(v.Enum()); value != nil {
			return gjson.AppendJSONString(to, string(value.Name())), nil
		}
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return strconv.AppendQuote(to, v.String()), nil
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		if math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0) {
			return append(to, "null"...), nil
		}
		if field.Kind() == protoreflect.FloatKind {
			return strconv.AppendFloat(to, v.Float(), 'f', -1, 32), nil
		}
		return strconv.AppendFloat(to, v.Float(), 'f', -1, 64), nil
	default:
	}
	return append(to, v.String()...), nil
}
