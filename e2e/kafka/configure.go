package kafka

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Configure changes settings of a topic, and returns once every reachable broker reports them.
func (c *Client) Configure(ctx context.Context, topic string, settings map[string]string) error {
	var changes []kadm.AlterConfig
	for name, value := range settings {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
	}
	responses, err := kadm.NewClient(c.kgo).AlterTopicConfigs(ctx, changes, topic)
	if err == nil && len(responses) == 1 {
		err = responses[0].Err
	}
	if err != nil {
		return fmt.Errorf("configuring topic %s: %w", topic, err)
	}
	for _, b := range c.kgo.DiscoveredBrokers() {
		if err := awaitSettings(ctx, b, topic, settings); err != nil {
			return err
		}
	}
	return nil
}

// awaitSettings waits until a broker reports the settings of a topic, or is unreachable.
func awaitSettings(ctx context.Context, b *kgo.Broker, topic string, settings map[string]string) error {
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = append(req.Resources, resource)
	isOutdated := func(got kmsg.DescribeConfigsResponseResourceConfig) bool {
		want, changed := settings[got.Name]
		return changed && *got.Value != want && *got.Value != want+".0" // Kafka prints the ratio 1 as 1.0
	}
	return awaitBroker(ctx, "the settings of "+topic, func() (bool, error) {
		resp, err := req.RequestWith(ctx, b)
		if err != nil {
			return false, fmt.Errorf("describing topic %s: %w", topic, err)
		}
		return resp.Resources[0].ErrorCode == 0 && !slices.ContainsFunc(resp.Resources[0].Configs, isOutdated), nil
	})
}
