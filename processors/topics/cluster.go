package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// DefaultReplicas is the replication factor of new topics: one broker may fail while another is
// down.
const DefaultReplicas = 3

// Admin is what this package needs of sarama.ClusterAdmin.
type Admin interface {
	DescribeTopics(topics []string) ([]*sarama.TopicMetadata, error)
	DescribeConfig(resource sarama.ConfigResource) ([]sarama.ConfigEntry, error)
	CreateTopic(topic string, detail *sarama.TopicDetail, validateOnly bool) error
}

// Describe returns the topics of specs that exist. Their Settings are empty if the Kafka service
// does not report topic configurations.
func Describe(admin Admin, specs []Spec) (map[string]Topic, error) {
	names := make([]string, 0, len(specs))
	optional := map[string]bool{}
	for _, s := range specs {
		names = append(names, s.Name)
		optional[s.Name] = s.Without != ""
	}
	described, err := admin.DescribeTopics(names)
	if err != nil {
		return nil, fmt.Errorf("describing topics: %w", err)
	}
	existing := map[string]Topic{}
	for _, d := range described {
		switch {
		case errors.Is(d.Err, sarama.ErrUnknownTopicOrPartition):
			continue
		case optional[d.Name] && kafka.Forbidden(d.Err): // unusable, whether or not it exists
			continue
		case !errors.Is(d.Err, sarama.ErrNoError):
			return nil, fmt.Errorf("describing topic %s: %w", d.Name, d.Err)
		}
		topic := Topic{Partitions: int32(len(d.Partitions)), Settings: map[string]string{}}
		for i, p := range d.Partitions {
			if factor := int16(len(p.Replicas)); i == 0 || factor < topic.ReplicationFactor {
				topic.ReplicationFactor = factor
			}
		}
		entries, err := admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: d.Name})
		if err != nil && !kafka.Unsupported(err) && !kafka.Forbidden(err) {
			return nil, fmt.Errorf("describing the configuration of topic %s: %w", d.Name, err)
		}
		for _, e := range entries {
			if e.Value != "" { // a hidden setting may be listed with a null value
				topic.Settings[e.Name] = e.Value
			}
		}
		existing[d.Name] = topic
	}
	return existing, nil
}

// Missing returns those of the topics that do not exist.
func Missing(admin Admin, names []string) ([]string, error) {
	if len(names) == 0 {
		return nil, nil
	}
	described, err := admin.DescribeTopics(names)
	if err != nil {
		return nil, fmt.Errorf("describing topics: %w", err)
	}
	var missing []string
	for _, d := range described {
		switch {
		case errors.Is(d.Err, sarama.ErrUnknownTopicOrPartition):
			missing = append(missing, d.Name)
		case !errors.Is(d.Err, sarama.ErrNoError):
			return nil, fmt.Errorf("describing topic %s: %w", d.Name, d.Err)
		}
	}
	return missing, nil
}

// New is a topic that is to be created.
type New struct {
	Spec

	Partitions        int32
	ReplicationFactor int16
}

// Plan returns the missing topics, ready to create. Tables get as many partitions as their input.
// partitions applies if the input is missing; 0 means as many as an existing table has, or else 8.
func Plan(specs []Spec, existing map[string]Topic, partitions int32, factor int16) ([]New, error) {
	table := Topic{}
	for _, spec := range specs {
		if spec.Kind == Table && spec.Partitions == 0 && !spec.internal {
			table = existing[spec.Name]
			if _, ok := existing[specs[0].Name]; !ok && table.Partitions > 0 && partitions > 0 && partitions != table.Partitions {
				return nil, fmt.Errorf("--partitions=%d does not match topic %s, which has %d: a table needs as many partitions as its input. "+
					"Omit the flag, or use another --topic-prefix for new tables", partitions, spec.Name, table.Partitions)
			}
		}
	}
	partitions = cmp.Or(existing[specs[0].Name].Partitions, partitions, table.Partitions, defaultPartitions)
	var missing []New
	for _, spec := range specs {
		if _, ok := existing[spec.Name]; !ok {
			missing = append(missing, New{spec, cmp.Or(spec.Partitions, partitions), factor})
		}
	}
	return missing, nil
}

// defaultPartitions is how many partitions a new input has.
const defaultPartitions = 8

// Create creates a topic. Settings that the cluster rejects are omitted, except the cleanup policy
// of a table.
func Create(admin Admin, topic New) error {
	err := admin.CreateTopic(topic.Name, topic.detail(topic.Settings), false)
	if _, bounded := topic.Settings[maxCompactionLag]; bounded && kafka.Unsupported(err) {
		// A policy that requires some settings would also reject each single one below.
		others := maps.Clone(topic.Settings)
		delete(others, maxCompactionLag)
		err = admin.CreateTopic(topic.Name, topic.detail(others), false)
	}
	if err != nil && kafka.Unsupported(err) {
		accepted := topic.accepted(admin)
		if _, ok := accepted[cleanupPolicy]; ok || topic.Kind != Table {
			err = admin.CreateTopic(topic.Name, topic.detail(accepted), false)
		}
	}
	switch {
	case err == nil, errors.Is(err, sarama.ErrTopicAlreadyExists): // created concurrently
		return nil
	case errors.Is(err, sarama.ErrInvalidReplicationFactor):
		return fmt.Errorf("creating topic %s with --replication-factor=%d: not enough brokers; "+
			"set --replication-factor to at most the number of brokers; "+
			"for a single broker, add --replication-factor=1 --allow-unsafe, and give serve --allow-unsafe too",
			topic.Name, topic.ReplicationFactor)
	case kafka.Unsupported(err), kafka.Forbidden(err):
		return fmt.Errorf("creating topic %s: %w; topics create --dry-run prints the commands to create the topics manually", topic.Name, err)
	default:
		return fmt.Errorf("creating topic %s: %w", topic.Name, err)
	}
}

// accepted validates the settings one by one, and returns those that the cluster accepts.
func (n *New) accepted(admin Admin) map[string]string {
	accepted := map[string]string{}
	try := func(name, value string) {
		if admin.CreateTopic(n.Name, n.detail(map[string]string{name: value}), true) == nil {
			accepted[name] = value
		}
	}
	for name, value := range n.Settings {
		try(name, value)
	}
	if _, bounded := accepted[timestampAfter]; !bounded && n.Kind == Input {
		// Kafka before 3.6 cannot bound CreateTime, so use the broker's time instead.
		try(timestampType, "LogAppendTime")
	}
	return accepted
}

func (n *New) detail(settings map[string]string) *sarama.TopicDetail {
	d := &sarama.TopicDetail{NumPartitions: n.Partitions, ReplicationFactor: n.ReplicationFactor, ConfigEntries: map[string]*string{}}
	for name, value := range settings {
		d.ConfigEntries[name] = &value
	}
	return d
}

// OnBrokers adds --replication-factor to a topics create command line if the cluster has too few
// brokers for the default. For a single broker, it also adds --allow-unsafe.
func OnBrokers(line string, brokers int) string {
	const factor, unsafe = " --replication-factor=", " --allow-unsafe"
	if brokers < DefaultReplicas && !strings.Contains(line, factor) {
		line += factor + strconv.Itoa(brokers)
	}
	if brokers == 1 && !strings.Contains(line, unsafe) {
		line += unsafe
	}
	return line
}

// appearPollInterval is the delay between metadata requests.
const appearPollInterval = 50 * time.Millisecond

// Appear waits until all brokers know the topics. Kafka acknowledges a new topic earlier, so a
// service that starts immediately could miss it. It returns the topics as last described, because
// another request might reach a lagging broker.
func Appear(ctx context.Context, admin Admin, specs []Spec) (map[string]Topic, error) {
	for {
		existing, err := Describe(admin, specs)
		switch {
		case errors.Is(err, sarama.ErrUnknownTopicOrPartition): // one broker knows the topic, the next one does not yet
		case err != nil:
			return nil, err
		case len(existing) == len(specs):
			return existing, nil
		}
		if err := backoff.Pause(ctx, appearPollInterval); err != nil {
			return nil, fmt.Errorf("waiting for %d topics to appear on all brokers: %w", len(specs), err)
		}
	}
}
