package schemas

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// mainFile is the name of a schema among the files that it imports.
const mainFile = "schema of the record"

// importable are files that registries do not keep, since the clients of Confluent have
// them: what Kafka Connect says of fields, and its decimals.
const (
	metaFile = `syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";
message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
extend google.protobuf.FileOptions { Meta file_meta = 1088; }
extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`
	decimalFile = `syntax = "proto3"; package confluent.type; message Decimal { bytes value = 1; int32 scale = 2; }`
)

// protobufReader reads what was written with one file of messages.
type protobufReader struct{ file protoreflect.FileDescriptor }

// newProtobufReader compiles a schema; imports are the files that it refers to, by name.
func newProtobufReader(schema string, imports map[string]string) (reader, error) {
	files := map[string]string{"confluent/meta.proto": metaFile, "confluent/type/decimal.proto": decimalFile}
	maps.Copy(files, imports)
	files[mainFile] = schema
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
		Accessor: protocompile.SourceAccessorFromMap(files),
	})}
	compiled, err := compiler.Compile(context.Background(), mainFile) // it reads from memory only
	if err != nil {
		return nil, err
	}
	return &protobufReader{compiled[0]}, nil
}

// read implements reader. Names are those of the schema, and fields that were not sent for
// being zero are written: the first status of an enum is one.
func (r *protobufReader) read(payload []byte) ([]byte, error) {
	descriptor, payload, err := r.message(payload)
	if err != nil {
		return nil, err
	}
	message := dynamicpb.NewMessage(descriptor)
	if err := proto.Unmarshal(payload, message); err != nil {
		return nil, errors.New("the bytes are not a valid " + string(descriptor.FullName()))
	}
	left := maxText
	if !fits(message, &left) {
		return nil, errTooLarge
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(message)
	if err != nil {
		return nil, fmt.Errorf("converting to JSON: %w", err)
	}
	return text, nil
}

// message finds the message of a payload by the indexes before it: how many, and of each
// level the place among its messages. Old clients for .NET and Python do not write them as
// signed numbers.
func (r *protobufReader) message(payload []byte) (protoreflect.MessageDescriptor, []byte, error) {
	if len(payload) > 0 && payload[0] == 0 { // the first one
		if r.file.Messages().Len() == 0 {
			return nil, nil, errors.New("the schema defines no messages")
		}
		return r.file.Messages().Get(0), payload[1:], nil
	}
	for _, number := range []func([]byte) (int64, int){binary.Varint, unsigned} {
		if descriptor, rest := r.find(payload, number); descriptor != nil {
			return descriptor, rest, nil
		}
	}
	return nil, nil, errors.New("the payload does not start with valid message indexes")
}

func unsigned(b []byte) (int64, int) {
	v, n := binary.Uvarint(b)
	return int64(v), n
}

func (r *protobufReader) find(payload []byte, number func([]byte) (int64, int)) (protoreflect.MessageDescriptor, []byte) {
	next := func() int64 {
		v, n := number(payload)
		if n <= 0 {
			return -1
		}
		payload = payload[n:]
		return v
	}
	var found protoreflect.MessageDescriptor
	messages := r.file.Messages()
	for count := next(); count > 0; count-- {
		i := next()
		if i < 0 || i >= int64(messages.Len()) {
			return nil, nil
		}
		found = messages.Get(int(i))
		messages = found.Messages()
	}
	return found, payload
}

// fits takes from left about what the JSON of a message needs, and reports whether there
// was as much: a message of two bytes may have a thousand fields that are zero.
func fits(m protoreflect.Message, left *int) bool {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		*left -= len(fields.Get(i).Name()) + 8
	}
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.IsMap():
			v.Map().Range(func(key protoreflect.MapKey, v protoreflect.Value) bool {
				*left -= len(key.String()) + 8
				return fitsValue(field.MapValue(), v, left)
			})
		case field.IsList():
			for i := 0; i < v.List().Len() && fitsValue(field, v.List().Get(i), left); i++ {
				continue
			}
		default:
			fitsValue(field, v, left)
		}
		return *left > 0
	})
	return *left > 0
}

func fitsValue(field protoreflect.FieldDescriptor, v protoreflect.Value, left *int) bool {
	switch field.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return fits(v.Message(), left)
	case protoreflect.StringKind:
		*left -= len(v.String())
	case protoreflect.BytesKind:
		*left -= 2 * len(v.Bytes())
	default:
	}
	*left -= 8
	return *left > 0
}
