package config

// OutputFlag is the flag of each command that reports. The settings of a deployment do not set it, because a script
// that reads one command's JSON shares them with people who read the text.
type OutputFlag struct {
	Output string `short:"o" help:"Output format: text or json." default:"text" oneof:"text,json" argsonly:""`
}

// WantsJSON reports whether the output is JSON.
func (f *OutputFlag) WantsJSON() bool { return f.Output == "json" }

// AllFlag is the flag of each command whose report a terminal can cut. The printer of the process follows it.
type AllFlag struct {
	All bool `help:"Show long lists and messages in full." argsonly:""`
}

// Reports reports whether the selected command prints a report, and has no log of its own.
func (p *Parsed) Reports() bool {
	_, has := p.Effective()["output"]
	return has
}

// ShowsAll reports whether the selected command has [AllFlag], and the flag is set.
func (p *Parsed) ShowsAll() bool { return p.Effective()["all"] == "true" }
