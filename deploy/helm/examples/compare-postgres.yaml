# Compares the counts with PostgreSQL every 15 minutes, and repairs them. The user needs only SELECT on the table.
#
#   kubectl --namespace=delivery create secret generic orders-database --from-literal=PGUSER=deliverystat --from-literal=PGPASSWORD=…
config:
  kafka-brokers: my-kafka:9092
api:
  tokenSecret: board-tokens
comparison:
  interval: 15m
  repair: true
  client:
    image: postgres:17-alpine
    # Without ON_ERROR_STOP, psql exits with 0 after a failed query. Without --quiet, it prints BEGIN among the rows.
    command: [psql, -X, --no-password, --quiet, --csv, --set=ON_ERROR_STOP=1]
    secret: orders-database
    env:
      PGHOST: orders-db.shop
      PGDATABASE: shop
      PGCONNECT_TIMEOUT: "10"
  # 8 days is abandon-after plus a day: raise both together.
  # Above 100,000 deliveries a day, set interval to 1h, and replace '8 days' by '25 hours'.
  # The limits are those of the transaction, because PgBouncer refuses PGOPTIONS and shares sessions.
  query: |
    BEGIN READ ONLY;
    SET LOCAL statement_timeout = '5min';
    SELECT delivery_id, status, status_changed_at AS occurred_at, updated_at, closed_at, promised_by, starts_at, region,
      deleted_at IS NOT NULL AS removed
    FROM deliveries
    WHERE status NOT IN ('DELIVERED', 'CANCELLED', 'RETURNED', 'FAILED') OR updated_at > now() - interval '8 days';
    COMMIT;
