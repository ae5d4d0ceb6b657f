package terminal

import (
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"
)

const (
	redrawInterval = 100 * time.Millisecond
	logInterval    = 10 * time.Second
	// stepPriority is how long a line of Show is not replaced by one of ShowDetail.
	stepPriority = time.Second
)

// Progress tells the user what a long command is doing. It is safe for concurrent use. A nil Progress prints nothing.
type Progress struct {
	Terminal io.Writer    // gets one line that is kept up to date; may be nil
	Logger   *slog.Logger // gets the line every ten seconds; may be nil

	mu           sync.Mutex
	format, text string    // of the last step
	stepped      time.Time // when that step was shown
	changed      time.Time // when its text changed
	drawn        time.Time
	logged       time.Time
}

// Show replaces the line with a step of the command. It repeats the same format at most ten times a second.
func (p *Progress) Show(format string, args ...any) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if format == p.format && time.Since(p.stepped) < redrawInterval {
		return
	}
	p.format = format
	p.stepped = time.Now()
	if text := fmt.Sprintf(format, args...); text != p.text {
		p.text = text
		p.changed = p.stepped
	}
	p.draw(p.text)
}

// ShowDetail replaces the line during a step that does not report on itself.
func (p *Progress) ShowDetail(text string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.stepped) >= stepPriority && time.Since(p.drawn) >= redrawInterval {
		p.draw(text)
	}
}

// Clear erases the line.
func (p *Progress) Clear() { p.Show("") }

// Changed returns when [Progress.Show] last had something new to say.
func (p *Progress) Changed() time.Time {
	if p == nil {
		return time.Time{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

func (p *Progress) draw(text string) {
	p.drawn = time.Now()
	if p.Terminal != nil {
		_, _ = io.WriteString(p.Terminal, "\r\x1b[K"+Escape(text)) // progress is not worth failing for
	}
	if p.logged.IsZero() { // a short command logs nothing
		p.logged = p.drawn
	}
	if p.Logger != nil && text != "" && time.Since(p.logged) >= logInterval {
		p.logged = p.drawn
		p.Logger.Info("command in progress", "progress", text)
	}
}
