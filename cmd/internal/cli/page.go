package cli

import (
	"fmt"
	"strings"
	"unicode/utf8"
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
		p.line("\n" + strings.Join(wrap(text, pageWidth), "\n"))
	}
}

// examples continues a long command line with a backslash, so that it can be pasted into a shell.
func (p *page) examples(commands []string) {
	p.line("\nExamples:")
	for _, command := range commands {
		p.line("  " + strings.Join(wrap(command, pageWidth-len(`     \`)), " \\\n    "))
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
		nameWidth = max(nameWidth, min(width(e.name), maxNameWidth))
	}
	for _, e := range entries {
		name := e.name
		if width(name) > nameWidth {
			p.line("  " + name)
			name = ""
		}
		for _, text := range wrap(e.text, pageWidth-nameWidth-4) {
			p.line(fmt.Sprintf("  %-*s  %s", nameWidth, name, text))
			name = ""
		}
	}
}

// note adds text without an empty line before it, and indents the lines after the first.
func (p *page) note(text string) {
	p.line(strings.Join(wrap(text, pageWidth-2), "\n  "))
}

// wrap breaks text at spaces into lines of at most maxWidth characters.
func wrap(text string, maxWidth int) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && width(lines[last])+1+width(word) <= maxWidth {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

func width(text string) int { return utf8.RuneCountInString(text) }
