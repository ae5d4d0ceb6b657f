package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
)

// The rules of the guide fire as it says, both as printed and with its changes for regions.
func TestAlertsOfTheGuide(t *testing.T) {
	testtier.Slow(t)
	const page = "how-to/alert-on-deliveries.md"
	rules, dir := example(t, page, "rules"), t.TempDir()
	byRegion := regexp.MustCompile(`deliverystat_\w*deliveries`).ReplaceAllString(rules, "${0}_by_region")
	byRegion = strings.ReplaceAll(byRegion, "max by (cluster, namespace, job)", "max by (cluster, namespace, job, region)")
	written := map[string]string{"deliveries.yaml": rules, "regions.yaml": byRegion, "waiting.yaml": example(t, page, "waiting")}
	for _, path := range []string{"testdata/deliveries_test.yaml", "../deploy/prometheus/recording.yaml", "../deploy/prometheus/alerts.yaml"} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		written[filepath.Base(path)] = string(text)
	}
	for name, text := range written {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	check := guide.Session(example(t, page, "promtool"))[0]
	require.Equal(t, strings.TrimSpace(check.Output), shell(t, dir, check.Command))
	shell(t, dir, "promtool test rules deliveries_test.yaml")
}
