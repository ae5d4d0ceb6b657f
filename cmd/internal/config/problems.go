package config

import (
	"fmt"
	"slices"
	"strings"
)

// Problems collects what is wrong with the settings of one invocation, so that
// all of it is reported at once. The zero value is ready to use.
type Problems struct {
	lines []string
	flags []string // flags that already have a line
	// origins has the property of each flag that a client file has set.
	origins map[string]string
}

// Add records what is wrong with flag, named without its hyphens. The first
// problem of a flag is kept, since later ones usually follow from it.
func (p *Problems) Add(flag, format string, args ...any) {
	if slices.Contains(p.flags, flag) {
		return
	}
	p.flags = append(p.flags, flag)
	line := "--" + flag + ": " + fmt.Sprintf(format, args...)
	if origin := p.origins[flag]; origin != "" {
		line += " (from " + origin + ")"
	}
	p.lines = append(p.lines, oneLine(line))
}

// AddError records err as the problem of flag, unless it is nil.
func (p *Problems) AddError(flag string, err error) {
	if err != nil {
		p.Add(flag, "%v", err)
	}
}

// AddEach records each line of err, which begins with the name of its flag. err may be nil.
func (p *Problems) AddEach(err error) {
	if err == nil {
		return
	}
	for line := range strings.Lines(err.Error()) {
		flag, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
		p.Add(strings.TrimPrefix(flag, "--"), "%s", text)
	}
}

// AddLine records a problem that belongs to no flag.
func (p *Problems) AddLine(format string, args ...any) {
	p.lines = append(p.lines, oneLine(fmt.Sprintf(format, args...)))
}

// Err returns all problems as a [UsageError], or nil if there is none.
func (p *Problems) Err() error {
	if len(p.lines) == 0 {
		return nil
	}
	return &UsageError{Problems: p.lines}
}

// UsageError is the error of a command that was called wrongly. Each of its problems is
// one line.
type UsageError struct{ Problems []string }

// Error implements error.
func (e *UsageError) Error() string { return strings.Join(e.Problems, "\n") }

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
