-- DuckDB reports on one month of the archive. Copy a query, or run them all:
--
--   duckdb -init definitions.sql < queries.sql

.print ### on-time
-- An on-time delivery arrived by the first promised time, even if it was returned later or never collected.
-- Coverage is the share of arrivals with a known delay.
SELECT service, count(*) AS delivered, round(100 * avg((delay_seconds <= 0)::INT), 1) AS on_time_percent,
  round(100 * count(delay_seconds) / count(*), 1) AS coverage_percent
FROM november WHERE arrived_at IS NOT NULL
GROUP BY ALL ORDER BY ALL;

.print ### latest-promise
-- The on-time rate of the same arrivals by the latest promised time, which a rebooking moves.
SELECT service, count(*) AS promised,
  round(100 * avg((arrived_at <= coalesce(promised_by, first_promised_by))::INT), 1) AS on_time_by_latest_percent
FROM november WHERE arrived_at IS NOT NULL AND delay_seconds IS NOT NULL
GROUP BY ALL ORDER BY ALL;

.print ### first-attempts
-- The share of first attempts that succeed, among the deliveries that have arrived or have had a failed attempt.
-- List the statuses of your failed attempts, whether they are live or terminal.
WITH attempts AS (
  SELECT service, arrived_at,
    list_contains([s.status IN ('FAILED') AND s.first < coalesce(arrived_at, 'infinity') FOR s IN timeline], true) AS failed
  FROM november)
SELECT service, count(*) AS attempted, round(100 * avg((NOT failed)::INT), 1) AS first_attempt_percent
FROM attempts WHERE failed OR arrived_at IS NOT NULL
GROUP BY ALL ORDER BY ALL;

.print ### durations
-- Time per status. If a status recurred, the periods are added up. Partial summaries are excluded.
SELECT region, service, s.status, count(*) AS deliveries,
  round(quantile_cont(s.seconds, 0.5) / 60, 1) AS p50_minutes, round(quantile_cont(s.seconds, 0.95) / 60, 1) AS p95_minutes
FROM november, unnest(timeline) AS t(s)
WHERE s.status <> outcome AND NOT partial
GROUP BY ALL ORDER BY ALL;

.print ### cancellations
-- The cancellation rate of each service.
SELECT service, round(100 * avg((outcome = 'CANCELLED')::INT), 1) AS cancelled_percent
FROM november GROUP BY ALL ORDER BY ALL;

.print ### thresholds
-- A threshold applies to each period in a status, from starts_at at the earliest. Working days are ignored.
WITH thresholds(status, minutes) AS (VALUES ('CREATED', 10), ('ASSIGNED', 20), ('DELIVERING', 45)),
waits AS (
  SELECT region, service, s.status, s.seconds - greatest(0, epoch(starts_at) - epoch(s.since)) AS seconds
  FROM november, unnest(stays) AS t(s) WHERE NOT partial)
SELECT region, service, status, count(*) AS broken, round(max(seconds) / 60 - any_value(minutes)) AS worst_by_minutes
FROM waits JOIN thresholds USING (status) WHERE seconds > 60 * minutes
GROUP BY ALL ORDER BY ALL;

.print ### abandoned
-- The status of an abandoned delivery is the last one reported.
SELECT delivery_id, region, service, status, closed_at FROM november WHERE outcome = 'ABANDONED' ORDER BY closed_at;

.print ### settlement
-- Summaries contain no prices, so supply a tariff table, or a CSV file (FROM 'tariff.csv').
-- Outcomes without a fee are listed too.
CREATE TABLE tariff(service VARCHAR, outcome VARCHAR, fee DECIMAL(12, 2));
INSERT INTO tariff VALUES ('courier-a', 'DELIVERED', 3300), ('courier-b', 'DELIVERED', 3100), ('courier-b', 'RETURNED', 1500);

SELECT service, outcome, count(*) AS deliveries, fee, sum(fee) AS total
FROM november LEFT JOIN tariff USING (service, outcome)
GROUP BY ALL ORDER BY ALL;

.print ### corrections
-- These outcomes came from reconcile, or were set by hand.
SELECT delivery_id, outcome, correction.kind, correction.by, correction.reason
FROM deliveries('2026-11-01', current_date) WHERE correction IS NOT NULL ORDER BY closed_at;

.print ### as-known
-- What changed after November was settled at the end of the 30th.
-- books is a UTC day, so west of Greenwich, use the next day. nth tells the deliveries of a reused ID apart.
CREATE MACRO numbered(through) AS TABLE
SELECT *, row_number() OVER (PARTITION BY delivery_id ORDER BY closed_at) AS nth
FROM deliveries('2026-11-01', '2026-11-30', books := through);

SELECT delivery_id, was.outcome AS was, is_now.outcome AS is_now
FROM numbered('2026-11-30') AS was
FULL JOIN numbered(current_date) AS is_now USING (delivery_id, nth)
WHERE was.outcome IS DISTINCT FROM is_now.outcome OR was.service IS DISTINCT FROM is_now.service
ORDER BY ALL;

.print ### instant
-- The counts at an instant. Live deliveries have no summary, so the result is exact only once all deliveries of that
-- instant are archived. A partial summary may count under another status.
-- A delivery is not under way between an outcome and a return or a second attempt. The archive shows which statuses are outcomes.
CREATE MACRO under_way(instant) AS TABLE
SELECT s.status, count(*) AS deliveries
FROM deliveries(instant::TIMESTAMPTZ::DATE, current_date), unnest(stays) AS t(s)
WHERE s.since <= instant::TIMESTAMPTZ AND instant::TIMESTAMPTZ < s.since + to_microseconds((1e6 * s.seconds)::BIGINT)
  AND NOT list_contains(successful_outcomes(), s.status)
  AND s.status NOT IN (SELECT outcome FROM delivery_summaries WHERE dt >= instant::TIMESTAMPTZ::DATE - 1 AND outcome IS NOT NULL)
GROUP BY ALL ORDER BY ALL;

FROM under_way('2026-11-30 22:20');
