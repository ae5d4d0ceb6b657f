-- DuckDB definitions for the files of deliverystat archive; see docs/reference/archive.md.
-- Adapt the time zone, the statuses, the path and the month. For S3, the path is 's3://books/deliveries/dt=*/*.parquet'.

SET TimeZone = 'UTC';    -- in which days and months begin, such as 'Asia/Seoul'
CREATE MACRO allowed_lateness() AS INTERVAL 24 HOUR;    -- as in serve
CREATE MACRO successful_outcomes() AS ['DELIVERED'];    -- the terminal statuses that are successful in your profile
CREATE MACRO return_statuses() AS ['RETURNING', 'RETURNED'];    -- its returns

CREATE VIEW summary_files AS
FROM read_parquet('archive/dt=*/*.parquet', hive_partitioning = true, union_by_name = true)
UNION ALL BY NAME    -- in case no file has these columns yet
SELECT NULL::STRUCT(kind VARCHAR, "by" VARCHAR, reason VARCHAR, as_of TIMESTAMPTZ) AS correction,
  NULL::TIMESTAMPTZ AS promised_by, NULL::TIMESTAMPTZ AS first_promised_by, NULL::TIMESTAMPTZ AS starts_at,
  NULL::DOUBLE AS delay_seconds, NULL::BOOLEAN AS partial, NULL::STRUCT(status VARCHAR, since TIMESTAMPTZ, seconds DOUBLE)[] AS stays,
  NULL::MAP(VARCHAR, VARCHAR) AS attributes, NULL::TIMESTAMPTZ AS arrived_at
WHERE false;

-- Older summaries lack some columns. Without arrived_at, a successful outcome is the arrival.
-- That does not hold after a return, which is delivered to the sender.
CREATE VIEW delivery_summaries AS
SELECT * REPLACE (
  coalesce(arrived_at, CASE
    WHEN list_has_any([s.status FOR s IN timeline], return_statuses()) THEN NULL
    WHEN list_contains(successful_outcomes(), outcome) THEN closed_at END) AS arrived_at,
  coalesce(stays, [{status: s.status, since: s.first, seconds: s.seconds} FOR s IN timeline]) AS stays,
  coalesce(partial, list_contains([timeline[i].last > timeline[i + 1].first FOR i IN range(1, len(timeline))], true)) AS partial)
FROM summary_files;

-- deliveries closed between two dates, as known through day `books`
-- A row counts unless a later row of its ID cancels it, or describes the same delivery. A reused ID opens later.
CREATE MACRO deliveries(since, until, books := current_date) AS TABLE
SELECT * FROM delivery_summaries
WHERE dt BETWEEN since::DATE - 1 AND books::DATE AND outcome IS NOT NULL
WINDOW later AS (PARTITION BY delivery_id ORDER BY dt, kafka_offset ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING)
QUALIFY first_value(outcome) OVER later IS DISTINCT FROM 'REOPENED'
    AND coalesce(min(opened_at) OVER later > closed_at + allowed_lateness(), true)
    AND outcome <> 'REOPENED' AND closed_at::DATE BETWEEN since::DATE AND until::DATE;

CREATE VIEW november AS FROM deliveries('2026-11-01', '2026-11-30');

CREATE VIEW last_month AS
FROM deliveries(date_trunc('month', current_date) - INTERVAL 1 MONTH, date_trunc('month', current_date) - INTERVAL 1 DAY);
