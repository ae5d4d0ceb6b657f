package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// mainFlagsTag is the tag of a command that lists the flags with which its --help begins, separated by spaces.
const mainFlagsTag = "mainflags"

// connectionNames returns the names that stand for the whole group of a connection flag, and nil for another flag.
func connectionNames(f *kong.Flag) []string {
	if f.Group == nil {
		return nil
	}
	switch f.Group.Title {
	case "Kafka connection":
		return []string{"--kafka-brokers", "--kafka-*"}
	case "Schema registry":
		return []string{"--schema-registry-*"}
	}
	return nil
}

type flagGroup struct {
	title string
	flags []*kong.Flag
}

// selectFlags returns the flags that --help describes: the main flags of a command, and then its own flags. The notes
// only name the others: the connection flags, the flags that the command shares with serve, and the common flags.
func selectFlags(app *kong.Application, node *kong.Node) (described []flagGroup, notes []string) {
	serve := app.Children[slices.IndexFunc(app.Children, func(n *kong.Node) bool { return n.Name == "serve" })]
	mainFlags := strings.Fields(node.Tag.Get(mainFlagsTag))
	for _, name := range mainFlags {
		i := slices.IndexFunc(node.Flags, func(f *kong.Flag) bool { return f.Name == name })
		described = addToGroup(described, "Flags", node.Flags[i])
	}
	var connection, shared []*kong.Flag
	for _, f := range node.Flags {
		switch {
		case isConnectionFlag(f):
			connection = append(connection, f)
		case slices.Contains(mainFlags, f.Name):
		case node != serve && hasSharedFlag(serve, f):
			shared = append(shared, f)
		case f.Group == nil:
			described = addToGroup(described, "Flags", f)
		default:
			described = addToGroup(described, f.Group.Title, f)
		}
	}
	if len(connection) > 0 {
		notes = append(notes, "Connection flags: "+flagNames(connection))
	}
	if len(shared) > 0 {
		notes = append(notes, sharedNote(node, serve, shared))
	}
	common := slices.DeleteFunc(slices.Clone(app.Flags), func(f *kong.Flag) bool { return f.Group == nil })
	return described, append(notes, "Common flags: "+flagNames(common))
}

func addToGroup(groups []flagGroup, title string, f *kong.Flag) []flagGroup {
	i := slices.IndexFunc(groups, func(g flagGroup) bool { return g.title == title })
	if i < 0 {
		return append(groups, flagGroup{title, []*kong.Flag{f}})
	}
	groups[i].flags = append(groups[i].flags, f)
	return groups
}

// sharedNote names the flags of serve that a command has, or those that it lacks if they are fewer.
func sharedNote(node, serve *kong.Node, shared []*kong.Flag) string {
	missing := slices.DeleteFunc(slices.Clone(serve.Flags), func(f *kong.Flag) bool { return hasSharedFlag(node, f) })
	switch {
	case len(missing) == 0:
		return "Also takes all flags of serve."
	case len(missing) < len(shared):
		return "Also takes all flags of serve, except " + flagNames(missing)
	default:
		return "Also takes these flags of serve: " + flagNames(shared)
	}
}

func isConnectionFlag(f *kong.Flag) bool { return connectionNames(f) != nil }

// hasSharedFlag reports whether a command has a flag of another command. Only flags in a group are shared: a flag
// without a group has its own meaning, even if the name is the same.
func hasSharedFlag(node *kong.Node, f *kong.Flag) bool {
	return f.Group != nil && slices.ContainsFunc(node.Flags, func(own *kong.Flag) bool { return own.Group != nil && own.Name == f.Name })
}

// flagNames lists flags by name, with a pattern in place of a group of connection flags. A single flag keeps its name.
func flagNames(flags []*kong.Flag) string {
	var names []string
	for _, f := range flags {
		if !isConnectionFlag(f) || len(flags) == 1 {
			names = append(names, "--"+f.Name)
			continue
		}
		patterns := connectionNames(f)
		if !slices.Contains(names, patterns[0]) {
			names = append(names, patterns...)
		}
	}
	return strings.Join(names, ", ")
}
