"""The latest event of each delivery by event time, and the deliveries per status, in Pathway.

Arguments: brokers, input topic, topic of the counts, name, state directory (not used: what it
knows is in memory), then settings: commit=MS, how often it publishes what it has read;
nested=true for company events.
"""

import os
import sys

os.environ.setdefault("PATHWAY_THREADS", str(min(8, os.cpu_count())))  # more need a licence

import pathway as pw  # noqa: E402 (it reads the environment)

brokers, events, counts, name = sys.argv[1:5]
settings = dict(s.split("=", 1) for s in sys.argv[6:])

NESTED = {
    "delivery_id": "/shipment/id",
    "status": "/shipment/state/code",
    "occurred_at": "/shipment/state/changedAt",
}


class Event(pw.Schema):
    delivery_id: str
    status: str
    occurred_at: str  # in UTC with milliseconds: as text it has the order of the times


def main():
    table = pw.io.kafka.read(
        {"bootstrap.servers": brokers, "group.id": name, "auto.offset.reset": "earliest"},
        events,
        schema=Event,
        format="json",
        json_field_paths=NESTED if "nested" in settings else None,
        autocommit_duration_ms=int(settings.get("commit", 1500)),
    )
    latest = table.groupby(pw.this.delivery_id).reduce(
        latest=pw.reducers.max(pw.make_tuple(pw.this.occurred_at, pw.this.status)),
    )
    per_status = (
        latest.select(status=pw.this.latest[1])
        .groupby(pw.this.status)
        .reduce(pw.this.status, deliveries=pw.cast(str, pw.reducers.count()))
    )
    changes = per_status.to_stream().filter(pw.this.is_upsert)
    pw.io.kafka.write(
        changes,
        {"bootstrap.servers": brokers},
        counts,
        format="plaintext",
        key=changes.status,
        value=changes.deliveries,
    )
    print("READY", flush=True)
    pw.run(monitoring_level=pw.MonitoringLevel.NONE)


main()
