# -- Name of the objects. Defaults to the release name, which a parent chart may use too. Do not change it after the installation.
# Set it if the names of two releases in a namespace share their first 32 characters, which is all that the name of a CronJob keeps.
fullnameOverride: ""

# -- Number of replicas that own partitions. Two survive one failure; three also keep a spare during a rollout.
replicas: 3

image:
  # -- Repository to which you pushed the result of `make image`. There is no public image.
  repository: deliverystat
  # -- Image tag. Defaults to the chart's appVersion.
  tag: ""
  # -- Image digest (`sha256:…`). Overrides the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # -- Names of image pull Secrets.
  pullSecrets: []

# -- Text of the file that you pass to `serve --config`: `--set-file=configFile=deliverystat.yaml`. `config` overrides its settings,
# and the Secrets that other values name replace its credential files.
configFile: ""

# -- Flags of `serve` without the leading hyphens, such as `kafka-brokers: kafka:9092` (required without `configFile` or `kafka.configSecret`).
# Flags that the chart sets (addresses, its Secrets, roles, instance-id, state-dir) are rejected. A change triggers a rolling restart.
# Quote text that looks like a number or a Boolean, such as `"007"`. `configFile` needs no such quotes.
config:
  kafka-brokers: ""
  # -- How long a terminating pod keeps serving while load balancers remove it. At most 15s.
  drain-delay: 5s

# -- Profile files by name: `--set-file='profiles.acme\.yaml=acme.yaml'`. The settings `profile` and `sources` refer to one by its path,
# `/etc/deliverystat/profiles/NAME`, or by its name if that has an extension.
profiles: {}

kafka:
  # -- Secret with a `client.properties` and the key stores that it names.
  configSecret: ""
  configKey: client.properties
  # -- Mount point, which absolute paths in the file must match.
  configMountPath: /etc/deliverystat/secrets/kafka-config
  tls:
    # -- Secret with the brokers' CA certificates. Strimzi: `CLUSTER-cluster-ca-cert`.
    caSecret: ""
    # -- Key in `caSecret`.
    caKey: ca.crt
    # -- Secret with the mTLS client certificate. Strimzi: the KafkaUser name.
    clientSecret: ""
    # -- Certificate entry in `clientSecret`. Strimzi: `user.crt`.
    certKey: tls.crt
    # -- Private key entry in `clientSecret`. Strimzi: `user.key`.
    keyKey: tls.key
  sasl:
    # -- PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI or AWS_MSK_IAM.
    mechanism: ""
    # -- User name or OAuth client ID.
    user: ""
    # -- Secret with the password (Strimzi: the KafkaUser name). For OAUTHBEARER, it holds an externally renewed
    # token, or the client secret if `config.kafka-sasl-token-url` is set.
    secret: ""
    # -- Key in `secret`.
    key: password

schemaRegistry:
  # -- User name for the registry at `config.schema-registry-url`.
  user: ""
  # -- Secret with the password, or a bearer token if `user` is empty.
  secret: ""
  # -- Key in `secret`.
  key: password
  # -- Secret with the registry's CA certificates.
  caSecret: ""
  # -- Key in `caSecret`.
  caKey: ca.crt
  # -- Secret of type `kubernetes.io/tls` with the mTLS client certificate.
  clientSecret: ""

api:
  # -- Serve the API from separate pods (`--roles=api`) that scale independently of the processors.
  separate: false
  # -- With `separate`, record stuck counts and durations in the history. Each processor then stores and indexes all partitions,
  # as it does with `config.notify`.
  stuckHistory: false
  # -- Number of separate API pods.
  replicas: 2
  # -- Secret whose `tokens` key lists bearer tokens, one per line: `TOKEN` to read, or `TOKEN NAME write` to also change
  # thresholds and claims. The chart requires this Secret, `config.api-jwt-issuer`, or `config.api-allow-anonymous: true`.
  # With only the last, everybody who reaches the Service can read, and nobody can write.
  tokenSecret: ""
  # -- Secret with the CA certificates of `config.api-jwt-issuer`, for sign-in through a proxy. The other settings are
  # `config.api-jwt-*`; see `examples/sign-in.yaml`.
  issuerCASecret: ""
  # -- Key in `issuerCASecret`.
  issuerCAKey: ca.crt
  # -- Secret of type `kubernetes.io/tls` for serving the API over TLS. The certificate must be valid for the Service
  # name, which `helm test` uses.
  tlsSecret: ""
  resources:
    requests: {cpu: 250m, memory: 768Mi}
    limits: {memory: 1536Mi}

counts:
  # -- Number of pods that serve only counts (`--roles=counts`) and hold no rows, behind the Service `RELEASE-counts`.
  # They use the secrets of `api`; a certificate must also be valid for that Service.
  replicas: 0
  # -- With `httpRoute.enabled`, hostnames of a second HTTPRoute, to that Service. They must differ from `httpRoute.hostnames`.
  hostnames: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}
  service:
    type: ClusterIP
    annotations: {}

service:
  type: ClusterIP
  port: 80
  annotations: {}

httpRoute:
  # -- Create an HTTPRoute. With `api.tlsSecret`, add a BackendTLSPolicy.
  enabled: false
  parentRefs: []
  hostnames: []
  annotations: {}
  # -- Request timeout; must exceed the API's longest `wait` (30 s). The stream has none. Empty omits all timeouts, for a gateway that does not support them.
  timeout: 60s

serviceAccount:
  # -- Annotations for workload identity, such as `eks.amazonaws.com/role-arn`.
  annotations: {}

persistence:
  # -- Keep state stores on persistent volumes. Otherwise, a rescheduled pod restores all rows from Kafka.
  enabled: true
  # -- Volume size per replica. The default holds 250,000 parcels or 600,000 meals a day. docs/how-to/size-a-deployment.md has the formula.
  size: 4Gi
  # -- Storage class. Empty uses the cluster default.
  storageClass: ""

# -- Resources of the StatefulSet pods. The defaults hold a million live deliveries; see `examples/small-shop.yaml` and `examples/carrier.yaml`.
# GOMEMLIMIT is 90% of the memory limit; from 2Gi on, it also leaves 600 MiB for commands. There is no CPU limit, because throttling looks like a slow broker.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

# -- Must exceed `config.drain-delay` plus 10 s for a graceful shutdown.
terminationGracePeriodSeconds: 30

# -- Topology keys across which pods are spread, best effort.
topologySpread: [kubernetes.io/hostname, topology.kubernetes.io/zone]
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# -- Omit the default user and group IDs (65532), because OpenShift assigns them, and let its user workload monitoring reach the admin port.
openshift: false
# -- Overrides keys of the restricted default. A null key removes it; a null map changes nothing.
podSecurityContext: {}
# -- The same for the deliverystat container.
securityContext: {}

# -- The `extra` values also apply to jobs, but not to the comparison's database client.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# -- With `restartPolicy: Always` (Kubernetes 1.29), these are sidecars that let jobs finish.
extraInitContainers: []
# -- Sidecars of the replicas only.
extraContainers: []

podDisruptionBudget:
  # -- Maximum number of unavailable pods per component.
  maxUnavailable: 1

networkPolicy:
  enabled: true
  # -- Peers allowed to reach the API, besides `helm test`. Empty allows all.
  from: []
  # -- Peers allowed to reach the admin port (metrics, probes, `/partitions`), which has no authentication or TLS.
  adminFrom:
    - podSelector: {}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  # -- Additional ingress rules. Istio ambient needs port 15008, and `169.254.7.127/32` for probes.
  extraIngress: []
  # -- Egress rules; include Kafka, DNS, and any token endpoint or JWT issuer. Empty allows all.
  egress: []

archive:
  # -- Destination of the daily Parquet files of closed deliveries: `s3://bucket/prefix`, or a directory under
  # `/archive` with `claim`. Empty disables archiving.
  to: ""
  # -- Cron schedule in UTC. A day is complete at 00:15.
  schedule: 30 0 * * *
  # -- Flags of `archive` without the leading hyphens: `s3-endpoint`, `since`, `accept-other-topic`.
  flags: {}
  # -- Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, if the job has no IAM role.
  secret: ""
  # -- Environment variables, such as `AWS_REGION`.
  env: {}
  # -- Annotations of the job's own ServiceAccount. Defaults to `serviceAccount.annotations`. With MSK IAM, its role needs Kafka too.
  serviceAccountAnnotations: {}
  # -- PersistentVolumeClaim to mount at `/archive`.
  claim: ""
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 512Mi}

comparison:
  # -- Query that exports the deliveries from your database, for a CronJob that runs `reconcile --record`. The client reads it
  # unchanged from standard input. Empty disables the job. See `examples/compare-postgres.yaml` and `examples/compare-mysql.yaml`.
  query: ""
  # -- Correct the differences that two runs in a row have found, and keep waiting deliveries live (`reconcile --repair`). Recommended.
  repair: false
  # -- Time between two runs, which sets both the schedule and `--record`: minutes that divide an hour, hours that divide a day, or `1d`.
  # `once` suspends the CronJob, and a run that you start promises no further one.
  interval: 15m
  # -- Time of one run in UTC. The other runs follow at the interval.
  at: "00:00"
  # -- Longest lag of the read replica that the client queries. The export is dated that long before the start of the query.
  # A longer lag shows as differences.
  replicaLag: 0s
  client:
    # -- Image with your database client, `sh`, `date` and `cat`. It runs with the chart's security contexts.
    image: ""
    # -- The client and its arguments. It must print the rows with a header, and exit with an error if the query fails.
    command: []
    # -- Secret for the client only. Its keys become environment variables, and files in `/etc/database`.
    secret: ""
    # -- Secret with the database's CA certificates. Its keys become files in `/etc/database-ca`. Unlike those of `secret`, they may exceed 128 KiB.
    caSecret: ""
    # -- Environment variables of the client, such as `PGHOST`.
    env: {}
  # -- Flags of `reconcile` without the leading hyphens: `zone` (for times without one), `encoding`, `file-profile`, `in-flight`, `override`, `timeout`, `output`.
  flags: {}
  # -- Egress rules for the database. Required if `networkPolicy.egress` is set, whose rules the job gets too.
  egress: []
  # -- Annotations of the job's own ServiceAccount. Defaults to `serviceAccount.annotations`. With MSK IAM, its role needs Kafka too.
  serviceAccountAnnotations: {}
  # -- Resources of the client, and then of `reconcile`, which needs about 1 GB per million rows of the export or of the table.
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 2Gi}

monitoring:
  # -- Create a ServiceMonitor. Requires Prometheus Operator 0.78 or later.
  enabled: false
  interval: 15s
  # -- Also install the alerts and recording rules. They cover all scraped deployments, so enable them in only one release.
  # Each release records its wanted number of replicas for them.
  rules: true
  # -- Value of the label `cluster`, if the series have that label where the rules are evaluated: in a central ruler, or after relabeling.
  # Leave it empty if each cluster's Prometheus evaluates them, and adds `cluster` as an external label.
  cluster: ""
  # -- PromQL condition, in UTC, for when events are expected from a topic with less than two days of history. The default is 09:00 to 21:00 in Seoul.
  businessHours: hour() < 12
  # -- Source topics that never raise `DeliverystatInputSilent`. Responses still have the warning `source_silent`.
  silentSources: []
  # -- Labels by which Prometheus selects the ServiceMonitor and PrometheusRule.
  labels: {}
  # -- URL at which `deploy/runbooks` is served.
  runbookURL: https://deliverystat.example/runbooks
  # -- URL of the board, for links in the dashboard and in `DeliverystatRegionStuck`.
  boardURL: http://localhost:8080
  stuckAlert:
    # -- Add `DeliverystatRegionStuck` to the PrometheusRule. Requires the dimension `region`.
    enabled: false
    # -- Share of a region's live deliveries that must be stuck.
    share: 0.2
    # -- Number of a region's deliveries that must be stuck.
    minDeliveries: 10
    # -- How long both must hold.
    for: 10m
  # -- Create a dashboard ConfigMap for Grafana's sidecar.
  dashboard: false
  # -- Plugin type of Grafana's data source. Amazon's managed Prometheus has `grafana-amazonprometheus-datasource`, and Azure's `grafana-azureprometheus-datasource`.
  datasourceType: prometheus
  # -- Labels by which the sidecar selects the ConfigMap.
  dashboardLabels: {grafana_dashboard: "1"}

strimzi:
  # -- Create KafkaTopics and a KafkaUser, also for `config.notify`. Requires Strimzi 0.49 or later.
  enabled: false
  # -- Name of the Kafka resource.
  cluster: ""
  # -- Namespace of the Kafka resource, which the operators watch. Defaults to the release namespace.
  namespace: ""
  # -- Partition count of the input and its tables. Never change it after processing has started.
  partitions: 8
  replicas: 3
  # -- (bool) Also manage the input topic. Strimzi then changes the partitions and the retention of an existing one.
  # By default, only if the input has the default name, `delivery-events` with `topic-prefix`.
  input: null
  # -- Input retention, in hours or days. Must exceed `allowed-lateness` plus `abandon-after`. By default, it is what
  # `topics create` sets for those settings, and at least 9 days. An existing KafkaTopic keeps a longer retention,
  # except with Argo CD or `helm template`, which cannot look it up.
  inputRetention: ""
  # -- Retention of the summaries, in hours or days. The default of 63 days lets `report` find all of last month. An
  # existing KafkaTopic keeps its retention, except with Argo CD or `helm template`, which cannot look it up.
  summariesRetention: ""
  user:
    # -- Create a KafkaUser with the ACLs from `deliverystat topics acls`, including those that `reread` and `reconcile`
    # need in a pod. Its Secret, named after the release, is in the Kafka resource's namespace; copy it if the
    # release namespace differs.
    enabled: true
    # -- `scram-sha-512` or `tls`.
    authentication: scram-sha-512
    # -- Disable this if the Kafka resource has no `spec.kafka.authorization`. Otherwise, Strimzi rejects the KafkaUser
    # and the pods wait for its Secret.
    authorization: true

tests:
  # -- URL that `helm test` queries. Defaults to the Service.
  url: ""
  podAnnotations: {}
