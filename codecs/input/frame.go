package input

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
)

// Schema registry serializers prefix each value with a frame: a zero byte and a schema ID of four
// bytes (eight with Apicurio). AWS Glue uses the byte 3, a compression byte and a 16-byte ID. No
// JSON begins this way, so a frame before JSON can be removed without querying the registry.

// unframed returns the JSON object after a frame, or else text. A key may also be a JSON string.
func unframed(text string, key bool) string {
	for _, length := range frameLengths(text) {
		if len(text) <= length || text[length] != '{' && (!key || text[length] != '"') {
			continue
		}
		if jsonvalue.Validate(text[length:]) == "" {
			return text[length:]
		}
	}
	return text
}

// frameLengths returns the lengths of the frames with which text may begin.
func frameLengths(text string) []int {
	switch {
	case strings.HasPrefix(text, "\x00"):
		return []int{5, 9}
	case strings.HasPrefix(text, "\x03\x00"):
		return []int{18}
	}
	return nil
}

// Unframed returns the JSON object after a frame, or else value. Its strings may have another encoding than UTF-8.
func Unframed(value []byte) []byte {
	for _, length := range frameLengths(plaintext.Of(value)) {
		if len(value) > length && value[length] == '{' && json.Valid(value[length:]) {
			return value[length:]
		}
	}
	return value
}

// IsBinary reports whether the value of a record is Avro, Protobuf or other data that a decoder rejects as binary.
func IsBinary(value []byte) bool { return frameProblem(plaintext.Of(value)) != "" }

// frameProblem describes a framed or binary value that is not JSON. It returns "" for text.
func frameProblem(text string) string {
	switch {
	case len(text) > 5 && text[0] == 0:
		return fmt.Sprintf("value is Avro or Protobuf with schema registry ID %d, not JSON: "+
			"read its topic with --sources and --schema-registry-url", binary.BigEndian.Uint32([]byte(text[1:5])))
	case len(text) > 18 && text[0] == 3 && (text[1] == 0 || text[1] == 5):
		return "value is in the AWS Glue Schema Registry wire format, which is supported only for uncompressed JSON"
	case isBinary(text) && text[0] != 0:
		return "value is binary, not JSON, and does not begin with a schema ID: Avro and Protobuf need a schema registry. " +
			"Have the producer use the registry's serializer, and read its topic with --sources and --schema-registry-url"
	}
	return ""
}

// isBinary reports whether text has a control character, and does not begin like JSON. Avro and Protobuf write small
// lengths and field numbers as such characters. Text in another character set has none.
func isBinary(text string) bool {
	isControl := func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' }
	return strings.IndexAny(text, "{[") != 0 && strings.ContainsFunc(text, isControl)
}

// textOf returns a value as JSON text, or the reason why it is invalid.
func (d *Decoder) textOf(x *jsonvalue.Index, value []byte) (text, problem string) {
	text = strings.TrimPrefix(unframed(plaintext.Of(value), false), "\ufeff")
	if problem = x.Validate(text); problem != "" {
		problem = cmp.Or(frameProblem(text), problem)
	}
	return text, problem
}
