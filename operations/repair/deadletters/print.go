package deadletters

import (
	"fmt"
	"io"
	"time"

	"deliverystat/internal/terminal"
)

const (
	// shownBytes is how much of a key or value a list shows.
	shownBytes = 60
	// pageLength is how many rows are aligned together, so that a list of any length needs little memory.
	pageLength = 1000
	// screenLength is how many dead letters a terminal shows, each of which takes three lines.
	screenLength = 10
)

// PrintJSON writes a dead letter as one line, which [Parse] reads.
func PrintJSON(w io.Writer, l *Letter) error {
	line, err := plainJSON(l)
	if err == nil {
		_, err = io.WriteString(w, terminal.EscapeJSON(string(line))+"\n")
	}
	if err != nil {
		return fmt.Errorf("printing dead letter %d/%d: %w", l.Partition, l.Offset, err)
	}
	return nil
}

// List prints dead letters for people, one per line. No terminal is wide enough for such a line, so there each dead
// letter is a paragraph.
type List struct {
	out     *terminal.Printer
	rows    [][]string
	letters int
}

// NewList returns an empty list.
func NewList(out *terminal.Printer) *List { return &List{out: out} }

// Print adds a dead letter, which may be buffered until [List.Close]. It returns the failure of the printer.
func (p *List) Print(l *Letter) error {
	record, value := fmt.Sprintf("%s/%d/%d", l.Source.Topic, l.Source.Partition, l.Source.Offset), quotePrefix(l.Value)
	if l.Incomplete != "" {
		value += " (incomplete)"
	}
	p.letters++
	switch {
	case p.out.Cuts() && p.letters > screenLength:
	case p.out.IsTerminal():
		p.out.Line("%s with the key %s was rejected at %s", record, quotePrefix(l.Key), l.Time.Format(time.RFC3339))
		p.out.Line("    %s: %s", l.Reason, l.Detail)
		p.out.Line("    %s", value)
	default:
		if p.letters == 1 {
			p.rows = [][]string{{"REJECTED", "REASON", "RECORD", "KEY", "VALUE", "DETAIL"}}
		}
		p.rows = append(p.rows, []string{l.Time.Format(time.RFC3339Nano), string(l.Reason), record, quotePrefix(l.Key), value, l.Detail})
	}
	if len(p.rows) >= pageLength {
		p.flush()
	}
	return p.out.Err()
}

func (p *List) flush() {
	p.out.Table(p.rows)
	p.rows = nil
}

// Close prints the rest of the list.
func (p *List) Close() {
	p.flush()
	if p.letters == 0 && p.out.IsTerminal() { // a script counts the lines
		p.out.Line("no dead letter is selected")
	}
	if p.out.Cuts() {
		p.out.More(p.letters - screenLength)
	}
}

// quotePrefix quotes the first bytes of b.
func quotePrefix(b []byte) string {
	if len(b) <= shownBytes {
		return fmt.Sprintf("%q", b)
	}
	return fmt.Sprintf("%q…", b[:shownBytes])
}
