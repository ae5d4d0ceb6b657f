package trial_test

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// defaultRecord writes a change as Debezium does for PostgreSQL's default replica identity. Without withOp, it is flattened and has no __op.
func defaultRecord(t *testing.T, c change, withOp bool) input.Record {
	t.Helper()
	row := c.after
	if row == nil {
		row = object{"id": c.before["id"], "state": "DELIVERED", "kind": "", "changed": time.Unix(0, 0).UTC()}
	}
	e := object{"op": c.pick("c", "u", "d"), c.pick("after", "after", "before"): row, "source": object{"ts_ms": c.at.UnixMilli(), "lsn": c.position}}
	if !withOp {
		e = object{"__deleted": strconv.FormatBool(c.after == nil), "__source_ts_ms": c.at.UnixMilli(), "__source_lsn": c.position}
		maps.Copy(e, row)
	}
	value, err := json.Marshal(e)
	require.NoError(t, err)
	return input.Record{Key: row["id"].(string), Value: value, Timestamp: c.at.UnixNano()}
}

func TestDefaultDeletesAndLateClosingsCountLikeTheTable(t *testing.T) {
	noon := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	row := func(state string, ago time.Duration) object {
		return object{"id": "P1", "state": state, "kind": "parcel", "changed": noon.Add(-ago)}
	}
	live, closed, letter := row("PICKED_UP", 5*time.Hour), row("DELIVERED", 3*time.Hour), object{"id": "P1", "state": "CREATED", "kind": "letter", "changed": noon}
	picked := change{nil, live, noon.Add(-5 * time.Hour), 1}
	noted := change{live, live, noon.Add(-time.Hour), 2} // after the closing's own time
	const none, delivered = "live: none; closed: none", "live: none; closed: DELIVERED 1"
	for name, c := range map[string]struct {
		log           []change
		deleted, want string
	}{
		"a delete":                     {[]change{picked, {live, nil, noon, 3}}, "remove", none},
		"a delete with a status":       {[]change{picked, {live, nil, noon, 3}}, "CANCELLED", "live: none; closed: CANCELLED 1"},
		"a row that was never counted": {[]change{{nil, letter, noon, 1}, {letter, nil, noon, 2}}, "CANCELLED", none},
		"a cleanup":                    {[]change{picked, {live, closed, noon.Add(-3 * time.Hour), 2}, {closed, nil, noon, 3}}, "CANCELLED", delivered},
		"a move that closes":           {[]change{picked, {live, nil, noon, 3}, {nil, closed, noon, 4}}, "remove", delivered},
		"after a later commit":         {[]change{picked, noted, {live, nil, noon, 3}, {nil, closed, noon, 4}}, "CANCELLED", delivered},
		"a closing that syncs late":    {[]change{picked, noted, {live, closed, noon, 3}}, "remove", delivered},
		"a migration": {
			[]change{{nil, row("DELIVERED", 72*time.Hour), noon, 1}, {nil, object{"id": "P2", "state": "CREATED", "kind": "parcel"}, noon, 2}},
			"remove", "live: CREATED 1; closed: none; closed over a day before the last event: DELIVERED 1",
		},
	} {
		profile := "event: {delivery_id: id, status: state, occurred_at: [$commit, changed], only: {kind: [parcel]}, deleted: " + c.deleted + "}"
		p, err := input.ParseProfile([]byte("name: p\nextends: built-in\n" + profile))
		require.NoError(t, err)
		decoder, err := p.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		for _, withOp := range []bool{true, false} {
			var records []input.Record
			var direct []model.Event
			for i, one := range c.log {
				var out input.Decoded
				records = append(records, defaultRecord(t, one, withOp))
				if decoder.Decode(&records[i], &out); out.Outcome == input.IsEvent {
					direct = append(direct, out.Event)
				}
			}
			for topic, events := range map[string][]model.Event{"source": republished(t, profile, records), "input": direct} {
				for seed := range uint64(12) {
					require.Equal(t, c.want, countsOf(events), "%s as the %s, with op %t, seed %d", name, topic, withOp, seed)
					rand.New(rand.NewPCG(seed, 0)).Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
				}
			}
		}
	}
}
