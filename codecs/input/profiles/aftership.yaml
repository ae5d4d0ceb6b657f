# The webhook event tracking_update of AfterShip Tracking.
#
# Sources: AfterShip's documentation
# https://www.aftership.com/docs/tracking/webhook/webhook-specifications for the payload,
# https://www.aftership.com/docs/tracking/enum/delivery-statuses for the statuses.
#
# The event time is ts, Unix seconds; checkpoint times have no time zone. The
# events edd_revise and tracking_pending_time report estimates and inactivity, not
# a status, and are ignored.
#
# Exception and AttemptFail are live: a parcel can continue from either. Expired means
# no tracking information for 30 days; a later event reopens the delivery.
#
# The promise is usually a date in the recipient's time zone, so it is dropped unless
# a profile extends this one with a zone.
#
# Not mapped, because the payload has no such fields: store, region, sequence.
name: aftership
lifecycle:
  - {name: PENDING, labels: {ko: 조회 대기, en: Pending}}
  - {name: INFO_RECEIVED, labels: {ko: 접수, en: Info received}}
  - {name: IN_TRANSIT, labels: {ko: 이동 중, en: In transit}}
  - {name: OUT_FOR_DELIVERY, labels: {ko: 배송 출발, en: Out for delivery}}
  - {name: AVAILABLE_FOR_PICKUP, successful: true, labels: {ko: 수령 대기, en: Available for pickup}}
  - {name: ATTEMPT_FAIL, labels: {ko: 배송 시도 실패, en: Failed attempt}}
  - {name: EXCEPTION, labels: {ko: 예외, en: Exception}}
  - {name: DELIVERED, terminal: true, labels: {ko: 배송 완료, en: Delivered}}
  - {name: EXPIRED, terminal: true, labels: {ko: 만료, en: Expired}}
aliases:
  Pending: PENDING
  InfoReceived: INFO_RECEIVED
  InTransit: IN_TRANSIT
  OutForDelivery: OUT_FOR_DELIVERY
  AvailableForPickup: AVAILABLE_FOR_PICKUP
  AttemptFail: ATTEMPT_FAIL
  Exception: EXCEPTION
  Delivered: DELIVERED
  Expired: EXPIRED
event:
  delivery_id: msg.id
  status: msg.tag
  occurred_at: ts
  event_id: event_id
  order_id: msg.order_id
  service: msg.slug          # the carrier
  promised_by:               # an object in newer webhook versions
    - msg.order_promised_delivery_date.promised_delivery_date
    - msg.order_promised_delivery_date.promised_delivery_date_max
    - msg.order_promised_delivery_date
  only:
    event: tracking_update
