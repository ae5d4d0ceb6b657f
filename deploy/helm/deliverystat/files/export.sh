#!/bin/sh
# Runs the user's database client, and leaves what reconcile needs in a directory: the rows, and the
# settings of serve with the time of the export. The image of deliverystat has no shell that could pass
# that time as an argument. Any failure ends the pod before reconcile starts.
#
# usage: export.sh SETTINGS QUERY DIRECTORY LAG_SECONDS CLIENT [ARGUMENT...]
set -eu
settings=$1
query=$2
directory=$3
lag=$4
shift 4

# The rows show the database at the start of the query, or earlier on a read replica.
began=$(date +%s)
as_of=$(date -u -d "@$((began - lag))" +%Y-%m-%dT%H:%M:%SZ)

"$@" <"$query" >"$directory/rows"

cat "$settings" >"$directory/deliverystat.yaml"
printf '\nas-of: "%s"\n' "$as_of" >>"$directory/deliverystat.yaml"
