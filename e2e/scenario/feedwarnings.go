package scenario

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// The types of the warnings about a feed.
const (
	SourceSilent  = "source_silent"
	EventsIgnored = "events_ignored"
)

// AwaitWarnings waits until a replica reflects all topics and has exactly these warnings, and returns them with
// their details. A Count or an EventTime that is not given is not compared.
func (f *Feed) AwaitWarnings(r *replica.Replica, want ...replica.Warning) (got []replica.Warning) {
	f.T.Helper()
	f.AwaitSources(f.sources)
	harness.Eventually(f.T, fmt.Sprintf("replica %s warns of %+v", r.Name, want), func() (string, bool) {
		counts := f.CountsAtEnd(r)
		got = nil
		for _, w := range want {
			if i := slices.IndexFunc(counts.Warnings, func(is replica.Warning) bool {
				return is.Type == w.Type && is.Source == w.Source && is.Reason == w.Reason && is.Field == w.Field && slices.Equal(is.Statuses, w.Statuses) &&
					is.Count == cmp.Or(w.Count, is.Count) && is.EventTime == cmp.Or(w.EventTime, is.EventTime)
			}); i >= 0 {
				got = append(got, counts.Warnings[i])
			}
		}
		return fmt.Sprintf("%+v", counts), !counts.AsOf.Stale && len(got) == len(want) && len(counts.Warnings) == len(want)
	})
	return got
}

// Expect is AwaitWarnings for the first replica.
func (f *Feed) Expect(want ...replica.Warning) []replica.Warning {
	f.T.Helper()
	return f.AwaitWarnings(f.Replica, want...)
}

// AcknowledgeAsPrinted runs the acknowledgment in the detail of a warning.
func (f *Feed) AcknowledgeAsPrinted(w *replica.Warning) {
	f.T.Helper()
	printed := regexp.MustCompile(`deliverystat (warnings acknowledge \w+(?: t\d+-[\w-]+)?)`).FindStringSubmatch(w.Detail)
	require.NotNil(f.T, printed, w.Detail)
	f.MustRun(strings.Fields(printed[1]))
}

// RereadAsPrinted runs the reread in the detail of a warning.
func (f *Feed) RereadAsPrinted(w *replica.Warning) {
	f.T.Helper()
	printed := harness.RereadInDetail.FindStringSubmatch(w.Detail)
	require.NotNil(f.T, printed, w.Detail)
	f.Reread(strings.Fields(printed[1]), 0)
}

// SilenceWarning returns the warning about a topic whose newest event is so old.
func (f *Feed) SilenceWarning(source string, age time.Duration) replica.Warning {
	return replica.Warning{Type: SourceSilent, Source: source, EventTime: f.Ago(age)}
}

// ApartFromSilence drops source_silent, for tests whose backdated events ended long ago.
func ApartFromSilence(warnings []replica.Warning) []replica.Warning {
	return slices.DeleteFunc(slices.Clone(warnings), func(w replica.Warning) bool { return w.Type == SourceSilent })
}

// AwaitSilenceGauge waits for the values of the gauge by source.
func (f *Feed) AwaitSilenceGauge(r *replica.Replica, want map[string]int64) {
	f.T.Helper()
	harness.Eventually(f.T, fmt.Sprintf("the gauge of replica %s is %v", r.Name, want), func() (string, bool) {
		m, err := r.Metrics(f.T.Context())
		require.NoError(f.T, err)
		got := fmt.Sprint(m.By("deliverystat_source_silent", "source"))
		return got, got == fmt.Sprint(want)
	})
}
