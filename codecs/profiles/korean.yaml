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
