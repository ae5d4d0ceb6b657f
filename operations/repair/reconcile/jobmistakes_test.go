package reconcile

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

// mistake closes live rows of the database without events. A later real step overwrites such a row, and a person restores
// the others after mistakeLasts.
type mistake struct {
	companytest.Period // of the updates

	status    string
	updatedAt map[string]time.Time // by ID
}

const mistakeLasts = 90 * time.Minute

func (m *mistake) isOpen(now time.Time) bool {
	return !now.Before(m.From) && now.Sub(m.From) < mistakeLasts
}

func (m *mistake) applyTo(r *companytest.Row, now time.Time) bool {
	at, found := m.updatedAt[r.ID]
	if !found || !m.isOpen(now) || at.After(now) || r.Since.After(at) {
		return false
	}
	r.Status, r.UpdatedAt, r.ClosedAt = m.status, at, at
	return true
}

// addMistakes adds a statement to one half of each day's opening hours, and a script of 1 to 5 minutes to the other.
// Each either completes the deliveries in the last stage, or cancels a quarter of all.
func (j *jobMonth) addMistakes(lastStage string) {
	random := rand.New(rand.NewPCG(j.Options.Seed, 2))
	half := (j.Closes - j.Opens) / 2
	for n := 2; n < 2*j.Options.Days; n++ {
		day := n / 2
		timeOfDay := j.Opens + time.Duration(n%2)*half + companytest.Between(random, 0, half-mistakeLasts)
		from := j.Start().AddDate(0, 0, day).Add(timeOfDay)
		m := &mistake{companytest.Period{From: from, To: from}, j.Terminal[0], map[string]time.Time{}}
		if (n+day)%2 == 0 {
			m.To = from.Add(companytest.Between(random, time.Minute, 5*time.Minute))
		}
		selects := func(r companytest.Row) bool { return r.Status == lastStage }
		if random.IntN(2) == 0 {
			m.status = j.Terminal[2]
			selects = func(companytest.Row) bool { return random.IntN(4) == 0 }
		}
		rows := j.Database(from).Live().Where(selects)
		for i, r := range rows {
			m.updatedAt[r.ID] = from.Add(m.To.Sub(from) * time.Duration(i) / time.Duration(len(rows)))
		}
		j.mistakes = append(j.mistakes, m)
	}
}

// Besides the ordinary mishaps, each day has a mistaken statement and a mistaken script.
func TestTheJobCopiesNoMistakeThatItCanTellFromALoss(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		company      func() *companytest.Company
		lastStage    string
		perDay, days int
	}{
		{companytest.Meals, "WITH_RIDER", 3000, 2},
		{companytest.Parcels, "OUT_FOR_DELIVERY", 400, 7},
	} {
		days, seeds := c.days, uint64(1)
		if *wholeMonth {
			days, seeds = 30, 2
		}
		for seed := range seeds {
			t.Run(fmt.Sprint(c.company().Name, "/seed ", seed), func(t *testing.T) {
				t.Parallel()
				j := newJobMonth(t, c.company(), companytest.Options{
					Days: days, PerDay: c.perDay, Seed: seed, Late: 0.02, Repeated: 0.02, Lost: 0.001, Touched: 0.1, Delayed: 0.05,
				})
				j.addMistakes(c.lastStage)
				j.runWithMistakes()
			})
		}
	}
}

func (j *jobMonth) runWithMistakes() {
	var refusals, forPerson int
	warned := map[*mistake]bool{}
	for now := j.Start().Add(j.Opens); now.Before(j.Options.End); now = now.Add(jobInterval) {
		j.deliver(now)
		j.run(now)
		refusals++
		if !j.verdict.Suspect || len(j.mistaken) > 0 || j.verdict.Stall != nil {
			refusals = 0
		}
		if refusals == runsToHeal {
			forPerson++
		}
		for _, m := range j.mistaken {
			if j.verdict.Warning != nil {
				warned[m] = true
			}
		}
	}
	j.t.Logf("%d mistakes, of which %d raised the warning; rows copied: %v; %d of %d bursts needed a person",
		len(j.mistakes), len(warned), j.copied, forPerson, len(j.mishaps.Bursts))
	require.NotEmpty(j.t, warned)
	require.Zero(j.t, forPerson)
}

// judgeCopy requires that the manual names the case in which the job has copied a mistaken row.
func (j *jobMonth) judgeCopy(m *mistake, isLargeShare bool, now time.Time) {
	var genuine int
	for _, r := range j.Database(now) {
		if r.Status == m.status && r.Since.Sub(m.From).Abs() < 15*time.Minute {
			genuine++
		}
	}
	usual := float64(genuine) / 30 * m.To.Sub(m.From).Minutes()
	switch rows := len(j.mistaken); {
	case !isLargeShare:
		j.copied["in a small share"]++
	case rows < 10:
		j.copied["among fewer than ten"]++
	default:
		require.LessOrEqual(j.t, float64(rows), 3*usual, "at %v, the job copies the mistake of %v", now, m.Period)
		j.copied["at the pace of the business"]++
	}
}
