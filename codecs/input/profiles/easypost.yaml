# The webhook events tracker.created and tracker.updated of EasyPost.
#
# Sources: EasyPost's documentation
# https://docs.easypost.com/docs/events and https://www.easypost.com/tracking-webhooks
# for the payload, https://support.easypost.com/hc/en-us/articles/360044353091-Understanding-Trackers
# for the statuses.
#
# A delivery is a tracker (trk_…), because carriers reuse tracking codes. Its event
# time is when EasyPost last changed the tracker; the times of the carrier's scans
# in tracking_details may be local times. The status unknown (no information from
# the carrier yet) is counted as UNKNOWN. The events of other objects, such as
# batch.updated, are ignored.
#
# Not mapped, because the tracker has no such fields: store, region, sequence, and
# the shop's order ID. est_delivery_date is the carrier's current estimate, not a promise.
name: easypost
lifecycle:
  - {name: PRE_TRANSIT, labels: {ko: 접수, en: Pre-transit}}
  - {name: IN_TRANSIT, labels: {ko: 이동 중, en: In transit}}
  - {name: OUT_FOR_DELIVERY, labels: {ko: 배송 출발, en: Out for delivery}}
  - {name: AVAILABLE_FOR_PICKUP, successful: true, labels: {ko: 수령 대기, en: Available for pickup}}
  - {name: DELIVERED, terminal: true, labels: {ko: 배송 완료, en: Delivered}}
  - {name: RETURN_TO_SENDER, terminal: true, labels: {ko: 반송, en: Return to sender}}
  - {name: FAILURE, terminal: true, labels: {ko: 배송 실패, en: Failure}}
  - {name: CANCELLED, terminal: true, labels: {ko: 취소, en: Cancelled}}
  - {name: ERROR, terminal: true, labels: {ko: 오류, en: Error}}
aliases:
  pre_transit: PRE_TRANSIT
  in_transit: IN_TRANSIT
  out_for_delivery: OUT_FOR_DELIVERY
  available_for_pickup: AVAILABLE_FOR_PICKUP
  delivered: DELIVERED
  return_to_sender: RETURN_TO_SENDER
  failure: FAILURE
  cancelled: CANCELLED
  error: ERROR
event:
  delivery_id: result.id
  status: result.status
  occurred_at: result.updated_at
  event_id: id
  service: result.carrier
  only:
    description: [tracker.created, tracker.updated]
