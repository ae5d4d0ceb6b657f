# Native events whose statuses have Korean names, on the built-in lifecycle.
#
# 배달생성, 배차완료 and 픽업준비요청 are delivery events that Woowa Brothers names in
# articles on its delivery platform. The others are common names for these stages,
# including the labels of the built-in lifecycle. They are not from a specific
# platform, so check what yours sends.
name: korean
aliases:
  배달생성: CREATED
  접수: CREATED
  배차완료: ASSIGNED
  배차 완료: ASSIGNED
  픽업준비요청: PICKUP_REQUESTED
  픽업요청: PICKUP_REQUESTED
  픽업 요청: PICKUP_REQUESTED
  픽업완료: PICKED_UP
  픽업 완료: PICKED_UP
  배달중: DELIVERING
  배달 중: DELIVERING
  반송중: RETURNING
  반송 중: RETURNING
  배달완료: DELIVERED
  배달 완료: DELIVERED
  전달완료: DELIVERED
  취소: CANCELLED
  배달취소: CANCELLED
  반송완료: RETURNED
  반송 완료: RETURNED
  배달실패: FAILED
  배달 실패: FAILED
# The tracking steps of parcel carriers. 미배송 and 미배달 are failed attempts, which
# carriers repeat.
synonyms:
  CREATED: [배송접수, 택배접수, 접수완료, 상품접수, 상품준비중, 배송준비중, 운송장출력, 송장출력]
  PICKUP_REQUESTED: [집화예정, 집하예정, 집화요청, 집하요청, 집화지시, 수거요청]
  PICKED_UP: [집화, 집하, 집화처리, 집하처리, 집화완료, 집하완료, 상품인수, 수거완료]
  DELIVERING: [배송중, 이동중, 상품이동중, 간선상차, 간선하차, 터미널입고, 터미널출고, 배송지도착, 배달준비, 배송출발, 배달출발, 미배송, 미배달]
  RETURNING: [반송접수, 반송출발]
  DELIVERED: [배송완료]
  CANCELLED: [배송취소, 접수취소, 집화취소, 집하취소]
  FAILED: [배송실패]
