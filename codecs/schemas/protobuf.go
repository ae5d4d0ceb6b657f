package schemas

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// mainFile is the name of a schema among the files that it imports.
const mainFile = "schema of the record"

// protobufReader decodes the messages of one Protobuf file.
type protobufReader struct {
	file  protoreflect.FileDescriptor
	types linker.Resolver // of the file and its imports
}

// newProtobufReader compiles a schema; imports are the files that it refers to, by name.
func newProtobufReader(schema string, imports map[string]string) (reader, error) {
	files := confluentFiles()
	maps.Copy(files, imports)
	files[mainFile] = schema
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(protocompile.ResolverFunc(func(name string) (protocompile.SearchResult, error) {
		text, ok := files[name]
		if !ok && strings.HasPrefix(name, "google/type/") {
			file, err := protoregistry.GlobalFiles.FindFileByPath(name)
			return protocompile.SearchResult{Desc: file}, err
		} else if !ok {
			return protocompile.SearchResult{}, errors.New("the schema has no reference for this import")
		}
		// Some clients register the compiled descriptor, and some registries return it as it is.
		file := &descriptorpb.FileDescriptorProto{}
		if b, err := base64.StdEncoding.DecodeString(text); err == nil && proto.Unmarshal(b, file) == nil {
			file.Name = &name
			nameFields(file.GetMessageType())
			return protocompile.SearchResult{Proto: file}, nil
		}
		parsed, err := parsePrinted(name, text)
		return protocompile.SearchResult{ParseResult: parsed}, err
	}))}
	compiled, err := compiler.Compile(context.Background(), mainFile) // it reads from memory only
	if err != nil {
		return nil, err
	}
	if err := checkTypes(compiled[0], map[string]bool{}); err != nil {
		return nil, err
	}
	return &protobufReader{compiled[0], linker.ResolverFromFile(compiled[0])}, nil
}

// nameFields gives each field a JSON name, which the compiler requires and clients leave out.
func nameFields(messages []*descriptorpb.DescriptorProto) {
	for _, m := range messages {
		for _, field := range m.GetField() {
			field.JsonName = field.Name
		}
		nameFields(m.GetNestedType())
	}
}

// read implements reader. Serializers differ in how the payload's prefix identifies the message
// type, so each way is tried. A type that leaves no unknown fields is preferred.
func (r *protobufReader) read(payload []byte) ([]byte, error) {
	var fallback *dynamicpb.Message
	err := errors.New("the payload does not start with valid message indexes")
	for _, find := range []func([]byte) (protoreflect.MessageDescriptor, []byte){
		r.byName, r.byIndexes(binary.Varint, false), r.byIndexes(binary.Varint, true), r.byIndexes(unsigned, false),
	} {
		descriptor, rest := find(payload)
		if descriptor == nil || descriptor.IsMapEntry() || fallback != nil && descriptor == fallback.Descriptor() {
			continue
		}
		var message *dynamicpb.Message
		if message, err = unmarshal(descriptor, rest); err == nil && len(message.GetUnknown()) == 0 {
			return r.appendMessage(nil, message, 0)
		}
		fallback = cmp.Or(fallback, message)
	}
	if fallback == nil {
		return nil, err
	}
	return r.appendMessage(nil, fallback, 0)
}

// readNamed reads a payload whose message is named in a header.
func (r *protobufReader) readNamed(name string, payload []byte) ([]byte, error) {
	descriptor := named(r.file.Messages(), name)
	if descriptor == nil {
		return nil, fmt.Errorf("it has no message %.100q", name)
	}
	message, err := unmarshal(descriptor, payload)
	if err != nil {
		return nil, err
	}
	return r.appendMessage(nil, message, 0)
}

func unmarshal(descriptor protoreflect.MessageDescriptor, payload []byte) (*dynamicpb.Message, error) {
	message := dynamicpb.NewMessage(descriptor)
	if err := proto.Unmarshal(payload, message); err != nil {
		return nil, errors.New("the bytes are not a valid " + string(descriptor.FullName()))
	}
	return message, nil
}

// named returns the outermost message with a simple or a full name, or nil.
func named(messages protoreflect.MessageDescriptors, name string) protoreflect.MessageDescriptor {
	for i := range messages.Len() {
		if m := messages.Get(i); string(m.Name()) == name || string(m.FullName()) == name {
			return m
		}
	}
	for i := range messages.Len() {
		if m := named(messages.Get(i).Messages(), name); m != nil {
			return m
		}
	}
	return nil
}

// byName reads what Apicurio's serializer writes: a delimited message whose field 1 is the name.
func (r *protobufReader) byName(payload []byte) (protoreflect.MessageDescriptor, []byte) {
	const nameTag = 1<<3 | byte(protowire.BytesType)
	reference, n := protowire.ConsumeBytes(payload)
	if len(reference) == 0 || reference[0] != nameTag {
		return nil, nil
	}
	name, _ := protowire.ConsumeString(reference[1:])
	return named(r.file.Messages(), name), payload[n:]
}

// byIndexes returns a parser of Confluent's prefix: a count, and the message index at each nesting
// level. Java counts only declared messages; other clients also count the entry types of map
// fields. Old .NET and Python clients write unsigned numbers.
func (r *protobufReader) byIndexes(number func([]byte) (int64, int), declared bool) func([]byte) (protoreflect.MessageDescriptor, []byte) {
	return func(payload []byte) (found protoreflect.MessageDescriptor, rest []byte) {
		next := func() int64 {
			v, n := number(payload)
			if n <= 0 {
				return -1
			}
			payload = payload[n:]
			return v
		}
		messages, count := r.file.Messages(), next()
		if count == 0 && messages.Len() > 0 { // short for the first one
			return messages.Get(0), payload
		}
		for ; count > 0; count-- {
			index := next()
			found = nil
			for i := 0; i < messages.Len() && index >= 0; i++ {
				if m := messages.Get(i); !declared || !m.IsMapEntry() {
					if index--; index < 0 {
						found = m
					}
				}
			}
			if found == nil {
				return nil, nil
			}
			messages = found.Messages()
		}
		return found, payload
	}
}

func unsigned(b []byte) (int64, int) {
	v, n := binary.Uvarint(b)
	return int64(v), n
}
