//go:build chaos

package chaos_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/proxy"
)

func TestNoFaultMakesANumberWrong(t *testing.T) {
	injectEachFault(t, func(variant int) bool { return variant == 0 })
}

// The variants kill the other brokers too, which covers the leaders of all partitions and both coordinators.
func TestNoVariantOfAFaultMakesANumberWrong(t *testing.T) {
	injectEachFault(t, func(variant int) bool { return variant > 0 })
}

// injectEachFault injects faults separately, under continuous load. FAULT selects faults, including the slow ones
// that otherwise run only in a soak.
func injectEachFault(t *testing.T, wanted func(variant int) bool) {
	chosen, err := regexp.Compile(os.Getenv("FAULT"))
	require.NoError(t, err)
	var steps []chaos.Step
	for i, fault := range faults {
		if fault.slow && chosen.String() == "" || !chosen.MatchString(fault.name) {
			continue
		}
		for way := range max(1, fault.ways) {
			if wanted(way) {
				steps = append(steps, chaos.Step{Fault: fault.name, Target: (i + way) % 3, Variant: way, Lasts: 3 * time.Second})
			}
		}
	}
	if len(steps) == 0 {
		t.Skip("FAULT selects none of this test's faults")
	}
	r := deploy(t)
	r.load(1, 40*time.Minute)
	r.During("nothing", func() { r.awaitPositions(time.Now()) })
	for _, step := range steps {
		if t.Failed() {
			break
		}
		r.inject(step)
	}

	report := r.judge()

	r.logReport(report)
	for _, phase := range report.Phases {
		require.GreaterOrEqual(t, phase.Positions, minPositions, "positions while: %s", phase.Phase)
	}
	require.GreaterOrEqual(t, report.Gauges, 30)
}

// soak is the minimum duration of a schedule that includes the slow faults.
const soak = 10 * time.Minute

// A mixed schedule: SEED repeats one, DURATION makes it longer. It ends at the first wrong response. With UNTIL_DRIFT
// it ends at the first finding of an audit instead, which comes seconds after the response.
func TestAMixedSchedule(t *testing.T) {
	seed, length := rand.Uint64(), 45*time.Second
	if s := os.Getenv("SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 64)
		require.NoError(t, err)
		seed = n
	}
	if d := os.Getenv("DURATION"); d != "" {
		n, err := time.ParseDuration(d)
		require.NoError(t, err)
		length = n
	}
	t.Logf("SEED=%d DURATION=%s", seed, length)
	r := deploy(t)
	r.load(seed, length+10*time.Minute)
	caught := t.Failed
	if os.Getenv("UNTIL_DRIFT") != "" {
		caught = r.drifted.Load
	}
	began := time.Now()
	for _, step := range chaos.Plan(seed, names(length >= soak), int(length/time.Second)) {
		r.inject(step)
		if caught() || time.Since(began) > length {
			break
		}
	}
	// Event time follows the writers, which a busy machine slows down. Without such events, no ending is looked up.
	t.Logf("%d events of evicted deliveries were written during the faults", r.delayed.Load())
	harness.Eventually(r.T, "evicted deliveries have had further events", func() (string, bool) {
		return fmt.Sprint(r.delayed.Load()), caught() || r.delayed.Load() >= 100
	})

	report := r.judge()

	r.logReport(report)
	// On a busy machine there are fewer, and a replica that was killed takes longer.
	require.GreaterOrEqual(t, report.Positions, int(length.Seconds())/4, "different positions")
	require.GreaterOrEqual(t, report.Lists, int(length.Seconds())/4, "lists")
}

// logReport logs how much was checked, and how long each fault delayed responses.
func (r *rig) logReport(report *chaos.Report) {
	r.T.Helper()
	var transactions int64
	for _, p := range r.brokers.Proxies {
		transactions += p.Requests(proxy.EndTxn)
	}
	fences := 0
	for _, one := range r.replicas {
		fences += r.logged(one, `"reason":"fenced"`)
	}
	require.Positive(r.T, r.audits.Load(), "scrapes that told of audits")
	r.T.Logf("%d records, %d kills, %d fences, %d transactions; %d responses (%d by gauges) at %d positions, %d lists, %d rejections: none wrong",
		len(r.Sent), r.kills, fences, transactions, report.Responses, report.Gauges, report.Positions, report.Lists, r.Rejections)
	for _, s := range report.Phases {
		r.T.Logf("%-55s took %5.1fs; the last record was seen after %5.1fs; %d responses, %d behind, %d positions",
			s.Phase, s.Duration.Seconds(), s.Wait.Seconds(), s.Responses, s.Behind, s.Positions)
	}
}
