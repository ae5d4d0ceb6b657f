package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/exit"
	"deliverystat/cmd/internal/setup/demo/mirror"
	"deliverystat/cmd/internal/setup/profile/proposal"
	"deliverystat/cmd/internal/setup/profile/topicsample"
	"deliverystat/codecs"
)

// ReadsTopic implements config.TopicReader.
func (c *Command) ReadsTopic() bool { return c.Topic != "" }

// checkTopic makes the topic the only source, and checks the flags.
func (c *Command) checkTopic(problems *config.Problems) {
	c.Kafka.Check(problems)
	if c.Events != "" {
		problems.Add("topic", "specify either --topic or --events")
	}
	if !config.IsTopicName(c.Topic) {
		problems.Add("topic", "want the name of one topic, got %q", c.Topic)
		return
	}
	// The settings may be those of a real deployment, which has further sources, or this topic as its input.
	if i := slices.Index(c.Names(), c.Topic); i >= 0 {
		c.Sources = c.Sources[i : i+1]
	} else {
		c.Sources = []string{c.Topic}
	}
	c.Naming = config.Naming{TopicPrefix: "deliverystat-demo.", KeyPartitioner: c.KeyPartitioner}

	checked := c.Serve
	if c.Profile == codecs.BuiltinProfileName && strings.Contains(c.StuckAfter, "=") {
		checked.StuckAfter = "1h" // the statuses may be those of the proposal, so adoptSettings checks the flag
	}
	checked.Check(problems)
	c.Format = checked.Format // has the profile that was read
}

// runOnTopic derives the missing settings from the topic, and shows its counts until ctx ends.
func (c *Command) runOnTopic(ctx context.Context, p *command.Process) (err error) {
	cluster, err := p.Connect(ctx, instance, &c.Kafka, c.Hasher(), c.Topic)
	if err != nil {
		return err
	}
	sample, err := topicsample.Open(cluster, c.Topic, &c.SchemaRegistry, p.Logger)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "deliverystat-demo-")
	if err != nil {
		return fmt.Errorf("creating a temporary directory for the profile: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	p.Printf("Examining topic %s. The demo writes nothing to your cluster.\n", c.Topic)
	proposed, err := c.examine(ctx, p, sample)
	if err != nil {
		return err
	}
	if err := c.adoptProfile(p, proposed, dir); err != nil {
		return err
	}
	if err := c.adoptSettings(p, proposed.Settings); err != nil {
		return err
	}
	options := c.options(p)
	options.Topic = &Topic{
		Name: c.Topic, Cluster: cluster, Limit: mirror.Size{Records: maxRecords, Bytes: maxBytes},
		Repair: c.repair(p),
	}
	if progress := p.Progress(); progress.Terminal != nil {
		options.Topic.Progress = progress
	}
	return Run(ctx, options)
}

// explainTopic adds the remedy to an error of runOnTopic.
func (c *Command) explainTopic(err error) error {
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		return exit.With(exit.Usage, fmt.Errorf("this login may not read topic %s: check the name of the topic, "+
			"or ask for an ACL that allows Read on the topic; the demo needs no other permission", c.Topic))
	}
	return err
}

// givenProfile returns the profile that the user has chosen for the topic, or "".
func (c *Command) givenProfile(p *command.Process) string {
	ofSource := c.SourceList()[0].Profile
	if p.Parsed.IsSet("profile") {
		return cmp.Or(ofSource, c.Profile)
	}
	return ofSource
}

// examine returns the proposal for the topic. With a given profile, the proposal has only settings.
func (c *Command) examine(ctx context.Context, p *command.Process, sample *topicsample.Topic) (*proposal.Proposal, error) {
	progress := p.Progress()
	defer progress.Clear()
	sample.Progress = func(read, total int64) { progress.Show("Examining %s: %d%%", c.Topic, 100*read/max(1, total)) }
	given := c.givenProfile(p)
	if given == "" {
		proposed, err := proposal.Propose(sample.Source(ctx), nil)
		if errors.Is(err, proposal.ErrNoRecords) || errors.Is(err, proposal.ErrNoEvents) {
			err = exit.With(exit.Usage, fmt.Errorf("%w; to read the topic without a proposal, pass --profile "+
				"(--profile=built-in for native events)", err))
		}
		return proposed, err
	}
	profile, err := config.ReadProfile(given)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	settings, err := proposal.Measure(sample.Source(ctx), profile)
	if err != nil && !errors.Is(err, proposal.ErrNoRecords) {
		return nil, err
	}
	return &proposal.Proposal{Settings: settings}, nil
}

// adoptProfile prints the proposed profile and uses it, unless the topic needs none. The profile is saved in dir.
func (c *Command) adoptProfile(p *command.Process, proposed *proposal.Proposal, dir string) error {
	if c.givenProfile(p) != "" {
		return nil
	}
	if proposed.Native {
		p.Printf("\nThe events are native, so they need no profile.\n")
		return nil
	}
	printList(p, "The demo assumes:", proposed.Assumed)
	printList(p, "Open questions:", proposed.Questions)
	file := c.Topic + ".yaml"
	propose := p.Parsed.NextCommand("profile propose")
	steps := []string{propose + " > " + file}
	if proposed.InDoubt { // the statuses and the other questions depend on the answers
		steps = append(steps, "# Answer each ? in the file. This command then derives the rest:",
			fmt.Sprintf("%s --profile=%[2]s > %[2]s.new && mv %[2]s.new %[2]s", propose, file))
	}
	steps = append(steps, p.Parsed.NextCommand("demo")+" --profile="+file)
	printList(p, "To change the profile, save it, edit it, and start again:", steps)
	if proposed.InDoubt {
		return exit.With(exit.Usage, errors.New("the delivery ID or the status is in doubt, so the counts could be wrong: "+
			"save the profile as printed above, and answer each ? in the file"))
	}
	path := filepath.Join(dir, "proposal.yaml")
	if err := os.WriteFile(path, []byte(proposed.YAML), 0o600); err != nil {
		return fmt.Errorf("saving the proposed profile: %w", err)
	}
	c.Format = config.Format{EventsFormat: c.EventsFormat, Profile: path}
	return nil
}

// adoptSettings prints and uses those of the proposed settings that the user has not set.
func (c *Command) adoptSettings(p *command.Process, proposed proposal.Settings) error {
	var lines []string
	if !p.Parsed.IsSet("dimensions") && len(proposed.Dimensions) > 0 {
		c.Dimensions = proposed.Dimensions
		lines = append(lines, "dimensions: ["+strings.Join(c.Dimensions, ", ")+"]")
	}
	if !p.Parsed.IsSet("stuck-after") {
		// The profile of a source can have statuses that --profile lacks.
		if _, err := (&config.Serve{StuckAfter: proposed.StuckAfter}).Stuck(c.Lifecycle()); err == nil {
			c.StuckAfter = proposed.StuckAfter
		}
		lines = append(lines, "stuck-after: "+c.StuckAfter)
		for _, note := range proposed.Notes {
			lines = append(lines, "# "+note)
		}
	}
	if _, err := c.Stuck(c.Lifecycle()); err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--stuck-after: %w", err))
	}
	printList(p, "Settings for these events, which flags override:", lines)
	p.Printf("\n")
	return nil
}

// repair says how to find out why records were not counted. Commands such as reread do not reach the demo's broker.
func (c *Command) repair(p *command.Process) string {
	profile, first := cmp.Or(c.givenProfile(p), c.Profile), ""
	if c.givenProfile(p) == "" && c.Profile != codecs.BuiltinProfileName {
		profile = c.Topic + ".yaml"
		first = "save the profile as printed above, and "
	}
	return fmt.Sprintf("To see why the newest records are rejected or have an unknown status, %srun:\n  %s\n"+
		"Then start the demo again with a corrected --profile, or without that flag for a proposal. "+
		"The demo needs no reread.\n",
		first, p.Parsed.NextCommand("profile check", profile))
}

func printList(p *command.Process, title string, lines []string) {
	if len(lines) > 0 {
		p.Printf("\n%s\n  %s\n", title, strings.Join(lines, "\n  "))
	}
}
