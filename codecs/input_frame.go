package codecs

import (
	"encoding/binary"
	"fmt"
	"strings"

	"deliverystat/codecs/internal/jsonvalue"
)

// A serializer that knows a schema registry puts a frame before what it writes: a byte 0
// and the ID of the schema, of four bytes or, by Apicurio's own rule, eight. That of AWS Glue
// is a byte 3, one that tells the compression, and sixteen of the ID. No JSON begins so, and
// a frame before JSON can be taken off without asking anybody.

// unframed returns the JSON object behind a frame, or text as it is. In a key, a string is
// taken too.
func unframed(text string, key bool) string {
	var lengths []int
	switch {
	case text == "":
	case text[0] == 0:
		lengths = []int{5, 9}
	case strings.HasPrefix(text, "\x03\x00"):
		lengths = []int{18}
	}
	for _, length := range lengths {
		if len(text) <= length || text[length] != '{' && (!key || text[length] != '"') {
			continue
		}
		if jsonvalue.Validate(text[length:]) == "" {
			return text[length:]
		}
	}
	return text
}

// frameFault says what a value is that begins as a frame does and is not JSON, or "".
func frameFault(text string) string {
	switch {
	case len(text) > 5 && text[0] == 0:
		return fmt.Sprintf("value is Avro or Protobuf with schema registry ID %d, not JSON: "+
			"read its topic with --sources and --schema-registry-url", binary.BigEndian.Uint32([]byte(text[1:5])))
	case len(text) > 18 && text[0] == 3 && (text[1] == 0 || text[1] == 5):
		return "value is in the AWS Glue Schema Registry wire format, which is supported only for uncompressed JSON"
	}
	return ""
}

// textOf returns a value as JSON text, or why it is none.
func (d *Decoder) textOf(x *jsonvalue.Index, value []byte) (text, fault string) {
	text = textOf(value)
	if d.rules < Rules2 {
		return text, x.Validate(text)
	}
	text = strings.TrimPrefix(unframed(text, false), "\ufeff")
	if fault = x.Validate(text); fault != "" {
		if framed := frameFault(text); framed != "" {
			fault = framed
		}
	}
	return text, fault
}
