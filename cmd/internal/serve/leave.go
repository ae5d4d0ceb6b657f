package serve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/operations/inspect/brokers"
)

// LeaveCommand removes a replica from its consumer groups. It has no liveness check and no --force,
// because Kafka cannot distinguish dead static members from live ones.
type LeaveCommand struct {
	config.Deployment

	InstanceID string `help:"Instance ID of the stopped replica (required)." placeholder:"NAME"`
}

// Help returns the long description of the command.
func (*LeaveCommand) Help() string {
	return "Without this command, a stopped replica keeps its partitions for --session-timeout, so that a restart causes no rebalance. " +
		"Removing a running replica is safe: the replica repeats its current transaction and rejoins within seconds. Pass the same --sources as to serve."
}

// Check implements config.Checker.
func (c *LeaveCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	config.CheckInstance(c.InstanceID, problems)
}

// leaveTimeout bounds the whole command.
const leaveTimeout = 30 * time.Second

// Run implements command.Command.
func (c *LeaveCommand) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	cluster, err := p.Connect(ctx, "leave", &c.Kafka, c.Hasher())
	if err != nil {
		return err
	}
	topics := c.Topics()
	groups := []string{topics.DeliveryGroup, topics.CountsGroup}
	for _, source := range c.Names() {
		groups = append(groups, topics.NormalizeGroup(source))
	}
	left := 0
	var errs []error
	for _, group := range groups {
		member, err := exactlyonce.Expel(ctx, cluster.Client, group, c.InstanceID)
		errs = append(errs, err)
		if member {
			left++
			_, _ = fmt.Fprintf(p.Stdout, "%s has left %s\n", c.InstanceID, group) // a failed print must not fail the removal
		}
	}
	if err := errors.Join(errs...); err != nil || left > 0 {
		return err
	}
	return c.notAMember(cluster, groups)
}

// notAMember returns the error for an instance that is in no group. It lists the members.
func (c *LeaveCommand) notAMember(cluster *brokers.Cluster, groups []string) error {
	all := map[string]string{}
	for _, group := range groups {
		members, err := kafka.Members(cluster.Admin, group)
		if err != nil {
			return err
		}
		maps.Copy(all, members)
	}
	names := "they have no members"
	if len(all) > 0 {
		names = "their members are " + strings.Join(slices.Sorted(maps.Keys(all)), ", ")
	}
	return fmt.Errorf("%s is not a member of the consumer groups %s; %s", c.InstanceID, strings.Join(groups, ", "), names)
}
