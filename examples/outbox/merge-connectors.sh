#!/usr/bin/env bash
# Merges the Debezium outbox connectors of one database into one; see docs/reference/outbox.md#merging-connectors.
# Needs curl and jq, and psql for PostgreSQL.
set -euo pipefail

dialect=${1:-}
case $dialect in
  postgres) : "${DATABASE:?set it to the URI of the database}" ;;
  mysql) ;;
  *)
    echo "usage: $0 postgres|mysql" >&2
    exit 2
    ;;
esac
: "${CONNECT:?set it to the URL of Kafka Connect}"
: "${CONNECTORS:?set it to the names of the connectors, separated by spaces}"
: "${TABLES:?set it to all outbox tables, separated by commas}"

# setting CONNECTOR NAME DEFAULT prints a setting of a connector.
setting() { curl -fsS "$CONNECT/connectors/$1/config" | jq -r --arg name "$2" --arg default "$3" '.[$name] // $default'; }

# Add all tables to each publication, and wait for the connectors to pass that point.
# That takes a minute or two (offset.flush.interval.ms).
if [ "$dialect" = postgres ]; then
  slots=
  for c in $CONNECTORS; do
    slots="$slots $(setting "$c" slot.name debezium)"
    publication=$(setting "$c" publication.name dbz_publication)
    missing=$(psql -At -c "SELECT unnest('{$TABLES}'::text[]) EXCEPT SELECT schemaname || '.' || tablename
        FROM pg_publication_tables WHERE pubname = '$publication'" "$DATABASE")
    for table in $missing; do
      psql -q -c "ALTER PUBLICATION \"$publication\" ADD TABLE $table" "$DATABASE"
    done
  done
  slot_rows="pg_replication_slots WHERE slot_name = ANY (string_to_array('$slots', ' '))"
  [ "$(psql -At -c "SELECT count(*) FROM $slot_rows" "$DATABASE")" -eq "$(wc -w <<<"$CONNECTORS")" ] || { echo "not all exist:$slots"; exit 1; }
  added=$(psql -At -c "SELECT pg_current_wal_lsn()" "$DATABASE")
  until [ "$(psql -At -c "SELECT min(confirmed_flush_lsn) >= '$added' FROM $slot_rows" "$DATABASE")" = t ]; do sleep 1; done
fi

# Stop all connectors, and give all tables to the connector furthest behind.
for c in $CONNECTORS; do curl -fsS -X PUT "$CONNECT/connectors/$c/stop"; done
for c in $CONNECTORS; do until curl -fsS "$CONNECT/connectors/$c/status" | jq -e '.tasks == []' >/dev/null; do sleep 1; done; done
keep=$(for c in $CONNECTORS; do
  curl -fsS "$CONNECT/connectors/$c/offsets" | jq -c --arg name "$c" '.offsets[0].offset | [.lsn, .file, .pos, $name]' || exit
done | jq -rs 'sort | .[0][3]')
curl -fsS "$CONNECT/connectors/$keep/config" | jq --arg tables "$TABLES" '.["table.include.list"] = $tables' |
  curl -fsS -X PUT -H 'Content-Type: application/json' --data @- "$CONNECT/connectors/$keep/config"
curl -fsS -X PUT "$CONNECT/connectors/$keep/resume"

# That connector resends, in order, what the others had already sent. Delete the others.
for c in $CONNECTORS; do [ "$c" = "$keep" ] || curl -fsS -X DELETE "$CONNECT/connectors/$c"; done

# Drop their slots, which would retain the log indefinitely.
if [ "$dialect" = postgres ]; then
  kept=$(setting "$keep" slot.name debezium)
  psql -c "SELECT pg_drop_replication_slot(slot_name) FROM $slot_rows AND slot_name <> '$kept'" "$DATABASE"
fi
