package schemas

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"deliverystat/kafka"
)

// ref names a schema. Each context of a registry has its own IDs, so an ID is valid only together
// with the subject, by which the registry finds the context.
type ref struct {
	id    uint32
	guid  string // instead of id and subject
	topic string // of the subject; "" if it is not known
	part  part
}

// subject returns "" if it is not known.
func (r ref) subject() string {
	if r.topic == "" {
		return ""
	}
	return r.topic + "-" + string(r.part)
}

func (r ref) String() string {
	if r.guid != "" {
		return r.guid
	}
	return strconv.FormatUint(uint64(r.id), 10)
}

// frame is a key or a value with a reference to its writer schema.
type frame struct {
	ref
	payload []byte
	message string // the name of a Protobuf message, if a header has it
	problem string // why the schema cannot be requested
}

// part is the key or the value of a record, as subjects and headers name it.
type part string

const (
	keyPart   part = "key"
	valuePart part = "value"
)

const maxFrames = 2

// frames returns the schema references of a part of r, from a header and from a prefix. Both can
// occur, because some applications copy the headers of the record that they consumed, and Avro can
// begin with a zero. So a prefix comes first, unless its ID is unlikely. The result is in buffer, which must be empty.
func frames(r *kafka.Record, p part, buffer *[maxFrames]frame) []frame {
	all, b := buffer[:0], r.Value
	if p == keyPart {
		b = r.Key
	}
	if b == nil {
		return nil
	}
	if len(r.Headers) > 0 {
		if f, ok := inHeaders(r.Headers, p, b); ok {
			all = append(all, f)
		}
	}
	if hasPrefix(b) {
		all = all[:len(all)+1]
		f := &all[len(all)-1]
		if f.setID(uint64(binary.BigEndian.Uint32(b[1:])), b[prefixSize:]); len(all) > 1 && f.problem == "" && f.id <= maxLikelyID {
			slices.Reverse(all)
		}
	}
	for i := range all {
		if r.Topic != "" && all[i].guid == "" {
			all[i].topic, all[i].part = r.Topic, p
		}
	}
	return all
}

const prefixSize = 5

// maxLikelyID exceeds the IDs that registries assign. A greater one is probably the start of Avro
// whose schema is in a header, and looking each up would cost one request per record.
const maxLikelyID = 1<<24 - 1

// isJSON reports whether b needs no schema to be read.
func isJSON(b []byte) bool {
	return len(b) > 0 && (b[0] == '{' || b[0] == '"') && json.Valid(b)
}

// hasPrefix reports whether b needs the prefix of Confluent's serializers: a zero and the ID of a schema.
func hasPrefix(b []byte) bool { return len(b) >= prefixSize && b[0] == 0 && !isJSON(b[prefixSize:]) }

func withID(id uint64, payload []byte) (f frame) {
	f.setID(id, payload)
	return f
}

// setID sets a problem instead if no schema can have this ID. Registries respond to an ID beyond
// their range with errors that look like an outage.
func (f *frame) setID(id uint64, payload []byte) {
	switch {
	case id == 0:
		f.problem = "schema 0 does not exist: Apicurio's own converters write 8-byte IDs unless configured with apicurio.registry.as-confluent=true"
	case id > math.MaxInt32:
		f.problem = fmt.Sprintf("schema %d does not exist: IDs are signed 32-bit numbers", id)
	default:
		f.id, f.payload = uint32(id), payload
	}
}

// inHeaders reads the headers of Confluent's and Apicurio's serializers. Confluent's holds a
// version, an ID or a GUID, and the indexes of a Protobuf message.
func inHeaders(headers []*kafka.Header, p part, b []byte) (f frame, ok bool) {
	const guidSize = 1 + 16
	var message string
	for _, h := range headers {
		switch name, v := string(h.Key), h.Value; {
		case name == "apicurio.protobuf.type":
			message = string(v)
		case name == "__"+string(p)+"_schema_id" && len(v) >= prefixSize && v[0] == 0:
			f, ok = withID(uint64(binary.BigEndian.Uint32(v[1:])), slices.Concat(v[prefixSize:], b)), true
		case name == "__"+string(p)+"_schema_id" && len(v) >= guidSize && v[0] == 1:
			s := hex.EncodeToString(v[1:guidSize])
			guid := strings.Join([]string{s[:8], s[8:12], s[12:16], s[16:20], s[20:]}, "-")
			f, ok = frame{ref: ref{guid: guid}, payload: slices.Concat(v[guidSize:], b)}, true
		case name == "apicurio."+string(p)+".contentId" && len(v) == 8:
			f, ok = withID(binary.BigEndian.Uint64(v), b), true
		case name == "apicurio."+string(p)+".globalId" && !ok:
			f, ok = frame{problem: "the header " + name + " has an ID that the Confluent API cannot resolve: set apicurio.registry.use-id=contentId on the producer"}, true
		}
	}
	f.message = message
	return f, ok && !isDocument(b) && (len(b) < prefixSize || b[0] != 0 || !isJSON(b[prefixSize:]))
}

// isDocument reports whether b is JSON other than a number: a small Avro integer looks like a digit.
func isDocument(b []byte) bool {
	text := bytes.TrimLeft(b, " \t\r\n")
	return len(text) > 0 && strings.IndexByte(`{["n`, text[0]) >= 0 && json.Valid(text)
}
