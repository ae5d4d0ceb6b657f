package deployment_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/processors/topics"
)

func (a *acme) serve() *config.Serve {
	s := &config.Serve{Naming: a.flags.Naming, Sourcing: a.flags.Sourcing}
	s.AllowedLateness = 3 * 24 * time.Hour
	s.AbandonAfter = 20 * 24 * time.Hour
	s.Notify = true
	return s
}

func TestTheDesiredTopicsFollowTheSettings(t *testing.T) {
	a := newAcme(t)

	described, err := deployment.DescribeTopics(a.Cluster, a.serve(), 5)

	require.NoError(t, err)
	settings := map[string]map[string]string{}
	for _, spec := range described.Specs {
		settings[spec.Name] = spec.Settings
	}
	require.Contains(t, settings, "acme-delivery-notifications")
	require.Equal(t, "4", settings["shared-desk"]["min.insync.replicas"])
	require.Equal(t, "2073600000", settings["scans"]["retention.ms"], "24 days: both periods, and one day")
	require.Equal(t, []string{"returns"}, described.MissingSources)
}

func TestAllowUnsafeExcusesOnlyUnsafeTopics(t *testing.T) {
	a := newAcme(t)
	has := func(findings []topics.Finding, weight topics.Weight) bool {
		return slices.ContainsFunc(findings, func(f topics.Finding) bool { return f.Weight == weight })
	}
	for _, allowed := range []bool{false, true} {
		settings := a.serve()
		settings.AllowUnsafe = allowed

		report, err := deployment.CheckTopics(t.Context(), a.Cluster, settings)

		require.NoError(t, err)
		require.True(t, has(report.Findings, topics.Unsafe), "there is one broker")
		require.Equal(t, !allowed, has(report.Failures, topics.Unsafe))
		require.True(t, has(report.Failures, topics.Broken), "topics are missing")
	}
}
