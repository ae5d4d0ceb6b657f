package demo_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// kcat returns a record as kcat -J prints it, some minutes after nine.
func kcat(topic, key, headers, fields string, minute int) string {
	value := fmt.Sprintf(`{%s"occurred_at":"2026-03-14T09:%02d:00Z"}`, fields, minute)
	return fmt.Sprintf(`{"topic":%q,"partition":0,"offset":%d,"headers":[%s],"key":%q,"payload":%q}`, topic, minute, headers, key, value) + "\n"
}

func TestDemoReadsWholeRecords(t *testing.T) {
	testtier.Slow(t)
	native := func(id, status, more string, minute int) string {
		return fmt.Sprintf(`{"delivery_id":%q,"status":%q,%s"occurred_at":"2026-03-14T09:%02d:00Z"}`, id, status, more, minute) + "\n"
	}
	scanned := native("D-1", "DELIVERING", "", 9) + native("D-1", "DELIVERED", `"region":"a\tb",`, 5) + native("D-2", "CREATED", "", 1)
	var givenBack strings.Builder
	for d := range 50 {
		for _, status := range []string{"CREATED", "ASSIGNED", "CREATED"} {
			fmt.Fprintf(&givenBack, "%d,%s\n", d, status)
		}
	}
	var parcels strings.Builder
	for d := range 4 {
		for minute, step := range []string{"1 PICKED_UP", "2 PICKED_UP", "1 DELIVERING", "1 DELIVERED", "2 DELIVERING"} {
			parcel, status, _ := strings.Cut(step, " ")
			parcels.WriteString(native(fmt.Sprint("O-", d), status, fmt.Sprintf(`"parcel_no":"T%d%s",`, d, parcel), minute))
		}
	}
	for name, c := range map[string]struct {
		profile, events string
		counts          map[string]int
		says            []string
	}{
		"an ID only in the key": {
			"", kcat("t", "D-1", "", `"status":"CREATED",`, 0) + kcat("t", "D-2", "", `"status":"CREATED",`, 1) + kcat("t", "D-1", "", `"status":"DELIVERED",`, 2),
			map[string]int{"CREATED": 1, "DELIVERED": 1},
			[]string{`3 records have no delivery ID in their value, so their key was used. For serve, confirm that in a profile, with "delivery_id: $key"`},
		},
		"key, header and topic": {
			"event: {delivery_id: {join: [$topic, $key]}, status: $header.step, occurred_at: occurred_at, region: city, deleted: FAILED}",
			kcat("east", "7", `"step","created"`, "", 0) + kcat("west", "7", `"step","created"`, "", 1) + kcat("east", "7", `"step","delivered"`, "", 2),
			map[string]int{"CREATED": 1, "DELIVERED": 1},
			[]string{"region had no effect: no event has a value at city", "deleted had no effect"},
		},
		"a scan after the end": {
			"", scanned,
			map[string]int{"CREATED": 1, "DELIVERING": 1},
			[]string{`In 1 delivery, a live event within 6 hours undid the outcome ("D-1" went from DELIVERED to DELIVERING)`, "set protect: {DELIVERED: 6h}", "region was trimmed in 1 event, the first in line 2"},
		},
		"an order with two parcels": {
			"", parcels.String(),
			map[string]int{"DELIVERING": 4},
			[]string{"Note: Of 4 delivery IDs, 4 can have several values of parcel_no, each with its own steps."},
		},
		"a final status": {"final: [DELIVERED]", scanned, map[string]int{"CREATED": 1, "DELIVERED": 1}, nil},
		"long steps": {
			"", "delivery_id,status,occurred_at\nship,DELIVERING,2026-03-01T09:00:00Z\nship,DELIVERED,2026-03-11T09:00:00Z\n",
			map[string]int{"DELIVERED": 1},
			[]string{"1 in DELIVERING, after up to 10 days. To keep them live, set --abandon-after=360h."},
		},
		"a day at midnight": {
			"event: {promised_by: {date: due}, closed_at: arrived}", native("D-1", "DELIVERED", `"due":"2026-03-14T00:00:00Z","arrived":"soon",`, 5),
			map[string]int{"DELIVERED": 1},
			[]string{`closed_at was dropped in 1 event, the first in line 1: closed_at "soon" is not a timestamp`},
		},
		"no times": {"event: {occurred_at: $record}", "delivery_id,status\n" + givenBack.String(), map[string]int{"CREATED": 50}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			profile, events, address := filepath.Join(t.TempDir(), "p.yaml"), filepath.Join(t.TempDir(), "events"), clitest.FreeAddress(t)
			clitest.WriteFile(t, profile, "name: p\nextends: built-in\n"+c.profile)
			clitest.WriteFile(t, events, c.events)

			out, stop := clitest.Background(t, "demo", "--profile="+profile, "--events="+events, "--sources=of-a-real-deployment", "--http-address="+address, "--admin-address="+clitest.FreeAddress(t))

			clitest.Eventually(t, "the report", func() (string, bool) { return out.String(), strings.Contains(out.String(), "events read") })
			require.Contains(t, out.String(), "dead_letter  0\n")
			for _, text := range c.says {
				require.Contains(t, out.String(), text)
			}
			clitest.Eventually(t, fmt.Sprint("the counts ", c.counts), func() (string, bool) {
				_, body := clitest.Get(t, "http://"+address+"/v1/counts")
				var got struct{ Counts, Closed map[string]int }
				if json.Unmarshal([]byte(body), &got) != nil || got.Counts == nil {
					return body, false
				}
				maps.Copy(got.Counts, got.Closed)
				maps.DeleteFunc(got.Counts, func(_ string, n int) bool { return n == 0 })
				return body, maps.Equal(c.counts, got.Counts)
			})
			require.Equal(t, 0, stop().Code)
		})
	}
}

// Only the partition of the last event has passed --abandon-after.
func TestTheProposalCountsAsTheDemoDoes(t *testing.T) {
	testtier.Slow(t)
	file, address := filepath.Join(t.TempDir(), "events.csv"), clitest.FreeAddress(t)
	var events strings.Builder
	events.WriteString("delivery_id,status,occurred_at\n")
	for d := range 40 {
		fmt.Fprintf(&events, "D-%d,CREATED,2026-03-11T09:00:00Z\n", d)
	}
	clitest.WriteFile(t, file, events.String()+"last,ASSIGNED,2026-03-20T09:00:00Z\n")
	proposed := regexp.MustCompile(`live: CREATED (\d+), ASSIGNED 1;.* ABANDONED`).FindStringSubmatch(clitest.Invoke(t, "profile", "propose", file).Stdout)
	require.NotNil(t, proposed)

	clitest.Background(t, "demo", "--events="+file, "--http-address="+address, "--admin-address="+clitest.FreeAddress(t))

	clitest.Eventually(t, "the demo has "+proposed[0], func() (string, bool) {
		_, body := clitest.Get(t, "http://"+address+"/v1/counts")
		return body, strings.Contains(body, `"CREATED":`+proposed[1]+`,"ASSIGNED":1,`)
	})
}
