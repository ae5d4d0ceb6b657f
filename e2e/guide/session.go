package guide

import "strings"

// Step is a command of a terminal session, and what it prints.
type Step struct {
	Command string
	Output  string
}

// Session splits a code block into its commands, which follow the prompt "$ ". A command continues
// after a line that ends with a backslash. Session returns nil if the block begins with no prompt.
func Session(block string) []Step {
	if !strings.HasPrefix(block, "$ ") {
		return nil
	}
	var steps []Step
	for line := range strings.Lines(block) {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			steps = append(steps, Step{Command: strings.TrimSuffix(command, "\n")})
		} else if last := &steps[len(steps)-1]; last.Output == "" && strings.HasSuffix(last.Command, `\`) {
			last.Command += "\n" + strings.TrimSuffix(line, "\n")
		} else {
			last.Output += line
		}
	}
	return steps
}
