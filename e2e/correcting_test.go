//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

const (
	profileChanged  = "profile_changed"
	acceptingChange = "--accept-new-meaning"
)

// correcting is a deployment whose profile is wrong at first. Its input spans more than a day, so it evicts.
type correcting struct {
	*aged
	written string // the topic that the producers write: a source, or the input
	profile string // the file
	layout  string // of event times, which are in UTC
	backlog bool   // records have the current time, and not that of their events
}

// newCorrecting creates the topics. The replica does not run yet.
func newCorrecting(t *testing.T, withSource bool) *correcting {
	t.Helper()
	c := &correcting{aged: newAged(t), layout: time.RFC3339}
	c.written, c.profile = c.events(), filepath.Join(c.dir, "shop.yaml")
	c.flags, c.serving = []string{"--profile=" + c.profile}, append(c.serving, "--profile="+c.profile, "--stuck-after=15h")
	c.produce(c.parcels("first", 4, "DELIVERED", firstDayBegan, "")...)
	if withSource {
		c.written = c.topic("orders")
		require.NoError(t, c.client.CreateTopics(t.Context(), kafka.Topic{
			Name: c.written, Partitions: agedPartitions,
			Configs: map[string]string{"retention.ms": "-1", "message.timestamp.after.max.ms": fmt.Sprint((100 * oneDay).Milliseconds())},
		}))
		c.sources[c.written] = agedPartitions
		c.flags = append(c.flags, "--sources="+c.written)
	}
	return c
}

func (c *correcting) setProfile(text string) {
	c.t.Helper()
	if !strings.Contains(text, "event:") {
		text += "\nevent: {region: region}" // a profile has to define something
	}
	require.NoError(c.t, os.WriteFile(c.profile, []byte("name: shop\n"+text+"\n"), 0o600))
}

func (c *correcting) restartWith(profile string, flags ...string) {
	c.t.Helper()
	if c.replica.Process() != nil {
		c.stop()
	}
	c.setProfile(profile)
	c.start(flags...)
}

// parcels returns an event for each of the deliveries prefix-0 to prefix-(n-1), some time before the start of the
// tests. members are further JSON members, in which # stands for the number of the delivery. Each partition has its
// own stream time, so events that are to advance it need IDs in both: the first three of "recent" have that.
func (c *correcting) parcels(prefix string, n int, status string, ago time.Duration, members string) []kafka.Record {
	records, at := make([]kafka.Record, n), start.Add(-ago)
	for i := range records {
		key := fmt.Append(nil, prefix, "-", i)
		records[i] = kafka.Record{
			Topic: c.written, Partition: kafka.JavaPartition(key, agedPartitions), Timestamp: at, Key: key,
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q%s}`, key, status, at.Format(c.layout), strings.ReplaceAll(members, "#", strconv.Itoa(i))),
		}
		if c.backlog {
			records[i].Timestamp = time.Now()
		}
	}
	return records
}

// send produces the events of parcels, and waits until they are counted.
func (c *correcting) send(prefix string, n int, status string, ago time.Duration, members string) {
	c.t.Helper()
	c.produce(c.parcels(prefix, n, status, ago, members)...)
	c.settled()
}

// settled returns the counts once they reflect all topics.
func (c *correcting) settled() replica.Counts {
	c.t.Helper()
	c.awaitSources(c.sources)
	return c.countsAtEnd(c.replica)
}

// awaitEvicted waits until all deliveries of a call of parcels are evicted.
func (c *correcting) awaitEvicted(prefix string, n int) {
	c.t.Helper()
	eventually(c.t, fmt.Sprint(n, " deliveries are evicted"), func() (string, bool) {
		table, err := c.client.ReadAll(c.t.Context(), c.topic("latest-delivery-table"))
		require.NoError(c.t, err)
		evicted := map[string]bool{}
		for _, r := range slices.Concat(table...) {
			if r.Value == nil && strings.HasPrefix(string(r.Key), prefix+"-") {
				evicted[string(r.Key)] = true
			}
		}
		return fmt.Sprint(evicted), len(evicted) == n
	})
}

// view is a gjson path into the response of /v1/counts to a query.
type view struct{ query, path string }

var (
	byRegion      = view{"by=region", "groups.#(live>0)#.[region,live]"}
	liveAndClosed = view{"", "[live,closed.DELIVERED]"}
)

func (c *correcting) requireView(v view, want string) {
	c.t.Helper()
	c.settled()
	response, err := c.replica.Get(c.t.Context(), "/v1/counts?"+v.query)
	require.NoError(c.t, err)
	require.Equal(c.t, http.StatusOK, response.Status, "%s", response.Body)
	require.Equal(c.t, want, gjson.GetBytes(response.Body, v.path).Raw, "%s of %s", v.path, response.Body)
}

var rereadInDetail = regexp.MustCompile(`deliverystat (reread(?: t\d+-[\w-]+)?(?: --[\w=:-]+)*)`)

// printedReread requires a warning, and returns the reread that it prints.
func (d *deployment) printedReread(r *replica.Replica, warning string) []string {
	d.t.Helper()
	warnings := d.countsAtEnd(r).Warnings
	i := slices.IndexFunc(warnings, func(w replica.Warning) bool { return w.Type == warning })
	require.GreaterOrEqual(d.t, i, 0, "no %s among %+v", warning, warnings)
	printed := rereadInDetail.FindStringSubmatch(warnings[i].Detail)
	require.NotNil(d.t, printed, warnings[i].Detail)
	return strings.Fields(printed[1])
}

// prescribed returns the command of the warning profile_changed.
func (a *aged) prescribed() []string {
	a.t.Helper()
	a.awaitSources(a.sources)
	return a.printedReread(a.replica, profileChanged)
}

// replacements counts those in the input.
func (c *correcting) replacements() (n int) {
	c.t.Helper()
	log, err := c.client.ReadAll(c.t.Context(), c.events())
	require.NoError(c.t, err)
	for _, r := range slices.Concat(log...) {
		if bytes.HasPrefix(r.Value, []byte(`{"deliverystat_correction":{"kind":"replace"`)) {
			n++
		}
	}
	return n
}

// reread runs a command, which exits with 1 if events are still invalid, and returns its output.
func (c *correcting) reread(command []string, invalid int64) string {
	c.t.Helper()
	result := c.run(command)
	require.EqualValues(c.t, min(invalid, 1), result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
	return result.Stdout + result.Stderr
}

// requireCorrected requires a value without a warning, unless events are still invalid, and that another run of
// the command writes no replacement.
func (c *correcting) requireCorrected(command []string, v view, want string, invalid int64) {
	c.t.Helper()
	c.requireView(v, want)
	counts := c.settled()
	require.Empty(c.t, slices.DeleteFunc(counts.Warnings, func(w replica.Warning) bool { return invalid > 0 && w.Type == "events_refused" }))
	require.Equal(c.t, invalid, counts.AsOf.RejectedEvents)
	verified := c.run([]string{"verify", "--from=events"}) // which reports invalid events as missing
	require.EqualValues(c.t, min(invalid, 1), verified.ExitCode, "%s%s", verified.Stdout, verified.Stderr)

	before := c.replacements()
	require.Contains(c.t, c.reread(command, invalid), "corrected 0 deliveries")
	require.Equal(c.t, before, c.replacements(), "the second run has written replacements")
	c.requireView(v, want)
}
