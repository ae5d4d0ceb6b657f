package scenario

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// The warning about a changed profile, and the flag that permits a change of meaning.
const (
	ProfileChanged   = "profile_changed"
	AcceptNewMeaning = "--accept-new-meaning"
)

// Correcting is a deployment whose profile is wrong at first. Its input spans more than a day, so it evicts.
type Correcting struct {
	*Backdated
	ProducerTopic string // the topic that the producers write: a source, or the input
	Profile       string // the file
	Layout        string // of event times, which are in UTC
	Backlog       bool   // records have the current time, and not that of their events
}

// NewCorrecting creates the topics. The replica does not run yet.
func NewCorrecting(t *testing.T, withSource bool) *Correcting {
	t.Helper()
	c := &Correcting{Backdated: NewBackdated(t), Layout: time.RFC3339}
	c.ProducerTopic, c.Profile = c.Events(), filepath.Join(c.Dir, "shop.yaml")
	c.Flags, c.ServeFlags = []string{"--profile=" + c.Profile}, append(c.ServeFlags, "--profile="+c.Profile, "--stuck-after=15h")
	c.Produce(c.Parcels("first", 4, "DELIVERED", FirstDayBegan, "")...)
	if withSource {
		c.ProducerTopic = c.Topic("orders")
		require.NoError(t, c.Client.CreateTopics(t.Context(), kafka.Topic{
			Name: c.ProducerTopic, Partitions: Partitions,
			Configs: map[string]string{"retention.ms": "-1", "message.timestamp.after.max.ms": fmt.Sprint((100 * Day).Milliseconds())},
		}))
		c.sources[c.ProducerTopic] = Partitions
		c.Flags = append(c.Flags, "--sources="+c.ProducerTopic)
	}
	return c
}

// SetProfile writes the profile, which the replica reads at its next start.
func (c *Correcting) SetProfile(text string) {
	c.T.Helper()
	if !strings.Contains(text, "event:") {
		text += "\nevent: {region: region}" // a profile has to define something
	}
	require.NoError(c.T, os.WriteFile(c.Profile, []byte("name: shop\n"+text+"\n"), 0o600))
}

// RestartWith starts or restarts the replica with a profile.
func (c *Correcting) RestartWith(profile string, flags ...string) {
	c.T.Helper()
	if c.Replica.Process() != nil {
		c.Stop()
	}
	c.SetProfile(profile)
	c.Start(flags...)
}

// Parcels returns an event for each of the deliveries prefix-0 to prefix-(n-1), some time before the start of the
// tests. members are further JSON members, in which # stands for the number of the delivery. Each partition has its
// own stream time, so events that are to advance it need IDs in both: the first three of "recent" have that.
func (c *Correcting) Parcels(prefix string, n int, status string, ago time.Duration, members string) []kafka.Record {
	records, at := make([]kafka.Record, n), harness.BaseTime.Add(-ago)
	for i := range records {
		key := fmt.Append(nil, prefix, "-", i)
		records[i] = kafka.Record{
			Topic: c.ProducerTopic, Partition: kafka.JavaPartition(key, Partitions), Timestamp: at, Key: key,
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, key, status, at.Format(c.Layout), strings.ReplaceAll(members, "#", strconv.Itoa(i))),
		}
		if c.Backlog {
			records[i].Timestamp = time.Now()
		}
	}
	return records
}

// Send produces the events of parcels, and waits until they are counted.
func (c *Correcting) Send(prefix string, n int, status string, ago time.Duration, members string) {
	c.T.Helper()
	c.Produce(c.Parcels(prefix, n, status, ago, members)...)
	c.Settled()
}

// Settled returns the counts once they reflect all topics.
func (c *Correcting) Settled() replica.Counts {
	c.T.Helper()
	c.AwaitSources(c.sources)
	return c.CountsAtEnd(c.Replica)
}

// AwaitEvicted waits until all deliveries of a call of parcels are evicted.
func (c *Correcting) AwaitEvicted(prefix string, n int) {
	c.T.Helper()
	harness.Eventually(c.T, fmt.Sprint(n, " deliveries are evicted"), func() (string, bool) {
		table, err := c.Client.ReadAll(c.T.Context(), c.Topic("latest-delivery-table"))
		require.NoError(c.T, err)
		evicted := map[string]bool{}
		for _, r := range slices.Concat(table...) {
			if r.Value == nil && strings.HasPrefix(string(r.Key), prefix+"-") {
				evicted[string(r.Key)] = true
			}
		}
		return fmt.Sprint(evicted), len(evicted) == n
	})
}

// View is a gjson path into the response of /v1/counts to a query.
type View struct{ Query, Path string }

// RequireView requires a value in the counts once they reflect all topics.
func (c *Correcting) RequireView(v View, want string) {
	c.T.Helper()
	c.Settled()
	response, err := c.Replica.Get(c.T.Context(), "/v1/counts?"+v.Query)
	require.NoError(c.T, err)
	require.Equal(c.T, http.StatusOK, response.Status, "%s", response.Body)
	require.Equal(c.T, want, gjson.GetBytes(response.Body, v.Path).Raw, "%s of %s", v.Path, response.Body)
}

// Replacements returns the number of replacement records in the input.
func (c *Correcting) Replacements() (n int) {
	c.T.Helper()
	log, err := c.Client.ReadAll(c.T.Context(), c.Events())
	require.NoError(c.T, err)
	for _, r := range slices.Concat(log...) {
		if bytes.HasPrefix(r.Value, []byte(`{"deliverystat_correction":{"kind":"replace"`)) {
			n++
		}
	}
	return n
}

// Reread runs a command, which exits with 1 if events are still invalid, and returns its output.
func (c *Correcting) Reread(command []string, invalid int64) string {
	c.T.Helper()
	result := c.Run(command)
	require.EqualValues(c.T, min(invalid, 1), result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
	return result.Stdout + result.Stderr
}

// RequireCorrected requires a value without a warning, unless events are still invalid, and that another run of
// the command writes no replacement.
func (c *Correcting) RequireCorrected(command []string, v View, want string, invalid int64) {
	c.T.Helper()
	c.RequireView(v, want)
	counts := c.Settled()
	require.Empty(c.T, slices.DeleteFunc(counts.Warnings, func(w replica.Warning) bool { return invalid > 0 && w.Type == "events_refused" }))
	require.Equal(c.T, invalid, counts.AsOf.RejectedEvents)
	verified := c.Run([]string{"verify", "--from=events"}) // which reports invalid events as missing
	require.EqualValues(c.T, min(invalid, 1), verified.ExitCode, "%s%s", verified.Stdout, verified.Stderr)

	before := c.Replacements()
	require.Contains(c.T, c.Reread(command, invalid), "corrected 0 deliveries")
	require.Equal(c.T, before, c.Replacements(), "the second run has written replacements")
	c.RequireView(v, want)
}

// ExportRows returns a CSV line for each delivery of parcels, with a column for each time.
func ExportRows(prefix string, n int, status string, ago ...time.Duration) string {
	var rows strings.Builder
	for i := range n {
		fmt.Fprint(&rows, prefix, "-", i, ",", status)
		for _, d := range ago {
			fmt.Fprint(&rows, ",", harness.BaseTime.Add(-d).Format(time.RFC3339))
		}
		rows.WriteByte('\n')
	}
	return rows.String()
}

// ApplyExport runs reconcile --apply with an export that has just been taken.
func (c *Correcting) ApplyExport(export string, flags ...string) {
	c.T.Helper()
	file := filepath.Join(c.Dir, "export.csv")
	require.NoError(c.T, os.WriteFile(file, []byte(export), 0o600))
	c.MustRun([]string{"reconcile", file, "--apply", "--as-of=now", "--in-flight=1s"}, flags...)
}
