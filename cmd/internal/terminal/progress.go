package terminal

import (
	"fmt"
	"io"
	"time"
)

// Progress keeps one line on a terminal up to date. A nil Progress prints nothing.
type Progress struct {
	Terminal io.Writer
	shown    time.Time
	format   string
}

// Show replaces the line. It repeats the same format at most ten times a second.
func (p *Progress) Show(format string, args ...any) {
	if p == nil || format == p.format && time.Since(p.shown) < 100*time.Millisecond {
		return
	}
	p.shown, p.format = time.Now(), format
	_, _ = fmt.Fprintf(p.Terminal, "\r\x1b[K"+format, args...) // progress is not worth failing for
}

// Clear erases the line.
func (p *Progress) Clear() { p.Show("") }
