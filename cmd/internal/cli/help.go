package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"deliverystat/cmd/internal/config"
)

// helpAllFlag is --help-all. Like --help, it prints before any value is checked, so it needs no arguments.
type helpAllFlag bool

// BeforeReset is a hook of kong.
func (helpAllFlag) BeforeReset(ctx *kong.Context) error {
	if err := ctx.PrintUsage(false); err != nil {
		return fmt.Errorf("printing: %w", err)
	}
	ctx.Exit(0)
	return nil
}

// printHelp implements kong.HelpPrinter. --help-all is kong's own help, with the examples added.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	node := ctx.Selected()
	if node == nil {
		node = ctx.Model.Node
	}
	wantsAll := slices.ContainsFunc(ctx.Path, func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == config.HelpAll })
	if wantsAll {
		node.Detail += "\n\nExamples:\n\n  " + strings.Join(examples(node), "\n  ")
		return kong.DefaultHelpPrinter(options, ctx)
	}
	_, err := io.WriteString(ctx.Stdout, shortHelp(ctx.Model, node))
	return err
}

// examples returns the example command lines of the program, or of a command and its subcommands.
func examples(node *kong.Node) []string {
	if node.Type == kong.ApplicationNode {
		return []string{"deliverystat demo", "deliverystat serve --kafka-brokers=localhost:9092 --sources=my-events"}
	}
	var lines []string
	for _, args := range node.Tag.GetAll("example") {
		lines = append(lines, "deliverystat "+args)
	}
	for _, child := range node.Children {
		lines = append(lines, examples(child)...)
	}
	return lines
}

// shortHelp returns the text of --help for the program, or for one of its commands.
func shortHelp(app *kong.Application, node *kong.Node) string {
	var p page
	p.line("Usage: " + app.Name + " " + strings.TrimSpace(node.Summary()))
	p.paragraph(node.Help)
	p.paragraph(node.Detail)
	p.examples(examples(node))
	if len(node.Children) > 0 {
		addCommands(&p, node)
		p.paragraph(fmt.Sprintf(`Run "%s <command> --help" for the flags of a command. --help-all also shows the flags that commands share.`, node.FullPath()))
		return p.String()
	}
	var arguments []entry
	for _, arg := range node.Positional {
		arguments = append(arguments, entry{arg.Summary(), arg.Help})
	}
	p.section("Arguments", arguments)
	described, notes := selectFlags(app, node)
	for _, group := range described {
		p.section(group.title, flagEntries(group.flags))
	}
	p.line("")
	for _, note := range notes {
		p.note(note)
	}
	p.note("--help-all describes all flags, and names their environment variables.")
	return p.String()
}

// addCommands lists the commands of the program by group, or the subcommands of a command.
func addCommands(p *page, node *kong.Node) {
	var titles []string
	entries := map[string][]entry{}
	for _, child := range node.Children {
		title := "Commands"
		if child.Group != nil {
			title = child.Group.Title
		}
		if entries[title] == nil {
			titles = append(titles, title)
		}
		entries[title] = append(entries[title], entry{child.Name, child.Help})
	}
	for _, title := range titles {
		p.section(title, entries[title])
	}
}

func flagEntries(flags []*kong.Flag) (entries []entry) {
	for _, f := range flags {
		e := entry{"--" + f.Name, f.Help}
		if f.Short != 0 {
			e.name = fmt.Sprintf("-%c, %s", f.Short, e.name)
		}
		if !f.IsBool() {
			e.name += "=" + f.FormatPlaceHolder()
		}
		if f.PlaceHolder != "" && f.Default != "" { // the placeholder hides the default
			e.text += " Default: " + f.Default + "."
		}
		entries = append(entries, e)
	}
	return entries
}
