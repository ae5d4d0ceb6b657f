package counts_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

func TestCommandsShowAndAcceptTheLabelsOfDimensions(t *testing.T) {
	t.Parallel()
	s := served(t)
	profile := filepath.Join(t.TempDir(), "shop.yaml")
	clitest.WriteFile(t, profile, "name: shop\ndimension_labels: {region: {en: City, ko: 도시, de: Ort}, store_id: {de: Ort}}\n")
	run := func(args ...string) clitest.Outcome {
		return clitest.Invoke(t, append(args, s.Broker, "--profile="+profile)...)
	}

	require.Contains(t, clitest.Columns(run("counts", "--by=city").Stdout), "\nCITY|LIVE|CREATED|PICKED_UP\n서울|2|1|1\n")
	require.Regexp(t, `^2 live deliveries with City=서울,`, run("counts", "--where=도시=서울").Stdout)
	require.NotContains(t, run("counts", "--by=CITY", "-ojson").Stdout, "City", "JSON has the fixed names")
	require.Contains(t, run("counts", "--by=country").Stderr, "this deployment counts by region (City)")
	require.Contains(t, run("explain", "a").Stdout, `City="서울"`)

	ambiguous := run("counts", "--by=ort")
	require.Equal(t, 2, ambiguous.Code)
	require.Contains(t, ambiguous.Stderr, `"ort" is the label of store_id and region`)

	set := run("rules", "set", "stuck-after", "CREATED=5m", "--where=city=busan", "--by=kim")
	require.Contains(t, clitest.Columns(set.Stdout), "\nCREATED|5m|City=busan|", set.Stderr)
	require.Regexp(t, `"region": ?"busan"`, run("rules", "get", "-ojson").Stdout, "a stored rule has the fixed name")
}
