package harness

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Partitions is the number of partitions with which [Install] creates the input.
const Partitions = 8

// Deployment is one installation of the service: topics with a prefix of their own, and the replicas and commands
// that a test runs on them.
type Deployment struct {
	T       *testing.T
	Cluster Cluster
	Client  *kafka.Client
	Prefix  string         // of all topics and groups
	Input   string         // the input topic, if it does not have the default name
	Flags   []string       // of every command and replica
	Binary  replica.Binary // replaces the suite's binary
	Env     []string       // added to the environment of every command and replica
	Dir     string         // for state, logs and other files
	Created time.Time      // in UTC and whole seconds
}

var deployments atomic.Int64

// Install returns a deployment on the shared broker, and creates its topics.
func Install(t *testing.T) *Deployment {
	t.Helper()
	d := NewDeployment(t)
	d.CreateTopics("--partitions=" + strconv.Itoa(Partitions))
	return d
}

// InstallWithUsersInput is [Install] with an input that lacks the default name. Events with the wrong key or partition are
// rejected there.
func InstallWithUsersInput(t *testing.T) *Deployment {
	t.Helper()
	d := NewDeployment(t)
	d.Input = d.Topic("parcels")
	d.Flags = []string{"--events-topic=" + d.Input}
	d.CreateTopics("--partitions=" + strconv.Itoa(Partitions))
	return d
}

// NewDeployment returns a deployment on the shared broker. Its topics do not exist yet. They are deleted when the
// test ends, because thousands of partitions would slow the broker down for later tests.
func NewDeployment(t *testing.T) *Deployment {
	t.Helper()
	d := NewDeploymentOn(t, SharedBroker(t))
	client := d.Client // a test may replace it with one that is closed earlier
	prefix := d.Prefix
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), patience)
		defer cancel()
		if err := client.DeleteTopics(ctx, prefix); err != nil {
			t.Log("topics not deleted:", err)
		}
	})
	return d
}

// NewDeploymentOn returns a deployment on a cluster of the test. Its topics do not exist yet.
func NewDeploymentOn(t *testing.T, cluster Cluster) *Deployment {
	t.Helper()
	return &Deployment{
		T:       t,
		Cluster: cluster,
		Client:  Connect(t, cluster),
		Prefix:  fmt.Sprintf("t%d-", deployments.Add(1)),
		Dir:     t.TempDir(),
		Created: time.Now().UTC().Truncate(time.Second),
	}
}

// Topic returns the name of a topic or group with the deployment's prefix.
func (d *Deployment) Topic(name string) string { return d.Prefix + name }

// Events returns the name of the input topic.
func (d *Deployment) Events() string { return cmp.Or(d.Input, d.Topic("delivery-events")) }

func (d *Deployment) binary() replica.Binary { return cmp.Or(d.Binary, Binary) }

// WriteFile writes a file in the deployment's folder, and returns its path.
func (d *Deployment) WriteFile(name, content string) string {
	d.T.Helper()
	file := filepath.Join(d.Dir, name)
	require.NoError(d.T, os.WriteFile(file, []byte(content), 0o600))
	return file
}

// Run runs a command to its end. The caller checks the exit code.
func (d *Deployment) Run(command []string, flags ...string) replica.Result {
	d.T.Helper()
	ctx, cancel := context.WithTimeout(d.T.Context(), patienceOf(d.T))
	defer cancel()
	result, err := d.binary().Run(ctx, d.Env, append(d.Args(command...), flags...)...)
	require.NoError(d.T, err)
	return result
}

// Serve starts a replica. It does not wait until the replica is ready.
func (d *Deployment) Serve(name string, flags ...string) *replica.Replica {
	d.T.Helper()
	r := d.NewReplica(name, flags...)
	require.NoError(d.T, r.Start())
	return r
}

// NewReplica prepares a replica with a short session timeout and the deployment's flags. It does not run yet.
func (d *Deployment) NewReplica(name string, flags ...string) *replica.Replica {
	d.T.Helper()
	flags = slices.Concat([]string{"--session-timeout=6s", "--allow-unsafe"}, d.Flags, flags)
	return d.NewReplicaWith(replica.Options{Name: name, Flags: flags})
}

// NewReplicaWith prepares a replica with only the flags of o. The deployment supplies the other options that o
// omits, except the name. The replica is killed when the test ends.
func (d *Deployment) NewReplicaWith(o replica.Options) *replica.Replica {
	d.T.Helper()
	o.Binary = cmp.Or(o.Binary, d.binary())
	o.Brokers = cmp.Or(o.Brokers, d.Cluster.Addresses())
	o.Prefix = cmp.Or(o.Prefix, d.Prefix)
	o.Dir = cmp.Or(o.Dir, d.Dir)
	o.Env = slices.Concat(d.Env, o.Env)
	r, err := replica.New(o)
	require.NoError(d.T, err)
	d.T.Cleanup(func() {
		require.NoError(d.T, r.Kill())
		if d.T.Failed() {
			showLog(d.T, r)
		}
	})
	return r
}
