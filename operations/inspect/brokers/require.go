package brokers

import (
	"errors"
	"fmt"
	"strings"

	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/acl"
	"deliverystat/processors/topics"
)

// Require returns an error that names those of the topics that do not exist. Only that error has the exit code
// exit.Usage.
func (c *Cluster) Require(names ...string) error {
	missing, err := topics.Missing(c.Admin, names)
	if err != nil || len(missing) == 0 {
		return err
	}
	for i, name := range missing {
		missing[i] = "topic " + name + " does not exist"
	}
	return exit.With(exit.Usage, errors.New(strings.Join(missing, "; ")))
}

// RequireAccess returns an error that wraps an *acl.MissingError if the Kafka user lacks ACLs that a deployment
// needs. printACLs is the command line of topics acls for that deployment.
func (c *Cluster) RequireAccess(d acl.Deployment, printACLs string) error {
	err := acl.Check(c.Client, acl.Required(d))
	if errors.As(err, new(*acl.MissingError)) {
		return fmt.Errorf("%w; to print the commands with which an administrator grants them, run: %s", err, printACLs)
	}
	return err
}

// ListMissingACLs replaces an authorization error, which names only one resource, by the error of RequireAccess.
// It returns any other error unchanged.
func (c *Cluster) ListMissingACLs(err error, d acl.Deployment, printACLs string) error {
	if !kafka.Forbidden(err) {
		return err
	}
	if all := c.RequireAccess(d, printACLs); errors.As(all, new(*acl.MissingError)) {
		return all
	}
	return err
}

// HasOneBroker reports whether the cluster has only one broker.
func (c *Cluster) HasOneBroker() bool { return c.Size() == 1 }

// Size returns the number of brokers, for advice on the replication factor. Kafka lists only the running brokers, and
// an outage must not lead to unsafe topics. So the replicas of the existing topics count too.
func (c *Cluster) Size() int {
	size := len(c.Client.Brokers())
	if size >= topics.DefaultReplicas {
		return size
	}
	all, _ := c.Admin.DescribeTopics(nil) // after an error, the running brokers are all that is known
	for _, topic := range all {
		for _, partition := range topic.Partitions {
			size = max(size, len(partition.Replicas))
		}
	}
	return size
}
