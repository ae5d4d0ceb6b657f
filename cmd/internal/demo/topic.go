package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/demo/mirror"
	"deliverystat/codecs/input"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/topicsample"
)

// ReadsTopic implements config.TopicReader.
func (c *Command) ReadsTopic() bool { return len(c.Topic) > 0 }

// checkTopic makes the topics the only sources, and checks the flags.
func (c *Command) checkTopic(problems *config.Problems) {
	c.Kafka.Check(problems)
	if c.Events != "" {
		problems.Add("topic", "specify either --topic or --events")
	}
	c.Topic = command.CheckTopicNames(c.Topic, problems)
	// The settings may be those of a real deployment, which has further sources, or one of these topics as its input.
	c.otherTopics["sources"], c.otherTopics["events-topic"] = c.Names(), []string{c.EventsTopic}
	var sources []string
	for _, topic := range c.Topic {
		if i := slices.Index(c.Names(), topic); i >= 0 {
			sources = append(sources, c.Sources[i])
		} else if config.IsTopicName(topic) {
			sources = append(sources, topic)
		}
	}
	c.Sources = sources
	c.Naming = config.Naming{TopicPrefix: "deliverystat-demo.", KeyPartitioner: c.KeyPartitioner}
	c.checkBeforeProposal(problems)
}

// mentionOtherTopics names the topics of the settings that the demo does not read. Beside a file, only those on the
// command line are worth a note.
func (c *Command) mentionOtherTopics(p *command.Process) {
	for _, flag := range slices.Sorted(maps.Keys(c.otherTopics)) {
		unread := slices.DeleteFunc(c.otherTopics[flag], func(name string) bool { return name == "" || slices.Contains(c.Topic, name) })
		if len(unread) > 0 && (c.ReadsTopic() || p.Parsed.IsArgument(flag)) {
			p.Printf("Note: the demo does not read %s of --%s. The demo reads only the topics of --topic.\n", topicsample.Describe(unread), flag)
		}
	}
}

// checkBeforeProposal checks the flags of serve, as far as they do not depend on a proposal.
func (c *Command) checkBeforeProposal(problems *config.Problems) {
	checked := c.Serve
	if c.Profile == input.BuiltinProfileName && strings.Contains(c.StuckAfter, "=") {
		checked.StuckAfter = "1h" // the statuses may be those of the proposal, so the flag is checked later
	}
	checked.Check(problems)
	c.Format = checked.Format // has the profile that was read
}

// runOnTopic derives the missing settings from the topics, and shows their counts until ctx ends.
func (c *Command) runOnTopic(ctx context.Context, p *command.Process) error {
	cluster, err := p.Connect(ctx, instance, &c.Kafka, c.Hasher(), c.Topic...)
	if err != nil {
		return err
	}
	sample, err := command.OpenTopics(cluster, c.Topic, &c.SchemaRegistry, p.Logger)
	if err != nil {
		return err
	}
	p.Printf("Examining %s. The demo writes nothing to your cluster.\n", topicsample.Describe(c.Topic))
	proposed, err := c.examine(ctx, p, sample)
	if err != nil {
		return err
	}
	return c.withProposal(p, proposed, func() error {
		options := c.options(p)
		options.Topic = &Topic{
			Names: c.Topic, Cluster: cluster, Limit: mirror.Size{Records: maxRecords, Bytes: maxBytes},
			Coverage: mirror.Coverage{TooShort: proposed.LacksOlder, Closing: proposed.Closing, AbandonAfter: c.AbandonAfter},
			Repair:   c.repair(p),
		}
		if progress := p.Progress(); progress.Terminal != nil {
			options.Topic.Progress = progress
		}
		return Run(ctx, options)
	})
}

// explainTopic adds the remedy to an error of runOnTopic.
func (c *Command) explainTopic(err error) error {
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		return exit.With(exit.Usage, fmt.Errorf("this login may not read %s: check the name of the topic, "+
			"or ask for an ACL that allows Read on the topic; the demo needs no other permission", "topic "+strings.Join(c.Topic, " or ")))
	}
	return err
}

// givenProfile returns the first profile that the user has chosen for a topic, or "".
func (c *Command) givenProfile(p *command.Process) string {
	var ofSource string
	for _, source := range c.SourceList() {
		ofSource = cmp.Or(ofSource, source.Profile)
	}
	if p.Parsed.IsSet("profile") {
		return cmp.Or(ofSource, c.Profile)
	}
	return ofSource
}

// examine returns the proposal for the topic. With a given profile, the proposal has only settings.
func (c *Command) examine(ctx context.Context, p *command.Process, sample *topicsample.Topics) (*proposal.Proposal, error) {
	progress := p.Progress()
	defer progress.Clear()
	sample.Progress = func(read, total int64) { progress.Show("Examining: %d%%", 100*read/max(1, total)) }
	given := c.givenProfile(p)
	if given == "" {
		proposed, err := proposal.Propose(sample.Source(ctx), nil)
		if errors.Is(err, proposal.ErrNoRecords) || errors.Is(err, proposal.ErrNoEvents) {
			err = exit.With(exit.Usage, fmt.Errorf("%w; to read the topic without a proposal, pass --profile "+
				"(--profile=built-in for native events)", err))
		}
		return proposed, err
	}
	profile, err := c.ProfileNamed(given)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	settings, notes, err := proposal.Measure(sample.Source(ctx), profile)
	if err != nil && !errors.Is(err, proposal.ErrNoRecords) {
		return nil, err
	}
	progress.Clear()
	for _, note := range notes {
		p.Printf("Note: %s.\n", note)
	}
	proposed := &proposal.Proposal{Settings: settings}
	if settings.Unchanging {
		proposed.Questions = []string{proposal.UnchangingAdvice}
	}
	return proposed, nil
}

// repair says how to find out why records were not counted. Commands such as reread do not reach the demo's broker.
func (c *Command) repair(p *command.Process) string {
	profile, first := cmp.Or(c.givenProfile(p), c.Profile), ""
	if c.givenProfile(p) == "" && c.Profile != input.BuiltinProfileName {
		profile = c.profileFile()
		first = "save the profile as printed above, and "
	}
	return fmt.Sprintf("To see why the newest records are rejected or have an unknown status, %srun:\n  %s\n"+
		"Then start the demo again with a corrected --profile, or without that flag for a proposal.\n",
		first, p.Parsed.NextCommand("profile check", profile))
}
