package demo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
)

// withProposal prints and adopts a proposal for a file or for topics, and then calls run. A proposal without YAML has
// only settings, because the user has chosen the profile.
func (c *Command) withProposal(p *command.Process, proposed *proposal.Proposal, run func() error) (err error) {
	dir, err := os.MkdirTemp("", "deliverystat-demo-")
	if err != nil {
		return fmt.Errorf("creating a temporary directory for the profile: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := proposed.EnableAttributes(); err != nil {
		return err
	}
	if proposed.Native {
		p.Printf("\nThe events are native, so they need no profile.\n")
	} else {
		printList(p, "The demo assumes:", proposed.Assumed)
	}
	printList(p, "Open questions:", proposed.Questions)
	if proposed.YAML != "" && !proposed.Native {
		if err := c.adoptProfile(p, proposed, dir); err != nil {
			return err
		}
	}
	if err := c.adoptSettings(p, &proposed.Settings); err != nil {
		return err
	}
	return run()
}

// profileFile is the name under which the user may save the proposal.
func (c *Command) profileFile() string {
	if c.ReadsTopic() {
		return c.Topic[0] + ".yaml"
	}
	return filepath.Base(c.Events) + ".yaml"
}

// stepsToChange returns the commands with which the user saves the proposal, and starts the demo with it.
func (c *Command) stepsToChange(p *command.Process, proposed *proposal.Proposal) []string {
	file := config.Quoted(c.profileFile())
	propose, again := p.Parsed.NextCommand("profile propose"), p.Parsed.NextCommand("demo")+" --profile="+file
	if !c.ReadsTopic() {
		propose = p.Parsed.NextCommand("profile propose", c.Events)
		again += asArguments(p, &proposed.Settings)
	}
	steps := []string{propose + " > " + file}
	if proposed.InDoubt { // the statuses and the other questions depend on the answers
		steps = append(steps, "# Answer each ? in the file. This command then derives the rest:",
			fmt.Sprintf("%s --profile=%[2]s > %[2]s.new && mv %[2]s.new %[2]s", propose, file),
			"# Answer each new ? in the file, and then start the demo:")
	}
	return append(steps, again)
}

// asArguments returns the proposed settings that the user has not set. A file with --profile gets no proposal, and
// would otherwise have other counts.
func asArguments(p *command.Process, proposed *proposal.Settings) (text string) {
	add := func(flag, value string) {
		if value != "" && !p.Parsed.IsSet(flag) {
			text += " --" + flag + "=" + config.Quoted(value)
		}
	}
	add("dimensions", strings.Join(proposed.Dimensions, ","))
	add("stuck-after", proposed.StuckAfter)
	if proposed.AbandonAfter > 0 {
		add("abandon-after", trial.InDays(proposed.AbandonAfter))
	}
	return text
}

// adoptProfile saves the proposed profile in dir, and uses it.
func (c *Command) adoptProfile(p *command.Process, proposed *proposal.Proposal, dir string) error {
	printList(p, "To change the profile, save it, edit it, and start again:", c.stepsToChange(p, proposed))
	if proposed.InDoubt {
		return exit.With(exit.Usage, errors.New("the delivery ID or the status is in doubt, so the counts could be wrong: "+
			"save the profile as printed above, and answer each ? in the file"))
	}
	path := filepath.Join(dir, "proposal.yaml")
	if err := os.WriteFile(path, []byte(proposed.YAML), 0o600); err != nil {
		return fmt.Errorf("saving the proposed profile: %w", err)
	}
	c.Format = config.Format{EventsFormat: c.EventsFormat, Profile: path}
	c.adopted = append(c.adopted, "profile")
	return nil
}

// adoptSettings prints and uses those of the proposed settings that the user has not set.
func (c *Command) adoptSettings(p *command.Process, proposed *proposal.Settings) error {
	var lines []string
	adopt := func(flag, value string) {
		lines = append(lines, flag+": "+value)
		c.adopted = append(c.adopted, flag)
	}
	if !p.Parsed.IsSet("dimensions") && proposed.Deliveries > 0 {
		c.Dimensions = slices.DeleteFunc(c.Dimensions, func(name string) bool { return !slices.Contains(proposed.Filled, name) })
		if len(proposed.Dimensions) > 0 {
			c.Dimensions = proposed.Dimensions
		}
		adopt("dimensions", "["+strings.Join(c.Dimensions, ", ")+"]")
	}
	if !p.Parsed.IsSet("stuck-after") {
		// The profile of a source can have statuses that --profile lacks.
		if _, err := (&config.Serve{StuckAfter: proposed.StuckAfter}).Stuck(c.Lifecycle()); err == nil {
			c.StuckAfter = proposed.StuckAfter
		}
		adopt("stuck-after", c.StuckAfter)
		for _, note := range proposed.Notes {
			lines = append(lines, "# "+note)
		}
	}
	thresholds, err := c.Stuck(c.Lifecycle())
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--stuck-after: %w", err))
	}
	if !p.Parsed.IsSet("abandon-after") {
		c.AbandonAfter = max(c.AbandonAfter, proposed.AbandonAfter)
		for _, threshold := range thresholds { // the user's own may be longer than the proposed ones
			c.AbandonAfter = max(c.AbandonAfter, trial.AbandonAfter(threshold))
		}
		adopt("abandon-after", trial.InDays(c.AbandonAfter))
	}
	printList(p, "Settings for these events, which flags override:", lines)
	p.Printf("\n")
	return nil
}

func printList(p *command.Process, title string, lines []string) {
	if len(lines) > 0 {
		p.Printf("\n%s\n  %s\n", title, strings.Join(lines, "\n  "))
	}
}
