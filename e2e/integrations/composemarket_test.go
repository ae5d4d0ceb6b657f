//go:build e2e

package integrations_test

import (
	"flag"
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
)

var composeMinutes = flag.Int("compose-minutes", 0, "watch the processes of Compose for so long; make soak-compose sets it")

// requireLivingMarket requires that the query of the gauges keeps changing, also after a restart of the simulator.
func requireLivingMarket(t *testing.T, p *prometheus, startSimulator func() *process.Process) {
	t.Helper()
	query := gjson.Get(fileText(t, "../../deploy/grafana/deliverystat.json"), `panels.#(title=="Live by status").targets.0.expr`).Str
	query = regexp.MustCompile(`\$[a-z]+`).ReplaceAllString(query, ".*")
	var last string
	changed := func() (string, bool) {
		counts := map[string]string{}
		for _, s := range p.query(query) {
			counts[s.Metric["status"]] = fmt.Sprint(s.Value[1])
		}
		previous := last
		last = fmt.Sprint(counts)
		return last, len(counts) > 0 && last != previous
	}
	awaitChanges := func() {
		isCurrent := fmt.Sprint("min(deliverystat_newest_event_timestamp_seconds) > ", time.Now().Unix())
		harness.Eventually(t, "new events are counted", func() (string, bool) { return "", len(p.query(isCurrent)) > 0 })
		for range 3 {
			harness.Eventually(t, "the gauges change", changed)
		}
	}
	simulator := startSimulator()
	awaitChanges()
	require.NoError(t, simulator.Kill())
	simulator = startSimulator()
	awaitChanges()
	if *composeMinutes == 0 {
		return
	}

	const stuckShare = "sum(deliverystat_stuck_deliveries) / sum(deliverystat_deliveries)"
	var resident []int
	for minute := range *composeMinutes {
		harness.Pause(t.Context(), time.Minute)
		counts, moves := changed()
		require.True(t, moves, counts)
		resident = append(resident, residentKB(t, simulator))
		t.Log("minute", minute+1, counts, "stuck:", p.query(stuckShare), "kB:", resident[minute])
	}
	require.Len(t, p.query(stuckShare+" > 0 < 0.05"), 1)
	require.Empty(t, p.query(`max_over_time(ALERTS{alertstate="firing"}[1d])`))
	require.Less(t, resident[len(resident)-1], resident[len(resident)/4]*11/10)
}

func residentKB(t *testing.T, p *process.Process) int {
	t.Helper()
	status := fileText(t, fmt.Sprintf("/proc/%d/status", p.PID()))
	kB, err := strconv.Atoi(regexp.MustCompile(`VmRSS:\s+(\d+)`).FindStringSubmatch(status)[1])
	require.NoError(t, err)
	return kB
}
