package processors_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// changeOf returns a change of Debezium that was committed at a second.
func changeOf(key, table, op string, committed float64, row columns) fakeRecord {
	at := time.Unix(0, sec(committed))
	field := map[bool]string{false: "after", true: "before"}[op == "d"]
	value, err := json.Marshal(columns{"op": op, field: row, "source": columns{"connector": "postgresql", "table": table, "ts_ms": at.UnixMilli(), "lsn": int64(committed)}})
	if err != nil {
		panic(err)
	}
	return fakeRecord{key: key, value: value, timestamp: at}
}

func TestADeletedRowRemovesItsDeliveryWithoutAProfile(t *testing.T) {
	const key = `{"delivery_id":"a"}`
	for _, timeColumn := range []string{"occurred_at", "updated_at"} {
		row := func(status string, at float64) columns {
			return columns{"delivery_id": "a", "status": status, timeColumn: time.Unix(0, sec(at)).UTC().Format(time.RFC3339)}
		}
		change := func(op string, committed float64, row columns) fakeRecord {
			return changeOf(key, "deliveries", op, committed, row)
		}
		live, closed := row("PICKED_UP", 10), row("DELIVERED", 20)
		inserted, onlyKey := change("c", 15, live), columns{"delivery_id": "a", "status": "", timeColumn: "1970-01-01T00:00:00Z"}
		for name, c := range map[string]struct {
			log  []fakeRecord
			want string
		}{
			"the whole row":         {[]fakeRecord{inserted, change("d", 30, live)}, ""},
			"only its key":          {[]fakeRecord{inserted, change("d", 30, onlyKey)}, ""},
			"a row from the future": {[]fakeRecord{change("c", 15, row("PICKED_UP", 300)), change("d", 30, onlyKey)}, ""},
			"it is restored":        {[]fakeRecord{inserted, change("d", 30, live), change("c", 40, live)}, "PICKED_UP"},
			"after only its key":    {[]fakeRecord{inserted, change("d", 30, onlyKey), change("c", 40, live)}, "PICKED_UP"},
			"a cleanup":             {[]fakeRecord{inserted, change("u", 20, closed), change("d", 30, onlyKey)}, "DELIVERED"},
			"a tombstone":           {[]fakeRecord{inserted, {key: key, timestamp: time.Unix(0, sec(30))}}, "PICKED_UP"},
			"the row of an outbox":  {[]fakeRecord{inserted, changeOf(key, "outbox", "d", 30, live)}, "PICKED_UP"},
			"another key":           {[]fakeRecord{inserted, changeOf(`{"id":7}`, "deliveries", "d", 30, live)}, "PICKED_UP"},
		} {
			require.Equal(t, c.want, run(t, daySettings(), c.log...).statuses()["a"], "%s, %s", name, timeColumn)
		}

		require.Empty(t, run(t, daySettings(), change("d", 30, onlyKey)).checkpointRow().Rows, "the cleanup of an unknown row")
		require.Equal(t, "PICKED_UP", runProfile(t, "event: {deleted: ignore}", inserted, change("d", 30, live)).statuses()["a"])
	}
}

func TestADeleteInTheTopicOfAnOutboxRemovesNothing(t *testing.T) {
	row := columns{"delivery_id": "a", "status": "PICKED_UP"}
	for topic, want := range map[string]string{"shop.deliveries": "", "shop.outbox": "PICKED_UP"} {
		f := newFirstStage(t, daySettings(), changeOf("a", "changes", "c", 10, row), changeOf("a", "changes", "d", 20, row))
		f.cfg.Topics.Events, f.input.name = topic, topic
		f.assign()
		f.drain()

		require.Equal(t, want, f.statuses()["a"], topic)
	}
}

// A replay must give the rows of the table, so the delete follows the stored settings and not the binary.
func TestADeletedRowStaysUntilTheTableHasThatSetting(t *testing.T) {
	f := newFleet(t, 2, withoutOutcomeSettings(t, daySettings()))
	require.True(t, f.restart(int(f.partitionOfA()), daySettings(), false))
	f.settle()
	owner, row := f.partitions[f.partitionOfA()], columns{"delivery_id": "a", "status": "CREATED"}

	owner.produce(changeOf("a", "deliveries", "c", 10, row), changeOf("a", "deliveries", "d", 20, row))
	owner.drain()
	require.Equal(t, "CREATED", owner.statuses()["a"])

	require.True(t, f.restart(1-int(f.partitionOfA()), daySettings(), false))
	f.settle()
	owner.produce(changeOf("a", "deliveries", "d", 30, row))
	owner.drain()
	require.Empty(t, owner.statuses())
}
