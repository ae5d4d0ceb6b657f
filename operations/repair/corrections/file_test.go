package corrections_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

func read(t testing.TB, text, zone string) *corrections.File {
	t.Helper()
	profile, _ := input.BuiltinProfile(input.BuiltinProfileName)
	file, err := corrections.ReadFile(t.Context(), samples.NewReader(strings.NewReader(text)), corrections.Format{Profile: profile, Zone: zone}, counting.DefaultSettings(), nil, nil)
	require.NoError(t, err)
	return file
}

func TestAnExportIsTheSameHoweverItWasSaved(t *testing.T) {
	const clean = "delivery_id,status,updated_at,region\n007,PICKED_UP,2025-11-30 10:05:00,서울\nD-2,DELIVERED,2025-11-30 09:00:00,\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.NewReplacer(",", "\t", "\n", "\r\n").Replace(clean))
	require.NoError(t, err)
	for name, text := range map[string]string{
		"clean":               clean,
		"Excel, CSV UTF-8":    "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n"),
		"Excel, Unicode text": utf16,
		"json_agg": `[{"delivery_id":"007","status":"PICKED_UP","updated_at":"2025-11-30T10:05:00","region":"서울"}, ` + "\n" +
			` {"delivery_id":"D-2","status":"DELIVERED","updated_at":"2025-11-30T09:00:00","region":null}]`,
		"semicolons": "sep=;\n" + strings.ReplaceAll(clean, ",", ";"),
		"edited by hand": "Open deliveries,,,\n\nDelivery ID,Status,Updated At,Region\n" +
			"=\"007\",Picked up ,2025-11-30 10:05,서울\n,,,\n\"D-2\",delivered,2025/11/30 9:00,\nTotal,2,,\n",
		"psql": " delivery_id |  status   |       updated_at       | region \n-------------+-----------+------------------------+--------\n" +
			" 007         | PICKED_UP | 2025-11-30 01:05:00+00 | 서울\n D-2         | DELIVERED | 2025-11-30 00:00:00+00 | \n(2 rows)\n\n",
		"mysql": "delivery_id\tstatus\tupdated_at\tregion\n007\tPICKED_UP\t2025-11-30 10:05:00.000000\t서울\nD-2\tDELIVERED\t2025-11-30 09:00:00.000000\tNULL\n",
		"mysql --table": "+-------------+-----------+---------------------+--------+\n| delivery_id | status    | updated_at          | region |\n" +
			"+-------------+-----------+---------------------+--------+\n| 007         | PICKED_UP | 2025-11-30 10:05:00 | 서울   |\n" +
			"| D-2         | DELIVERED | 2025-11-30 09:00:00 | NULL   |\n+-------------+-----------+---------------------+--------+\n",
	} {
		file := read(t, text, "Asia/Seoul")

		require.Empty(t, file.Invalid.String(), name)
		var got []string
		for _, row := range file.Rows {
			e := row.Event()
			got = append(got, fmt.Sprint(e.DeliveryID, " ", model.BuiltinLifecycle().Name(e.Status), " ", corrections.Instant(e.OccurredAt), " ", e.Dimensions[model.Region]))
		}
		require.Equal(t, []string{"007 PICKED_UP 2025-11-30T01:05:00Z 서울", "D-2 DELIVERED 2025-11-30T00:00:00Z "}, got, name)
	}
}

func TestOtherColumnNamesAreListed(t *testing.T) {
	file := read(t, "ship_no,state,changed\n7,DONE,2025-11-30T10:05:00Z\n", "")

	require.Contains(t, file.Invalid.String(), `line 2: no delivery ID among the fields ["ship_no","state","changed"]`)
}

func TestAMissingColumnIsMappedWithTheProfileOfTheFile(t *testing.T) {
	const rows = "\n7,CREATED,2025-11-30T10:05:00Z\n"
	require.Equal(t, "line 2: occurred_at is missing: if the field has a different name, rename it (AS in SQL), or map it with --file-profile\n",
		read(t, "delivery_id,status,geaendert_am"+rows, "").Invalid.String())

	require.Len(t, read(t, "delivery_id,status,occurred_at"+rows, "").Rows, 1)
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: delivery_id, status: status, occurred_at: geaendert_am}"))
	require.NoError(t, err)
	from := samples.NewReader(strings.NewReader("delivery_id,status,geaendert_am" + rows))
	file, err := corrections.ReadFile(t.Context(), from, corrections.Format{Profile: profile}, counting.DefaultSettings(), nil, nil)
	require.NoError(t, err)
	require.Len(t, file.Rows, 1)
}

func BenchmarkReadFile(b *testing.B) {
	const rows = 200_000
	var text strings.Builder
	text.WriteString("delivery_id,status,updated_at,order_id,region,service,store_id\n")
	start := time.Now().Add(-time.Hour).UTC()
	for i := range rows {
		fmt.Fprintf(&text, "D-20261225-%08d,PICKED_UP,%s,O-%09d,seoul,courier-a,S-%d\n", i, start.Add(time.Duration(i)*time.Microsecond).Format("2006-01-02 15:04:05.000000-07"), i, i%5000)
	}
	b.ReportAllocs()
	for b.Loop() {
		require.Len(b, read(b, text.String(), "").Rows, rows)
	}
}

func TestManyRowsKeepTheirOrderAndTexts(t *testing.T) {
	const n = 40_000
	var text strings.Builder
	text.WriteString("delivery_id,status,updated_at,region\n")
	for i := range n {
		fmt.Fprintf(&text, "D-%d,CREATED,2025-11-30T10:05:00Z,r%d\n", i, i)
	}
	rows := read(t, text.String(), "").Rows
	require.Len(t, rows, n)
	for i := range rows {
		require.Equal(t, fmt.Sprintf("D-%d r%d", i, i), rows[i].ID()+" "+rows[i].Event().Dimensions[model.Region])
	}
}

func TestAnExportNeedsNoFieldOfTheProfilesFilter(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: s.id, status: s.state, occurred_at: s.at, only: {kind: [changed]}}"))
	require.NoError(t, err)
	const rows = `{"delivery_id":"exported","status":"CREATED","updated_at":"2025-11-30T10:05:00Z"}
{"delivery_id":"invalid","status":"CREATED","occurred_at":"soon"}
{"delivery_id":"excluded","status":"CREATED","occurred_at":"2025-11-30T10:05:00Z","kind":"rating"}
{"delivery_id":"ping","lat":37.5}
{"kind":"changed","s":{"id":"event","state":"CREATED","at":"2025-11-30T10:05:00Z"}}
`
	file, err := corrections.ReadFile(t.Context(), samples.NewReader(strings.NewReader(rows)), corrections.Format{Profile: profile}, counting.DefaultSettings(), nil, nil)

	require.NoError(t, err)
	require.Len(t, file.Rows, 2)
	require.Equal(t, []string{"exported", "event"}, []string{file.Rows[0].ID(), file.Rows[1].ID()})
	require.Len(t, file.Timeless, 1)
	require.Equal(t, 2, file.Ignored)
}

func TestUpdatedAtIsReadFromJSONInAnyCase(t *testing.T) {
	for _, row := range []string{
		`{"deliveryId":"D","status":"DELIVERED","updatedAt":{"$date":"2025-11-30T10:05:00Z"},"closedAt":{"$date":"2025-11-30T09:00:00Z"}}`,
		`{"DELIVERY_ID":"D","STATUS":"DELIVERED","UPDATED_AT":"2025-11-30T10:05:00Z","CLOSED_AT":"2025-11-30T09:00:00Z","REMOVED":false}`,
		`{"Delivery ID":"D","Status":"DELIVERED","occurred_at":null,"Updated At":1764497100000,"Closed At":1764493200000,"Removed":null}`,
	} {
		file := read(t, row, "")

		require.Empty(t, file.Invalid.String(), row)
		got := file.Rows[0]
		require.Equal(t, []any{"D", "2025-11-30T10:05:00Z", "2025-11-30T09:00:00Z", true, false},
			[]any{got.ID(), corrections.Instant(got.OccurredAt), corrections.Instant(got.ClosedAt), got.Updated, got.Removed}, row)
	}
}

func TestTheZoneAndDatesOfTheProfileApplyToItsExports(t *testing.T) {
	for _, mapping := range []string{"delivery_id: s.id, status: s.state, occurred_at: s.at, ", ""} {
		profile, err := input.ParseProfile([]byte("name: p\nevent: {" + mapping + "zone: Asia/Seoul, dates: day-first}"))
		require.NoError(t, err)
		for zone, want := range map[string]string{"": "2025-03-02T01:05:00Z", "UTC": "2025-03-02T10:05:00Z"} {
			from := samples.NewReader(strings.NewReader("delivery_id,status,updated_at\nD,CREATED,02/03/2025 10:05:00\n"))

			file, err := corrections.ReadFile(t.Context(), from, corrections.Format{Profile: profile, Zone: zone}, counting.DefaultSettings(), nil, nil)

			require.NoError(t, err)
			require.Empty(t, file.Invalid.String())
			require.Equal(t, want, corrections.Instant(file.Rows[0].OccurredAt))
		}
	}
}

func TestTheColumnRemovedIsReadAsClientsPrintIt(t *testing.T) {
	for cell, want := range map[string]bool{"t": true, "TRUE": true, "1": true, "2025-11-30 10:05:00+00": true, "f": false, "0": false, "NULL": false, "": false} {
		file := read(t, "delivery_id,status,updated_at,removed\nD,CREATED,2025-11-30T10:05:00Z,"+cell+"\n", "")

		require.Equal(t, want, file.Rows[0].Removed, cell)
	}
	require.Equal(t, 1, read(t, "delivery_id,status,updated_at,removed\nD,CREATED,2025-11-30T10:05:00Z,maybe\n", "").Invalid.Count)
}

func TestAFileBeyondTheMemoryLimitIsRefused(t *testing.T) {
	profile, _ := input.BuiltinProfile(input.BuiltinProfileName)
	text := "delivery_id,status,updated_at\n" + strings.Repeat("D,CREATED,2025-11-30T10:05:00Z\n", 20_000)

	_, err := corrections.ReadFile(t.Context(), samples.NewReader(strings.NewReader(text)), corrections.Format{Profile: profile},
		counting.DefaultSettings(), nil, &memory.Budget{Limit: 1 << 20})

	require.ErrorAs(t, err, new(*memory.ExceededError))
}

func TestASoftDeleteColumnUnderAnotherNameIsReported(t *testing.T) {
	file := read(t, "delivery_id,status,updated_at,deleted_at\nD,CREATED,2025-11-30T10:05:00Z,2025-11-30T10:05:00Z\nE,CREATED,2025-11-30T10:05:00Z,\n", "")

	require.Contains(t, file.Notes, "a column marks 1 row as deleted, which has no effect on the counts: to remove such rows, export that column AS removed")
}

func TestTheScheduleOfAnExport(t *testing.T) {
	const text = "delivery_id,status,occurred_at,Promised By,STARTS_AT\nD-1,CREATED,2025-11-30T01:00:00Z,2025-12-01,2025-12-01 09:00\n" +
		"D-2,CREATED,2025-11-30T01:00:00Z,,NULL\nD-3,CREATED,2025-11-30T01:00:00Z,soon,\n"
	mapped, err := input.ParseProfile([]byte("name: mine\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, promised_by: due}"))
	require.NoError(t, err)
	withProfile, err := corrections.ReadFile(t.Context(), samples.NewReader(strings.NewReader(text)), corrections.Format{Profile: mapped, Zone: "Asia/Seoul"}, counting.DefaultSettings(), nil, nil)
	require.NoError(t, err)
	for _, file := range []*corrections.File{read(t, text, "Asia/Seoul"), withProfile} {
		require.Len(t, file.Rows, 3)
		e := file.Rows[0].Event()
		require.Equal(t, "2025-12-01T14:59:59.999Z 2025-12-01T00:00:00Z", corrections.Instant(e.PromisedBy)+" "+corrections.Instant(e.StartsAt))
		require.Zero(t, file.Rows[1].Event().PromisedBy)
		require.Equal(t, []string{`promised_by or starts_at was ignored in 1 row, such as line 4: promised_by "soon" is not a timestamp`}, file.Notes[1:])
	}
}

func TestANativeDimensionColumnIsReadUnlessTheFileHasTheProfilesField(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: delivery_id, status: status, occurred_at: updated_at, region: destination}"))
	require.NoError(t, err)
	const row = "D,CREATED,2025-11-30T10:05:00Z,"
	for columns, want := range map[string][]string{
		"region,store_id\n" + row + "seoul,S-1\n" + row + ",\n":                                                   {"seoul S-1", " "},
		"region,store_id,destination\n" + row + "depot,S-1,\n" + row + "depot,S-2,busan\n" + row + "depot,S-3,\n": {" S-1", "busan S-2", " S-3"},
	} {
		from := samples.NewReader(strings.NewReader("delivery_id,status,updated_at," + columns))

		file, err := corrections.ReadFile(t.Context(), from, corrections.Format{Profile: profile}, counting.DefaultSettings(), nil, nil)

		require.NoError(t, err)
		var got []string
		for _, row := range file.Rows {
			e := row.Event()
			got = append(got, e.Dimensions[model.Region]+" "+e.Dimensions[model.StoreID])
		}
		require.Equal(t, want, got, columns)
	}
}
