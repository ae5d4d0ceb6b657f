# The webhooks event.delivery_status and event.delivery_return of Uber Direct, one body
# per record.
#
# Source: Uber's documentation, "Delivery Status Webhook"
# https://developer.uber.com/docs/deliveries/daas/references/api/webhooks/delivery-status-webhook
#
# The other webhooks (event.courier_update every 20 seconds, event.refund_request
# and so on) carry the same delivery data and are ignored. Uber sends a status
# again when the courier is a minute away; each event has its own ID.
#
# returned closes a delivery that could not be handed over. The return trip is
# counted as a separate delivery, with an ID that begins with ret_. Its events
# have the kind event.delivery_return.
#
# Not mapped, because the page lists no such fields at the top level of the event:
# order, store, region, service, sequence.
name: uber-direct
aliases:
  pending: CREATED           # accepted, no courier yet
  pickup: ASSIGNED           # a courier is on the way to the pickup
  pickup_complete: PICKED_UP
  dropoff: DELIVERING
  delivered: DELIVERED
  canceled: CANCELLED
  returned: RETURNED
event:
  delivery_id: delivery_id
  status: status
  occurred_at: created       # when the event was generated
  event_id: id
  promised_by: data.dropoff_deadline
  starts_at: data.pickup_ready
  only:
    kind: [event.delivery_status, event.delivery_return]
