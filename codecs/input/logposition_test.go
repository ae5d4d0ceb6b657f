package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// from returns a change event with a source block.
func from(source, members string) string {
	return `{"before":null,"after":{"delivery_id":"D-1","status":"CREATED","occurred_at":1773453702` + members + `},"source":{` + source + `},"op":"u"}`
}

// Each list is of positions in the order in which the database wrote them.
func TestPositionsInTheLogAreSequences(t *testing.T) {
	for database, sources := range map[string][]string{
		"PostgreSQL": {`"lsn":99275`, `"lsn":99276,"sequence":"[\"1\",\"2\"]"`, `"lsn":24023128184`},
		"MySQL": {
			`"file":"binlog.000009","pos":4000000000,"row":0`, `"file":"binlog.000010","pos":4,"row":0`, `"file":"binlog.000010","pos":4,"row":7`,
			`"file":"binlog.000010","pos":900,"row":0,"gtid":null`, `"file":"binlog.1000000","pos":4,"row":0`,
		},
		"MongoDB": {
			`"ts_ms":1796073884000,"ord":1`, `"ts_ms":1796073884000,"ord":2`, `"ts_ms":1796073885000,"ord":1`,
		},
		"SQL Server": {
			`"change_lsn":null,"commit_lsn":"00000027:00000758:0001"`, `"change_lsn":"00000027:00000758:0003","commit_lsn":"00000027:00000758:0005"`,
			`"change_lsn":"00000027:00000ac0:0002"`, `"change_lsn":"00000028:00000010:0002"`,
		},
		"Oracle": {`"scn":"2122188","commit_scn":"2122190"`, `"scn":"2122189"`, `"scn":"281474976710656"`},
	} {
		before := int64(-1)
		for _, source := range sources {
			e := accepted(t, "D-1", from(source, ""))
			require.True(t, e.Sequenced, "%s %s", database, source)
			require.Greater(t, e.Sequence, before, "%s %s", database, source)
			before = e.Sequence
		}
	}
	require.Equal(t, int64(7), accepted(t, "D-1", from(`"lsn":99275`, `,"sequence":7`)).Sequence, "its own counts first")
	for _, source := range []string{
		``, `"lsn":null`, `"lsn":"x"`, `"file":"","pos":0`, `"file":"binlog.000001"`, `"file":"binlog.9000000","pos":4`, `"scn":"99999999999999999999"`,
		`"change_lsn":"0:0"`, `"change_lsn":"ffffffff:00000758:0003"`, `"ord":1`,
	} {
		require.False(t, accepted(t, "D-1", from(source, "")).Sequenced, source)
	}
	outbox := outboxRow(quoteJSON(payload))
	require.Equal(t, int64(99275), accepted(t, "D-1", postgres("c", "null", outbox)).Sequence)
	snapshot := accepted(t, "D-1", postgres("r", "null", outbox))
	require.True(t, snapshot.Sequenced)
	require.Zero(t, snapshot.Sequence, "all rows have the position of the snapshot")
	require.Equal(t, int64(99275), accepted(t, "D-1", postgres("r", "null", deliveryRow)).Sequence, "the present state has it rightly")
}

// A CloudEvent of Debezium has the position among its attributes or in its ID.
func TestPositionsOfCloudEvents(t *testing.T) {
	row := `{"before":null,"after":{"delivery_id":"D-1","status":"CREATED","occurred_at":1773453702}}`
	require.Equal(t, int64(99275), accepted(t, "D-1", cloudOfDebezium("c", row)).Sequence)
	attributes := `{"specversion":"1.0","id":"name:m;file:binlog.000002;pos:4","source":"/debezium/mysql/m","type":"io.debezium.connector.mysql.DataChangeEvent",` +
		`"iodebeziumop":"c","iodebeziumrow":3,"data":` + row + `}`
	require.Equal(t, int64(2<<42|4<<10|3), accepted(t, "D-1", attributes).Sequence)
	require.False(t, accepted(t, "D-1", cloud(`"data":{"delivery_id":"D-1","status":"CREATED"}`)).Sequenced, "of another program")
}
