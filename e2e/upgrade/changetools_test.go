//go:build e2e

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"deliverystat/e2e/kafka"
)

// changeTool writes the records that a tool of docs/reference/change-streams.md sends for a change.
type changeTool func(c *rowChange) []kafka.Record

func (tool changeTool) recordsOf(log []rowChange) (records []kafka.Record) {
	for i := range log {
		records = append(records, tool(&log[i])...)
	}
	return records
}

func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// message returns one record with the key of the row.
func (c *rowChange) message(value columns) []kafka.Record {
	return []kafka.Record{{Timestamp: c.read, Key: mustJSON(c.key), Value: mustJSON(value)}}
}

func (c *rowChange) tombstone() kafka.Record {
	return kafka.Record{Timestamp: c.read, Key: mustJSON(c.key)}
}

// withTombstone is message, followed by a tombstone if the change is a delete.
func (c *rowChange) withTombstone(value columns) []kafka.Record {
	if c.op == opDelete {
		return append(c.message(value), c.tombstone())
	}
	return c.message(value)
}

// named returns a tool's name for the operation.
func (c *rowChange) named(insert, update, deleted, snapshot string) string {
	return map[rowOp]string{opInsert: insert, opUpdate: update, opDelete: deleted, opSnapshot: snapshot}[c.op]
}

// source returns Debezium's source block. A snapshot has the time at which it was taken.
func (c *rowChange) source(connector string) columns {
	source := columns{"connector": connector, "table": c.table, "ts_ms": c.committed.UnixMilli(), "snapshot": strconv.FormatBool(c.op == opSnapshot)}
	if c.op == opSnapshot {
		source["ts_ms"] = c.read.UnixMilli()
	}
	return source.with(map[string]columns{
		"postgresql": {"lsn": c.position},
		"mysql":      {"file": "binlog.000001", "pos": c.position, "row": 0},
		"oracle":     {"scn": fmt.Sprint(c.position), "commit_scn": fmt.Sprint(c.position)},
		"mongodb":    {"collection": c.table, "ord": c.position},
	}[connector])
}

func (c *rowChange) debezium(connector string, before, after any) []kafka.Record {
	return c.withTombstone(columns{"op": c.op, "before": before, "after": after, "source": c.source(connector), "ts_ms": c.read.UnixMilli()})
}

// filled returns the row with Debezium's invented value in each column that is not among the known ones.
func filled(row, known columns) columns {
	invented := columns{}
	for name, value := range row {
		switch value.(type) {
		case time.Time:
			invented[name] = time.Unix(0, 0).UTC()
		case string:
			invented[name] = ""
		default:
			invented[name] = 0
		}
	}
	return invented.with(columns{"status": "CREATED"}, known) // the column's default
}

// postgresDefault has the default replica identity: no previous rows, and only the key of a deleted one.
func postgresDefault(c *rowChange) []kafka.Record {
	if c.op == opDelete {
		return c.debezium("postgresql", filled(c.before, c.key), nil)
	}
	return c.debezium("postgresql", nil, c.after)
}

// postgresFull has REPLICA IDENTITY FULL.
func postgresFull(c *rowChange) []kafka.Record { return c.debezium("postgresql", c.before, c.after) }

func debeziumMySQL(c *rowChange) []kafka.Record { return c.debezium("mysql", c.before, c.after) }

func debeziumOracle(c *rowChange) []kafka.Record { return c.debezium("oracle", c.before, c.after) }

// oracleMinimal lacks the supplemental logging of all columns.
func oracleMinimal(c *rowChange) []kafka.Record {
	if c.op != opUpdate {
		return debeziumOracle(c)
	}
	return c.debezium("oracle", filled(c.before, c.key.with(c.changed(c.before))), filled(c.after, c.key.with(c.changed(c.after))))
}

// debeziumMongoDB has pre-images. It sends documents as strings.
func debeziumMongoDB(c *rowChange) []kafka.Record {
	document := func(row columns) any {
		if row == nil {
			return nil
		}
		return string(mustJSON(row))
	}
	return c.debezium("mongodb", document(c.before), document(c.after))
}

// flattenedRows has the manual's settings of ExtractNewRecordState, and the default replica identity.
func flattenedRows(c *rowChange) []kafka.Record {
	row := c.after
	if c.op == opDelete {
		row = filled(c.before, c.key)
	}
	source := c.source("postgresql")
	return c.message(row.with(columns{"__deleted": strconv.FormatBool(c.op == opDelete), "__op": c.op, "__source_ts_ms": source["ts_ms"], "__source_lsn": source["lsn"]}))
}

// flattenedDefault has the defaults of ExtractNewRecordState: bare rows, and a tombstone for a delete.
func flattenedDefault(c *rowChange) []kafka.Record {
	if c.op == opDelete {
		return []kafka.Record{c.tombstone()}
	}
	return c.message(c.after)
}

// flink writes an update as a delete and an insert.
func flink(c *rowChange) (records []kafka.Record) {
	if c.before != nil {
		records = c.message(columns{"op": opDelete, "before": c.before, "after": nil})
	}
	if c.after != nil {
		records = append(records, c.message(columns{"op": opInsert, "before": nil, "after": c.after})...)
	}
	return records
}

func maxwell(c *rowChange) []kafka.Record {
	value := columns{
		"database": "shop", "table": c.table, "type": c.named("insert", "update", "delete", "bootstrap-insert"),
		"ts": c.source("mysql")["ts_ms"].(int64) / 1000, "position": fmt.Sprint("binlog.000001:", c.position), "data": c.row(),
	}
	if c.op == opUpdate {
		value["old"] = c.changed(c.before)
	}
	return c.message(value)
}

// canal returns the tool with its name for the operation of a snapshot.
func canal(snapshot string) changeTool {
	return func(c *rowChange) []kafka.Record {
		value := columns{
			"id": c.position, "database": "shop", "table": c.table, "pkNames": []string{"delivery_id"}, "isDdl": false, "sql": "",
			"type": c.named("INSERT", "UPDATE", "DELETE", snapshot), "es": c.committed.UnixMilli(), "ts": c.read.UnixMilli(),
			"data": []columns{c.row()}, "old": nil,
		}
		if c.op == opUpdate {
			value["old"] = []columns{c.changed(c.before)}
		}
		return []kafka.Record{{Timestamp: c.read, Value: mustJSON(value)}}
	}
}

func (c *rowChange) dmsMetadata() columns {
	return columns{
		"timestamp": c.read.Format("2006-01-02T15:04:05.000000Z"), "record-type": "data",
		"operation": c.named("insert", "update", "delete", "load"), "schema-name": "public", "table-name": c.table,
	}
}

// dmsDefault has only the connector's clock, and no previous rows.
func dmsDefault(c *rowChange) []kafka.Record {
	return c.message(columns{"data": c.row(), "metadata": c.dmsMetadata()})
}

// dmsDetailed has IncludeTransactionDetails and BeforeImageSettings.
func dmsDetailed(c *rowChange) []kafka.Record {
	metadata := c.dmsMetadata()
	value := columns{"data": c.row(), "metadata": metadata}
	if c.op != opSnapshot {
		metadata["commit-timestamp"] = c.committed
	}
	if c.op == opUpdate {
		value["before-image"] = c.before
	}
	return c.message(value)
}

// goldenGate has the supplemental logging of all columns, and writes its times in UTC.
func goldenGate(c *rowChange) []kafka.Record {
	value := columns{
		"table": "SHOP." + strings.ToUpper(c.table), "op_type": c.named("I", "U", "D", "I"),
		"op_ts": c.committed.Format("2006-01-02 15:04:05.000000"), "pos": fmt.Sprintf("%020d", c.position),
	}
	for name, row := range map[string]columns{"before": c.before, "after": c.after} {
		if row != nil {
			value[name] = row
		}
	}
	return c.message(value)
}

// mongoDB looks up the document of an update, and has no pre-images.
func mongoDB(c *rowChange) []kafka.Record {
	value := columns{
		"_id": columns{"_data": fmt.Sprint(c.position)}, "operationType": c.named("insert", "update", "delete", "insert"),
		"ns": columns{"db": "shop", "coll": c.table}, "documentKey": c.key, "wallTime": columns{"$date": c.committed.UnixMilli()},
		"clusterTime": columns{"$timestamp": columns{"t": c.committed.Unix(), "i": c.position}},
	}
	if c.after != nil {
		value["fullDocument"] = c.after
	}
	if c.op == opUpdate {
		value["updateDescription"] = columns{"updatedFields": c.changed(c.after)}
	}
	return c.message(value)
}

func supabase(c *rowChange) []kafka.Record {
	return c.message(columns{"type": c.named("INSERT", "UPDATE", "DELETE", "INSERT"), "schema": "public", "table": c.table, "record": c.after, "old_record": c.before})
}

func hasura(c *rowChange) []kafka.Record {
	return c.message(columns{
		"event":      columns{"op": c.named("INSERT", "UPDATE", "DELETE", "MANUAL"), "data": columns{"old": c.before, "new": c.after}},
		"created_at": c.committed, "table": columns{"schema": "public", "name": c.table},
	})
}

// rowsOrNull is an envelope that deliverystat does not know. Its delete has a key and no new row.
func rowsOrNull(c *rowChange) []kafka.Record { return c.message(columns{"after": c.after}) }

// inUnixMillis returns the tool for a table whose times are integers that count from 1970 in UTC.
func inUnixMillis(tool changeTool) changeTool {
	numeric := func(row columns) columns {
		row = row.with()
		for name, value := range row {
			if at, ok := value.(time.Time); ok {
				row[name] = at.UnixMilli()
			}
		}
		return row
	}
	return func(c *rowChange) []kafka.Record {
		other := *c
		other.before, other.after = numeric(c.before), numeric(c.after)
		return tool(&other)
	}
}

// inLocalCommitTime returns the tool for a server five hours west of UTC, whose local time it takes for UTC.
func inLocalCommitTime(tool changeTool) changeTool {
	return func(c *rowChange) []kafka.Record {
		other := *c
		other.committed = c.committed.Add(-5 * time.Hour)
		return tool(&other)
	}
}
