package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Feed is a deployment whose producers have a past. All times are relative to the beginning of its test, which
// therefore passes at any time of day and on any day of the week.
type Feed struct {
	*Correcting
	Now        time.Time
	SourceName string // of the written topic in warnings: "" for the input
}

// NewFeed creates the topics. The replica does not run yet, and has the default profile.
func NewFeed(t *testing.T, withSource bool) *Feed {
	t.Helper()
	return FeedOf(harness.NewDeployment(t), withSource)
}

// FeedOf is [NewFeed] for a given deployment.
func FeedOf(d *harness.Deployment, withSource bool) *Feed {
	d.T.Helper()
	f := &Feed{Correcting: &Correcting{Backdated: backdatedOf(d)}, Now: time.Now().UTC().Truncate(time.Second)}
	f.ProducerTopic, f.ServeFlags = f.Events(), append(f.ServeFlags, "--stuck-after=3h")
	if withSource {
		f.ProducerTopic = f.AddSource("orders")
		f.SourceName = f.ProducerTopic
	}
	return f
}

// AddSource creates a source, which the commands know too.
func (f *Feed) AddSource(name string) string {
	topic := f.CreateSource(name, Partitions)
	if i := slices.IndexFunc(f.Flags, func(flag string) bool { return strings.HasPrefix(flag, "--sources=") }); i >= 0 {
		f.Flags[i] += "," + topic
	} else {
		f.Flags = append(f.Flags, "--sources="+topic)
	}
	return topic
}

// StartWith starts or restarts the replica with a profile.
func (f *Feed) StartWith(profile string, flags ...string) {
	f.T.Helper()
	if f.Profile == "" {
		f.Profile = f.Dir + "/shop.yaml"
		f.Flags, f.ServeFlags = append(f.Flags, "--profile="+f.Profile), append(f.ServeFlags, "--profile="+f.Profile)
	}
	f.RestartWith(profile, flags...)
}

// OnSourceAndInput runs a test with a source and without one.
func OnSourceAndInput(t *testing.T, test func(*testing.T, *Feed)) {
	t.Helper()
	for _, topic := range []string{"source", "input"} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			test(t, NewFeed(t, topic == "source"))
		})
	}
}

// FeedEvent is an event some time before the start of its test. Members are further JSON members, each with a leading
// comma.
type FeedEvent struct {
	ID, Status string
	Ago        time.Duration
	Members    string
}

// Orders returns the first events of n deliveries at equal intervals, from one time ago until just before another.
func Orders(prefix string, n int, from, until time.Duration, members string) (all []FeedEvent) {
	for i := range n {
		all = append(all, FeedEvent{fmt.Sprint(prefix, "-", i), "CREATED", (from - (from-until)/time.Duration(n)*time.Duration(i)).Truncate(time.Second), members})
	}
	return all
}

// RoundTheClock returns the events of a parcel every five minutes, from some time ago up to now. Each takes two hours.
func RoundTheClock(prefix string, from time.Duration) (all []FeedEvent) {
	for ago := from; ago >= 0; ago -= 5 * time.Minute {
		id := fmt.Sprint(prefix, "-", int(ago.Minutes()))
		all = append(all, FeedEvent{id, "CREATED", ago, ""}, FeedEvent{id, "PICKED_UP", ago - time.Hour - time.Second, ""}, FeedEvent{id, "DELIVERED", ago - 2*time.Hour - time.Second, ""})
	}
	return Between(all, from, 0)
}

// Between returns the events from one time ago up to another, including both.
func Between(all []FeedEvent, from, until time.Duration) []FeedEvent {
	return slices.DeleteFunc(slices.Clone(all), func(s FeedEvent) bool { return s.Ago > from || s.Ago < until })
}

// Ago returns a time before the start of the test, in RFC 3339.
func (f *Feed) Ago(d time.Duration) string { return f.Now.Add(-d).Format(time.RFC3339) }

// RecordsOf returns the records of events in order of time, stamped with their event times.
func (f *Feed) RecordsOf(topic string, scans []FeedEvent) (records []kafka.Record) {
	for _, s := range slices.SortedStableFunc(slices.Values(scans), func(a, b FeedEvent) int { return cmp.Compare(b.Ago, a.Ago) }) {
		records = append(records, kafka.Record{
			Topic: topic, Partition: kafka.JavaPartition([]byte(s.ID), Partitions), Timestamp: f.Now.Add(-s.Ago), Key: []byte(s.ID),
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, s.ID, s.Status, f.Ago(s.Ago), s.Members),
		})
	}
	return records
}

// SendBackdated produces events as if each had been sent at its time.
func (f *Feed) SendBackdated(scans ...[]FeedEvent) {
	f.T.Helper()
	f.Produce(f.RecordsOf(f.ProducerTopic, slices.Concat(scans...))...)
}

// Replay produces events now, as a connector does after an outage.
func (f *Feed) Replay(scans []FeedEvent) {
	f.T.Helper()
	records := f.RecordsOf(f.ProducerTopic, scans)
	for i := range records {
		records[i].Timestamp = time.Now()
	}
	f.Produce(records...)
}

// SetDaysOff sets a calendar in NoonZone, whose only days off are those from yesterday to last days ago.
func (f *Feed) SetDaysOff(last int, flags ...string) {
	f.T.Helper()
	zone, _ := f.NoonZone()
	day := func(ago int) string { return f.Now.In(zone).AddDate(0, 0, -ago).Format(time.DateOnly) }
	f.MustRun([]string{"rules", "set", "working-days", "Mon-Sun"}, append(flags, "--zone="+zone.String(), "--holidays="+day(1)+".."+day(last))...)
}

// NoonZone returns a time zone in which it is between 12:00 and 13:00, and how long ago its day began.
func (f *Feed) NoonZone() (zone *time.Location, midnight time.Duration) {
	zone, err := time.LoadLocation(fmt.Sprintf("Etc/GMT%+d", f.Now.Hour()-12)) // these names have the opposite sign
	require.NoError(f.T, err)
	return zone, 12*time.Hour + f.Now.Sub(f.Now.Truncate(time.Hour))
}
