package reconcile

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// followAdvice returns the flags of the next run, as a line of advice prescribes them.
func followAdvice(flags, advice string) string {
	step := regexp.MustCompile(`(?:add|pass|run) (--.*?)(?: (?:in place of|without) (.*))?$`).FindStringSubmatch(advice)
	if step == nil {
		return flags
	}
	for dropped := range strings.SplitSeq(step[2], " and ") {
		flags = strings.ReplaceAll(flags, dropped, "")
	}
	return flags + " " + step[1]
}

func TestFollowingTheOutputOfAJobEndsEachCountedDifference(t *testing.T) {
	const (
		abandoned = "a CREATED 10:00-7d"
		evicted   = "a CREATED 10:00-10d"
		closed    = "a ASSIGNED 10:00; a CANCELLED 12:00 by=close"
		removed   = "a ASSIGNED 10:00; a ASSIGNED 12:00 by=remove"
	)
	for name, c := range map[string]struct {
		events, rows string
		left         []reason
	}{
		"abandoned, then closed":  {abandoned, "a DELIVERED 13:00 closed_at=13:00", nil},
		"closed, then abandoned":  {abandoned, "a DELIVERED 11:00-7d", nil},
		"abandoned, undated":      {abandoned, "a DELIVERED updated_at=13:00", nil},
		"evicted, then closed":    {evicted, "a DELIVERED 13:00 closed_at=13:00", nil},
		"evicted, undated":        {evicted, "a DELIVERED updated_at=13:00", nil},
		"abandoned, then moved":   {abandoned, "a ASSIGNED 13:00", nil},
		"evicted, then moved":     {evicted, "a ASSIGNED 13:00", nil},
		"abandoned, still live":   {abandoned, abandoned, nil},
		"evicted, still live":     {evicted, evicted, nil},
		"abandoned, rolled back":  {"a ASSIGNED 10:00-7d", "a CREATED 09:00-7d", []reason{leftForPerson, leftBackwards}},
		"by hand, then moved":     {closed, "a PICKED_UP 13:00", []reason{leftChanged}},
		"by hand, then delivered": {closed, "a DELIVERED 13:00", []reason{leftChanged}},
		"removed, then delivered": {removed, "a DELIVERED 13:00", []reason{leftChanged}},
		"a lost reopening":        {"a FAILED 10:00", "a PICKED_UP 11:00", []reason{leftForPerson}},
		"rolled back":             {"a DELIVERED 12:00", "a ASSIGNED 11:00", []reason{leftForPerson, leftBackwards}},
		"a lost delete":           {"a CREATED 10:00", "", []reason{leftAbsent}},
	} {
		t.Run(name, func(t *testing.T) {
			const job = "--repair --record"
			table := example{events: c.events + current, rows: c.rows + current, flags: job}.count(t)
			require.EqualValues(t, 1, table.report().verdict().Differences())

			for _, why := range c.left {
				require.Equal(t, why, table.report().Differences[0].left)
				table.flags = followAdvice(table.flags, why.advice())
				require.False(t, table.options().Partial && table.options().Records, "the command refuses these flags")
			}
			table.apply()

			table.flags = job
			require.Empty(t, findings(table.report()))
		})
	}
}

func TestNoFlagIsAdvisedForAnAbandonedDeliveryWithAnUnknownStatus(t *testing.T) {
	x := example{events: "a CREATED 10:00-7d" + current, rows: "a AT_HUB 13:00" + current, flags: "--repair"}

	require.Equal(t, leftUncorrectable, x.count(t).report().Differences[0].left)
}
