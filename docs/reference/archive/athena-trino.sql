-- The reports of queries.sql, for Athena and Trino. Run one of the two table definitions.

-- Athena discovers new days automatically.
CREATE EXTERNAL TABLE delivery_summaries (
  delivery_id string, outcome string, status string, raw_status string,
  order_id string, store_id string, region string, service string,
  opened_at timestamp, closed_at timestamp, duration_seconds double,
  timeline array<struct<status:string, `first`:timestamp, `last`:timestamp, seconds:double>>,
  unreadable binary, told_at timestamp, kafka_partition int, kafka_offset bigint,
  correction struct<kind:string, `by`:string, reason:string, as_of:timestamp>,
  promised_by timestamp, first_promised_by timestamp, starts_at timestamp, delay_seconds double,
  `partial` boolean, stays array<struct<status:string, since:timestamp, seconds:double>>, attributes map<string,string>,
  arrived_at timestamp)
PARTITIONED BY (dt string) STORED AS PARQUET LOCATION 's3://books/deliveries/'
TBLPROPERTIES (
  'projection.enabled' = 'true', 'projection.dt.type' = 'date', 'projection.dt.format' = 'yyyy-MM-dd',
  'projection.dt.range' = '2026-11-01,NOW', 'storage.location.template' = 's3://books/deliveries/dt=${dt}/');

-- In Trino, use a Hive catalog with hive.parquet.time-zone=UTC, and repeat the CALL for new days.
CREATE TABLE delivery_summaries (
  delivery_id varchar, outcome varchar, status varchar, raw_status varchar,
  order_id varchar, store_id varchar, region varchar, service varchar,
  opened_at timestamp, closed_at timestamp, duration_seconds double,
  timeline array(row(status varchar, first timestamp, last timestamp, seconds double)),
  unreadable varbinary, told_at timestamp, kafka_partition integer, kafka_offset bigint,
  correction row(kind varchar, "by" varchar, reason varchar, as_of timestamp),
  promised_by timestamp, first_promised_by timestamp, starts_at timestamp, delay_seconds double,
  partial boolean, stays array(row(status varchar, since timestamp, seconds double)), attributes map(varchar, varchar),
  arrived_at timestamp, dt varchar
) WITH (external_location = 's3://books/deliveries/', format = 'PARQUET', partitioned_by = ARRAY['dt']);

CALL system.sync_partition_metadata('default', 'delivery_summaries', 'ADD');

-- Neither engine has parameterized views, so materialize the month. For another cutoff day, change 2026-12-10.
CREATE TABLE november AS
SELECT delivery_id, outcome, status, raw_status, order_id, store_id, region, service, attributes, correction,
  opened_at, closed_at, closed_on, duration_seconds, first_promised_by, starts_at, delay_seconds, timeline,
  coalesce(promised_by, first_promised_by) AS promised_by,
  coalesce(arrived_at, CASE    -- for older summaries; list your returns and your successful outcomes
    WHEN any_match(timeline, s -> s.status IN ('RETURNING', 'RETURNED')) THEN NULL
    WHEN outcome IN ('DELIVERED') THEN closed_at END) AS arrived_at,
  coalesce(stays, transform(timeline, s -> CAST(ROW(s.status, s.first, s.seconds) AS row(status varchar, since timestamp, seconds double)))) AS stays,
  coalesce(partial, contains(zip_with(timeline, slice(timeline, 2, 256), (s, later) -> s.last > later.first), true), false) AS partial
FROM (SELECT *, date(at_timezone(with_timezone(closed_at, 'UTC'), zone)) AS closed_on,
        lead(outcome) OVER (PARTITION BY delivery_id ORDER BY dt, kafka_offset) AS next_outcome,
        min(opened_at) OVER (PARTITION BY delivery_id ORDER BY dt, kafka_offset ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING) AS later_opening
      FROM delivery_summaries
      CROSS JOIN (VALUES ('UTC', 24)) AS settings(zone, allowed_lateness_hours)    -- days and the month begin in this zone, such as 'Asia/Seoul'
      WHERE dt BETWEEN '2026-10-31' AND '2026-12-10' AND outcome IS NOT NULL)    -- previous day through cutoff
WHERE outcome <> 'REOPENED' AND next_outcome IS DISTINCT FROM 'REOPENED'
  AND (later_opening IS NULL OR later_opening > date_add('hour', allowed_lateness_hours, closed_at))    -- the ID was used again
  AND closed_on BETWEEN DATE '2026-11-01' AND DATE '2026-11-30';

-- daily deliveries
SELECT closed_on AS day, count(*) AS deliveries, count_if(outcome = 'DELIVERED') AS delivered
FROM november GROUP BY 1 ORDER BY 1;

-- on-time rate
SELECT service, 100e0 * count_if(delay_seconds <= 0) / nullif(count(delay_seconds), 0) AS on_time_percent,
  100e0 * count(delay_seconds) / count(*) AS coverage_percent
FROM november WHERE arrived_at IS NOT NULL GROUP BY 1 ORDER BY 1;

-- on-time rate per courier
SELECT element_at(attributes, 'courier') AS courier, count(*) AS delivered, count(delay_seconds) AS promised,
  100e0 * count_if(delay_seconds <= 0) / nullif(count(delay_seconds), 0) AS on_time_percent
FROM november WHERE arrived_at IS NOT NULL GROUP BY 1 ORDER BY 1;

-- on-time rate by the latest promise
SELECT service, count(*) AS promised, 100e0 * count_if(arrived_at <= promised_by) / count(*) AS on_time_by_latest_percent
FROM november WHERE arrived_at IS NOT NULL AND delay_seconds IS NOT NULL GROUP BY 1 ORDER BY 1;

-- share of first attempts that succeed. List the statuses of your failed attempts.
SELECT service, count(*) AS attempted, 100e0 * count_if(NOT failed) / count(*) AS first_attempt_percent
FROM (SELECT service, arrived_at,
        any_match(timeline, s -> s.status IN ('FAILED') AND (arrived_at IS NULL OR s.first < arrived_at)) AS failed
      FROM november) AS attempts
WHERE failed OR arrived_at IS NOT NULL GROUP BY 1 ORDER BY 1;

-- time per status. Athena and Trino expand an array of rows differently, so each field is an array of its own.
SELECT region, service, t.status, count(*) AS deliveries,
  approx_percentile(t.seconds, 0.5) / 60 AS p50_minutes, approx_percentile(t.seconds, 0.95) / 60 AS p95_minutes
FROM november CROSS JOIN UNNEST(transform(timeline, s -> s.status), transform(timeline, s -> s.seconds)) AS t(status, seconds)
WHERE t.status <> outcome AND NOT partial GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- cancellation rate
SELECT service, 100e0 * count_if(outcome = 'CANCELLED') / count(*) AS cancelled_percent FROM november GROUP BY 1 ORDER BY 1;

-- threshold violations
SELECT region, service, status, count(*) AS broken, max(seconds) / 60 - max(minutes) AS worst_by_minutes
FROM (SELECT region, service, t.status, t.seconds - greatest(0, coalesce(date_diff('second', t.since, starts_at), 0)) AS seconds
      FROM november
      CROSS JOIN UNNEST(transform(stays, s -> s.status), transform(stays, s -> s.since), transform(stays, s -> s.seconds)) AS t(status, since, seconds)
      WHERE NOT partial) AS waits
JOIN (VALUES ('CREATED', 10), ('ASSIGNED', 20), ('DELIVERING', 45)) AS thresholds(status, minutes) USING (status)
WHERE seconds > 60 * minutes GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- abandoned deliveries
SELECT delivery_id, region, service, status, closed_at FROM november WHERE outcome = 'ABANDONED' ORDER BY closed_at;

-- corrected outcomes, from reconcile or by hand
SELECT delivery_id, order_id, outcome, correction.kind, correction."by", correction.reason
FROM november WHERE correction IS NOT NULL ORDER BY closed_at;

-- settlement
SELECT service, outcome, count(*) AS deliveries, sum(fee) AS total
FROM november LEFT JOIN (VALUES ('courier-a', 'DELIVERED', 3300), ('courier-b', 'DELIVERED', 3100)) AS tariff(service, outcome, fee)
  USING (service, outcome)
GROUP BY 1, 2 ORDER BY 1, 2;

-- November's deliveries at an instant in UTC, without those between an outcome and a return or a second attempt
SELECT t.status, count(*) AS deliveries
FROM november
CROSS JOIN UNNEST(transform(stays, s -> s.status), transform(stays, s -> s.since), transform(stays, s -> s.seconds)) AS t(status, since, seconds)
WHERE t.since <= TIMESTAMP '2026-11-14 12:00'
  AND date_add('millisecond', CAST(1000 * t.seconds AS bigint), t.since) > TIMESTAMP '2026-11-14 12:00'
  AND t.status NOT IN (SELECT outcome FROM delivery_summaries WHERE dt BETWEEN '2026-10-31' AND '2026-12-10' AND outcome IS NOT NULL)
GROUP BY 1 ORDER BY 1;
