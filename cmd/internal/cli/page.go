package cli

import (
	"fmt"
	"strings"

	"deliverystat/internal/terminal"
)

const (
	pageWidth = 80
	// maxNameWidth leaves most of a line to the descriptions. A longer name gets a line of its own.
	maxNameWidth = 24
)

// page lays out the text of --help.
type page struct{ text strings.Builder }

func (p *page) String() string { return p.text.String() }

// entry is a command, an argument or a flag, with its description.
type entry struct{ name, text string }

func (p *page) line(text string) { p.text.WriteString(text + "\n") }

func (p *page) paragraph(text string) {
	if text != "" {
		p.line("\n" + strings.Join(terminal.Wrap(text, pageWidth), "\n"))
	}
}

// examples continues a long command line with a backslash, so that it can be pasted into a shell.
func (p *page) examples(commands []string) {
	p.line("\nExamples:")
	for _, command := range commands {
		p.line("  " + strings.Join(terminal.Wrap(command, pageWidth-len(`     \`)), " \\\n    "))
	}
}

// section adds a title, and the entries in two columns.
func (p *page) section(title string, entries []entry) {
	if len(entries) == 0 {
		return
	}
	p.line("\n" + title + ":")
	nameWidth := 0
	for _, e := range entries {
		nameWidth = max(nameWidth, min(terminal.Width(e.name), maxNameWidth))
	}
	for _, e := range entries {
		name := e.name
		if terminal.Width(name) > nameWidth {
			p.line("  " + name)
			name = ""
		}
		for _, text := range terminal.Wrap(e.text, pageWidth-nameWidth-4) {
			p.line(fmt.Sprintf("  %-*s  %s", nameWidth, name, text))
			name = ""
		}
	}
}

// note adds text without an empty line before it, and indents the lines after the first.
func (p *page) note(text string) {
	p.line(strings.Join(terminal.Wrap(text, pageWidth-2), "\n  "))
}
