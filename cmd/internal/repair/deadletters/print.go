package deadletters

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// shownBytes is how much of a key or value a table shows.
const shownBytes = 60

// PrintJSON writes a dead letter as one line, which [Parse] reads.
func PrintJSON(w io.Writer, l *Letter) error {
	line, err := plainJSON(l)
	if err == nil {
		_, err = w.Write(append(line, '\n'))
	}
	if err != nil {
		return fmt.Errorf("printing dead letter %d/%d: %w", l.Partition, l.Offset, err)
	}
	return nil
}

// Table prints dead letters for people, one per line.
type Table struct {
	writer *tabwriter.Writer
	lines  int
}

// NewTable returns a table that writes to w.
func NewTable(w io.Writer) *Table {
	return &Table{writer: tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)}
}

// Print adds a line, which may be buffered until [Table.Close].
func (p *Table) Print(l *Letter) error {
	if p.lines == 0 {
		_, _ = fmt.Fprintln(p.writer, "REJECTED\tREASON\tRECORD\tKEY\tVALUE\tDETAIL") // errors show in Flush
	}
	p.lines++
	value := quotePrefix(l.Value)
	if l.Incomplete != "" {
		value += " (incomplete)"
	}
	_, _ = fmt.Fprintf(p.writer, "%s\t%s\t%s/%d/%d\t%s\t%s\t%s\n", l.Time.Format(time.RFC3339Nano), l.Reason,
		l.Source.Topic, l.Source.Partition, l.Source.Offset, quotePrefix(l.Key), value, l.Detail)
	if p.lines%1000 == 0 {
		return p.Close()
	}
	return nil
}

// Close flushes buffered output.
func (p *Table) Close() error {
	if err := p.writer.Flush(); err != nil {
		return fmt.Errorf("printing dead letters: %w", err)
	}
	return nil
}

// quotePrefix quotes the first bytes of b, so that no control character reaches a terminal.
func quotePrefix(b []byte) string {
	if len(b) <= shownBytes {
		return fmt.Sprintf("%q", b)
	}
	return fmt.Sprintf("%q…", b[:shownBytes])
}
