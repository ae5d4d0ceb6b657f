"""Prints what TestGeneratedClients compares with curl."""

import datetime
import json
import sys

from generated import AuthenticatedClient
from generated.api.counts import get_counts
from generated.api.deliveries import get_delivery, list_deliveries
from generated.api.desk import take_delivery
from generated.api.meta import get_statuses
from generated.models import GetCountsOrder, ListDeliveriesOrder, TakeDeliveryBody

client = AuthenticatedClient(sys.argv[1], token=sys.argv[2])
page = dict(client=client, by="region", stuck=True, order=GetCountsOrder.STUCK, limit=2)
first = get_counts.sync(**page)
second = get_counts.sync(**page, cursor=first.next_cursor)
store = get_counts.sync(client=client, store_id="S-1", stuck=False)
tomorrow = datetime.datetime(2100, 1, 1, tzinfo=datetime.timezone(datetime.timedelta(hours=9)))
durations = get_counts.sync(client=client, durations=True).durations
failed = list_deliveries.sync(client=client, status="FAILED", limit=3)
overdue = list_deliveries.sync(client=client, overdue=True, order=ListDeliveriesOrder.RECENT)
take_delivery.sync("D/1", client=client, body=TakeDeliveryBody(note="배달"))

print(json.dumps([
    [[g.region, g.counts.to_dict(), g.stuck.to_dict(), g.stuck_total] for g in first.groups + second.groups],
    [store.counts.to_dict(), store.closed.to_dict()],
    get_counts.sync(client=client, closed_since=tomorrow).closed.to_dict(),
    durations["CREATED"].p90_seconds // 3600,
    [failed.total, [[d.delivery_id, d.dimensions.to_dict()] for d in failed.deliveries]],
    get_counts.sync(client=client, promises=True).promises.to_dict(),
    [[d.promise, d.promised_by.timestamp(), d.stays[0].seconds] for d in overdue.deliveries],
    [s.labels.to_dict() for s in get_statuses.sync(client=client).statuses],
    get_delivery.sync("D/1", client=client).taken.note,
    get_delivery.sync("none", client=client).type_,
]))
