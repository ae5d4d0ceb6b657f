package comparison_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/internal/testtier"
)

// Each run finds about 16 differences, of which a tenth last. If one, two, three or four runs without a lasting
// difference ended the warning, the warning would return 9.2, 3.0, 0.8 or 0.2 times a day.
func TestASteadyLossOfBriefDifferencesSeldomRaisesTheWarningAgain(t *testing.T) {
	testtier.Slow(t)

	perDay := steadyLoss{differences: 16, lasting: 0.1}.warningsPerDay()

	require.Positive(t, perDay)
	require.Less(t, perDay, 0.5)
}

// steadyLoss is a fault that never stops, in a company with 1,000 live deliveries.
type steadyLoss struct {
	differences float64 // of an average run
	lasting     float64 // the probability that the next run finds a difference again
}

// warningsPerDay simulates the runs of 1,000 days, and counts how often the warning is raised.
func (loss steadyLoss) warningsPerDay() float64 {
	const days, runsPerDay = 1000, 96
	random := rand.New(rand.NewPCG(1, 1))
	var record *comparison.Record
	var since time.Time
	var first, differences int64
	raised := 0
	for i := range days * runsPerDay {
		ended := successes(random, differences, 1-loss.lasting)
		first += ended
		differences += successes(random, 100, loss.differences*(1-loss.lasting)/100) - ended
		record = comparison.Next(record, run(15*i, 1000, first, differences))
		if record.Warning != nil && !record.Warning.Since.Equal(since) {
			since = record.Warning.Since
			raised++
		}
	}
	return float64(raised) / days
}

func successes(random *rand.Rand, trials int64, probability float64) (n int64) {
	for range trials {
		if random.Float64() < probability {
			n++
		}
	}
	return n
}

// Each run repairs eight lost events and finds eight more. Two or three further differences wait for a person.
func TestTheRepairsOfASteadyLossDoNotEndTheWarning(t *testing.T) {
	var record *comparison.Record
	var since time.Time
	for i, waiting := range []int64{3, 3, 2, 3, 3, 2, 3, 3, 2} {
		job := run(15*i, 1000, 0, waiting)
		lost := run(15*i, 1000, int64(100+8*i), 8)
		job.Keys["missed_event"] = append(job.Keys["missed_event"], lost.Keys["missed_event"]...)
		job.Contradicted = append(job.Contradicted, lost.Contradicted...)
		job.Causes["missed_event"] += 8
		job.Repaired = 8 + int64(i%4)

		record = comparison.Next(record, job)

		if i == 1 {
			since = record.Warning.Since
		}
		if i > 1 {
			require.NotNil(t, record.Warning, "run %d", i)
			require.Equal(t, since, record.Warning.Since, "run %d", i)
		}
	}
}
