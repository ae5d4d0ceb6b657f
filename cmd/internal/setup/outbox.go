package setup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/outbox"
)

// OutboxCommand is deliverystat outbox.
type OutboxCommand struct {
	Check outboxCheckCommand `cmd:"" help:"Check that each step from the outbox table to the topic keeps events complete and in order." example:"outbox check --kafka-brokers=localhost:9092 --connect=http://localhost:8083"`
}

// outboxCheckCommand checks each step from the outbox table to the input topic.
type outboxCheckCommand struct {
	config.Kafka
	config.Naming

	Connect       string        `help:"Kafka Connect REST URL, to check the connectors too." placeholder:"http://HOST:PORT"`
	ConnectCAFile string        `name:"connect-ca-file" help:"Additional CA certificates for --connect (PEM)." placeholder:"FILE"`
	Last          int           `help:"Number of latest records to check." default:"10000"`
	Timeout       time.Duration `help:"Timeout of the command." default:"1m"`
	config.OutputFlag

	connectClient *http.Client // set by Check
}

// maxLast bounds what is kept in memory, some hundred bytes a record.
const maxLast = 10_000_000

// Check implements config.Checker.
func (c *outboxCheckCommand) Check(problems *config.Problems) {
	c.Kafka.Check(problems)
	c.Naming.Check(problems)
	if u, err := url.Parse(c.Connect); c.Connect != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "") {
		problems.Add("connect", "want http://host:port")
	}
	var err error
	c.connectClient, err = config.HTTPClient("connect-ca-file", c.ConnectCAFile)
	problems.AddEach(err)
	if c.Last < 1 || c.Last > maxLast {
		problems.Add("last", "want 1 to %d, got %d", maxLast, c.Last)
	}
	command.CheckTimeout(c.Timeout, problems)
}

// Run implements command.Command.
func (c *outboxCheckCommand) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	cluster, err := p.Connect(ctx, "outbox", &c.Kafka, c.Hasher())
	if err != nil {
		return err
	}
	topic := outbox.Topic{Name: c.Topics().Events}
	tail, err := outbox.Read(ctx, cluster.Client, topic.Name, c.Hasher(), c.Last)
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return exit.With(exit.Usage, fmt.Errorf("topic %s does not exist: set --events-topic to the outbox topic", topic.Name))
	}
	if err != nil {
		return err
	}
	var connectors []outbox.Connector
	if c.Connect != "" {
		limit, _ := (&kafka.Cluster{Client: cluster.Client}).TopicConfig(topic.Name, "max.message.bytes")
		topic.MaxMessageBytes, _ = strconv.Atoi(limit) // 0 after either error
		connect := outbox.Connect{URL: c.Connect, Client: c.connectClient}
		found, err := connect.Writers(ctx, topic.Name, tail.Connectors())
		if err != nil {
			return err
		}
		connectors = append([]outbox.Connector{}, found...) // nil would mean that Kafka Connect was not asked
	}
	return c.printLinks(p, outbox.Check(topic, tail, connectors))
}

// printLinks prints a line for each link. It returns an error if one is wrong.
func (c *outboxCheckCommand) printLinks(p *command.Process, links []outbox.Link) error {
	var rows [][]string
	wrong := 0
	for _, l := range links {
		if l.State == outbox.Wrong {
			wrong++
		}
		rows = append(rows, []string{l.Name, string(l.State), l.Text})
	}
	if c.WantsJSON() {
		p.Out().JSON(map[string]any{"ok": wrong == 0, "checks": links})
	} else {
		p.Out().Table(rows)
	}
	if wrong > 0 {
		return fmt.Errorf("%d of %d outbox checks failed", wrong, len(links))
	}
	return nil
}
