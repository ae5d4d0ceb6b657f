package flow_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/guide"
	"deliverystat/internal/testtier"
)

// shop has two warehouses. In the last hour, North has picked orders in 20 and 24 minutes, and South one in 68.
type shop struct {
	*clitest.Served
	now time.Time
	url string // the flag
}

func newShop(t *testing.T) *shop {
	t.Helper()
	profile := filepath.Join(t.TempDir(), "shop.yaml")
	clitest.WriteFile(t, profile, "name: shop\ndimension_labels: {store_id: {en: Warehouse, ko: 창고}, region: {en: City}}\n")
	s := &shop{Served: clitest.ServeFor(t, "2", "--dimensions=region,store_id", "--profile="+profile), now: time.Now().Truncate(time.Minute)}
	s.url = "--url=http://" + s.HTTP
	var events []clitest.Record
	add := func(id, warehouse, city string, minutesAgo ...int) {
		for i, ago := range minutesAgo {
			events = append(events, clitest.Record{Key: id, Value: fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%q,"store_id":%q,"region":%q}`,
				id, []string{"CREATED", "PICKED_UP", "DELIVERED"}[i], s.ago(ago), warehouse, city)})
		}
	}
	add("a", "North", "Leeds", 70, 50, 10)
	add("b", "North", "York", 44, 20)
	add("c", "South", "York", 98, 30)
	add("d", "South", "York", 40)
	add("e", "South", "Leeds", 25)
	add("f", "South", "York", 15)
	add("g", "South", "York", 5)
	add("h", "South", "York", 0)
	add("earlier", "North", "York", 260, 250, 240) // the data begins with its closing
	clitest.Send(t, s.Address, events...)
	s.AwaitCounts(t, map[string]int{"CREATED": 5, "PICKED_UP": 2, "DELIVERED": 2})
	clitest.Eventually(t, "the rows have all events", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/flow")
		return body, gjson.Get(body, "statuses.#.entered").Raw == "[0,6,0,0,3,0,0,1,0,0,0,0]" && !gjson.Get(body, "as_of.stale").Bool()
	})
	return s
}

func (s *shop) ago(minutes int) string {
	return s.now.Add(-time.Duration(minutes) * time.Minute).UTC().Format(time.RFC3339)
}

func TestFlow(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	t.Run("the example of the manual", func(t *testing.T) {
		t.Parallel()
		page, err := guide.Examples("../../../../docs/reference/flow.md", "flow")
		require.NoError(t, err)
		got := clitest.Invoke(t, "flow", s.url, "--by=warehouse")
		require.Zero(t, got.Code, got.Stderr)
		require.Contains(t, got.Stdout, "Since "+s.now.Add(-time.Hour).UTC().Format("2006-01-02 15:04")+" UTC, ")
		require.Equal(t, page[0], "$ deliverystat flow --by=warehouse\n"+regexp.MustCompile(`20\S+ \S+ UTC`).ReplaceAllString(got.Stdout, "…"))
	})
	t.Run("a period and filters", func(t *testing.T) {
		t.Parallel()
		got := clitest.Invoke(t, "flow", s.url, "--since="+s.ago(30), "--until="+s.ago(15), "--where=창고=South", "--where=CITY=York")
		require.Regexp(t, `^From .* to .*, PICKED_UP has grown most: from 0 to 1\.\n`, got.Stdout)
		require.Contains(t, clitest.Columns(got.Stdout), "\nCREATED|2|0|1|1|1|1h8m|1h8m\nPICKED_UP|0|1|0|1|0|-|-\n")
		require.Contains(t, clitest.Invoke(t, "flow", s.url, "--until="+s.ago(150)).Stdout, ", no live status has grown.\n")
		require.Contains(t, clitest.Invoke(t, "flow", s.url, "--where=city=york").Stdout, "\nwarning unknown_value: ")
	})
	t.Run("a period that begins before the data", func(t *testing.T) {
		t.Parallel()
		got := clitest.Invoke(t, "flow", s.url, "--since="+s.ago(241)).Stdout
		require.Regexp(t, `^Since .*, the growth is unknown, because earlier stays may be missing\.\n`, got)
		require.Contains(t, got, "\nwarning before_data: the period begins before the data, which is complete from "+s.ago(240))
		require.Equal(t, "0", gjson.Get(clitest.Invoke(t, "flow", s.url, "--since="+s.ago(240), "-o", "json").Stdout, "[warnings].#").Raw)
	})
	t.Run("the settings of serve name the replica", func(t *testing.T) {
		t.Parallel()
		_, port, _ := strings.Cut(s.HTTP, ":")
		for _, address := range []string{s.HTTP, ":" + port, "0.0.0.0:" + port} {
			settings := filepath.Join(t.TempDir(), "deliverystat.yaml")
			clitest.WriteFile(t, settings, fmt.Sprintf("http-address: %q\nkeep-closed: 14d\n", address))
			got := clitest.Invoke(t, "flow", "--config="+settings)
			require.Contains(t, got.Stdout, "CREATED has grown most: from 2 to 5.", got.Stderr)
		}
		require.Zero(t, clitest.Invoke(t, "flow", s.url, "--http-address="+clitest.FreeAddress(t)).Code, "--url wins")
	})
	t.Run("JSON is the response of the API, with the fixed names", func(t *testing.T) {
		t.Parallel()
		const members = "[from,to,groups,statuses,partial_deliveries,as_of.position]"
		_, want := clitest.Get(t, "http://"+s.HTTP+"/v1/flow?by=store_id")
		got := clitest.Invoke(t, "flow", s.url, "--by=Warehouse", "-o", "json").Stdout
		require.JSONEq(t, gjson.Get(want, members).Raw, gjson.Get(got, members).Raw)
		require.Equal(t, `["North","South"]`, gjson.Get(got, "groups.#.store_id").Raw)
	})
	t.Run("a refusal names the flag", func(t *testing.T) {
		t.Parallel()
		for flag, want := range map[string]string{
			"--since=25h":         `--since: is before 20\S+, which is as far back as --keep-closed reaches: .* deliverystat archive`,
			"--until=25h":         `--until: is before 20`,
			"--by=service":        `--by: this deployment does not count by service`,
			"--by=attr.courier":   `--by: the flow has only the dimensions`,
			"--where=courier=Kim": `--where: "courier" is not a dimension: the flow has region \(City\), service and store_id \(Warehouse\)`,
			"--where=York":        `--where: want DIMENSION=VALUE`,
		} {
			got := clitest.Invoke(t, "flow", s.url, flag)
			require.Equal(t, 2, got.Code, flag)
			require.Regexp(t, want, got.Stderr)
		}
	})
}

func TestFlowPutsStalledAndSlowGroupsFirst(t *testing.T) {
	t.Parallel()
	s := clitest.ServeFor(t, "2", "--dimensions=store_id")
	now := time.Now().Truncate(time.Minute)
	var events []clitest.Record
	add := func(store string, n int, minutesAgo ...int) {
		for i := range n {
			id := fmt.Sprint(store, i)
			for j, ago := range minutesAgo {
				events = append(events, clitest.Record{Key: id, Value: fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%d,"store_id":%q}`,
					id, []string{"CREATED", "DELIVERED"}[j], now.Add(-time.Duration(ago)*time.Minute).UnixMilli(), store)})
			}
		}
	}
	add("Large", 40, 20, 0)
	add("Odd", 1, 110, 10)
	add("Small", 10, 100, 10)
	add("Stopped", 10, 50)
	clitest.Send(t, s.Address, events...)
	const want = `
CREATED BY STORE_ID|AT START|ENTERED|LEFT|AT END|MEASURED|MEDIAN|P90|MARK
Stopped|0|10|0|10|0|-|-|stalled, usually 20m
Small|10|0|10|0|10|1h30m|1h30m|slow, usually 20m
Odd|1|0|1|0|1|1h40m|1h40m
Large|0|40|40|0|40|20m|20m
`
	clitest.Eventually(t, want, func() (string, bool) {
		got := clitest.Columns(clitest.Invoke(t, "flow", "--url=http://"+s.HTTP, "--by=store_id").Stdout)
		return got, strings.Contains(got, want)
	})
}

func TestFlowSendsTheToken(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	clitest.WriteFile(t, tokens, "0123456789abcdef0123456789abcdef\n")
	s := clitest.ServeFor(t, "1", "--api-token-file="+tokens)
	require.Equal(t, 2, clitest.Invoke(t, "flow", "--url=http://"+s.HTTP).Code)
	got := clitest.Invoke(t, "flow", "--url=http://"+s.HTTP, "--api-token-file="+tokens)
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "No event has been counted.\n")
}

// A steady shop takes an order every ten minutes, and delivers it in an hour. Its events begin two hours ago.
func TestTheFlowShowsNoGrowthAfterTheFirstDaysReconcile(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	export := clitest.ExportHeader
	var events []clitest.Record
	for created := 7*time.Hour - 5*time.Minute; created > 0; created -= 10 * time.Minute {
		id, status, changed := fmt.Sprint("D-", created.Minutes()), "CREATED", created
		if created < 2*time.Hour {
			events = append(events, clitest.Event(id, status, created))
		}
		if created > time.Hour {
			if status, changed = "DELIVERED", created-time.Hour; changed < 2*time.Hour {
				events = append(events, clitest.Event(id, status, changed))
			}
		}
		export += clitest.ExportRow(id, status, changed)
	}
	clitest.Send(t, s.Address, events...)
	s.AwaitCounts(t, map[string]int{"CREATED": 6, "DELIVERED": 12})
	reconciled := s.Reconcile(t, export, "--as-of=now", "--apply")
	require.Zero(t, reconciled.Code, reconciled.Stdout+reconciled.Stderr)

	flow := func(since string) string {
		return clitest.Invoke(t, "flow", "--url=http://"+s.HTTP, "--since="+since).Stdout
	}
	clitest.Eventually(t, "the flow has the corrections", func() (string, bool) {
		got := flow("6h")
		return got, strings.Contains(clitest.Columns(got), "\nDELIVERED|36")
	})
	require.Regexp(t, `^Since .*, the growth is unknown, because earlier stays may be missing\.\n`, flow("6h"))
	require.Contains(t, flow("6h"), "deliveries whose earlier stays may be missing: 24\n")
	require.Regexp(t, `^Since .*, no live status has grown\.\n`, flow("1h"))
}

// Retention may have left more of one partition than of another.
func TestTheDataBeginsWhenAllPartitionsHaveRecords(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "2")
	events := []clitest.Record{clitest.OldEvent("early", "CREATED", 10*time.Hour)}
	for i := range 10 { // they reach both partitions
		events = append(events, clitest.OldEvent(fmt.Sprint("D-", i), "CREATED", 2*time.Hour))
	}
	clitest.Send(t, s.Address, events...)
	s.AwaitCounts(t, map[string]int{"CREATED": 11})
	_, counts := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")

	_, flow := clitest.Get(t, "http://"+s.HTTP+"/v1/flow?wait=30s&min_position="+gjson.Get(counts, "as_of.position").Str+
		"&from="+time.Now().Add(-5*time.Hour).UTC().Format(time.RFC3339))

	require.WithinDuration(t, time.Now().Add(-2*time.Hour), gjson.Get(flow, `warnings.#(type=="before_data").event_time`).Time(), 10*time.Minute, flow)
}
