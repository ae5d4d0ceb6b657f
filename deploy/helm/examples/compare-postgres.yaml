# Compares the counts with PostgreSQL every 15 minutes. The user needs only SELECT on the table.
#
#   kubectl --namespace=delivery create secret generic orders-database --from-literal=PGUSER=deliverystat --from-literal=PGPASSWORD=…
config:
  kafka-brokers: my-kafka:9092
comparison:
  interval: 15m
  client:
    image: postgres:17-alpine
    # Without ON_ERROR_STOP, psql exits with 0 after a failed query.
    command: [psql, --no-psqlrc, --no-password, --quiet, --csv, --set=ON_ERROR_STOP=1]
    secret: orders-database
    env:
      PGHOST: orders-db.shop
      PGDATABASE: shop
      PGCONNECT_TIMEOUT: "10"
      PGOPTIONS: -c default_transaction_read_only=on -c statement_timeout=5min
  query: |
    SELECT delivery_id, status, status_changed_at AS occurred_at, updated_at, closed_at, promised_by, starts_at, region,
      deleted_at IS NOT NULL AS removed
    FROM deliveries
    WHERE status NOT IN ('DELIVERED', 'CANCELLED', 'RETURNED', 'FAILED') OR updated_at > now() - interval '8 days'
