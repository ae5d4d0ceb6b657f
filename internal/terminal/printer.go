package terminal

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/text"

	"deliverystat/internal/humanize"
)

const (
	// proseWidth is the longest line of prose, however wide the terminal is.
	proseWidth = 120
	// minWidth is the least room that text gets, however narrow the terminal is.
	minWidth = 20
	// listLength leaves room on a screen for the verdict above a list.
	listLength = 15
	// continuation indents the further lines of a message, and what belongs to a message.
	continuation = "    "
)

// Printer prints a report. If a write fails, it goes on, and [Printer.Err] returns the failure.
type Printer struct {
	// All turns off the cutting of lists and messages, as --all does.
	All bool
	// Zone is that of the times in messages and tables. It must not be nil.
	Zone *time.Location

	w       io.Writer
	columns int // 0 unless w is a terminal
	started bool
	gap     bool // an empty line is due before the next text
	err     error
}

// NewPrinter returns a Printer for a standard stream, or for any other writer.
func NewPrinter(w io.Writer) *Printer { return &Printer{Zone: time.UTC, w: w, columns: columns(w)} }

// Err returns the first failure to print.
func (p *Printer) Err() error { return p.err }

// Writer returns the stream, for a format such as CSV that has its own writer.
func (p *Printer) Writer() io.Writer { return p.w }

// IsTerminal reports whether the report goes to a terminal.
func (p *Printer) IsTerminal() bool { return p.columns > 0 }

// Cuts reports whether details are left out: on a terminal, without --all.
func (p *Printer) Cuts() bool { return p.columns > 0 && !p.All }

// Raw prints text as it is. It is for files, such as a profile or a script, and never for stored text.
func (p *Printer) Raw(s string) {
	if p.gap {
		s = "\n" + s
	}
	_, err := io.WriteString(p.w, s)
	p.started, p.gap, p.err = true, false, cmp.Or(p.err, err)
}

// Gap separates two parts of a report by one empty line, if both have text.
func (p *Printer) Gap() { p.gap = p.started }

// MakeRoom ends a report on a terminal with an empty line, because an error follows on the other stream.
func (p *Printer) MakeRoom() {
	if p.columns > 0 && p.started {
		p.Gap()
		p.Raw("")
	}
}

// Line prints one message. Spaces at its beginning indent all of it.
func (p *Printer) Line(format string, args ...any) {
	message := Escape(p.inZone(fmt.Sprintf(format, args...)))
	body := strings.TrimLeft(message, " ")
	indent := message[:len(message)-len(body)]
	if width := min(p.columns, proseWidth); p.columns > 0 && Width(message) > width {
		body = strings.Join(Wrap(body, width-len(indent+continuation)), "\n"+indent+continuation)
	}
	p.Raw(indent + body + "\n")
}

// Lines prints each message after a label such as "note: ", and cuts the list.
func (p *Printer) Lines(label string, messages []string) {
	shown := p.Shown(len(messages))
	for _, message := range messages[:shown] {
		p.Line("%s%s", label, message)
	}
	p.More(len(messages) - shown)
}

// Text prints each line of a text as a message.
func (p *Printer) Text(lines string) {
	for line := range strings.Lines(lines) {
		p.Line("%s", strings.TrimSuffix(line, "\n"))
	}
}

// Run prints the command to run next, if there is one. It is never wrapped, so that it can be copied.
func (p *Printer) Run(command string) {
	if command != "" {
		p.Unwrapped(continuation + "run: " + command)
	}
}

// Unwrapped prints a message on one line, so that a command in it can be copied.
func (p *Printer) Unwrapped(message string) { p.Raw(Escape(message) + "\n") }

// See names the page of the manual that has the rest of a message.
func (p *Printer) See(page string) { p.Raw(continuation + "see: " + page + "\n") }

// Shown returns how many of n items a list shows. [Printer.More] then announces the others.
func (p *Printer) Shown(n int) int {
	if p.Cuts() && n > listLength+1 { // the announcement takes a line too
		return listLength
	}
	return n
}

// More says how to see the n items that were cut from a list, if there are any.
func (p *Printer) More(n int) {
	if n > 0 {
		p.Line("and %s more, which --all shows", humanize.Thousands(n))
	}
}

// JSON prints a value as one line of JSON.
func (p *Printer) JSON(value any) { p.IndentedJSON(value, "") }

// IndentedJSON prints a value as JSON, with a line for each member unless indent is "".
func (p *Printer) IndentedJSON(value any, indent string) {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	p.err = cmp.Or(p.err, encoder.Encode(value))
	p.Raw(EscapeJSON(b.String()))
}

// Restart begins the next of a series of reports: on an empty screen, or else after an empty line.
func (p *Printer) Restart() {
	if !p.IsTerminal() {
		p.Gap()
		return
	}
	p.columns, p.gap = columns(p.w), false // the window may have been resized
	p.Raw("\x1b[H\x1b[2J")
	p.started = false
}

// Width returns the number of columns that s takes on a terminal. A Korean syllable takes two.
func Width(s string) int { return text.StringWidth(s) }

// Wrap breaks s into lines of at most width columns, at spaces unless a word is longer than that.
func Wrap(s string, width int) []string {
	lines := strings.Split(text.WrapSoft(s, max(width, minWidth)), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " ")
	}
	return lines
}
