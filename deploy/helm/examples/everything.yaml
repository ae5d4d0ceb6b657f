# Every option: Strimzi, SCRAM over TLS, separate API pods, TLS
# and tokens, profiles, sources, notifications, an archive in S3, a comparison with the database, monitoring.
config:
  kafka-brokers: [main-kafka-bootstrap.kafka:9093]
  topic-prefix: parcel-
  dimensions: [region, service]
  profile: /etc/deliverystat/profiles/acme.yaml
  sources: [acme-orders, acme-outbox]
  schema-registry-url: https://registry.schemas:8081
  standby: true
  stuck-after: WAITING=10m,ON_THE_WAY=40m
  notify: true
  notify-delay: 2m
profiles:
  acme.yaml: |
    name: acme
    lifecycle:
      - {name: WAITING, labels: {ko: 대기, en: Waiting}}
      - {name: ON_THE_WAY, labels: {ko: 배달 중, en: On the way}}
      - {name: DONE, terminal: true, labels: {ko: 완료, en: Done}}
image:
  repository: registry.example/deliverystat
  digest: sha256:0000000000000000000000000000000000000000000000000000000000000000
  pullSecrets: [registry]
kafka:
  tls: {caSecret: main-cluster-ca-cert, clientSecret: deliverystat-client}
  sasl: {mechanism: SCRAM-SHA-512, user: deliverystat, secret: deliverystat}
schemaRegistry: {user: deliverystat, secret: schema-registry, caSecret: schemas-ca, clientSecret: schemas-client}
api:
  separate: true
  tokenSecret: deliverystat-tokens
  tlsSecret: deliverystat-tls
service:
  port: 443
persistence:
  storageClass: fast
priorityClassName: operations
nodeSelector: {kubernetes.io/arch: amd64}
tolerations:
  - {key: dedicated, operator: Equal, value: streams, effect: NoSchedule}
podAnnotations: {example.com/owner: delivery}
podLabels: {team: delivery}
networkPolicy:
  from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - ports: [{port: 9093}]
      to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kafka}}
archive:
  to: s3://acme-books/deliveries
  flags: {s3-endpoint: https://s3.example, since: "2026-11-30"}
  secret: deliverystat-bucket
  env: {AWS_REGION: eu-central-1}
  serviceAccountAnnotations: {eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/books}
comparison:
  interval: 1h
  repair: true
  at: "00:20"
  replicaLag: 2m
  client:
    image: postgres:17-alpine
    command: [psql, -X, --no-password, --quiet, --csv, --set=ON_ERROR_STOP=1]
    secret: orders-database
    caSecret: orders-ca
    env: {PGHOST: orders-replica.shop, PGDATABASE: shop, PGSSLMODE: verify-full, PGSSLROOTCERT: /etc/database-ca/ca.crt}
  query: |
    SELECT delivery_id, status, status_changed_at AS occurred_at, updated_at, closed_at, region, service FROM deliveries
    WHERE status <> 'DONE' OR updated_at > now() - interval '25 hours'
  flags: {in-flight: 30s}
  egress:
    - ports: [{port: 5432}]
      to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
monitoring:
  enabled: true
  dashboard: true
  stuckAlert: {enabled: true}
  labels: {release: prometheus}
  runbookURL: https://runbooks.example
  businessHours: hour() > 6 and hour() < 18
strimzi:
  enabled: true
  cluster: main
  namespace: kafka
  summariesRetention: 63d
