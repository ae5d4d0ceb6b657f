package processors_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

type columns = map[string]any

// stream takes the records of a change stream through a source, or directly, to one partition of latest-delivery.
type stream struct {
	*firstStage
	source    *source // nil if the stream is the input
	forwarded int
}

func streamDecoder(t *testing.T, mapping string) *input.Decoder {
	t.Helper()
	profile, err := input.ParseProfile([]byte("name: p\nextends: built-in\nevent: {delivery_id: id, status: state, " + mapping + "}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	return decoder
}

func newStream(t *testing.T, mapping string, direct bool) *stream {
	t.Helper()
	settings, decoder := counting.DefaultSettings(), streamDecoder(t, mapping)
	s := &stream{}
	if direct {
		settings.Mapping = decoder.Mapping()
		s.firstStage = newFirstStage(t, settings)
		s.cfg.Decoder = decoder
	} else {
		s.firstStage, s.source = newFirstStage(t, settings), newSource(t)
		s.source.cfg.Settings, s.source.cfg.Decoder = settings, decoder.AnyKey()
		s.source.cfg.Now = s.cfg.Now
		s.cfg.Sources, s.cfg.SourceDecoders = []string{"orders"}, map[string]*input.Decoder{"orders": decoder.AnyKey()}
		s.source.assign()
	}
	s.now = minute(610)
	s.assign()
	return s
}

func (s *stream) send(records ...fakeRecord) {
	if s.source != nil {
		s.source.input.records = append(s.source.input.records, records...)
		s.source.drain()
		records = nil
		for _, e := range s.source.to("delivery-events")[s.forwarded:] {
			r := fakeRecord{key: e.Key, value: e.Value, timestamp: epochStart.Add(24 * time.Hour)}
			for i := range e.All {
				r.more = append(r.more, &e.All[i])
			}
			records, s.forwarded = append(records, r), s.forwarded+1
		}
	}
	s.input.records = append(s.input.records, records...)
	s.drain()
}

// counts returns the published counts, as in "[DELIVERED 1 PICKED_UP 2]".
func (s *stream) counts() string {
	all := toldCounts(s.firstStage) // by names such as "live CREATED"
	var texts []string
	for _, status := range slices.Sorted(maps.Keys(all)) {
		_, name, _ := strings.Cut(status, " ")
		texts = append(texts, fmt.Sprint(name, " ", all[status]))
	}
	return fmt.Sprint(texts)
}

// causesAfter returns the causes of the published incidents when some time has passed.
func (s *stream) causesAfter(d time.Duration) (causes []model.Cause) {
	s.now = s.now.Add(d)
	s.drain()
	tallies := s.tallies()
	for _, in := range tallies[len(tallies)-1].Incidents {
		causes = append(causes, in.Cause)
	}
	return causes
}

func minute(n int) time.Time { return epochStart.Add(time.Duration(n) * time.Minute) }

// parcel returns a row that was last changed in some minute. more are pairs of a column and its value.
func parcel(state string, changed int, more ...any) columns {
	row := columns{"id": "P1", "state": state, "changed": minute(changed)}
	for i := 0; i < len(more); i += 2 {
		row[more[i].(string)] = more[i+1]
	}
	return row
}

// lagging returns a record that a connector has written long after all commits. A nil value gives a tombstone.
func lagging(key string, value columns) fakeRecord {
	r := fakeRecord{key: key, timestamp: minute(600)}
	if value != nil {
		r.value, _ = json.Marshal(value)
	}
	return r
}

func debezium(key, op string, committed int, row columns) fakeRecord {
	value := columns{"op": op, "after": row, "source": columns{"connector": "postgresql", "table": "parcels", "ts_ms": minute(committed).UnixMilli(), "lsn": 1000 + committed}}
	if op == "d" {
		value["before"], value["after"] = row, nil
	}
	return lagging(key, value)
}

// dms returns a change of AWS DMS with its default settings, which has only the connector's clock.
func dms(operation string, read int, row columns) fakeRecord {
	return lagging("P1", columns{"data": row, "metadata": columns{"record-type": "data", "operation": operation, "timestamp": minute(read)}})
}

func TestTheLogOrTheReportOrdersAndTheTruestTimeDates(t *testing.T) {
	const logged, reported = "occurred_at: [$commit, changed], deleted: remove", "occurred_at: changed, closed_at: done"
	for name, c := range map[string]struct {
		mapping string
		log     []fakeRecord
		want    string
		since   int
	}{
		"a closing that syncs late": {
			logged, []fakeRecord{dms("insert", 1, parcel("CREATED", 0)), dms("update", 31, parcel("DELIVERING", 30)), dms("update", 40, parcel("DELIVERED", 20))}, "[DELIVERED 1]", 20,
		},
		"a step that syncs late": {
			logged, []fakeRecord{dms("load", 31, parcel("PICKED_UP", 30)), dms("update", 40, parcel("ASSIGNED", 20))}, "[ASSIGNED 1]", 20,
		},
		"a backlog": {
			logged, []fakeRecord{dms("insert", 500, parcel("CREATED", 0)), dms("update", 501, parcel("DELIVERED", 20)), dms("update", 502, parcel("DELIVERED", 90))}, "[DELIVERED 1]", 20,
		},
		"a row that is inserted again as it was": {
			logged, []fakeRecord{dms("insert", 1, parcel("PICKED_UP", 0)), dms("delete", 30, columns{"id": "P1"}), dms("insert", 31, parcel("PICKED_UP", 0))}, "[PICKED_UP 1]", 0,
		},
		"a row that is restored from a backup": {
			logged, []fakeRecord{dms("insert", 21, parcel("PICKED_UP", 20)), dms("delete", 30, parcel("PICKED_UP", 20)), dms("insert", 31, parcel("ASSIGNED", 5))}, "[ASSIGNED 1]", 5,
		},
		"the delete of a row that has synced late": {
			logged, []fakeRecord{dms("insert", 31, parcel("PICKED_UP", 30)), dms("update", 40, parcel("ASSIGNED", 20)), dms("delete", 50, parcel("ASSIGNED", 20))}, "[]", 0,
		},
		"a closing that is reported after a step": {
			reported, []fakeRecord{lagging("P1", parcel("DELIVERING", 30)), lagging("P1", parcel("DELIVERED", 40, "done", minute(20)))}, "[DELIVERED 1]", 20,
		},
		"a step after the report": {
			reported, []fakeRecord{lagging("P1", parcel("DELIVERED", 40, "done", minute(20))), lagging("P1", parcel("RETURNING", 50))}, "[RETURNING 1]", 50,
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
					if c.want != "[]" {
						require.Equal(t, minute(c.since).UnixNano(), s.deliveries()["P1"].Since, name)
					}
					c.log = slices.Concat(c.log[1:], c.log[:1])
				}
				slices.Reverse(c.log)
			}
		}
	}
}

func TestABacklogOvertakesNoEventOfAnotherSource(t *testing.T) {
	s := newStream(t, "occurred_at: [$commit, changed]", false)
	s.send(dms("insert", 500, parcel("ASSIGNED", 10)))
	s.produce(wire("P1", "PICKED_UP", 20*60))
	s.send(dms("update", 501, parcel("ASSIGNED", 11)))
	require.Equal(t, "[PICKED_UP 1]", s.counts())
}

func TestABacklogReopensNothingThatAnotherSourceHasReported(t *testing.T) {
	for _, reversed := range []bool{false, true} {
		s := newStream(t, "occurred_at: [$commit, changed]", false)
		closing := wire("P1", "DELIVERED", 20*60)
		closing.value = fmt.Appendf(nil, `{"deliverystat_reported_at":%q,"deliverystat_reported_in":7,%s`, minute(21).Format(time.RFC3339), closing.value[1:])
		steps := []func(){func() { s.produce(closing) }, func() { s.send(dms("update", 50, parcel("PICKED_UP", 0))) }}
		if reversed {
			slices.Reverse(steps)
		}
		steps[0]()
		steps[1]()
		s.drain()
		require.Equal(t, "[DELIVERED 1]", s.counts())
	}
}

func TestAClosingWinsOverAStepThatArrivesAfterItsEviction(t *testing.T) {
	const days = 24 * 60
	at := func(r fakeRecord, n int) fakeRecord {
		r.timestamp = minute(n)
		return r
	}
	s := newStream(t, "occurred_at: changed, closed_at: done", true)
	s.send(at(lagging("P1", parcel("DELIVERED", 3*days, "done", minute(0))), 3*days), at(lagging("P2", parcel("CREATED", 5*days, "id", "P2")), 5*days))
	require.NotContains(t, s.rowKeys(), "P1")
	s.send(at(lagging("P1", parcel("DELIVERING", 2*days)), 5*days))
	require.Equal(t, "[CREATED 1]", s.counts())
}

func TestAnInsertThatAnOlderSourceHasSentFollowsItsDelete(t *testing.T) {
	s := newStream(t, "occurred_at: [$commit, changed], deleted: remove", false)
	s.send(dms("insert", 1, parcel("PICKED_UP", 0)), dms("delete", 30, parcel("PICKED_UP", 0)))
	again := s.input.records[0]
	again.more = nil
	again.value = fmt.Appendf(nil, `{"delivery_id":"P1","status":"PICKED_UP","occurred_at":%q,"sequence":%d}`, minute(0).Format(time.RFC3339), minute(31).UnixNano())
	s.produce(again)
	s.drain()
	require.Equal(t, "[PICKED_UP 1]", s.counts())
}
