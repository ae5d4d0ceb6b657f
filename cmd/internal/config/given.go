package config

import (
	"slices"

	"github.com/alecthomas/kong"
)

// IsSet reports whether an argument, a variable or the config file has set a flag.
func (p *Parsed) IsSet(flag string) bool {
	_, set := p.given()[flag]
	return set
}

// IsArgument reports whether a flag was on the command line.
func (p *Parsed) IsArgument(flag string) bool {
	return slices.ContainsFunc(p.Context.Path, func(step *kong.Path) bool {
		return step.Flag != nil && step.Flag.Name == flag && !step.Resolved
	})
}
