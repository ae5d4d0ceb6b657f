package proposal_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

func proposeForText(tb testing.TB, content string) string {
	tb.Helper()
	p, err := proposal.Propose(proposal.File(tb.Context(), "-", "", strings.NewReader(content)), nil)
	require.NoError(tb, err)
	return p.YAML
}

// proposeKeyed moves the first member of each event to the record key.
func proposeKeyed(t *testing.T, events []string) string {
	t.Helper()
	var sample recordList
	for _, event := range events {
		key, rest, _ := strings.Cut(event, ",")
		sample.Add(&samples.Record{Key: []byte(key + "}"), Value: []byte("{" + rest)})
	}
	text, err := sample.Profile("a sample")
	require.NoError(t, err)
	return text
}

func TestEveryElementOfAHistoryIsRead(t *testing.T) {
	var responses []string
	for parcel := range 8 {
		var list []string
		for i, code := range []string{"label_printed", "accepted", "at_depot", "with_driver", "delivered"}[:min(3+parcel, 5)] {
			newest := fmt.Sprintf(`{"code":%q,"time":"2026-12-%dT%02d:00:00Z"}`, code, 10+parcel, 4*i)
			list = append([]string{newest}, list...)
		}
		responses = append(responses, fmt.Sprintf(`{"trackingNumber":"H4%d","scans":[%s]}`, parcel, strings.Join(list, ",")))
	}

	for name, text := range map[string]string{
		"without a profile":      propose(t, responses),
		"with the ID in the key": proposeKeyed(t, responses),
		"with the paths":         proposeWithGiven(t, responses, "event: {events: scans, delivery_id: trackingNumber, status: code, occurred_at: time}"),
	} {
		require.Contains(t, text, "the sample has 37 events", name)
		require.Contains(t, text, "\n  events: scans\n", name)
		require.Contains(t, text, "{name: LABEL_PRINTED} # 8 reached, 8 moved on", name)
		require.Equal(t, 5, strings.Count(text, "- {name: "), name)
	}
}

func TestNoRowOfAFileIsLeftOutInSilence(t *testing.T) {
	text := proposeForText(t, "delivery_id;status;occurred_at\n"+
		"A;CREATED;2026-12-14T08:00:00Z\nA;DELIVERED;2026-12-14T09:00:00Z\nB;CREATED;2026-12-14T09:00:00Z\n"+
		"B,DELIVERED,2026-12-14T11:00:00Z\nC,CREATED,2026-12-14T11:00:00Z\n"+
		"D\nE\n"+
		"F;CREATED;"+strings.Repeat("x", samples.MaxRecord)+"\n")

	require.Contains(t, text, "3 events, 0 ignored and 2 rejected records")
	require.Contains(t, text, "# ? Records are rejected as unreadable: 2, the first in line 5: the row has another separator than the header row")
	require.Contains(t, text, "# ? Some records were left out, because 2 rows have only one cell.")
	require.Contains(t, text, "# ? Some records were left out, because the size of 1 record exceeds")
}

func TestANumberInTheNameOfAColumnDoesNotHideTheHeader(t *testing.T) {
	const rows = "Y1,CREATED,2026-12-14T08:00:00Z,24\nY2,PICKED_UP,2026-12-14T09:00:00Z,48\n"
	for _, name := range []string{"SLA_2026", "2026", "P95", "Q1 2026", "2026-12"} {
		require.Contains(t, proposeForText(t, "delivery_id,status,occurred_at,"+name+"\n"+rows), "live: CREATED 1, PICKED_UP 1;", name)
	}

	_, err := proposal.Propose(proposal.File(t.Context(), "-", "", strings.NewReader(strings.ReplaceAll(rows, "\n", ",no,key\n"))), nil)
	require.ErrorContains(t, err, "without a header row")
}

func TestANestedCityIsTheRegion(t *testing.T) {
	for path, member := range map[string]string{"drop.city": `{"city":"townSHOP"}`, "drop.market.city": `{"market":{"city":"townSHOP"}}`} {
		text := propose(t, history(`{"parcel_id":"ID","state":"STATUS","time":"TIME","drop":`+member+`}`, []string{"placed"}, []string{"delivered"}))

		require.Contains(t, text, "\n  region: "+path+"\n")
		require.Contains(t, text, "dimensions: [region]")
	}
}

func TestTheSettingForTheNullsOfDMSIsNamed(t *testing.T) {
	for column, isNamed := range map[string]bool{``: true, `,"deleted_at":null`: false} {
		text := propose(t, history(`{"data":{"parcel_id":"ID","state":"STATUS"`+column+`},"metadata":{"timestamp":"TIME",`+
			`"record-type":"data","operation":"update","schema-name":"shop","table-name":"parcels"}}`, []string{"placed"}, []string{"delivered"}))

		require.Equal(t, isNamed, strings.Contains(text, "set IncludeNullAndEmpty on its endpoint"), text)
	}
}

// The time for each column should not grow with their number.
func BenchmarkColumns(b *testing.B) {
	for name, cell := range map[string]func(*rand.Rand) string{
		"constant": func(*rand.Rand) string { return "Y" },
		"flag":     func(r *rand.Rand) string { return string("YN"[r.IntN(2)]) },
		"number":   func(r *rand.Rand) string { return fmt.Sprint(r.IntN(100_000)) },
		"time":     func(r *rand.Rand) string { return fmt.Sprintf("2026-12-01T%02d:%02d:00Z", r.IntN(24), r.IntN(60)) },
	} {
		for _, columns := range []int{50, 400} {
			random := rand.New(rand.NewPCG(1, 2))
			var file strings.Builder
			file.WriteString("parcel_id,state,time")
			for c := range columns {
				fmt.Fprint(&file, ",column_", c)
			}
			for row := range 1000 {
				fmt.Fprintf(&file, "\nP%d,%s,2026-12-01T%02d:%02d:00Z", row/4, []string{"placed", "packed", "shipped", "delivered"}[row%4], row/60, row%60)
				for range columns {
					file.WriteString("," + cell(random))
				}
			}
			b.Run(fmt.Sprint(name, "/", columns), func(b *testing.B) {
				for b.Loop() {
					proposeForText(b, file.String())
				}
				b.ReportMetric(float64(b.Elapsed().Milliseconds())/float64(b.N*columns), "ms/column")
			})
		}
	}
}
