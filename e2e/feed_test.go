//go:build e2e

package e2e_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const oneWeek = 7 * oneDay

// feed is a deployment whose producers have a past. All times are relative to the beginning of its test, which
// therefore passes at any time of day and on any day of the week.
type feed struct {
	*correcting
	now  time.Time
	name string // of the written topic in warnings: "" for the input
}

// newFeed creates the topics. The replica does not run yet, and has the default profile.
func newFeed(t *testing.T, withSource bool) *feed {
	t.Helper()
	return feedOf(newDeployment(t), withSource)
}

func feedOf(d *deployment, withSource bool) *feed {
	d.t.Helper()
	f := &feed{correcting: &correcting{aged: agedOf(d)}, now: time.Now().UTC().Truncate(time.Second)}
	f.written, f.serving = f.events(), append(f.serving, "--stuck-after=3h")
	if withSource {
		f.written = f.addSource("orders")
		f.name = f.written
	}
	return f
}

// addSource creates a source, which the commands know too.
func (f *feed) addSource(name string) string {
	topic := f.source(name, agedPartitions)
	if i := slices.IndexFunc(f.flags, func(flag string) bool { return strings.HasPrefix(flag, "--sources=") }); i >= 0 {
		f.flags[i] += "," + topic
	} else {
		f.flags = append(f.flags, "--sources="+topic)
	}
	return topic
}

// startWith starts or restarts the replica with a profile.
func (f *feed) startWith(profile string, flags ...string) {
	f.t.Helper()
	if f.profile == "" {
		f.profile = f.dir + "/shop.yaml"
		f.flags, f.serving = append(f.flags, "--profile="+f.profile), append(f.serving, "--profile="+f.profile)
	}
	f.restartWith(profile, flags...)
}

// onSourceAndInput runs a test with a source and without one. CI runs the one that inCI names, if any.
func onSourceAndInput(t *testing.T, inCI, instead string, test func(*testing.T, *feed)) {
	t.Helper()
	for _, topic := range []string{"source", "input"} {
		t.Run(topic, func(t *testing.T) {
			if topic != inCI {
				beforeRelease(t, instead)
			}
			t.Parallel()
			test(t, newFeed(t, topic == "source"))
		})
	}
}

// scan is an event. members are further JSON members, each with a leading comma.
type scan struct {
	id, status string
	ago        time.Duration
	members    string
}

// orders returns the first events of n deliveries at equal intervals, from one time ago until just before another.
func orders(prefix string, n int, from, until time.Duration, members string) (all []scan) {
	for i := range n {
		all = append(all, scan{fmt.Sprint(prefix, "-", i), "CREATED", (from - (from-until)/time.Duration(n)*time.Duration(i)).Truncate(time.Second), members})
	}
	return all
}

// roundTheClock returns the events of a parcel every five minutes, from some time ago up to now. Each takes two hours.
func roundTheClock(prefix string, from time.Duration) (all []scan) {
	for ago := from; ago >= 0; ago -= 5 * time.Minute {
		id := fmt.Sprint(prefix, "-", int(ago.Minutes()))
		all = append(all, scan{id, "CREATED", ago, ""}, scan{id, "PICKED_UP", ago - time.Hour - time.Second, ""}, scan{id, "DELIVERED", ago - 2*time.Hour - time.Second, ""})
	}
	return between(all, from, 0)
}

// between returns the events from one time ago up to another, including both.
func between(all []scan, from, until time.Duration) []scan {
	return slices.DeleteFunc(slices.Clone(all), func(s scan) bool { return s.ago > from || s.ago < until })
}

func (f *feed) ago(d time.Duration) string { return f.now.Add(-d).Format(time.RFC3339) }

// recordsOf returns the records of events in order of time, stamped with their event times.
func (f *feed) recordsOf(topic string, scans []scan) (records []kafka.Record) {
	for _, s := range slices.SortedStableFunc(slices.Values(scans), func(a, b scan) int { return cmp.Compare(b.ago, a.ago) }) {
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition([]byte(s.id), agedPartitions), Timestamp: f.now.Add(-s.ago), Key: []byte(s.id),
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, s.id, s.status, f.ago(s.ago), s.members),
		})
	}
	return records
}

// sent produces events as if each had been sent at its time.
func (f *feed) sent(scans ...[]scan) {
	f.t.Helper()
	f.produce(f.recordsOf(f.written, slices.Concat(scans...))...)
}

// replay produces events now, as a connector does after an outage.
func (f *feed) replay(scans []scan) {
	f.t.Helper()
	records := f.recordsOf(f.written, scans)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	f.produce(records...)
}

// awaitWarnings waits until a replica reflects all topics and has exactly these warnings, and returns them with
// their details. A Count or an EventTime that is not given is not compared.
func (f *feed) awaitWarnings(r *replica.Replica, want ...replica.Warning) (got []replica.Warning) {
	f.t.Helper()
	f.awaitSources(f.sources)
	eventually(f.t, fmt.Sprintf("replica %s warns of %+v", r.Name, want), func() (string, bool) {
		counts := f.countsAtEnd(r)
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

// expect is awaitWarnings for the first replica.
func (f *feed) expect(want ...replica.Warning) []replica.Warning {
	f.t.Helper()
	return f.awaitWarnings(f.replica, want...)
}

// acknowledgeAsPrinted runs the acknowledgment in the detail of a warning.
func (f *feed) acknowledgeAsPrinted(w *replica.Warning) {
	f.t.Helper()
	printed := regexp.MustCompile(`deliverystat (warnings acknowledge \w+(?: t\d+-[\w-]+)?)`).FindStringSubmatch(w.Detail)
	require.NotNil(f.t, printed, w.Detail)
	f.mustRun(strings.Fields(printed[1]))
}

// rereadAsPrinted runs the reread in the detail of a warning.
func (f *feed) rereadAsPrinted(w *replica.Warning) {
	f.t.Helper()
	printed := rereadInDetail.FindStringSubmatch(w.Detail)
	require.NotNil(f.t, printed, w.Detail)
	f.reread(strings.Fields(printed[1]), 0)
}

// daysOff sets a calendar in noonZone, whose only days off are those from yesterday to last days ago.
func (f *feed) daysOff(last int, flags ...string) {
	f.t.Helper()
	zone, _ := f.noonZone()
	day := func(ago int) string { return f.now.In(zone).AddDate(0, 0, -ago).Format(time.DateOnly) }
	f.mustRun([]string{"rules", "set", "working-days", "Mon-Sun"}, append(flags, "--zone="+zone.String(), "--holidays="+day(1)+".."+day(last))...)
}

// noonZone returns a time zone in which it is between 12:00 and 13:00, and how long ago its day began.
func (f *feed) noonZone() (zone *time.Location, midnight time.Duration) {
	zone, err := time.LoadLocation(fmt.Sprintf("Etc/GMT%+d", f.now.Hour()-12)) // these names have the opposite sign
	require.NoError(f.t, err)
	return zone, 12*time.Hour + f.now.Sub(f.now.Truncate(time.Hour))
}
