package reconcile_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

const fleetHeader = "delivery_id,status,updated_at,attr_courier\n"

// fleet is a service whose deliveries have couriers. Its times are minutes after a start two hours ago.
type fleet struct {
	*clitest.Served
	t       *testing.T
	start   time.Time
	profile string // the flag
}

func newFleet(t *testing.T, s *clitest.Served) *fleet {
	t.Helper()
	path := filepath.Join(t.TempDir(), "profile.yaml")
	clitest.WriteFile(t, path, "name: fleet\nattributes: {courier: {path: rider, null_clears: true}, reason: why}\n")
	return &fleet{Served: s, t: t, start: time.Now().Add(-2 * time.Hour).Truncate(time.Second), profile: "--profile=" + path}
}

func (f *fleet) at(minute int) time.Time {
	return f.start.Add(time.Duration(minute) * time.Minute).UTC()
}

// event returns an event that reaches Kafka at once. The courier "-" clears, and "" says nothing.
func (f *fleet) event(id, status string, minute int, courier string) clitest.Record {
	member := fmt.Sprintf(`"deliverystat_attr_courier":%q`, courier)
	if courier == "-" {
		member = `"deliverystat_clear":"courier"`
	}
	value := fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%q,%s}`, id, status, f.at(minute).Format(time.RFC3339), member)
	return clitest.Record{Key: id, Value: value, Ago: time.Since(f.at(minute))}
}

func (f *fleet) row(id, status string, minute int, cells ...string) string {
	return strings.Join(slices.Concat([]string{id, status, f.at(minute).Format(time.RFC3339)}, cells), ",") + "\n"
}

// reconcile requires the exit code 0, and returns the report.
func (f *fleet) reconcile(export string, flags ...string) gjson.Result {
	f.t.Helper()
	got := f.Reconcile(f.t, export, slices.Concat([]string{f.profile, "--as-of=now", "--output=json"}, flags)...)
	require.Equal(f.t, 0, got.Code, got.Stdout+got.Stderr)
	return gjson.Parse(got.Stdout)
}

func (f *fleet) job(export string) gjson.Result {
	f.t.Helper()
	return f.reconcile(export, "--repair", "--record=15m")
}

func (f *fleet) awaitCouriers(want map[string]string) {
	f.t.Helper()
	f.Await(f.t, `"live"`)
	for id, courier := range want {
		awaitMember(f.t, f.Served, "/v1/deliveries/"+id, "[delivery_id,attributes.courier]", strings.Replace(fmt.Sprintf("[%q,%q]", id, courier), `,""`, "", 1))
	}
}

func figures(report gjson.Result) string {
	return report.Get("attributes.[differences,repaired,columns.0.[equal,missing,contradicted,too_recent]]").Raw
}

func TestTheJobFillsAttributesAtOnceAndReplacesThemInTheSecondRun(t *testing.T) {
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "2"))
	clitest.Send(t, f.Address,
		f.event("same", "ASSIGNED", 1, "Kim"), f.event("lacking", "ASSIGNED", 1, ""), f.event("unassigned", "CREATED", 1, "-"),
		f.event("reassigned", "ASSIGNED", 2, "Kim"), f.event("withdrawn", "ASSIGNED", 2, "Kim"), f.event("closed", "DELIVERED", 3, "Kim"))
	export := fleetHeader + f.row("same", "ASSIGNED", 1, "Kim") + f.row("lacking", "ASSIGNED", 1, "Ahn") + f.row("unassigned", "CREATED", 9, "Ahn") +
		f.row("reassigned", "ASSIGNED", 30, "Lee") + f.row("withdrawn", "ASSIGNED", 30, "") + f.row("closed", "DELIVERED", 3, "Lee")
	f.Await(t, `"live":5`)
	unchanged := func() string {
		return member(t, f.Served, "/v1/counts", "[counts,closed,warnings,as_of.event_time]") +
			member(t, f.Served, "/v1/deliveries/reassigned", "[status,since,occurred_at,last_event_at,timeline,correction]")
	}
	before := unchanged()

	report := f.reconcile(export)
	require.Equal(t, "[4,0,[1,2,2,0]]", figures(report))
	var bare strings.Builder
	for line := range strings.Lines(export) {
		bare.WriteString(line[:strings.LastIndexByte(line, ',')] + "\n")
	}
	without := f.reconcile(bare.String())
	const others = "[counts,equal,differences,not_proved]"
	require.Equal(t, without.Get(others).Raw, report.Get(others).Raw)
	require.False(t, without.Get("attributes").Exists())
	require.Contains(t, without.Get("notes").Raw, "add attr_courier, attr_reason")

	require.Equal(t, "[2,2,[1,2,2,0]]", figures(f.job(export)))
	f.awaitCouriers(map[string]string{"lacking": "Ahn", "unassigned": "Ahn", "reassigned": "Kim", "withdrawn": "Kim"})

	second := f.Reconcile(t, export, f.profile, "--as-of=now", "--repair", "--record=15m")
	require.Equal(t, 0, second.Code, second.Stderr)
	require.Contains(t, second.Stdout, "attributes differ in 0 deliveries, and were repaired in 2\n")
	require.NotRegexp(t, "Kim|Lee|Ahn", second.Stdout+second.Stderr+report.Raw)
	f.awaitCouriers(map[string]string{"reassigned": "Lee", "withdrawn": "", "closed": "Kim"})
	require.Equal(t, before, unchanged())
	require.Equal(t, "[0,0,[4,0,0,0]]", figures(f.job(export)))

	explained := clitest.Invoke(t, "explain", f.Broker, "withdrawn")
	require.Equal(t, 0, explained.Code, explained.Stderr)
	require.Contains(t, explained.Stdout, `  courier="Kim"`)
	require.Contains(t, explained.Stdout, "reconcile by night job has found courier cleared in the export")
	require.JSONEq(t, `{"courier":""}`, gjson.Get(clitest.Invoke(t, "explain", f.Broker, "withdrawn", "-o", "json").Stdout, "delivery.attributes").Raw)
	f.RequireVerified(t)

	// A repeat of the old event loses. A phone's event wins, although it is older than the exported row.
	clitest.Send(t, f.Address, f.event("withdrawn", "ASSIGNED", 2, "Kim"), f.event("reassigned", "PICKED_UP", 3, "Ahn"))
	f.awaitCouriers(map[string]string{"withdrawn": "", "reassigned": "Ahn"})
}

func TestAnExportOfAStoppedReplicaReplacesNoNewerAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	offline := f.event("offline", "ASSIGNED", 20, "Lee")
	offline.Ago = time.Since(f.at(70))
	clitest.Send(t, f.Address,
		f.event("later", "ASSIGNED", 1, "Kim"), f.event("cleared", "ASSIGNED", 1, "Kim"), f.event("offline", "ASSIGNED", 1, "Kim"),
		f.event("repaired", "ASSIGNED", 1, "Kim"), f.event("untouched", "ASSIGNED", 1, "Kim"), f.event("untouched", "ASSIGNED", 5, "Lee"),
		f.event("later", "ASSIGNED", 60, "Lee"), f.event("cleared", "ASSIGNED", 60, "-"), offline)
	f.reconcile(fleetHeader+f.row("repaired", "ASSIGNED", 80, "Lee"), "--repair", "--partial")
	// The replica has stopped at minute 30. An UPDATE has left the time of one row as it was.
	stopped := fleetHeader + f.row("later", "ASSIGNED", 1, "Kim") + f.row("cleared", "ASSIGNED", 1, "Kim") +
		f.row("offline", "ASSIGNED", 30, "Kim") + f.row("repaired", "ASSIGNED", 1, "Kim") + f.row("untouched", "ASSIGNED", 1, "Ahn")

	require.Equal(t, "[0,1,[0,0,1,4]]", figures(f.reconcile(stopped, "--repair")))
	f.awaitCouriers(map[string]string{"later": "Lee", "cleared": "", "offline": "Lee", "repaired": "Lee", "untouched": "Ahn"})
}

// The phone has sent its event after the export, and the ID of the other delivery was used again.
func TestAnExportGivesNoAttributeToWhatHasArrivedSince(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	offline := f.event("offline", "ASSIGNED", 20, "Lee")
	offline.Ago = time.Since(f.at(70))
	clitest.Send(t, f.Address, f.event("offline", "ASSIGNED", 1, "Kim"), f.event("reused", "CREATED", 60, ""), offline)
	export := fleetHeader + f.row("offline", "ASSIGNED", 30, "Kim") + f.row("reused", "CREATED", 1, "Kim")

	got := f.Reconcile(t, export, f.profile, "--as-of="+f.at(40).Format(time.RFC3339), "--override=age", "--repair", "--output=json")

	require.Equal(t, "[0,0,[0,0,0,2]]", figures(gjson.Parse(got.Stdout)), got.Stderr)
}

func TestTheJobReplacesAnAttributeOnlyIfTwoExportsAgree(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, "Kim"), f.event("same", "ASSIGNED", 1, "Kim"))
	others := fleetHeader + f.row("same", "ASSIGNED", 1, "Kim")
	f.job(others + f.row("a", "ASSIGNED", 9, "Lee"))

	require.Equal(t, "[1,0,[1,0,1,0]]", figures(f.job(others+f.row("a", "ASSIGNED", 9, "Ahn"))))
	require.Equal(t, "[0,1,[1,0,1,0]]", figures(f.job(others+f.row("a", "ASSIGNED", 9, "Ahn"))))
}

func TestAJobThatAGuardRefusesFillsNoAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, ""), f.event("b", "ASSIGNED", 1, ""), f.event("c", "ASSIGNED", 1, ""))
	cutOff := fleetHeader + f.row("a", "ASSIGNED", 1, "Kim")

	got := f.Reconcile(t, cutOff, f.profile, "--as-of=now", "--repair", "--record=15m", "--remove-missing", "--output=json")

	report := gjson.Parse(got.Stdout)
	require.Equal(t, "[1,0,[0,1,0,0]]", figures(report), got.Stdout+got.Stderr)
	require.Contains(t, report.Get("attributes.advice.0").Str, "a guard has refused")
}

func TestTheJobLeavesAColumnThatContradictsMostValues(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "2"))
	events := []clitest.Record{f.event("lacking", "ASSIGNED", 1, "")}
	for i := range 19 {
		events = append(events, f.event(fmt.Sprint("d", i), "ASSIGNED", 1, "Kim"))
	}
	clitest.Send(t, f.Address, events...)
	contradicting := func(n int) string {
		export := fleetHeader + f.row("lacking", "ASSIGNED", 1, "17")
		for i := range 19 {
			export += f.row(fmt.Sprint("d", i), "ASSIGNED", 1, map[bool]string{true: "17", false: "Kim"}[i < n])
		}
		return export
	}
	require.False(t, f.reconcile(contradicting(9)).Get("attributes.columns.0.disputed").Bool())

	look := f.Reconcile(t, contradicting(10), f.profile, "--as-of=now")
	require.Contains(t, look.Stdout, "the export contradicts 10 of 19 values of courier")

	f.job(contradicting(10))
	report := f.job(contradicting(10))
	require.Equal(t, "[11,0,[9,1,10,0]]", figures(report))
	advice := report.Get("attributes.advice.0").Str
	require.Contains(t, advice, "the export contradicts 10 of 19 values of courier")
	require.Regexp(t, `if the profile reads the wrong field, .*run deliverystat reread; otherwise, .*run --repair without --record$`, advice)
	f.awaitCouriers(map[string]string{"d0": "Kim", "lacking": ""})
	awaitWarnings(t, f.Served, "")

	report = f.reconcile(contradicting(10), "--repair")
	require.Equal(t, "[0,11,[9,1,10,0]]", figures(report))
	require.Regexp(t, "has published repairs for 10 of 19 values of courier.*a correct export undoes", report.Get("attributes.advice.0").Str)
	f.awaitCouriers(map[string]string{"d0": "17", "d18": "Kim", "lacking": "17"})

	f.reconcile(strings.ReplaceAll(contradicting(10), ",17\n", ",Kim\n"), "--repair")
	f.awaitCouriers(map[string]string{"d0": "Kim", "d9": "Kim", "lacking": "Kim"})
}

func TestOnlyTheColumnsOfKnownAttributesAreRead(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	with := func(r clitest.Record, members string) clitest.Record {
		r.Value = strings.TrimSuffix(r.Value, "}") + "," + members + "}"
		return r
	}
	clitest.Send(t, f.Address,
		with(f.event("a", "ASSIGNED", 1, "Kim  "), `"deliverystat_attr_reason":"rain","deliverystat_attr_label":"00340434"`),
		with(f.event("closed", "ASSIGNED", 1, ""), `"deliverystat_attr_former":"x"`), f.event("closed", "DELIVERED", 2, ""),
		f.event("b", "ASSIGNED", 2, ""))
	export := "delivery_id,status,updated_at,ATTR_COURIER,attr_reason,Attr Label,attr_phone,attr_former,attribute_id\n" +
		f.row("a", "ASSIGNED", 1, "Kim", "", "340434", "555", "y", "1") + f.row("closed", "DELIVERED", 2) +
		f.row("b", "ASSIGNED", 2, "Kim", "\"no\nbell\"", "6.01234E+12", "555", "y", "1") + f.row("lost", "CREATED", 9, "NULL", "", "L-9")

	report := f.reconcile(export, "--repair")

	require.Equal(t, `["courier","label","reason"]`, report.Get("attributes.columns.#.name").Raw)
	require.Contains(t, report.Get("notes").String(), `the column \"attr_phone\", \"attr_former\" was not read`)
	require.Contains(t, report.Get("notes").String(), "attr_label was ignored in 1 row, such as line 4: a spreadsheet has shortened")
	for id, want := range map[string]string{
		"a": `{"courier":"Kim  ","label":"00340434","reason":"rain"}`, "b": `{"courier":"Kim  ","reason":"no bell"}`, "lost": `{"label":"L-9"}`,
	} {
		awaitMember(t, f.Served, "/v1/deliveries/"+id, "attributes", want)
	}

	// In JSON, a null is an empty cell, and a missing member says nothing.
	rows := fmt.Sprintf(`{"delivery_id":"a","status":"ASSIGNED","updated_at":%[1]q,"attr_courier":null,"attr_label":7}`+"\n"+
		`{"delivery_id":"b","status":"ASSIGNED","updated_at":%[1]q}`, f.at(10).Format(time.RFC3339))
	f.reconcile(rows, "--repair", "--partial")
	awaitMember(t, f.Served, "/v1/deliveries/a", "attributes", `{"label":"7","reason":"rain"}`)
	f.awaitCouriers(map[string]string{"b": "Kim  "})
}

// Another spelling would split the courier's list.
func TestARepairedValueHasTheSpellingOfTheEvents(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	const composed, decomposed = "Zo\u00eb", "Zoe\u0308"
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, composed), f.event("b", "ASSIGNED", 1, "Kim"),
		f.event("accent", "ASSIGNED", 1, ""), f.event("padded", "ASSIGNED", 1, ""))
	row := func(id, courier string) string {
		return fmt.Sprintf(`{"delivery_id":%q,"status":"ASSIGNED","updated_at":%q,"attr_courier":"%s"}`+"\n", id, f.at(1).Format(time.RFC3339), courier)
	}

	f.reconcile(row("a", decomposed)+row("accent", decomposed)+row("b", "Kim  ")+row("padded", "Kim  "), "--repair")

	f.awaitCouriers(map[string]string{"accent": composed, "padded": "Kim"})
}

// Without the note, a former courier would pass for no difference.
func TestANoteAsksForTheProfileThatClearsAnAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("returned", "CREATED", 1, "-"), f.event("withdrawn", "ASSIGNED", 1, "Kim"))
	export := fleetHeader + f.row("returned", "CREATED", 1, "") + f.row("withdrawn", "ASSIGNED", 9, "")

	got := f.Reconcile(t, export, "--as-of=now")

	require.Contains(t, got.Stdout, "the empty cells of attr_courier were ignored, although events clear that attribute")
	report := f.reconcile(export)
	require.Equal(t, "[1,0,[0,0,1,0]]", figures(report))
	require.JSONEq(t, "[]", report.Get(`notes.#(%"*empty cells*")#`).Raw)
}

func TestImportReadsAttributes(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("withdrawn", "ASSIGNED", 1, "Kim"), f.event("closed", "ASSIGNED", 1, "Kim"))
	file := "delivery_id,status,occurred_at,attr_courier,attr_phone\n" + f.row("new", "ASSIGNED", 5, "Lee", "555") +
		f.row("withdrawn", "CREATED", 5, "", "") + f.row("closed", "DELIVERED", 5, "", "")

	got := clitest.InvokeWithInput(t, file, "import", "-", f.Broker, f.profile)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, `the column "attr_phone" was not read`)
	awaitMember(t, f.Served, "/v1/deliveries/new", "attributes", `{"courier":"Lee"}`)
	f.awaitCouriers(map[string]string{"withdrawn": "", "closed": "Kim"})
}

func TestRereadKeepsARepairedAttribute(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, "Kim"))
	f.reconcile(fleetHeader+f.row("a", "ASSIGNED", 9, "Lee"), "--repair")

	got := clitest.Invoke(t, "reread", f.Broker)

	require.Equal(t, 0, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "corrected 0 deliveries")
	f.awaitCouriers(map[string]string{"a": "Lee"})
}

func TestAColumnThatAProgramHasDamagedWritesNoValueOfThatKind(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct{ stored, saved, right, damaged, advice string }{
		"zeros":      {"00340434", "340434", "003701234567890123", "3701234567890123", "have lost their leading zeros"},
		"separators": {"20417", `"20,417"`, "20418", `"20,418"`, "have another format"},
		"characters": {"Zoë", "Zo?", "Müller", "M?ller", "export in UTF-8"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, clitest.ServeFor(t, "1"))
			clitest.Send(t, f.Address, f.event("lacking", "ASSIGNED", 1, ""), f.event("other", "ASSIGNED", 1, "Kim"),
				f.event("text", "ASSIGNED", 1, ""), f.event("same", "ASSIGNED", 1, c.stored))
			export := func(same, value string) string {
				return fleetHeader + f.row("lacking", "ASSIGNED", 1, value) + f.row("other", "ASSIGNED", 1, value) +
					f.row("text", "ASSIGNED", 1, "L-9") + f.row("same", "ASSIGNED", 1, same)
			}

			report := f.reconcile(export(c.saved, c.damaged), "--repair")

			require.Equal(t, "[2,1,[1,2,1,0]]", figures(report))
			require.Regexp(t, `^\["attr_courier is not written for 2 deliveries, [^"]*`+c.advice+`[^"]*"\]$`, report.Get("attributes.advice|@ugly").Raw)
			f.awaitCouriers(map[string]string{"text": "L-9", "lacking": "", "other": "Kim", "same": c.stored})

			f.reconcile(export(c.stored, c.right), "--repair")
			f.awaitCouriers(map[string]string{"lacking": c.right, "other": c.right})
		})
	}
}

// No stored value shows that the first export has lost its zeros.
func TestAnExportRestoresLeadingZeros(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	f := newFleet(t, clitest.ServeFor(t, "1"))
	clitest.Send(t, f.Address, f.event("a", "ASSIGNED", 1, ""))
	f.reconcile(fleetHeader+f.row("a", "ASSIGNED", 1, "340434"), "--repair")

	require.Equal(t, "[0,1,[0,0,1,0]]", figures(f.reconcile(fleetHeader+f.row("a", "ASSIGNED", 1, "00340434"), "--repair")))
	f.awaitCouriers(map[string]string{"a": "00340434"})
}
