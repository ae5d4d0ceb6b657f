# Proposed for a file: 47 records, 14 deliveries.
# A comment with "?" marks something that the sample leaves open; please review it.
# With this profile, the sample has 40 events, 7 ignored and 0 rejected records, and counts as
#   live: CREATED 1; closed: IN_LOCKER 4, DELIVERED 6, RTO_DELIVERED 3; of all closed ones, on time: 13, late: 0
# These settings suit the sample. Copy them to the configuration file of serve:
#   dimensions: [store_id]
#   abandon-after: 7d
# A rebuild then needs topics with a retention of 8 days. Database exports should reach back as far.
# The sample is too short to propose stuck-after: no status was left by 20 deliveries.
name: proposed
event:
  # The delivery ID: 13 of 14 values have several events, such as "1", "2", "3".
  delivery_id: parcel_id
  # ? Or is it ref, such as "R1", "R2", "R3"? If so, set that path as delivery_id. Both name the same deliveries, but a comparison needs the ID of your database. Then run profile propose again, with --profile and this file.
  # The status, which changes in 13 deliveries: 5 values, such as "created", "shipped", "in_locker".
  status: status
  # The event time, which advances in 13 of 13 deliveries whose status changes, such as "2026-03-24T09:00:00Z", "2026-03-24T09:00:01Z", "2026-03-24T09:00:02Z".
  occurred_at: at
  # Changes in 0 deliveries: 7 values, such as "d500", "d501", "d502".
  store_id: depot
  # Not mapped: lane (7 values). To count by one, map it as store_id, region or service, and name it in dimension_labels.
  except:
    # ? Is it right to ignore these records, as no steps of a delivery? If not, remove them from the list, and add them to the lifecycle. "in_review" occurs 7 times in 7 deliveries.
    status: [in_review]
  # Successful deliveries that would be on time, with each time that stays the same within a delivery:
  #   13 of 13 (100%) with due
  # The promised time, revised in 0 deliveries, such as "2026-03-24T09:30:10Z".
  promised_by: due
  # ? Is due the time by which the customer was promised the delivery? If not, remove promised_by.
dimension_labels:
  store_id: {en: Depot, ko: 영업소}
# Statuses in the order in which deliveries pass through them. Unlisted statuses are counted as UNKNOWN.
lifecycle:
  - {name: CREATED} # 14 reached, 13 moved on, 1 still here
  - {name: SHIPPED} # 13 reached, 13 moved on, 0 still here
  - {name: IN_LOCKER, terminal: true, successful: true} # 4 reached, 0 moved on, 4 still here
  # ? Does in_locker end a delivery? 0 of 4 moved on from it. If not, remove terminal and successful from it.
  # ? Is in_locker an outcome that the customer wanted? If not, set successful: false.
  - {name: DELIVERED, terminal: true, successful: true} # 6 reached, 0 moved on, 6 still here
  - {name: RTO_DELIVERED, terminal: true, successful: true} # 3 reached, 0 moved on, 3 still here
  # ? Does rto_delivered end a delivery? 0 of 3 moved on from it. If not, remove terminal and successful from it.
  # ? Is rto_delivered an outcome that the customer wanted? If not, set successful: false.
