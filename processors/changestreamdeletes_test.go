package processors_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
)

const (
	byID        = `{"id":"P1"}`
	inLogOrder  = "occurred_at: [$commit, changed]"
	removing    = inLogOrder + ", deleted: remove"
	onlyParcels = ", only: {kind: [parcel]}"
)

func tombstone(key string) fakeRecord { return lagging(key, nil) }

// flat returns a row as ExtractNewRecordState writes it by default.
func flat(key, state string, changed int) fakeRecord { return lagging(key, parcel(state, changed)) }

func TestADeleteWhoseKeyIsTheIDReachesTheTable(t *testing.T) {
	live, closed := parcel("PICKED_UP", 1, "kind", "parcel"), parcel("DELIVERED", 2, "kind", "parcel")
	insert, closing := debezium("P1", "c", 1, live), debezium("P1", "u", 2, closed)
	deleted, again := debezium("P1", "d", 3, live), debezium("P1", "c", 4, live)
	untimed := lagging("P1", columns{"id": "P1", "state": "", "__deleted": "true"})
	for name, c := range map[string]struct {
		log                []fakeRecord
		removed, cancelled string
	}{
		"a lone tombstone":            {[]fakeRecord{flat("P1", "PICKED_UP", 1), tombstone("P1")}, "[]", "[CANCELLED 1]"},
		"of a closed delivery":        {[]fakeRecord{flat("P1", "DELIVERED", 1), tombstone("P1")}, "[DELIVERED 1]", "[DELIVERED 1]"},
		"of an unknown one":           {[]fakeRecord{tombstone("P1")}, "[]", "[]"},
		"before its row's time":       {[]fakeRecord{flat("P1", "PICKED_UP", 601), tombstone("P1")}, "[]", "[CANCELLED 1]"},
		"and an insert":               {[]fakeRecord{flat("P1", "PICKED_UP", 1), tombstone("P1"), flat("P1", "CREATED", 2)}, "[CREATED 1]", "[CREATED 1]"},
		"and the same row":            {[]fakeRecord{flat("P1", "PICKED_UP", 1), tombstone("P1"), flat("P1", "PICKED_UP", 1)}, "[PICKED_UP 1]", "[PICKED_UP 1]"},
		"and an older event":          {[]fakeRecord{flat("P1", "PICKED_UP", 2), tombstone("P1"), flat("P1", "CREATED", 1)}, "[]", "[CANCELLED 1]"},
		"delete, tombstone, insert":   {[]fakeRecord{insert, deleted, tombstone("P1"), again}, "[PICKED_UP 1]", "[PICKED_UP 1]"},
		"which a connector repeats":   {[]fakeRecord{insert, deleted, tombstone("P1"), again, tombstone("P1"), again}, "[PICKED_UP 1]", "[PICKED_UP 1]"},
		"without any time":            {[]fakeRecord{flat("P1", "PICKED_UP", 1), untimed, tombstone("P1"), flat("P1", "CREATED", 2)}, "[CREATED 1]", "[CREATED 1]"},
		"a row that a filter has now": {[]fakeRecord{insert, debezium("P1", "d", 3, parcel("PICKED_UP", 2, "kind", "letter"))}, "[]", "[CANCELLED 1]"},
		"one that it has always had":  {[]fakeRecord{debezium("P1", "d", 3, parcel("PICKED_UP", 2, "kind", "letter"))}, "[]", "[]"},
		"a cleanup":                   {[]fakeRecord{insert, closing, debezium("P1", "d", 3, closed), tombstone("P1")}, "[DELIVERED 1]", "[DELIVERED 1]"},
		"after a lost closing":        {[]fakeRecord{insert, debezium("P1", "d", 3, closed)}, "[]", "[CANCELLED 1]"},
	} {
		for setting, want := range map[string]string{"remove": c.removed, "CANCELLED": c.cancelled} {
			for _, direct := range []bool{false, true} {
				for _, restarts := range []bool{false, true} {
					s := newStream(t, inLogOrder+onlyParcels+", deleted: "+setting, direct)
					for _, r := range c.log {
						s.send(r)
						if restarts && !direct {
							s.source.crash()
						}
						if restarts {
							s.crash()
						}
					}
					require.Equal(t, want, s.counts(), "%s, %s, direct %t, restarts %t", name, setting, direct, restarts)
					require.Empty(t, s.causesAfter(time.Hour), name)
				}
			}
		}
	}
}

func TestTheKeyOfATombstoneInAnyForm(t *testing.T) {
	for _, key := range []string{"P1", `"P1"`, `["P1"]`, byID, `{"schema":{},"payload":{"id":"P1"}}`, `{"schema":{},"payload":"P1"}`} {
		s := newStream(t, removing, false)
		s.send(flat(key, "PICKED_UP", 1), tombstone(key))
		require.Equal(t, "[]", s.counts(), key)
	}
}

func TestACleanupOfOldRowsLeavesNothingInTheTable(t *testing.T) {
	s := newStream(t, removing, false)
	s.send(debezium(byID, "d", 3, parcel("DELIVERED", 1)), tombstone(`{"id":"P2"}`))
	require.Empty(t, s.deliveries())
	require.EqualValues(t, model.None, s.checkpointRow().StreamTime)
	require.Zero(t, s.checkpointRow().Rows)
}

func TestADeleteWithAnotherKeyIsFilteredByItsRow(t *testing.T) {
	const first, second, committed = `{"id":"P1","line":1}`, `{"id":"P1","line":2}`, "occurred_at: $commit, deleted: remove" + onlyParcels
	row := func(kind, state string, more ...any) columns {
		r := parcel(state, 0, append(more, "line", 2, "kind", kind)...)
		delete(r, "changed")
		return r
	}
	insert := debezium(first, "c", 1, row("parcel", "PICKED_UP"))
	undecided, lone := []model.Cause{model.CauseDeleteUndecided}, []model.Cause{model.CauseDeleteAsTombstone}
	for name, c := range map[string]struct {
		log    []fakeRecord
		want   string
		causes []model.Cause
	}{
		"another kind":           {[]fakeRecord{debezium(second, "d", 2, row("letter", "CREATED")), tombstone(second)}, "[PICKED_UP 1]", nil},
		"its own row":            {[]fakeRecord{debezium(first, "d", 2, row("parcel", "PICKED_UP")), tombstone(first)}, "[]", nil},
		"proved by another time": {[]fakeRecord{debezium(second, "d", 2, row("letter", "CREATED", "tries", 0, "made", minute(0)))}, "[PICKED_UP 1]", nil},
		"perhaps defaults":       {[]fakeRecord{debezium(second, "d", 2, row("letter", "CREATED", "tries", 0))}, "[PICKED_UP 1]", undecided},
		"only the key":           {[]fakeRecord{debezium(second, "d", 2, row("", ""))}, "[]", undecided},
		"half of a move":         {[]fakeRecord{debezium(first, "d", 2, row("", "")), debezium(second, "c", 3, row("parcel", "ASSIGNED"))}, "[ASSIGNED 1]", nil},
		"the other half first":   {[]fakeRecord{debezium(second, "c", 3, row("parcel", "ASSIGNED")), debezium(first, "d", 2, row("", ""))}, "[ASSIGNED 1]", nil},
		"a lone tombstone":       {[]fakeRecord{tombstone(second)}, "[PICKED_UP 1]", lone},
		"of an unknown delivery": {[]fakeRecord{tombstone(`{"id":"P2","line":1}`)}, "[PICKED_UP 1]", nil},
		"without the ID":         {[]fakeRecord{tombstone(`{"serial":4}`)}, "[PICKED_UP 1]", lone},
	} {
		s := newStream(t, committed, false)
		s.send(slices.Concat([]fakeRecord{insert}, c.log)...)
		require.Equal(t, c.want, s.counts(), name)
		require.Equal(t, c.causes, s.causesAfter(time.Minute), name)
	}
}

func TestTheDeleteOfAnotherRowEndsNoDelivery(t *testing.T) {
	order := lagging(byID, columns{"op": "d", "before": columns{"id": "P1"}, "source": columns{"table": "orders", "ts_ms": minute(2).UnixMilli()}})
	for name, c := range map[string]struct {
		mapping string
		log     []fakeRecord
		causes  []model.Cause
	}{
		"of another table": {removing + ", only: {source.table: [parcels]}", []fakeRecord{debezium(byID, "c", 1, parcel("CREATED", 1)), order, tombstone(byID)}, nil},
		"of any table": {
			removing + ", only: {source.table: [parcels]}", []fakeRecord{debezium(byID, "c", 1, parcel("CREATED", 1)), tombstone(byID)}, []model.Cause{model.CauseDeleteAsTombstone},
		},
		"a key that only looks like an ID": {removing, []fakeRecord{flat("7", "CREATED", 1), tombstone("P1")}, []model.Cause{model.CauseDeleteAsTombstone}},
		"an earlier attempt":               {removing, []fakeRecord{debezium(`{"serial":2}`, "c", 2, parcel("CREATED", 2)), debezium(`{"serial":1}`, "d", 3, parcel("FAILED", 1))}, nil},
	} {
		s := newStream(t, c.mapping, false)
		s.send(c.log...)
		require.Equal(t, "[CREATED 1]", s.counts(), name)
		require.Equal(t, c.causes, s.causesAfter(time.Minute), name)
	}
}

func TestADeleteWithoutTheSettingWarnsWhileItsDeliveryIsLive(t *testing.T) {
	live, ignored := parcel("PICKED_UP", 1), []model.Cause{model.CauseDeleteIgnored}
	insert := debezium("P1", "c", 1, live)
	for name, deleted := range map[string][]fakeRecord{
		"a delete":         {debezium("P1", "d", 2, live), tombstone("P1")},
		"only the key":     {debezium("P1", "d", 2, columns{"id": "P1"})},
		"a lone tombstone": {tombstone("P1")},
		"a flattened row":  {lagging("P1", parcel("PICKED_UP", 1, "__deleted", "true"))},
		"AWS DMS":          {dms("delete", 2, live)},
	} {
		for _, direct := range []bool{false, true} {
			s := newStream(t, "occurred_at: changed", direct)
			s.send(slices.Concat([]fakeRecord{insert}, deleted)...)
			require.Empty(t, s.causesAfter(59*time.Second), name)
			s.crash()
			require.Equal(t, ignored, s.causesAfter(time.Second), name)
			require.Equal(t, "[PICKED_UP 1]", s.counts(), name)
			s.crash()
			require.Equal(t, ignored, s.causesAfter(time.Hour), name)

			s.send(debezium("P1", "c", 3, parcel("ASSIGNED", 3)))
			require.Empty(t, s.causesAfter(0), "%s: the row is back", name)
		}
	}
}

func TestAFlattenedDeleteWarnsWithoutAProfile(t *testing.T) {
	deleted := wire("a", "CREATED", 1)
	deleted.value = append([]byte(`{"__deleted":"true",`), deleted.value[1:]...)
	s := &stream{firstStage: run(t, counting.DefaultSettings(), wire("a", "CREATED", 1), deleted)}
	require.Equal(t, []model.Cause{model.CauseDeleteIgnored}, s.causesAfter(time.Minute))
}

func TestDeletesThatNeedNoSetting(t *testing.T) {
	const serial = `{"serial":4}`
	live := parcel("PICKED_UP", 1)
	outbox := columns{"serial": 4, "aggregateid": "P1", "payload": live}
	routed := tombstone("P1")
	routed.headers = map[string][]byte{"id": []byte("e2")}
	for name, log := range map[string][]fakeRecord{
		"a cleanup":                        {debezium(byID, "c", 1, parcel("DELIVERED", 1)), debezium(byID, "d", 2, columns{"id": "P1"}), tombstone(byID)},
		"an unknown delivery":              {debezium(byID, "d", 2, live)},
		"a move":                           {debezium(byID, "c", 1, live), debezium(byID, "d", 2, live), tombstone(byID), debezium(byID, "c", 2, live)},
		"the insert first":                 {debezium(serial, "c", 3, live), debezium(`{"serial":3}`, "d", 2, live)},
		"an outbox":                        {debezium(serial, "c", 1, outbox), debezium(serial, "d", 1, outbox), tombstone(serial)},
		"keyed by the ID":                  {debezium("P1", "c", 1, outbox), debezium("P1", "d", 1, outbox), tombstone("P1")},
		"a routed event without a payload": {flat("P1", "CREATED", 1), routed},
		"with plain columns":               {debezium(serial, "c", 1, parcel("CREATED", 1, "event", "e1")), debezium(serial, "d", 2, parcel("CREATED", 1, "event", "e1"))},
	} {
		s := newStream(t, "occurred_at: changed, event_id: event", false)
		s.send(log...)
		require.Empty(t, s.causesAfter(time.Hour), name)
	}
}

func TestDeletedIgnoreEndsTheWarningAndChangesNoReading(t *testing.T) {
	s := newStream(t, "occurred_at: changed", false)
	s.send(flat(byID, "PICKED_UP", 1), tombstone(byID))
	require.Equal(t, []model.Cause{model.CauseDeleteIgnored}, s.causesAfter(time.Minute))

	ignoring := streamDecoder(t, "occurred_at: changed, deleted: ignore").AnyKey()
	s.source.cfg.Decoder, s.cfg.SourceDecoders["orders"] = ignoring, ignoring
	s.source.crash()
	s.crash()
	s.send(tombstone(byID))
	require.Empty(t, s.causesAfter(time.Hour))
	require.Equal(t, "[PICKED_UP 1]", s.counts())
}

func TestManyMovedRowsHideNoDelete(t *testing.T) {
	s := newStream(t, "occurred_at: changed", false)
	s.send(flat("P1", "PICKED_UP", 1), tombstone("P1"))
	var inserts, deletes []fakeRecord
	for n := range 100 {
		key := "M" + strconv.Itoa(n)
		inserts, deletes = append(inserts, lagging(key, parcel("CREATED", 1, "id", key))), append(deletes, tombstone(key))
	}
	s.send(slices.Concat(inserts, deletes)...)
	require.Len(t, s.checkpointRow().Deletes, 32)
	s.send(inserts...)
	require.Equal(t, []model.Cause{model.CauseDeleteIgnored}, s.causesAfter(time.Minute))
}

func TestAMarkRemovesItsDeliveryInAnyOrder(t *testing.T) {
	const timed, flagged = "occurred_at: changed, removed: {gone: [$set]}", inLogOrder + ", removed: {gone: [1, true]}"
	row := func(state string, changed int, gone any) columns { return parcel(state, changed, "gone", gone) }
	event := func(state string, changed int, gone any) fakeRecord { return lagging("P1", row(state, changed, gone)) }
	live, marked, scan := event("PICKED_UP", 1, nil), event("PICKED_UP", 2, minute(2)), flat("P1", "DELIVERING", 3)
	for name, c := range map[string]struct {
		mapping string
		log     []fakeRecord
		want    string
	}{
		"a time":                     {timed, []fakeRecord{live, marked}, "[]"},
		"that changes no other time": {timed, []fakeRecord{live, event("PICKED_UP", 1, minute(2))}, "[]"},
		"nor the version":            {timed + ", sequence: v", []fakeRecord{lagging("P1", parcel("CREATED", 1, "v", 3)), lagging("P1", parcel("CREATED", 1, "v", 3, "gone", 1))}, "[]"},
		"an empty time":              {timed, []fakeRecord{live, event("DELIVERING", 2, "0000-00-00 00:00:00")}, "[DELIVERING 1]"},
		"an endless time":            {timed, []fakeRecord{live, event("DELIVERING", 2, "9999-12-31")}, "[DELIVERING 1]"},
		"a flag":                     {flagged, []fakeRecord{debezium("P1", "c", 1, row("CREATED", 1, 0)), debezium("P1", "u", 2, row("CREATED", 1, 1))}, "[]"},
		"a snapshot":                 {flagged, []fakeRecord{debezium("P1", "r", 9, row("CREATED", 1, true))}, "[]"},
		"a cleanup":                  {timed, []fakeRecord{live, event("DELIVERED", 2, nil), event("DELIVERED", 3, minute(3))}, "[DELIVERED 1]"},
		"a record without the field": {timed, []fakeRecord{live, marked, scan}, "[]"},
		"a closing without it":       {timed, []fakeRecord{live, marked, flat("P1", "DELIVERED", 3)}, "[]"},
		"a record that has it":       {timed, []fakeRecord{live, marked, event("ASSIGNED", 3, nil)}, "[ASSIGNED 1]"},
		"and then one without":       {timed, []fakeRecord{marked, event("ASSIGNED", 3, nil), flat("P1", "DELIVERING", 4)}, "[DELIVERING 1]"},
		"a flag that is taken back": {
			flagged, []fakeRecord{debezium("P1", "c", 1, row("CREATED", 1, 0)), debezium("P1", "u", 2, row("CREATED", 1, 1)), debezium("P1", "u", 3, row("CREATED", 1, 0))}, "[CREATED 1]",
		},
	} {
		for _, direct := range []bool{false, true} {
			for range 2 { // and reversed
				for range c.log {
					s := newStream(t, c.mapping, direct)
					for _, r := range slices.Concat(c.log, c.log[:1]) {
						s.send(r)
						s.crash()
					}
					require.Equal(t, c.want, s.counts(), name)
					require.Empty(t, s.causesAfter(time.Hour), name)
					c.log = slices.Concat(c.log[1:], c.log[:1])
				}
				slices.Reverse(c.log)
			}
		}
	}
}

func TestADeleteThatTheProfileMarksIgnoresItsCommitTime(t *testing.T) {
	const hours = 60
	for _, committed := range []int{-5 * hours, 20 * hours} {
		for _, row := range []columns{parcel("PICKED_UP", 1), {"id": "P1"}} {
			s := newStream(t, "occurred_at: changed, removed: {op: [d]}", false)
			deleted := debezium(byID, "d", committed+1, row)
			s.send(debezium(byID, "c", committed, parcel("PICKED_UP", 1)), deleted, tombstone(byID))
			require.Equal(t, "[]", s.counts(), "%s", deleted.value)
			require.Empty(t, s.causesAfter(time.Hour))
		}
	}
}

func TestATombstoneWhoseKeyWasMistakenAfterARestartWarns(t *testing.T) {
	for key, want := range map[string][]model.Cause{"P1": {model.CauseDeleteUndecided}, "8": nil} {
		s := newStream(t, removing, false)
		s.send(flat("7", "CREATED", 1))
		s.source.crash()
		s.send(tombstone(key), lagging("9", parcel("CREATED", 2, "id", "P2")))
		require.Equal(t, want, s.causesAfter(time.Minute), key)
	}
}

func TestAnUndecidedDeleteThatYieldsWarnsOfNothing(t *testing.T) {
	const key = `{"id":"P1","line":1}`
	s := newStream(t, removing+onlyParcels, false)
	s.send(debezium(key, "c", 1, parcel("CREATED", 1, "kind", "parcel")), debezium(key, "u", 2, parcel("DELIVERED", 2, "kind", "parcel")))
	s.send(lagging(key, columns{"op": "d", "before": columns{"id": "P1", "line": 1, "state": ""}, "source": columns{"ts_ms": minute(2).UnixMilli(), "lsn": 2000}}))
	require.Equal(t, "[DELIVERED 1]", s.counts())
	require.Empty(t, s.causesAfter(time.Hour))
}

func TestAnOlderRowThatIsInsertedAfterATombstoneIsLive(t *testing.T) {
	committed := func(state string, changed, commit int) fakeRecord {
		return lagging("P1", parcel(state, changed, "__deleted", "false", "__source_ts_ms", minute(commit).UnixMilli()))
	}
	s := newStream(t, "occurred_at: changed, deleted: remove", false)
	s.send(committed("PICKED_UP", 30, 30), tombstone("P1"), committed("CREATED", 0, 40))
	require.Equal(t, "[CREATED 1]", s.counts())
}
