package config

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// models builds kong's model of a grammar. The model of all commands takes ten times as long as that of one, and longer
// than most commands take to run, so it is built only when it is needed.
type models struct {
	grammar reflect.Type // a struct of commands
	options []kong.Option
}

var helpArgument = regexp.MustCompile(`^(--help|-[^-]*h)`)

// forArguments returns the options for a model that can parse args. Help describes other commands too.
func (m models) forArguments(args []string) []kong.Option {
	if len(args) == 0 || slices.ContainsFunc(args, helpArgument.MatchString) {
		return m.options
	}
	return m.forCommand(args[0])
}

// forCommand returns the options for a model without the other commands. For an unknown name, the model has all commands.
func (m models) forCommand(name string) []kong.Option {
	var others []string
	found := false
	for field := range m.grammar.Fields() {
		isCommand := field.Type.Kind() == reflect.Struct && !field.Anonymous
		switch {
		case !isCommand:
		case letters(field.Name) == letters(name):
			found = true
		default:
			others = append(others, field.Name)
		}
	}
	if !found {
		return m.options
	}
	ignored := kong.IgnoreFields("^" + m.grammar.Name() + `\.(` + strings.Join(others, "|") + ")$")
	return append(slices.Clip(m.options), ignored)
}

// root returns a new model. Only a mistake in the grammar can make that fail.
func (m models) root(options []kong.Option) *kong.Node {
	return kong.Must(reflect.New(m.grammar).Interface(), options...).Model.Node
}

// Model returns the model of all commands of a grammar, which is as for [Parse].
func Model(grammar any) *kong.Node {
	return kong.Must(grammar, (&parse{}).modelOptions()...).Model.Node
}

// allFlagNames returns the names of the flags of all commands.
func (m models) allFlagNames() []string { return flagNames(m.root(m.options)) }

func flagNames(node *kong.Node) []string {
	var names []string
	for _, flag := range node.Flags {
		if !isHelp(flag) {
			names = append(names, flag.Name)
		}
	}
	for _, child := range node.Children {
		names = append(names, flagNames(child)...)
	}
	return names
}

// flagsOf returns the flags of a command, such as "topics acls", without those that all commands have.
func (m models) flagsOf(command string) []*kong.Flag {
	names := strings.Fields(command)
	node := m.root(m.forCommand(names[0]))
	for _, name := range names {
		node = node.Children[slices.IndexFunc(node.Children, func(child *kong.Node) bool { return child.Name == name })]
	}
	return node.Flags
}
