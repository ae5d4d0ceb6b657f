//go:build e2e

package upgrade_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// comparedDeployment is a comparison in one release.
type comparedDeployment struct {
	*harness.Deployment
	program    replica.Binary
	streams    []comparedStream // those whose profile the release accepts
	sources    map[string]int32
	reconciled bool
	served     *replica.Replica
}

// start writes the streams and starts a replica of one release. It returns nil if the release refuses all their profiles.
func (c *comparison) start(t *testing.T, release string, program replica.Binary) *comparedDeployment {
	t.Helper()
	d := &comparedDeployment{Deployment: harness.NewDeployment(t), program: program, sources: map[string]int32{}, reconciled: c.reconciled}
	d.install(c, release)
	if len(d.streams) == 0 {
		return nil
	}
	d.served = newReplaceable(d.Deployment, strings.ReplaceAll(release, " ", "-"), slices.Concat(countingByStore, d.Flags))
	replaceBinary(d.Deployment, d.served, program)
	return d
}

// count returns the counts of each stream, once the replica has read them all.
func (d *comparedDeployment) count() map[string]figures {
	d.T.Helper()
	d.AwaitSources(d.sources)
	d.CountsAtEnd(d.served)
	if d.reconciled {
		d.reconcile()
		d.CountsAtEnd(d.served)
	}
	return figuresByStore(d.T, d.served)
}

func (d *comparedDeployment) invoke(args ...string) replica.Result {
	d.T.Helper()
	result, err := d.program.Run(d.T.Context(), nil, args...)
	require.NoError(d.T, err)
	return result
}

// install creates and fills the topics.
func (d *comparedDeployment) install(c *comparison, release string) {
	d.T.Helper()
	forever := map[string]string{"retention.ms": "-1"}
	topics := []kafka.Topic{{Name: d.Events(), Partitions: 1, Configs: forever}}
	var sources []string
	for _, s := range c.streams {
		profile := d.WriteFile(s.name+".yaml", cmp.Or(s.mapping, c.profile))
		if s.isRefusedBy(release) {
			require.NotZero(d.T, d.invoke("profile", "check", profile).ExitCode, "%s accepts the profile of %s", release, s.name)
			continue
		}
		d.streams = append(d.streams, s)
		if !c.direct {
			topics = append(topics, kafka.Topic{Name: d.Topic(s.name), Partitions: 1, Configs: forever})
			sources = append(sources, d.Topic(s.name)+"="+profile)
			d.sources[d.Topic(s.name)] = 1
		}
	}
	if len(d.streams) == 0 {
		return
	}
	d.Flags = []string{"--profile=" + d.WriteFile("deployment.yaml", c.profile)}
	if !c.direct {
		d.Flags = append(d.Flags, "--sources="+strings.Join(sources, ","))
	}
	require.NoError(d.T, d.Client.CreateTopics(d.T.Context(), topics...))
	created := d.invoke(d.Args("topics", "create", "--replication-factor=1", "--allow-unsafe")...)
	require.Zero(d.T, created.ExitCode, created.Stdout+created.Stderr)
	for i := range d.streams {
		d.write(&d.streams[i])
	}
}

// sourceOf returns the topic of a stream as warnings name it, which is "" for the input.
func (d *comparedDeployment) sourceOf(s *comparedStream) string {
	if len(d.sources) == 0 {
		return ""
	}
	return d.Topic(s.name)
}

func (d *comparedDeployment) write(s *comparedStream) {
	d.T.Helper()
	var batch []kafka.Record
	for _, r := range s.records {
		r.Topic, r.Partition = cmp.Or(d.sourceOf(s), d.Events()), 0
		if !s.transactional || r.Value != nil {
			batch = append(batch, r)
			continue
		}
		d.Produce(batch...)
		batch = nil
		_, err := d.Client.ProduceTransaction(d.T.Context(), d.Topic("connector"), true, r)
		require.NoError(d.T, err)
	}
	d.Produce(batch...)
}

func (d *comparedDeployment) reconcile() {
	d.T.Helper()
	export := exportHeader
	for _, s := range d.streams {
		export += strings.Join(s.export, "")
	}
	result := d.invoke(d.Args("reconcile", d.WriteFile("export.csv", export), "--as-of=now", "--apply", "--remove-missing", "--allow-mass-close")...)
	require.Zero(d.T, result.ExitCode, result.Stdout+result.Stderr)
}

// awaitListedWarnings waits for the warnings of the streams, and for no other. Some take a minute.
func (d *comparedDeployment) awaitListedWarnings() {
	d.T.Helper()
	var want []string
	for i, s := range d.streams {
		for _, warning := range s.warnings {
			want = append(want, d.sourceOf(&d.streams[i])+" "+warning)
		}
	}
	slices.Sort(want)
	harness.Eventually(d.T, fmt.Sprintf("the warnings are %q", want), func() (string, bool) {
		var got []string
		for _, w := range gjson.GetBytes(harness.AwaitResponse(d.T, d.served, "counts"), "warnings").Array() {
			got = append(got, fmt.Sprint(w.Get("source"), " ", w.Get("type"), "/", w.Get("reason")))
		}
		slices.Sort(got)
		require.Subset(d.T, want, got)
		return fmt.Sprintf("%q", got), slices.Equal(want, got)
	})
}
