//go:build e2e

package upgrade_test

import (
	"maps"
	"time"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// usualDay has a snapshot, updates, a rating after a promise has passed, deletes of live rows, and a cleanup.
func usualDay(l *loggedTable) {
	l.readAt = l.ago(170 * time.Minute)
	l.snapshot("old", 2, "PICKED_UP", 5*time.Hour)
	l.readAt = time.Time{}
	l.insert("overdue", 3, "CREATED", 160*time.Minute, l.promised(time.Hour))
	l.insert("punctual", 4, "CREATED", 160*time.Minute, l.promised(time.Hour))
	l.insert("late", 1, "CREATED", 160*time.Minute, l.promised(time.Hour))
	l.insert("deleted", 5, "CREATED", 160*time.Minute)
	l.insert("cleaned", 6, "CREATED", 160*time.Minute)
	l.set("overdue", "ASSIGNED", 140*time.Minute)
	l.set("cleaned", "DELIVERED", 130*time.Minute)
	l.set("punctual", "DELIVERED", 100*time.Minute)
	l.set("late", "DELIVERED", 50*time.Minute)
	l.update("punctual", 40*time.Minute, columns{"stars": 5})
	l.delete("deleted", 20*time.Minute)
	l.delete("cleaned", 10*time.Minute)
}

// usualCounts returns the counts of usualDay under deleted: remove, with other values for some of them.
func usualCounts(others figures) figures {
	counts := figures{"PICKED_UP": 2, "stuck": 2, "ASSIGNED": 3, "overdue": 3, "DELIVERED": 11, "on_time": 4, "late": 1}
	maps.Copy(counts, others)
	return harness.NonZero(counts)
}

const cleanupMissed = "it takes the delete of a closed row that has only the key for that of a live row"

// streamsOfEachTool returns usualDay in the layout of each tool, with both kinds of deleted.
func streamsOfEachTool() (all []writtenStream) {
	for _, layout := range []struct {
		name     string
		tool     changeTool
		settings []string
		keyOnly  bool // are its deletes
	}{
		{"postgres", postgresDefault, nil, true},
		{"postgres-full", postgresFull, nil, false},
		{"mysql", debeziumMySQL, nil, false},
		{"oracle", debeziumOracle, nil, false},
		{"debezium-mongodb", debeziumMongoDB, nil, false},
		{"flattened", flattenedRows, nil, true},
		{"flink", flink, nil, false},
		{"maxwell", maxwell, nil, false},
		{"canal", canal("INSERT"), nil, false},
		{"dms", dmsDefault, nil, false},
		{"dms-detailed", dmsDetailed, nil, false},
		{"goldengate", goldenGate, []string{"zone: UTC"}, false},
		{"mongodb", mongoDB, nil, true},
		{"supabase", supabase, nil, false},
		{"hasura", hasura, nil, false},
	} {
		removing := writtenStream{
			name: layout.name, tool: layout.tool, settings: layout.settings, changes: usualDay, want: usualCounts(nil),
			alsoAsInput: layout.settings == nil && layout.name != "canal", // whose records may have several rows
		}
		cancelling := writtenStream{
			name: layout.name + "-cancelling", tool: layout.tool, settings: append(layout.settings, "deleted: CANCELLED"), changes: usualDay,
			want: usualCounts(figures{"CANCELLED": 5}),
		}
		if layout.keyOnly {
			removing.earlier = []difference{in040(usualCounts(figures{"DELIVERED": 5}), cleanupMissed)}
			cancelling.earlier = []difference{in040(usualCounts(figures{"DELIVERED": 5, "CANCELLED": 11}), cleanupMissed)}
		}
		all = append(all, removing, cancelling)
	}
	return all
}

// lateSyncs has closings whose updated_at is before that of the previous change, and rows that are inserted again.
func lateSyncs(l *loggedTable) {
	l.insert("synced", 10, "DELIVERING", 100*time.Minute)
	l.insert("again", 5, "PICKED_UP", 100*time.Minute)
	l.insert("live", 5, "PICKED_UP", 100*time.Minute)
	l.insert("done", 5, "PICKED_UP", 100*time.Minute)
	l.set("synced", "DELIVERED", 70*time.Minute, l.dated(110*time.Minute))
	l.set("done", "DELIVERED", 50*time.Minute)
	l.delete("again", 40*time.Minute)
	l.insert("again", 5, "PICKED_UP", 20*time.Minute, l.dated(110*time.Minute))
}

// backlog has changes that a connector reads only now, after their promises have passed.
func backlog(l *loggedTable) {
	l.readAt = l.ago(time.Minute)
	l.insert("stuck", 3, "PICKED_UP", 8*time.Hour)
	l.insert("punctual", 4, "PICKED_UP", 7*time.Hour+20*time.Minute, l.promised(4*time.Hour))
	l.insert("late", 2, "PICKED_UP", 7*time.Hour+10*time.Minute, l.promised(4*time.Hour))
	l.insert("deleted", 5, "PICKED_UP", 6*time.Hour+40*time.Minute)
	l.insert("again", 6, "PICKED_UP", 6*time.Hour+20*time.Minute)
	l.set("punctual", "DELIVERED", 5*time.Hour+10*time.Minute)
	l.set("late", "DELIVERED", 3*time.Hour+40*time.Minute)
	l.delete("deleted", 160*time.Minute)
	l.delete("again", 140*time.Minute)
	l.insert("again", 6, "ASSIGNED", 130*time.Minute)
}

// moves has rows that change their partition, some of them with a closing that a phone has synced late.
func moves(l *loggedTable) {
	l.key = []string{"delivery_id", "depot"}
	l.insert("moved", 3, "CREATED", 150*time.Minute, columns{"depot": "east"})
	l.insert("closed", 4, "CREATED", 150*time.Minute, columns{"depot": "east"})
	l.insert("synced", 5, "CREATED", 150*time.Minute, columns{"depot": "east"}, l.promised(time.Hour))
	l.move("moved", 40*time.Minute, columns{"depot": "west", "status": "PICKED_UP"})
	l.move("closed", 40*time.Minute, columns{"depot": "west", "status": "DELIVERED"})
	l.move("synced", 20*time.Minute, columns{"depot": "west", "status": "DELIVERED"}.with(l.dated(130*time.Minute)))
}

// migration copies closed rows into the table. Those of last month are no closings of today.
func migration(l *loggedTable) {
	l.insert("ancient", 7, "DELIVERED", 40*time.Minute, l.dated(20*scenario.Day))
	l.insert("today", 4, "DELIVERED", 40*time.Minute, l.dated(8*time.Hour), l.promised(7*time.Hour))
	l.insert("live", 2, "CREATED", 40*time.Minute)
	l.update("ancient", 20*time.Minute, columns{"phone": ""}.with(l.dated(20*scenario.Day)))
}

// streamsOfOrder returns the streams in which the log and the times of the rows disagree.
func streamsOfOrder() []writtenStream {
	synced := figures{"PICKED_UP": 10, "DELIVERED": 15}
	caughtUp := figures{"PICKED_UP": 3, "stuck": 3, "ASSIGNED": 6, "DELIVERED": 6, "on_time": 4, "late": 2}
	moved := figures{"PICKED_UP": 3, "DELIVERED": 9, "on_time": 5}
	const deleteWins = "it takes the insert of a row that closed hours ago for a migration, so the delete of the move wins"
	removedByMove := []difference{in040(figures{"PICKED_UP": 3, "DELIVERED": 4}, deleteWins)}
	migrated := figures{"CREATED": 2, "DELIVERED": 4, "on_time": 4}
	return []writtenStream{
		{name: "late-syncs", tool: postgresDefault, changes: lateSyncs, alsoAsInput: true, want: synced},
		{name: "late-syncs-dms", tool: dmsDefault, changes: lateSyncs, alsoAsInput: true, want: synced, earlier: []difference{
			in050(figures{"DELIVERING": 10, "PICKED_UP": 5, "DELIVERED": 5}, "it orders by updated_at, and not by the connector's clock"),
		}},
		{name: "backlog", tool: postgresDefault, changes: backlog, alsoAsInput: true, want: caughtUp},
		{name: "backlog-full", tool: postgresFull, changes: backlog, alsoAsInput: true, want: caughtUp},
		{name: "backlog-flattened", tool: flattenedRows, changes: backlog, alsoAsInput: true, want: caughtUp},
		{name: "backlog-dms", tool: dmsDefault, changes: backlog, alsoAsInput: true, want: caughtUp, earlier: []difference{
			in040(figures{"PICKED_UP": 3, "ASSIGNED": 6, "DELIVERED": 6, "late": 6}, "it dates changes by the connector's clock"),
		}},
		{name: "moves", tool: postgresDefault, changes: moves, want: moved, earlier: removedByMove},
		{name: "moves-full", tool: postgresFull, changes: moves, want: moved, earlier: removedByMove},
		{name: "moves-cancelling", tool: postgresDefault, settings: []string{"deleted: CANCELLED"}, changes: moves, want: moved, earlier: []difference{
			in040(figures{"PICKED_UP": 3, "DELIVERED": 4, "CANCELLED": 5}, deleteWins),
		}},
		{name: "migration", tool: postgresDefault, changes: migration, alsoAsInput: true, want: migrated},
		{name: "migration-dms", tool: dmsDefault, changes: migration, alsoAsInput: true, want: migrated},
	}
}

// otherLines deletes 12 rows of another kind, which share their delivery IDs with parcels, and 3 parcels.
func otherLines(l *loggedTable) {
	l.key = []string{"delivery_id", "line"}
	l.insert("parcel", 20, "CREATED", 100*time.Minute, columns{"line": 1, "kind": "parcel"})
	l.insert("deleted", 3, "CREATED", 100*time.Minute, columns{"line": 1, "kind": "parcel"})
	l.insert("fee", 12, "CREATED", 100*time.Minute, columns{"line": 2, "kind": "fee"}, sharing("parcel"))
	l.delete("fee", 40*time.Minute)
	l.delete("deleted", 20*time.Minute)
}

// otherTable deletes rows of a second table in the topic, whose keys are those of deliveries.
func otherTable(l *loggedTable) {
	l.insert("parcel", 9, "CREATED", 100*time.Minute)
	l.insert("deleted", 3, "CREATED", 100*time.Minute)
	l.table = "invoices"
	l.insert("invoice", 7, "CREATED", 80*time.Minute, sharing("parcel"))
	l.delete("invoice", 40*time.Minute)
	l.table = "deliveries"
	l.delete("deleted", 20*time.Minute)
}

// deletesOfLiveRows deletes 8 of 20 live rows, and then inserts one.
func deletesOfLiveRows(l *loggedTable) {
	l.insert("kept", 11, "CREATED", 100*time.Minute)
	l.insert("deleted", 8, "CREATED", 100*time.Minute)
	l.delete("deleted", 40*time.Minute)
	l.insert("last", 1, "CREATED", 20*time.Minute)
}

// cleanup deletes 8 of 100 rows that were delivered today.
func cleanup(l *loggedTable) {
	l.insert("live", 5, "CREATED", 170*time.Minute)
	l.insert("kept", 92, "CREATED", 170*time.Minute)
	l.insert("cleaned", 8, "CREATED", 170*time.Minute)
	l.set("kept", "DELIVERED", 160*time.Minute)
	l.set("cleaned", "DELIVERED", 100*time.Minute)
	l.delete("cleaned", 40*time.Minute)
}

func streamsOfDeletes() []writtenStream {
	parcels, deliveries := "only: {kind: [parcel]}", "only: {source.table: [deliveries]}"
	tombstonesIgnored := []difference{inBoth(figures{"CREATED": 20}, "it ignores a delete that is only a tombstone")}
	return []writtenStream{
		{name: "other-lines", tool: postgresFull, settings: []string{parcels}, changes: otherLines, want: figures{"CREATED": 20}},
		{
			name: "other-lines-untimed", tool: postgresFull, settings: []string{parcels, "occurred_at: $commit"}, changes: otherLines,
			want: figures{"CREATED": 20}, earlier: []difference{in050(figures{"CREATED": 8}, "it filters no deleted row that lacks a mapped time")},
		},
		{name: "other-table", tool: postgresDefault, settings: []string{deliveries}, changes: otherTable, want: figures{"CREATED": 9}},
		{name: "other-table-full", tool: postgresFull, settings: []string{deliveries}, changes: otherTable, want: figures{"CREATED": 9}},
		{
			name: "deleted-not-set", tool: postgresDefault, settings: []string{"deleted:"}, changes: deletesOfLiveRows,
			want: figures{"CREATED": 20}, warnings: []string{"events_lost/delete_ignored"},
		},
		{name: "deleted-not-set-cleanup", tool: postgresDefault, settings: []string{"deleted:"}, changes: cleanup, want: figures{"CREATED": 5, "DELIVERED": 100}},
		{
			name: "deleted-ignore", tool: postgresDefault, settings: []string{"deleted: ignore"}, changes: deletesOfLiveRows,
			want: figures{"CREATED": 20}, earlier: []difference{inBoth(nil, "it lacks deleted: ignore")},
		},
		{name: "tombstones", tool: flattenedDefault, changes: deletesOfLiveRows, alsoAsInput: true, want: figures{"CREATED": 12}, earlier: tombstonesIgnored},
		{
			name: "tombstones-in-transactions", tool: flattenedDefault, changes: deletesOfLiveRows, transactional: true,
			want: figures{"CREATED": 12}, earlier: tombstonesIgnored,
		},
		{name: "tombstones-of-a-cleanup", tool: flattenedDefault, changes: cleanup, alsoAsInput: true, want: figures{"CREATED": 5, "DELIVERED": 100}},
	}
}

// streamsOfCleanups returns the streams that reconcile --remove-missing compares with their tables.
func streamsOfCleanups() []writtenStream {
	kept, removed := figures{"CREATED": 5, "DELIVERED": 100}, figures{"CREATED": 5, "DELIVERED": 92}
	const why = "it keeps no trace of the cleanup, so reconcile removes those deliveries"
	return []writtenStream{
		{name: "only-keys", tool: postgresDefault, changes: cleanup, want: kept, earlier: []difference{in040(removed, cleanupMissed)}},
		{name: "whole-rows", tool: postgresFull, changes: cleanup, want: kept, earlier: []difference{inBoth(removed, why)}},
		{name: "tombstones", tool: flattenedDefault, changes: cleanup, want: kept, earlier: []difference{inBoth(removed, why)}},
	}
}

// softDeletes marks live and closed rows as deleted, and restores some.
func softDeletes(l *loggedTable) {
	unmarked, marked := columns{"is_deleted": 0, "deleted_at": nil}, columns{"is_deleted": 1, "deleted_at": l.ago(50 * time.Minute)}
	l.insert("kept", 3, "CREATED", 100*time.Minute, unmarked)
	l.insert("deleted", 4, "CREATED", 100*time.Minute, unmarked)
	l.insert("restored", 2, "ASSIGNED", 100*time.Minute, unmarked)
	l.insert("cleaned", 5, "CREATED", 100*time.Minute, unmarked)
	l.set("cleaned", "DELIVERED", 70*time.Minute)
	for _, group := range []string{"deleted", "restored", "cleaned"} {
		l.update(group, 50*time.Minute, marked)
	}
	l.update("deleted", 40*time.Minute, columns{"note": "still deleted"})
	l.update("restored", 20*time.Minute, unmarked)
}

// streamsOfMarks returns the streams whose profile says which records remove their delivery.
func streamsOfMarks() []writtenStream {
	unmarked := figures{"CREATED": 3, "ASSIGNED": 2, "DELIVERED": 5}
	refused := []difference{inBoth(nil, "it lacks the key removed")}
	return []writtenStream{
		{name: "flag", tool: postgresDefault, settings: []string{"removed: {is_deleted: [1]}"}, changes: softDeletes, want: unmarked, earlier: refused},
		{
			name: "soft-deletes", tool: postgresFull, example: "soft-deletes", settings: []string{"delivery_id: delivery_id"}, changes: softDeletes,
			want: unmarked, earlier: refused,
		},
		{name: "time", tool: maxwell, settings: []string{"removed: {deleted_at: [$set]}"}, changes: softDeletes, want: unmarked, earlier: refused},
		{
			name: "no-new-row", tool: rowsOrNull, changes: deletesOfLiveRows, want: figures{"CREATED": 12}, earlier: refused,
			settings: []string{
				"delivery_id: [after.delivery_id, $key.delivery_id]", "status: after.status", "occurred_at: after.updated_at", "store_id: after.store_id",
				"deleted:", "removed: {after: [null]}",
			},
		},
	}
}

// promises has 12 punctual deliveries and 8 late ones, and 6 live ones whose promise is an hour ahead.
func promises(l *loggedTable) {
	l.insert("punctual", 12, "CREATED", 170*time.Minute, l.promised(time.Hour))
	l.insert("late", 8, "CREATED", 160*time.Minute, l.promised(time.Hour))
	l.set("punctual", "DELIVERED", 100*time.Minute)
	l.set("late", "DELIVERED", 40*time.Minute)
	l.insert("live", 6, "CREATED", 20*time.Minute, l.promised(-time.Hour))
}

// notes has updates that keep the status.
func notes(l *loggedTable) {
	l.insert("live", 3, "CREATED", 100*time.Minute, columns{"city": "Lyon"})
	l.insert("rated", 4, "CREATED", 100*time.Minute, columns{"city": "Lyon"})
	l.set("live", "PICKED_UP", 80*time.Minute)
	l.set("rated", "DELIVERED", 70*time.Minute)
	l.update("live", 40*time.Minute, columns{"note": "door 16"})
	l.update("rated", 20*time.Minute, columns{"stars": 5})
}

// streamsOfValues returns the streams with values that do not mean what they seem to. Where the records cannot prove
// the right reading, the wrong counts have a warning, and the next stream has the setting that corrects them.
func streamsOfValues() []writtenStream {
	right := figures{"CREATED": 6, "DELIVERED": 20, "on_time": 12, "late": 8}
	return []writtenStream{
		{
			name: "unix-times", tool: inUnixMillis(flattenedRows), settings: []string{"zone: Asia/Seoul"}, changes: promises,
			want: figures{"CREATED": 6, "overdue": 6, "DELIVERED": 20, "late": 20}, warnings: []string{"event_time_shifted/unix_times"},
			earlier: []difference{in040(right, "it reads the numbers of flattened rows in UTC, which is right here, but wrong for timestamp columns")},
		},
		{name: "unix-times-utc", tool: inUnixMillis(flattenedRows), settings: []string{"zone: Asia/Seoul", "unix_times: utc"}, changes: promises, want: right},
		{
			name: "local-commits", tool: inLocalCommitTime(debeziumOracle), changes: promises,
			want: figures{"CREATED": 6, "stuck": 6, "DELIVERED": 20, "on_time": 20}, warnings: []string{"event_time_shifted/commit_time"},
		},
		{name: "local-commits-unused", tool: inLocalCommitTime(debeziumOracle), settings: []string{"occurred_at: updated_at", "deleted:"}, changes: promises, want: right},
		{
			name: "invented-columns", tool: oracleMinimal, changes: notes, alsoAsInput: true, want: figures{"PICKED_UP": 3, "DELIVERED": 4},
			earlier: []difference{inBoth(figures{"CREATED": 7}, "it takes the invented value of an unchanged status for a change")},
		},
		{name: "initial-load-as-a-list", tool: canal("INIT"), settings: []string{"events: data"}, changes: usualDay, want: usualCounts(nil)},
		{
			name: "initial-load", tool: canal("INIT"), changes: usualDay, want: usualCounts(nil),
			earlier: []difference{inBoth(usualCounts(figures{"PICKED_UP": 0, "stuck": 0}), "it does not know Canal's operation INIT")},
		},
	}
}

// comparisonsOfReports returns closings that are reported after a step that happened later, with and without final.
func comparisonsOfReports(now time.Time) []comparison {
	l := newLoggedTable("reports", now)
	l.insert("polled", 30, "DELIVERING", 80*time.Minute, l.promised(90*time.Minute))
	l.set("polled", "DELIVERED", 40*time.Minute, columns{"delivered_at": l.ago(100 * time.Minute)})
	lacking := in040(nil, "it lacks closed_at")
	s := comparedStream{
		name: l.name, records: changeTool(flattenedDefault).recordsOf(l.log), want: figures{"DELIVERED": 30, "on_time": 30}, earlier: []difference{lacking},
	}
	reopened := s
	reopened.earlier = []difference{lacking, in050(figures{"DELIVERING": 30, "overdue": 30}, "it orders a closing by closed_at, so the earlier report wins")}
	const profile = "name: polled\nevent: {delivery_id: delivery_id, status: status, occurred_at: updated_at, " +
		"store_id: store_id, promised_by: promised_by, closed_at: delivered_at}\n"
	return []comparison{
		{name: "closed_at", profile: profile, streams: []comparedStream{reopened}},
		{name: "closed_at in the input", profile: profile, direct: true, streams: []comparedStream{keyedForInput(reopened)}},
		{name: "closed_at with final", profile: profile + "final: [DELIVERED]\n", streams: []comparedStream{s}},
	}
}
