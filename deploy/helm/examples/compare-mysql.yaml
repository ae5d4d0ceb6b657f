# Compares the counts with MySQL every 15 minutes, and repairs them. The user needs only SELECT on the table.
#
#   printf '[client]\nuser=deliverystat\npassword="…"\n' > my.cnf
#   kubectl --namespace=delivery create secret generic orders-database --from-file=my.cnf
config:
  kafka-brokers: my-kafka:9092
api:
  tokenSecret: board-tokens
comparison:
  interval: 15m
  repair: true
  client:
    image: mysql:8.4
    command:
      - mysql
      - --defaults-file=/etc/database/my.cnf
      - --host=orders-db.shop
      - --database=shop
      - --connect-timeout=10
      - --batch
      - --default-character-set=utf8mb4
      - --init-command=SET time_zone = '+00:00', transaction_read_only = ON, max_execution_time = 300000
    secret: orders-database
  # MySQL prints times without a zone. TIMESTAMP columns are in the zone of the session, and DATETIME columns in that of your application.
  flags: {zone: UTC}
  # 8 days is abandon-after plus a day: raise both together.
  # Above 100,000 deliveries a day, set interval to 1h, and replace 8 DAY by 25 HOUR.
  query: |
    SELECT delivery_id, status, status_changed_at AS occurred_at, updated_at, closed_at, promised_by, starts_at, region,
      deleted_at IS NOT NULL AS removed
    FROM deliveries
    WHERE status NOT IN ('DELIVERED', 'CANCELLED', 'RETURNED', 'FAILED') OR updated_at > now() - INTERVAL 8 DAY
