package processors_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// reportOfA returns the deliveries of the ID a that the manual's rule makes of the summaries. Times are hours.
func (f *firstStage) reportOfA() (lines []string) {
	for _, s := range processorstest.Standing(f.decodedSummaries()["a"], f.cfg.Settings.Lateness) {
		line := fmt.Sprintf("%s %d-%d %s %s %s", s.Outcome, hourOf(s.OpenedAt.UnixNano()), hourOf(s.ClosedAt.UnixNano()),
			s.Region, s.OrderID, s.Attributes["courier"])
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func protectedSettings() *counting.Settings {
	s := reportSettings()
	s.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 6h}")
	return s
}

func reportSettings() *counting.Settings {
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region}
	return s
}

// arrivingAt gives all records one timestamp, so that nothing is evicted.
func arrivingAt(at float64, records []fakeRecord) []fakeRecord {
	records = slices.Clone(records)
	for i := range records {
		records[i] = records[i].arriving(at)
	}
	return records
}

func TestTheReportOfAReusedIDIsTheSameInEveryOrder(t *testing.T) {
	t.Parallel()
	for outcome, s := range map[string]*counting.Settings{"FAILED": reportSettings(), "DELIVERED": protectedSettings()} {
		first := []fakeRecord{wire("a", "CREATED", 0, "region", "north", "order_id", "O-1"), wire("a", outcome, hour)}
		second := []fakeRecord{
			wire("a", "CREATED", 72*hour), wire("a", "ASSIGNED", 73*hour, "region", "south", "order_id", "O-2"), wire("a", "DELIVERED", 74*hour),
		}
		for _, reuse := range permutations(second) {
			f := run(t, s, arrivingAt(74*hour, slices.Concat(first, reuse))...)

			require.Equal(t, []string{outcome + " 0-1 north O-1", "DELIVERED 72-74 south O-2"}, f.reportOfA())
		}
	}
}

func TestALateClosingOfAnEarlierDeliveryIsReported(t *testing.T) {
	f := run(t, reportSettings(), wire("a", "CREATED", 0), wire("a", "CREATED", 72*hour), wire("a", "CANCELLED", hour).arriving(72*hour))

	require.Equal(t, []string{"CANCELLED 0-1"}, f.reportOfA())
}

func TestADeliveryThatARowForgetsKeepsItsSummary(t *testing.T) {
	failed := wire("a", "FAILED", hour)
	records := []fakeRecord{wire("a", "CREATED", 0, "order_id", "O-1"), failed, wire("a", "CREATED", 30*hour)}
	for i := range 61 {
		records = append(records, wire("a", "DELIVERING", 31*hour+float64(i)))
	}
	for name, beyondTheLimit := range map[string]fakeRecord{
		"the latest event":        wire("a", "DELIVERING", 31*hour+61),
		"an event at the opening": wire("a", "ASSIGNED", 30*hour).arriving(31*hour + 61),
	} {
		t.Run(name, func(t *testing.T) {
			f := run(t, reportSettings(), slices.Concat(records, []fakeRecord{beyondTheLimit, failed.arriving(32 * hour)})...)

			require.Equal(t, []string{"FAILED"}, f.outcomesOfA())
		})
	}
}

// Under earlier settings, each attempt was a delivery of its own.
func TestAReplacementThatJoinsAttemptsCancelsTheirSummaries(t *testing.T) {
	attempts := []fakeRecord{
		wire("a", "CREATED", 0), wire("a", "FAILED", hour), wire("a", "DELIVERING", 48*hour), wire("a", "FAILED", 49*hour),
		wire("a", "DELIVERING", 96*hour),
	}
	for name, beforeUpgrade := range map[string]int{"the third attempt precedes the upgrade": 5, "it follows the upgrade": 4} {
		t.Run(name, func(t *testing.T) {
			former := reportSettings()
			var err error
			former.Lifecycle, err = former.Lifecycle.AsStored(former.Lifecycle.Version(), model.OutcomeMarks{})
			require.NoError(t, err)
			f := newFirstStage(t, former, slices.Concat(attempts[:beforeUpgrade], []fakeRecord{wire("b", "CREATED", 96*hour)})...)
			f.assign()
			f.drain()
			require.Equal(t, []string{"FAILED 0-1", "FAILED 48-49"}, f.reportOfA())
			f.reconfigure(reportSettings())

			f.produce(attempts[beforeUpgrade:]...)
			f.produce(replacing([]float64{0, hour, 48 * hour, 49 * hour, 96 * hour}, attempts...).arriving(97 * hour))
			f.drain()

			require.Equal(t, "DELIVERING", f.statuses()["a"])
			require.Empty(t, f.reportOfA())
		})
	}
}

func TestAnUnlistedStatusAfterAFailedAttempt(t *testing.T) {
	t.Parallel()
	failed := []fakeRecord{wire("a", "CREATED", 0, "region", "north"), wire("a", "FAILED", hour)}
	for name, c := range map[string]struct {
		settings *counting.Settings
		first    []fakeRecord
		statuses []string // an hour apart
		want     []string // from is the hour of the first of them, and to that of the last
	}{
		"continues the delivery":   {reportSettings(), failed, []string{"RESCHEDULED", "DELIVERING", "DELIVERED"}, []string{"DELIVERED 0-to north"}},
		"also before the closing":  {reportSettings(), failed, []string{"RESCHEDULED", "LOADED", "DELIVERED"}, []string{"DELIVERED 0-to north"}},
		"alone cancels nothing":    {reportSettings(), failed, []string{"REFUNDED"}, []string{"FAILED 0-1 north"}},
		"can begin a new delivery": {reportSettings(), failed, []string{"PAID", "CREATED", "DELIVERED"}, []string{"FAILED 0-1 north", "DELIVERED from-to"}},
		"continues a protected one": {
			protectedSettings(), []fakeRecord{wire("a", "DELIVERED", hour)}, []string{"RATED", "RETURNED"}, []string{"RETURNED 1-to"},
		},
	} {
		for _, from := range []int{72, 240} { // before and after the eviction
			t.Run(fmt.Sprint(name, " at hour ", from), func(t *testing.T) {
				t.Parallel()
				records := slices.Clone(c.first)
				for i, status := range c.statuses {
					records = append(records, wire("a", status, float64(from+i)*hour))
				}

				f := run(t, c.settings, records...)

				hours := strings.NewReplacer("from", fmt.Sprint(from), "-to", fmt.Sprint("-", from+len(c.statuses)-1))
				require.Equal(t, hours.Replace(strings.Join(c.want, ", ")), strings.Join(f.reportOfA(), ", "))
			})
		}
	}
}

func TestAnOverruledScanReplacesNoValue(t *testing.T) {
	t.Parallel()
	assigned, delivered := wire("a", "ASSIGNED", 0, "region", "busan", courierMember, "Kim"), wire("a", "DELIVERED", hour)
	scan := wire("a", "DELIVERING", 2*hour, "region", "seoul", courierMember, "Lee")
	for name, c := range map[string]struct {
		first, inAnyOrder []fakeRecord
		want              string
	}{
		"after the closing":     {[]fakeRecord{delivered}, []fakeRecord{assigned, scan}, "DELIVERED 0-1 busan Kim"},
		"and clears none":       {[]fakeRecord{delivered}, []fakeRecord{assigned, withdrawn("CREATED", 2*hour)}, "DELIVERED 0-1 busan Kim"},
		"that the closing has":  {nil, []fakeRecord{assigned, wire("a", "DELIVERED", hour, "region", "jeju", courierMember, "Ahn"), scan}, "DELIVERED 0-1 jeju Ahn"},
		"but supplies one":      {nil, []fakeRecord{delivered, scan}, "DELIVERED 1-1 seoul Lee"},
		"that a scan has given": {[]fakeRecord{delivered}, []fakeRecord{scan, wire("a", "DELIVERING", 3*hour, "region", "jeju", courierMember, "Ahn")}, "DELIVERED 1-1 seoul Lee"},
		"in a replacement": {
			[]fakeRecord{assigned, scan, delivered}, []fakeRecord{replacing(nil, assigned, delivered, scan)}, "DELIVERED 0-1 busan Kim",
		},
		"unless it follows the protection": {
			[]fakeRecord{assigned, delivered}, []fakeRecord{scan.stamped(8 * hour), wire("a", "DELIVERED", 9*hour)}, "DELIVERED 0-9 seoul Lee",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, records := range permutations(c.inAnyOrder) {
				f := newFirstStage(t, protectedSettings(), arrivingAt(9*hour, slices.Concat(c.first, records))...)
				f.assign()
				f.drain()

				require.Equal(t, []string{c.want}, f.reportOfA())
			}
		})
	}
}

// A replay must give the results of a table that has not gained a rule yet.
func TestATableFollowsAnAddedRuleOnlyOnceItHasIt(t *testing.T) {
	t.Parallel()
	for rule, c := range map[counting.AddedRules]struct {
		records       []fakeRecord
		without, with []string
	}{
		counting.ContinuedAttempts: {
			[]fakeRecord{wire("a", "FAILED", 0), wire("a", "RESCHEDULED", 72*hour), wire("a", "DELIVERED", 73*hour)},
			[]string{"FAILED 0-0", "DELIVERED 72-73"},
			[]string{"DELIVERED 0-73"},
		},
		counting.ProtectedValues: {
			[]fakeRecord{wire("a", "DELIVERED", 0, "region", "busan", courierMember, "Kim"), wire("a", "DELIVERING", hour, "region", "seoul", courierMember, "Lee")},
			[]string{"DELIVERED 0-0 seoul Lee"},
			[]string{"DELIVERED 0-0 busan Kim"},
		},
		counting.OverruledEvents: {
			[]fakeRecord{wire("a", "DELIVERED", 0), wire("a", "RATED", 10*hour)}, nil, []string{"DELIVERED 0-0"},
		},
		counting.InheritingReturns: {
			[]fakeRecord{wire("a", "CANCELLED", 0, "region", "busan"), wire("a", "RETURNED", 72*hour)},
			[]string{"CANCELLED 0-0 busan", "RETURNED 72-72"},
			[]string{"CANCELLED 0-0 busan", "RETURNED 72-72 busan"},
		},
		counting.KeptSequences: {
			[]fakeRecord{wire("a", "CANCELLED", 0).sequenced(3), wire("a", "CANCELLED", 8*hour).sequenced(4), wire("a", "DELIVERING", hour).sequenced(2)},
			[]string{"CANCELLED 0-8"},
			[]string{"CANCELLED 0-0"},
		},
	} {
		s := protectedSettings()
		if rule == counting.KeptSequences {
			s.OrderBy = counting.BySequence
		}
		if rule == counting.ContinuedAttempts { // no table has the later rule without this one
			s.Lacks = counting.OverruledEvents
		}
		former := *s
		former.Lacks |= rule
		report := func(s *counting.Settings) []string {
			f := newFirstStage(t, s, c.records...)
			f.assign()
			f.drain()
			return f.reportOfA()
		}

		require.Equal(t, c.without, report(&former))
		require.Equal(t, c.with, report(s))
		change := s.ChangeFrom(&former)
		require.True(t, change.Addition, "it needs no flag")
		require.False(t, change.Reread, "it raises no profile_changed")
	}
}
