package cli

import (
	"strings"

	"github.com/alecthomas/kong"
)

// addExamples appends the example tags of each command to its help.
func addExamples(k *kong.Kong) error {
	return kong.Visit(k.Model, func(v kong.Visitable, next kong.Next) error {
		if node, ok := v.(*kong.Node); ok && node.Type == kong.CommandNode {
			node.Detail = strings.TrimSpace(node.Detail + "\n\nExamples:\n\n  " + strings.Join(examples(node), "\n  "))
		}
		return next(nil)
	})
}

// examples returns the example command lines of a command and its subcommands.
func examples(node *kong.Node) []string {
	var lines []string
	for _, args := range node.Tag.GetAll("example") {
		lines = append(lines, "deliverystat "+args)
	}
	for _, child := range node.Children {
		lines = append(lines, examples(child)...)
	}
	return lines
}
