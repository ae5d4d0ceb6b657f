//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// A deployment counts exactly by each way to log in, with the permissions that
// `topics acls` prints and no other.
func TestEachLoginCountsExactly(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, 10*time.Second)
	certificate, key, err := s.Authority.Issue("by-certificate")
	require.NoError(t, err)
	bearer := []string{"--kafka-brokers=" + s.Login, s.CAFlag(), "--kafka-sasl-mechanism=OAUTHBEARER"}
	for user, flags := range map[string][]string{
		"by-password": s.CreateUser("by-password"),
		"by-certificate": {
			"--kafka-brokers=" + s.Mutual, s.CAFlag(),
			"--kafka-tls-cert-file=" + s.WriteFile("client.pem", certificate), "--kafka-tls-key-file=" + s.WriteFile("client.key", key),
		},
		"by-credentials": append(slices.Clone(bearer), "--kafka-sasl-token-url="+s.Issuer.TokenURL(), "--kafka-sasl-user=by-credentials",
			"--kafka-sasl-password-file="+s.WriteFile("client.secret", []byte(harness.ClientSecret))),
	} {
		t.Run(user, func(t *testing.T) {
			d := harness.NewDeploymentOn(t, s.Cluster)
			d.CreateTopics()
			require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, user)...))
			one := d.Serve("one", flags...)
			harness.AwaitReady(t, one)

			truth := d.Simulate("--events=20000", "--deliveries=4000", "--seed=3", "--rate=2000", "--malformed=0.01").Wait(t)

			d.RequireExact(truth, one)
			code, err := one.Stop()
			require.NoError(t, err)
			require.Zero(t, code)
		})
	}
	require.Greater(t, s.Issuer.Issued(), int64(1), "tokens that expire in the midst of it are renewed")
}

// What `topics acls` prints is what is needed. Enough: the authorizer denies nothing. No more: each permission
// is used by a request that does something, as the authorizer's log shows.
func TestThePermissionsAreMinimal(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics()
	source := d.Topic("source")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 3}))
	granted := harness.ACLs(d, "works", "--roles=processors", "--sources="+source)
	granted = append(granted, harness.ACLs(d, "answers", "--roles=api", "--sources="+source)...)
	granted = append(granted, harness.ACLs(d, "archives", "--roles=archive")...)
	granted = append(granted, harness.ACLs(d, "reports", "--roles=report", "--sources="+source)...)
	require.NoError(t, s.Client.Allow(t.Context(), granted...))
	notified := harness.NewDeploymentOn(t, s.Cluster) // its replica needs both roles
	notified.CreateTopics("--notify", fmt.Sprint("--partitions=", harness.Partitions))
	notified.Produce(notified.Record("D-1", "CREATED", 0))
	withNotify, withoutNotify := harness.ACLs(notified, "notifies", "--notify"), harness.ACLs(notified, "notifies")
	require.NoError(t, s.Client.Allow(t.Context(), withNotify...))
	granted = append(granted, slices.DeleteFunc(withNotify, func(p kafka.Permission) bool { return slices.Contains(withoutNotify, p) })...)
	writer := notified.Serve("notifies", append(s.CreateUser("notifies"), "--notify")...)
	d.Produce(kafka.Record{ // of a finished day
		Topic: d.Topic("delivery-summaries"), Timestamp: time.Now().Add(-48 * time.Hour), Key: []byte("D"), Value: []byte("{}"),
	})
	works := append(s.CreateUser("works"), "--roles=processors", "--sources="+source)
	one, two := d.Serve("one", works...), d.Serve("two", works...)
	server := d.Serve("answers", append(s.CreateUser("answers"), "--roles=api")...)
	harness.AwaitReady(t, one, two, server)
	d.MustRun([]string{"rules", "set", "stuck-after", "CREATED=5m"}, s.CreateUser("answers")...)

	awaitRaised(notified, "D-1")
	require.NoError(t, writer.Kill()) // only a takeover has open notifications to read
	notified.Produce(notified.Record("D-2", "CREATED", 0))
	require.NoError(t, writer.Start())

	simulation := d.Simulate("--events-topic="+source, "--events=20000", "--deliveries=4000", "--seed=4", "--rate=4000")
	d.Produce(kafka.Record{Topic: source, Value: []byte("no event")}) // a dead letter
	waitProduced(d, 5000)
	require.NoError(t, one.Kill()) // the other one takes over, and ends what it left open
	truth := simulation.Wait(t)
	d.AwaitSources(map[string]int32{source: 3})
	d.RequireExact(truth, server)
	d.MustRun([]string{"archive"}, append(s.CreateUser("archives"), "--to="+t.TempDir())...)
	d.MustRun([]string{"report"}, s.CreateUser("reports")...)
	awaitRaised(notified, "D-2")

	decisions, err := s.Decisions()
	require.NoError(t, err)
	used := map[kafka.Permission]bool{}
	for _, made := range decisions {
		if !slices.Contains([]string{"works", "answers", "archives", "reports", "notifies"}, made.User) {
			continue
		}
		if !made.Allowed && made.Operation == "DESCRIBE_CONFIGS" && made.Name == source {
			continue // whether it is compacted is only a note, for which no ACL on a foreign topic is asked
		}
		if !made.Allowed {
			// Of all topics, those of a transaction, and all transactional IDs, the broker returns only those that the user may see.
			require.Equal(t, "DESCRIBE", made.Operation, "%+v", made)
			require.Contains(t, []string{"Metadata", "DescribeTransactions", "ListTransactions"}, made.Request, "%+v", made)
			continue
		}
		for _, p := range granted {
			if p.User == made.User && p.Kind == made.Kind && p.Operation == operation(made.Operation) &&
				(p.Name == made.Name || p.Prefix && strings.HasPrefix(made.Name, p.Name)) {
				used[p] = true
			}
		}
	}
	for _, p := range granted {
		require.True(t, used[p], "%+v is never needed", p)
	}
}

// operation turns DESCRIBE_CONFIGS into DescribeConfigs.
func operation(logged string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(strings.ToLower(logged), "_") {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return b.String()
}

// Without any one of the permissions serve names the one that is missing.
func TestAMissingPermissionIsNamed(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics()
	source := d.Topic("source")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	all := harness.ACLs(d, "nobody", "--roles=processors,api", "--sources="+source)
	for i, missing := range all {
		if strings.Contains(missing.Name, "delivery-desk") || strings.Contains(missing.Name, "counts-history") {
			continue // it goes on without: see TestAnInstallWithoutTheDesk
		}
		user := fmt.Sprintf("user-%d", i)
		for k, p := range all {
			if p.User = user; k != i {
				require.NoError(t, s.Client.Allow(t.Context(), p))
			}
		}
		r := d.NewReplica(user, append(s.CreateUser(user), "--sources="+source)...)
		require.NoError(t, r.Start())
		want := fmt.Sprintf("missing ACLs: %s on %s %s", missing.Operation, strings.ToLower(missing.Kind), missing.Name)
		if missing.Kind == "TransactionalId" {
			// The brokers do not report this in advance, so the replica starts and its request is rejected.
			want = fmt.Sprintf("producer %s%s: kafka server: Transactional ID authorization failed", missing.Name, user)
		}
		harness.Eventually(t, "the log says "+want, func() (string, bool) {
			log, err := os.ReadFile(r.LogFile())
			require.NoError(t, err)
			return string(log), strings.Contains(string(log), want)
		})
		if missing.Kind != "TransactionalId" {
			<-r.Process().Done()
			require.Equal(t, 2, r.Process().ExitCode())
		}
		require.NoError(t, r.Kill())
	}
}

// A password and a CA that are changed under a running replica are read from their files
// again; nobody restarts anything.
func TestARenewedPasswordOrCANeedsNoRestart(t *testing.T) {
	t.Parallel()
	s := harness.StartSecured(t, time.Hour)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.CreateTopics()
	require.NoError(t, s.Client.Allow(t.Context(), harness.ACLs(d, "me")...))
	one := d.Serve("one", s.CreateUser("me")...)
	harness.AwaitReady(t, one)

	require.NoError(t, s.Client.CreateUser(t.Context(), "me", "changed"))
	s.WriteFile("me.password", []byte("changed\n"))
	_, err := broker.InstallAuthority(s.Dir) // also replaces the file of --kafka-tls-ca-file
	require.NoError(t, err)
	// All connections end and have to be recreated.
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	d.StopBroker(s.Cluster, one)
	require.NoError(t, s.StartNode(1))
	require.NoError(t, s.WaitReady(ctx))

	d.RequireExact(d.Simulate("--events=2000", "--deliveries=100", "--seed=6").Wait(t), one)
	harness.Eventually(t, "the counts are fresh again", func() (string, bool) {
		asOf := d.CountsAtEnd(one).AsOf
		return fmt.Sprintf("%+v", asOf), !asOf.Stale
	})
}
