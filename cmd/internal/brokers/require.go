package brokers

import (
	"errors"
	"fmt"
	"strings"

	"deliverystat/cmd/internal/exit"
	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/processors/access"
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

// RequireAccess returns an error that wraps an *access.MissingError if the Kafka user lacks ACLs that a deployment
// needs. printACLs is the command line of topics acls for that deployment.
func (c *Cluster) RequireAccess(d access.Deployment, printACLs string) error {
	err := access.Check(c.Client, access.Required(d))
	if errors.As(err, new(*access.MissingError)) {
		return fmt.Errorf("%w; to print the commands with which an administrator grants them, run: %s", err, printACLs)
	}
	return err
}

// ListMissingACLs replaces an authorization error, which names only one resource, by the error of RequireAccess.
// It returns any other error unchanged.
func (c *Cluster) ListMissingACLs(err error, d access.Deployment, printACLs string) error {
	if !kafkaapi.Forbidden(err) {
		return err
	}
	if all := c.RequireAccess(d, printACLs); errors.As(all, new(*access.MissingError)) {
		return all
	}
	return err
}

// HasOneBroker reports whether the cluster has only one running broker.
func (c *Cluster) HasOneBroker() bool { return len(c.Client.Brokers()) == 1 }
