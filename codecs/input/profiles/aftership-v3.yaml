# The profile aftership-v2, in which returned and lost parcels end.
#
# Source: https://www.aftership.com/docs/tracking/enum/delivery-sub-statuses. AfterShip has no
# tag for a return or a loss, but only subtags of Exception. Any other subtag counts as its tag.
#
# RETURNED is final, because some carriers report the arrival at the sender as DELIVERED.
name: aftership-v3
extends: aftership-v2
lifecycle:
  - {name: PENDING, labels: {ko: 조회 대기, en: Pending}}
  - {name: INFO_RECEIVED, labels: {ko: 접수, en: Info received}}
  - {name: IN_TRANSIT, labels: {ko: 이동 중, en: In transit}}
  - {name: OUT_FOR_DELIVERY, labels: {ko: 배송 출발, en: Out for delivery}}
  - {name: AVAILABLE_FOR_PICKUP, successful: true, labels: {ko: 수령 대기, en: Available for pickup}}
  - {name: ATTEMPT_FAIL, labels: {ko: 배송 시도 실패, en: Failed attempt}}
  - {name: EXCEPTION, labels: {ko: 예외, en: Exception}}
  - {name: RETURNING, labels: {ko: 반송 중, en: Returning}}
  - {name: DELIVERED, terminal: true, labels: {ko: 배송 완료, en: Delivered}}
  - {name: EXPIRED, terminal: true, labels: {ko: 만료, en: Expired}}
  - {name: RETURNED, terminal: true, final: true, labels: {ko: 반송 완료, en: Returned}}
  - {name: LOST, terminal: true, labels: {ko: 분실, en: Lost}}
aliases:
  "Exception:Exception_010": RETURNING
  "Exception:Exception_011": RETURNED
  "Exception:Exception_013": LOST
protect: {DELIVERED: 6h}
event:
  status: {join: [msg.tag, msg.subtag]}
