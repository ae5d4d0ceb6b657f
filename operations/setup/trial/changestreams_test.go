package trial_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

type object = map[string]any

// change is a committed change of a row. before is nil for an insert, and after for a delete.
type change struct {
	before, after object
	at            time.Time
	position      int
}

// pick returns the name of the operation of c.
func (c change) pick(insert, update, remove string) string {
	switch {
	case c.before == nil:
		return insert
	case c.after == nil:
		return remove
	}
	return update
}

func (c change) row() object {
	if c.after == nil {
		return c.before
	}
	return c.after
}

// changed returns the columns of from that an update has changed.
func (c change) changed(from object) object {
	if c.before == nil || c.after == nil {
		return nil
	}
	columns := maps.Clone(from)
	maps.DeleteFunc(columns, func(name string, _ any) bool { return c.before[name] == c.after[name] })
	return columns
}

// tool writes a change as a change data capture tool does. row is the path of the row in its envelope.
type tool struct {
	row     string
	commits bool
	write   func(change) []object
}

func tools() map[string]tool {
	return map[string]tool{
		"Debezium": {"after.", true, func(c change) []object {
			return []object{{"op": c.pick("c", "u", "d"), "before": c.before, "after": c.after, "source": object{"ts_ms": c.at.UnixMilli(), "lsn": c.position}}}
		}},
		"Flink": {"after.", false, func(c change) (all []object) {
			if c.before != nil {
				all = append(all, object{"op": "d", "before": c.before, "after": nil})
			}
			if c.after != nil {
				all = append(all, object{"op": "c", "before": nil, "after": c.after})
			}
			return all
		}},
		"Maxwell": {"data.", true, func(c change) []object {
			return []object{{
				"table": "t", "type": c.pick("insert", "update", "delete"), "ts": c.at.Unix(), "position": fmt.Sprint("bin.000002:", c.position),
				"data": c.row(), "old": c.changed(c.before),
			}}
		}},
		"Canal": {"data.0.", false, func(c change) []object { // without a position, it cannot order the halves of a move
			return []object{{
				"id": 7, "table": "t", "type": c.pick("INSERT", "UPDATE", "DELETE"), "es": c.at.UnixMilli(), "isDdl": false,
				"data": []object{c.row()}, "old": []object{c.changed(c.before)},
			}}
		}},
		"AWS DMS": {"data.", true, func(c change) []object {
			return []object{{"data": c.row(), "before-image": c.before, "metadata": object{
				"record-type": "data", "operation": c.pick("insert", "update", "delete"),
				"commit-timestamp": c.at, "timestamp": c.at.Add(time.Duration(c.position) * time.Microsecond),
			}}}
		}},
		"AWS DMS with its defaults": {"data.", true, func(c change) []object { // the connector lags by an hour
			return []object{{"data": c.row(), "before-image": c.before, "metadata": object{
				"record-type": "data", "operation": c.pick("insert", "update", "delete"), "timestamp": c.at.Add(time.Hour + time.Duration(c.position)*time.Millisecond),
			}}}
		}},
		"GoldenGate": {"after.", true, func(c change) []object {
			return []object{{
				"table": "T", "op_type": c.pick("I", "U", "D"), "op_ts": c.at.Format("2006-01-02 15:04:05.000000"), "pos": fmt.Sprintf("%020d", c.position),
				"before": c.before, "after": c.after,
			}}
		}},
		"MongoDB": {"fullDocument.", true, func(c change) []object {
			e := object{
				"_id": object{"_data": "82"}, "operationType": c.pick("insert", "update", "delete"), "wallTime": object{"$date": c.at.UnixMilli()},
				"clusterTime": object{"$timestamp": object{"t": c.at.Unix(), "i": c.position}}, "documentKey": object{"id": c.row()["id"]},
				"fullDocumentBeforeChange": c.before, "fullDocument": c.after,
			}
			if updated := c.changed(c.after); updated != nil {
				e["fullDocument"], e["updateDescription"] = nil, object{"updatedFields": updated}
			}
			return []object{e}
		}},
		"Supabase": {"record.", false, func(c change) []object {
			return []object{{"table": "t", "type": c.pick("INSERT", "UPDATE", "DELETE"), "record": c.after, "old_record": c.before}}
		}},
		"Hasura": {"event.data.new.", false, func(c change) []object {
			return []object{{"table": object{"name": "t"}, "event": object{"op": c.pick("INSERT", "UPDATE", "DELETE"), "data": object{"old": c.before, "new": c.after}}}}
		}},
	}
}

// history returns random changes of a table, and its statuses by ID afterwards. Deleted rows have the
// status "". With untidy, rows move between partitions, and updated_at contradicts the log.
func history(random *rand.Rand, untidy bool) (log []change, statuses map[string]string) {
	now := time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC)
	rows, statuses := make([]object, 6), map[string]string{}
	commit := func(before, after object) { log = append(log, change{before, after, now, 100 + len(log)}) }
	for n := range 40 {
		now = now.Add(time.Minute)
		i := random.IntN(len(rows))
		before, after := rows[i], maps.Clone(rows[i])
		if before == nil {
			after = object{"id": fmt.Sprint("P", n), "state": "CREATED"}
		}
		if after["changed"] = now.Add(-5 * time.Millisecond); untidy {
			after["changed"] = now.Add(-time.Duration(random.IntN(1800)) * time.Second)
		}
		switch action := random.IntN(6); {
		case before == nil:
			commit(nil, after)
		case before["state"] == "DELIVERED":
			after["rating"] = n
			commit(before, after)
		case action == 0:
			statuses[before["id"].(string)], after = "", nil
			commit(before, nil)
		case action == 1:
			delete(statuses, before["id"].(string))
			after["id"] = fmt.Sprint("P", n)
			commit(before, after)
		default:
			if after["state"] = []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}[random.IntN(4)]; action == 2 && untidy {
				commit(before, nil)
				before = nil
			}
			commit(before, after)
		}
		if rows[i] = after; after != nil {
			statuses[after["id"].(string)] = after["state"].(string)
		}
	}
	return log, statuses
}

// republished decodes records as those of a source, and returns the events as the input has them.
func republished(t *testing.T, profile string, records []input.Record) (events []model.Event) {
	t.Helper()
	p, err := input.ParseProfile([]byte("name: p\nextends: built-in\n" + profile))
	require.NoError(t, err)
	source, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	decoder, err := input.NewDecoder(input.FormatNative, p.Lifecycle())
	require.NoError(t, err)
	for _, r := range records {
		var out, again input.Decoded
		source.AnyKey().DecodeAll(&r, &out, func(input.Element) {
			require.NotEqual(t, input.IsRejected, out.Outcome, "%s: %s", r.Value, out.Detail)
			if out.Outcome == input.IsEvent {
				decoder.Decode(&input.Record{Key: out.Event.DeliveryID, Value: input.EncodeNative(&out.Event, p.Lifecycle())}, &again)
				require.Equal(t, out, again)
				events = append(events, again.Event)
			}
		})
	}
	return events
}

func countsOf(events []model.Event) string { return trialOf(events).Counts() }

func trialOf(events []model.Event) *trial.Review {
	counted := trial.NewReview(counting.DefaultSettings())
	for i := range events {
		counted.Add(&events[i])
	}
	return counted
}

func TestAChangeStreamCountsLikeItsTableInAnyOrder(t *testing.T) {
	for name, tool := range tools() {
		for seed := range testtier.Seeds(t, 24) {
			random := rand.New(rand.NewPCG(seed, 0))
			log, statuses := history(random, tool.commits)
			var records []input.Record
			for _, c := range log {
				for _, e := range tool.write(c) {
					value, err := json.Marshal(e)
					require.NoError(t, err)
					records = append(records, input.Record{Value: value, Timestamp: c.at.UnixNano()})
				}
			}
			row, deleted, outcome := "", "remove", ""
			if seed%2 == 1 {
				row = tool.row
			}
			if seed%4 > 1 && name != "Flink" { // its changed ID is an ordinary delete
				deleted, outcome = "CANCELLED", "CANCELLED"
			}
			var table []model.Event
			for id, status := range statuses {
				if status == "" {
					status = outcome
				}
				if s, ok := model.BuiltinLifecycle().Parse(status); ok {
					table = append(table, model.Event{DeliveryID: id, Status: s})
				}
			}
			profile := fmt.Sprintf("event: {delivery_id: %[1]sid, status: %[1]sstate, occurred_at: %[1]schanged, zone: UTC, deleted: %s}", row, deleted)
			events := republished(t, profile, records)
			for range 4 {
				require.Equal(t, countsOf(table), countsOf(events), "%s, seed %d, %s", name, seed, profile)
				random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
			}
		}
	}
}

// The second commit belongs to the transaction that started first.
func TestOverlappingTransactionsNeedNoProfile(t *testing.T) {
	start := time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC)
	assigned := object{"delivery_id": "P1", "status": "ASSIGNED", "updated_at": start.Add(3 * time.Second)}
	picked := object{"delivery_id": "P1", "status": "PICKED_UP", "updated_at": start}
	all := tools()
	for _, name := range []string{"Debezium", "Maxwell", "Canal", "AWS DMS", "MongoDB"} {
		var records []input.Record
		for _, c := range []change{{nil, assigned, start.Add(4 * time.Second), 1}, {assigned, picked, start.Add(5 * time.Second), 2}} {
			value, err := json.Marshal(all[name].write(c)[0])
			require.NoError(t, err)
			records = append(records, input.Record{Value: value})
		}
		require.Equal(t, "live: PICKED_UP 1; closed: none", countsOf(republished(t, "", records)), name)
	}
}

// The change of the ID has an earlier updated_at than the delete with which the row has moved to another partition.
func TestAChangedIDRemovesTheFormerIDOfAMovedRow(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 5, 4, 8, minute, 0, 0, time.UTC) }
	row := func(id string, minute int) object {
		return object{"id": id, "state": "ASSIGNED", "changed": at(minute)}
	}
	var records []input.Record
	for _, c := range []change{
		{nil, row("P1", 10), at(10), 1},
		{row("P1", 10), nil, at(20), 2},
		{nil, row("P1", 15), at(20), 3},
		{row("P1", 15), row("P2", 5), at(30), 4},
	} {
		value, err := json.Marshal(tools()["AWS DMS with its defaults"].write(c)[0])
		require.NoError(t, err)
		records = append(records, input.Record{Value: value, Timestamp: c.at.UnixNano()})
	}
	events := republished(t, "event: {delivery_id: id, status: state, occurred_at: changed, zone: UTC, deleted: remove}", records)
	random := rand.New(rand.NewPCG(1, 0))
	for i := range 200 {
		require.Equal(t, "live: ASSIGNED 1; closed: none", countsOf(events), "order %d", i)
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	}
}

// Without the previous row, a delete has only the key, and the insert may be as old as it likes.
func TestAMovedRowIsNotCancelled(t *testing.T) {
	const source = `"source":{"ts_ms":1777881600000,"lsn":`
	records := []input.Record{
		{Value: []byte(`{"op":"d","before":{"delivery_id":"P1","status":""},` + source + `10}}`)},
		{Value: []byte(`{"op":"c","after":{"delivery_id":"P1","status":"ASSIGNED","updated_at":"2026-04-01T00:00:00Z"},` + source + `11}}`)},
		{Value: []byte(`{"op":"c","after":{"delivery_id":"P2","status":"CREATED"},` + source + `9}}`)},
		{Value: []byte(`{"op":"d","before":{"delivery_id":"P2"},` + source + `12}}`)},
		{Value: []byte(`{"delivery_id":"P3","status":"","__deleted":"true","__source_ts_ms":1777881600000,"__source_lsn":13}`)},
		{Value: []byte(`{"delivery_id":"P3","status":"CREATED","updated_at":"2026-04-01T00:00:00Z","__deleted":"false","__op":"c","__source_ts_ms":1777881600000,"__source_lsn":14}`)},
	}
	events := republished(t, "event: {deleted: CANCELLED}", records)
	for _, order := range []string{"logged", "reversed"} {
		require.Equal(t, "live: CREATED 1, ASSIGNED 1; closed: CANCELLED 1", countsOf(events), order)
		require.Empty(t, trialOf(events).Findings(false), order)
		slices.Reverse(events)
	}
}
