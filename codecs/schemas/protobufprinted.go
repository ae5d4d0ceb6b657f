package schemas

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Most serializers register a compiled descriptor, and the registry prints a text from it. That text need not be valid
// source. A map becomes a nested type with the option map_entry. Karapace also drops allow_alias, and lists reserved numbers
// and names in one statement. Asking for the descriptor is no remedy, because Karapace fails on a schema with references.

// reservedStatement matches a line that has only such a statement, on which no decoding depends.
var reservedStatement = regexp.MustCompile(`(?m)^[ \t]*reserved[ \t][^;=\n]*;[ \t]*$`)

// parsePrinted parses a schema without the checks for handwritten source. The registry has checked the original.
func parsePrinted(name, text string) (parser.Result, error) {
	handler := reporter.NewHandler(nil)
	file, err := parser.Parse(name, strings.NewReader(reservedStatement.ReplaceAllString(text, "")), handler)
	if err != nil {
		return nil, err
	}
	return parser.ResultFromAST(file, false, handler)
}

// checkTypes returns an error if a file or its imports have a type on which the decoder would panic. Only the skipped
// checks exclude such types. seen has the paths of the checked files.
func checkTypes(file protoreflect.FileDescriptor, seen map[string]bool) error {
	if seen[file.Path()] {
		return nil
	}
	seen[file.Path()] = true
	for i := range file.Imports().Len() {
		if err := checkTypes(file.Imports().Get(i).FileDescriptor, seen); err != nil {
			return err
		}
	}
	return walk.Descriptors(file, checkType)
}

func checkType(d protoreflect.Descriptor) error {
	switch d := d.(type) {
	case protoreflect.EnumDescriptor:
		if d.Values().Len() == 0 {
			return fmt.Errorf("the enum %s has no value", d.FullName())
		}
	case protoreflect.MessageDescriptor:
		if d.IsMapEntry() && !isMapEntry(d.Fields().ByNumber(1), d.Fields().ByNumber(2)) {
			return fmt.Errorf("%s is no valid entry of a map", d.FullName())
		}
	}
	return nil
}

func isMapEntry(key, value protoreflect.FieldDescriptor) bool {
	if key == nil || value == nil || key.Cardinality() == protoreflect.Repeated || value.Cardinality() == protoreflect.Repeated {
		return false
	}
	return !slices.Contains([]protoreflect.Kind{
		protoreflect.FloatKind, protoreflect.DoubleKind, protoreflect.BytesKind, protoreflect.EnumKind, protoreflect.MessageKind, protoreflect.GroupKind,
	}, key.Kind())
}
