package proposal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// change is one version of a parcel's row.
type change struct {
	parcel, step int
	status, was  string
	created, at  time.Time
}

// parcelChanges returns the changes of eight parcels. Four are delivered, of which three within the 50 minutes that are promised.
func parcelChanges() (all []change) {
	statuses := []string{"", "CREATED", "PICKED_UP", "DELIVERED"}
	for parcel, minutes := range [][]int{{0, 20, 40}, {0, 20, 45}, {0, 10, 30}, {0, 30, 70}, {0, 20}, {0, 25}, {0}, {0}} {
		created := time.Date(2026, 3, 24, 9, 4*parcel, parcel, 0, time.UTC)
		for step, after := range minutes {
			all = append(all, change{parcel + 1, step, statuses[step+1], statuses[step], created, created.Add(time.Duration(after) * time.Minute)})
		}
	}
	slices.SortStableFunc(all, func(a, b change) int { return a.at.Compare(b.at) })
	return all
}

const (
	allParcels     = "live: CREATED 2, PICKED_UP 2; closed: DELIVERED 4"
	withoutRemoved = "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 4"
	threeOnTime    = "; of all arrivals, on time: 3, late: 1\n"
)

// laterChanges returns a change of two live parcels and of a closed one, which keeps their statuses.
func laterChanges() (all []change) {
	at := time.Date(2026, 3, 24, 11, 0, 0, 0, time.UTC)
	for _, c := range parcelChanges() {
		if c.parcel == 1 && c.step == 2 || c.parcel == 5 && c.step == 1 || c.parcel == 7 {
			c.step, c.was, c.at = 3, c.status, at
			all = append(all, c)
		}
	}
	return all
}

// exported writes a record for each change, as kcat does. In the templates, #D is the parcel, #S and #W its new and its
// previous status, #O the operation, #T, #B and #P the time of the change, of the creation and of the promise, and #X the time of
// the change in milliseconds. #LT, #LB and #LP are those times in Tokyo, and #H is #X five hours early.
func exported(changes []change, key, value string) string {
	var b strings.Builder
	for _, c := range changes {
		local := func(at time.Time) string { return at.Add(9 * time.Hour).Format(time.DateTime) }
		op, promised := "u", c.created.Add(50*time.Minute)
		if c.step == 0 {
			op = "c"
		}
		fill := strings.NewReplacer("#D", fmt.Sprint(c.parcel), "#S", c.status, "#W", c.was, "#O", op,
			"#T", c.at.Format(time.RFC3339), "#B", c.created.Format(time.RFC3339), "#P", promised.Format(time.RFC3339),
			"#LT", local(c.at), "#LB", local(c.created), "#LP", local(promised),
			"#X", fmt.Sprint(c.at.UnixMilli()), "#H", fmt.Sprint(c.at.Add(-5*time.Hour).UnixMilli())).Replace
		payload := fmt.Sprintf("%q", fill(value))
		if value == "" {
			payload = "null"
		}
		fmt.Fprintf(&b, `{"topic":"parcels","partition":0,"offset":0,"ts":%d,"key":%q,"payload":%s}`+"\n", c.at.UnixMilli()+500, fill(key), payload)
	}
	return b.String()
}

// exportedSteps is exported with one template for inserts, and another for updates.
func exportedSteps(insert, update string) (file string) {
	for _, c := range parcelChanges() {
		template := update
		if c.step == 0 {
			template = insert
		}
		file += exported([]change{c}, `{"id":#D}`, template)
	}
	return file
}

func debeziumRow(columns string) string {
	return `{"op":"#O","after":{"id":#D,"status":"#S",` + columns + `},"source":{"connector":"postgresql","ts_ms":#X},"ts_ms":#X}`
}

// requireProposal fails unless the proposal for a file has the wanted texts. Those with a ? are all of its questions.
func requireProposal(t *testing.T, file string, want ...string) {
	t.Helper()
	text, asked := proposeForFile(t, file), 0
	for _, one := range append(want, " 0 rejected") {
		require.Contains(t, text, one)
		asked += strings.Count(one[:1], "?")
	}
	require.Len(t, questionsOf(text), asked, text)
}

func TestSoftDeletesAreFound(t *testing.T) {
	for _, c := range []struct{ column, live, gone, entry string }{
		{"deleted_at", "null", `"#T"`, "[$set]"},
		{"DELETE_TIME", "null", "#X", "[$set]"},
		{"gmt_deleted", "0", "#X", "[$set]"},
		{"discardedAt", "null", `"#T"`, "[$set]"},
		{"is_deleted", "false", "true", "[true]"},
		{"deleted", "0", "1", "[1]"},
		{"del_flag", `"0"`, `"2"`, `["2"]`},
		{"DEL_YN", `"N"`, `"Y"`, `["Y"]`},
	} {
		t.Run(c.column, func(t *testing.T) {
			row := func(value string) string { return debeziumRow(`"updated_at":"#T","` + c.column + `":` + value) }
			file := exported(parcelChanges(), `{"id":#D}`, row(c.live))
			requireProposal(t, file+exported(laterChanges(), `{"id":#D}`, row(c.gone)), withoutRemoved+"\n", "    "+c.column+": "+c.entry+"\n")
			requireProposal(t, file, allParcels+"\n", "  removed:\n", "    "+c.column+": [")
		})
	}
}

func TestAFlagWithAVagueNameIsAskedAbout(t *testing.T) {
	row := func(active string) string { return debeziumRow(`"updated_at":"#T","is_active":` + active) }
	file := exported(parcelChanges(), `{"id":#D}`, row("true"))
	requireProposal(t, file+exported(laterChanges(), `{"id":#D}`, row("false")), withoutRemoved+"\n", "is_active: [false]", "? is_active looks like the mark")

	// A flag that the closing clears is no delete.
	closed := strings.ReplaceAll(exported(parcelChanges(), `{"id":#D}`, debeziumRow(`"updated_at":"#T","is_active":"#S"`)), `active\":\"DELIVERED\"`, `active\":false`)
	requireProposal(t, strings.NewReplacer(`active\":\"CREATED\"`, `active\":true`, `active\":\"PICKED_UP\"`, `active\":true`).Replace(closed), allParcels+"\n")
}

func TestDeletesInAnUnknownEnvelopeAreFound(t *testing.T) {
	const row = `{"id":#D,"status":"#S","updated_at":"#T"}`
	const image = `{"id":{"N":"#D"},"status":{"S":"#S"},"updatedAt":{"S":"#T"}}`
	for name, c := range map[string]struct{ key, write, remove, entry string }{
		"CockroachDB":               {`[#D]`, `{"after":` + row + `}`, `{"after":null}`, "after: [null]"},
		"with the previous row":     {``, `{"after":` + row + `}`, `{"after":null,"before":` + row + `}`, "after: [null]"},
		"with the key in the value": {`["#D"]`, `{"after":` + row + `,"key":["#D"]}`, `{"after":null,"key":["#D"]}`, "after: [null]"},
		"an operation":              {``, `{"action":"upsert","row":` + row + `}`, `{"action":"delete","row":` + row + `}`, "action: [delete]"},
		"DynamoDB": {
			``, `{"eventName":"MODIFY","dynamodb":{"Keys":{"id":{"N":"#D"}},"NewImage":` + image + `}}`,
			`{"eventName":"REMOVE","dynamodb":{"Keys":{"id":{"N":"#D"}},"OldImage":` + image + `}}`, "eventName: [REMOVE]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			requireProposal(t, exported(parcelChanges(), c.key, c.write)+exported(laterChanges(), c.key, c.remove), withoutRemoved+"\n", "    "+c.entry+"\n")
		})
	}
}

func TestDeletesAreFoundAlthoughTheirRowsAreInsertedAgain(t *testing.T) {
	const row = `{"after":{"id":#D,"status":"#S","updated_at":"#T"}}`
	file := exported(laterChanges(), `[#D]`, `{"after":null}`) + exported(parcelChanges(), `[#D]`, row) + exported(laterChanges(), `[#D]`, `{"after":null}`)
	require.Contains(t, proposeForFile(t, file), "    after: [null]\n")
}

func TestAHeartbeatWithoutARowIsNoDelete(t *testing.T) {
	file := exported(parcelChanges(), `[#D]`, `{"after":{"id":#D,"status":"#S","updated_at":"#T"}}`) +
		exported(laterChanges(), `[#D]`, `{"after":null}`) + exported(laterChanges(), "", `{"resolved":"#X.0"}`)
	requireProposal(t, file, withoutRemoved+"\n", "3 ignored", "? Is it right to ignore")
}

func TestTombstonesOfRowsThatAreKeyedByTheIDAreDeletes(t *testing.T) {
	file := exported(parcelChanges(), `{"id":#D}`, `{"id":#D,"status":"#S","updated_at":"#T"}`) + exported(laterChanges(), `{"id":#D}`, "")
	requireProposal(t, file, withoutRemoved+"\n", "  deleted: remove\n")
}

func TestAHistoryWithUpdatesIsOrderedByItsOwnTimes(t *testing.T) {
	for name, c := range map[string]struct{ inserted, updated, time string }{
		"an end time": {`"valid_from":"#T","valid_to":null`, `"valid_from":"#F","valid_to":"#T"`, "valid_from"},
		"a flag": {
			`"most_recent":true,"created_at":"#T","updated_at":"#T"`, `"most_recent":false,"created_at":"#F","updated_at":"#T"`, "created_at",
		},
	} {
		t.Run(name, func(t *testing.T) {
			const source = `},"source":{"connector":"postgresql","ts_ms":#X}}`
			file, entered := "", map[int]string{}
			for _, one := range parcelChanges() {
				changes := []change{one}
				file += exported(changes, `{"id":"#D-#S"}`, `{"op":"c","after":{"parcel_id":#D,"status":"#S",`+c.inserted+source)
				if one.step > 0 {
					file += exported(changes, `{"id":"#D-#W"}`, `{"op":"u","after":{"parcel_id":#D,"status":"#W",`+strings.ReplaceAll(c.updated, "#F", entered[one.parcel])+source)
				}
				entered[one.parcel] = one.at.Format(time.RFC3339)
			}
			requireProposal(t, file, allParcels+"\n", "  occurred_at: "+c.time+"\n", "  deleted: ignore\n")
		})
	}
}

func TestACommitTimeInTheWrongZoneIsNotUsed(t *testing.T) {
	const source = `"source":{"connector":"oracle","ts_ms":#H},"ts_ms":#X}`
	for name, columns := range map[string]string{
		"times with a zone": `"updated_at":"#T","promised_at":"#P"`,
		"local times":       `"updated_at":"#LT","promised_at":"#LP"`,
	} {
		t.Run(name, func(t *testing.T) {
			file := exported(parcelChanges(), `{"id":#D}`, `{"op":"#O","after":{"id":#D,"status":"#S",`+columns+`},`+source)
			deletes := exported(laterChanges(), `{"id":#D}`, `{"op":"d","before":{"id":#D,"status":"#S",`+columns+`},`+source)
			requireProposal(t, file+deletes, withoutRemoved+threeOnTime, "  occurred_at: updated_at\n", "published by -05:00", "    op: [d]\n")
		})
	}
}

func TestALaggingConnectorKeepsItsCommitTimes(t *testing.T) {
	file := exported(parcelChanges(), `{"id":#D}`, debeziumRow(`"updated_at":"#T"`))
	for _, c := range parcelChanges() {
		file = strings.ReplaceAll(file, fmt.Sprint(`"ts":`, c.at.UnixMilli()+500), fmt.Sprint(`"ts":`, c.at.Add(time.Hour).UnixMilli()))
	}
	requireProposal(t, file, allParcels+"\n", "  occurred_at: [$commit, updated_at]\n")
}

func TestInventedValuesAreAskedAbout(t *testing.T) {
	envelope := func(op, before, after string) string {
		return `{"op":"` + op + `","before":` + before + `,"after":` + after + `,"source":{"connector":"oracle","ts_ms":#X}}`
	}
	const row = `{"id":#D,"status":"#S","note":null,"updated_at":"#T"}`
	file := exportedSteps(envelope("c", "null", row), envelope("u", `{"id":#D,"status":"#W"}`, row))
	note := func(status string) string {
		return exported(laterChanges(), `{"id":#D}`, envelope("u", `{"id":#D,"status":"`+status+`"}`, `{"id":#D,"status":"`+status+`","note":"ring #D","updated_at":"#T"}`))
	}
	requireProposal(t, file+note("#S"), allParcels+"\n")

	text := proposeForFile(t, file+note("CREATED"))
	require.Contains(t, text, `? The previous row of 2 updates contradicts the last version of that row, as with status "CREATED" instead of "PICKED_UP".`)
	require.Contains(t, text, "enable supplemental logging of all columns")
}

func TestATimeThatIsNullUntilTheFirstUpdate(t *testing.T) {
	maxwell := func(op, updated string) string {
		return `{"table":"parcels","type":"` + op + `","ts":#X,"data":{"id":#D,"status":"#S","create_time":"#LB","update_time":` + updated + `,"promise_time":"#LP"}}`
	}
	file := exportedSteps(maxwell("insert", "null"), maxwell("update", `"#LT"`))
	requireProposal(t, file, allParcels+threeOnTime, "  occurred_at: [$commit, update_time, create_time]\n", `  zone: "+09:00"`)

	// Old rows of a snapshot outnumber the changes, and must neither hide the zone nor count as just closed.
	var old []change
	for parcel := range 30 {
		created := time.Date(2026, 3, 1, 9, parcel, 0, 0, time.UTC)
		old = append(old, change{parcel: 100 + parcel, status: "DELIVERED", created: created, at: created.Add(40 * time.Minute)})
	}
	snapshot := exported(old, `{"id":#D}`, maxwell("bootstrap-insert", `"#LT"`))
	for _, c := range old {
		snapshot = strings.ReplaceAll(snapshot, fmt.Sprint(`"ts":`, c.at.UnixMilli()+500), `"ts":1774342000000`)
	}
	requireProposal(t, snapshot+file, allParcels+"; closed over a day before the last event: DELIVERED 30;", `  zone: "+09:00"`)
}

func TestTheTimeOfTheCreationShowsTheZone(t *testing.T) {
	file := exported(parcelChanges(), `{"id":#D}`, debeziumRow(`"created_at":"#LB","promised_at":"#LP"`))
	requireProposal(t, file, allParcels+threeOnTime, "  occurred_at: [$commit, $record]\n", `  zone: "+09:00"`)
}

func TestAClosingBeforeTheCreationIsAskedAbout(t *testing.T) {
	text := proposeForFile(t, exported(parcelChanges(), "", `{"parcel_id":#D,"status":"#S","occurred_at":"#T","create_time":"#LB"}`))
	require.Contains(t, text, "? 4 of 4 deliveries closed before their create_time, which is impossible.")
}

func TestCommitTimesProveThatNumbersAreInUTC(t *testing.T) {
	file := exported(parcelChanges(), `{"id":#D}`, `{"id":#D,"status":"#S","updated_at":#X,"promised_at":"#LP","__op":"#O","__source_ts_ms":#X}`)
	text := proposeAgain(t, file, "event: {zone: Asia/Tokyo}")
	require.Contains(t, text, "  unix_times: utc # the commit times prove it\n")
	require.Contains(t, text, allParcels+threeOnTime)
}

func TestAnUnknownOperationIsNamed(t *testing.T) {
	canal := func(op string) string {
		return `{"id":#X,"table":"parcels","type":"` + op + `","isDdl":false,"es":#X,"data":[{"id":"#D","status":"#S","updated_at":"#T"}]}`
	}
	requireProposal(t, exportedSteps(canal("INIT"), canal("UPDATE")), allParcels+"\n", "  status: status\n")

	text := proposeForFile(t, exportedSteps(canal("INSERT"), canal("UPDATE"))+exported(laterChanges(), "", canal("REFILL")))
	require.Contains(t, text, allParcels+"\n")
	require.Contains(t, text, "  status: status\n")
	require.Contains(t, strings.Join(questionsOf(text), "\n"), "REFILL")
}
