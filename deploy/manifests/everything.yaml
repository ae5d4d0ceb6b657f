---
# Source: deliverystat/templates/comparison.yaml
# A separate policy, so that the replicas cannot reach the database.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: deliverystat-database-comparison
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: deliverystat-comparison
      app.kubernetes.io/instance: deliverystat
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
      - port: 53
        protocol: UDP
      - port: 53
        protocol: TCP
    - ports:
      - port: 9093
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kafka
    - ports:
      - port: 5432
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
---
# Source: deliverystat/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: http}]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ingress
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: deliverystat-verify
              app.kubernetes.io/instance: deliverystat
    - ports: [{port: admin}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
  egress:
    - ports:
      - port: 53
        protocol: UDP
      - port: 53
        protocol: TCP
    - ports:
      - port: 9093
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kafka
---
# Source: deliverystat/templates/disruption.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: deliverystat-processors
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
      app.kubernetes.io/component: processors
---
# Source: deliverystat/templates/disruption.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: deliverystat-api
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
      app.kubernetes.io/component: api
---
# Source: deliverystat/templates/archive.yaml
# A separate service account, so that no other pod needs the role for the bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: deliverystat-summaries-archive
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/books
automountServiceAccountToken: false
---
# Source: deliverystat/templates/comparison.yaml
# A separate service account, so that no other pod needs a role for the database.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: deliverystat-database-comparison
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
automountServiceAccountToken: false
---
# Source: deliverystat/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
automountServiceAccountToken: false
---
# Source: deliverystat/templates/comparison.yaml
# The query is a file, because Kubernetes expands variables in arguments.
apiVersion: v1
kind: ConfigMap
metadata:
  name: deliverystat-database-comparison
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
data:
  export.sh: |
    #!/bin/sh
    # Runs the user's database client, and leaves what reconcile needs in a directory: the rows, and the
    # settings of serve with the time of the export. The image of deliverystat has no shell that could pass
    # that time as an argument. Any failure ends the pod before reconcile starts.
    #
    # usage: export.sh SETTINGS QUERY DIRECTORY LAG_SECONDS CLIENT [ARGUMENT...]
    set -eu
    settings=$1
    query=$2
    directory=$3
    lag=$4
    shift 4
    
    # The rows show the database at the start of the query, or earlier on a read replica.
    began=$(date +%s)
    as_of=$(date -u -d "@$((began - lag))" +%Y-%m-%dT%H:%M:%SZ)
    
    "$@" <"$query" >"$directory/rows"
    
    cat "$settings" >"$directory/deliverystat.yaml"
    printf '\nas-of: "%s"\n' "$as_of" >>"$directory/deliverystat.yaml"
  query.sql: "SELECT delivery_id, status, status_changed_at AS occurred_at, updated_at, closed_at, region, service FROM deliveries\nWHERE status \u003c\u003e 'DONE' OR updated_at \u003e now() - interval '25 hours'\n"
---
# Source: deliverystat/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
data:
  deliverystat.yaml: |
    admin-address: :8081
    api-token-file: /etc/deliverystat/secrets/api-tokens/tokens
    dimensions:
    - region
    - service
    drain-delay: 5s
    http-address: :8080
    http-tls-cert-file: /etc/deliverystat/secrets/api-tls/tls.crt
    http-tls-key-file: /etc/deliverystat/secrets/api-tls/tls.key
    kafka-brokers:
    - main-kafka-bootstrap.kafka:9093
    kafka-sasl-mechanism: SCRAM-SHA-512
    kafka-sasl-password-file: /etc/deliverystat/secrets/kafka-sasl/password
    kafka-sasl-user: deliverystat
    kafka-tls-ca-file: /etc/deliverystat/secrets/kafka-ca/ca.crt
    kafka-tls-cert-file: /etc/deliverystat/secrets/kafka-client/tls.crt
    kafka-tls-key-file: /etc/deliverystat/secrets/kafka-client/tls.key
    log-format: json
    notify: true
    notify-delay: 2m
    profile: /etc/deliverystat/profiles/acme.yaml
    schema-registry-ca-file: /etc/deliverystat/secrets/schema-registry-ca/ca.crt
    schema-registry-cert-file: /etc/deliverystat/secrets/schema-registry-client/tls.crt
    schema-registry-key-file: /etc/deliverystat/secrets/schema-registry-client/tls.key
    schema-registry-password-file: /etc/deliverystat/secrets/schema-registry/password
    schema-registry-url: https://registry.schemas:8081
    schema-registry-user: deliverystat
    sources:
    - acme-orders
    - acme-outbox
    standby: true
    state-dir: /var/lib/deliverystat/state
    stuck-after: WAITING=10m,ON_THE_WAY=40m
    topic-prefix: parcel-
---
# Source: deliverystat/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: deliverystat-profiles
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
data:
  acme.yaml: |
    name: acme
    lifecycle:
      - {name: WAITING, labels: {ko: 대기, en: Waiting}}
      - {name: ON_THE_WAY, labels: {ko: 배달 중, en: On the way}}
      - {name: DONE, terminal: true, labels: {ko: 완료, en: Done}}
---
# Source: deliverystat/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: deliverystat-dashboard
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    grafana_dashboard: "1"
data: # without indentation, because client-side apply copies the object into an annotation of at most 256 KiB
  deliverystat.json: |
    {"annotations":{"list":[{"builtIn":0,"datasource":{"type":"prometheus","uid":"$datasource"},"enable":true,"expr":"count by (namespace, job, version) (deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) unless count by (namespace, job, version) (deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 5m)","hide":false,"iconColor":"blue","name":"Deploys","tagKeys":"version","titleFormat":"{{version}}"},{"builtIn":0,"datasource":{"type":"prometheus","uid":"$datasource"},"enable":true,"expr":"ALERTS{alertname=~\"Deliverystat.*\",alertstate=\"firing\",cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}","hide":false,"iconColor":"red","name":"Alerts","tagKeys":"severity","titleFormat":"{{alertname}}"}]},"description":"How many deliveries are live, stuck, overdue and delivered, where, and how long they take.","editable":false,"fiscalYearStartMonth":0,"graphTooltip":1,"links":[{"asDropdown":false,"icon":"external link","includeVars":false,"keepTime":false,"tags":[],"targetBlank":true,"title":"Board","tooltip":"","type":"link","url":"${board:raw}/?${region_parameter}=${region:percentencode}&${service_parameter}=${service:percentencode}"},{"asDropdown":false,"icon":"external link","includeVars":true,"keepTime":true,"tags":[],"targetBlank":false,"title":"Service health","tooltip":"","type":"link","url":"/d/deliverystat-health"}],"panels":[{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Live deliveries, and those over a stuck threshold. If deliveries have promised times, also those that are past theirs, or close to it. Unknown is not 0.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"text","value":0}]},"unit":"locale"},"overrides":[{"matcher":{"id":"byFrameRefID","options":"C"},"properties":[{"id":"unit","value":"percentunit"},{"id":"decimals","value":1},{"id":"thresholds","value":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"green","value":0},{"color":"orange","value":0.1},{"color":"red","value":0.2}]}}]}]},"gridPos":{"h":4,"w":15,"x":0,"y":0},"id":1,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"text":{"titleSize":18,"valueSize":60},"textMode":"value_and_name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) or on () vector(-1)","instant":true,"legendFormat":"Live","range":false,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) or on () vector(-1)","instant":true,"legendFormat":"Stuck","range":false,"refId":"B"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) / clamp_min(sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), 1))","instant":true,"legendFormat":"Stuck share","range":false,"refId":"C"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_overdue_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_overdue_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_overdue_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_overdue_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))","instant":true,"legendFormat":"Overdue","range":false,"refId":"D"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_at_risk_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_at_risk_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_at_risk_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_at_risk_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))","instant":true,"legendFormat":"At risk","range":false,"refId":"E"}],"title":"Now","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Deliveries with a successful outcome since midnight in --time-zone. Unknown while the window (--allowed-lateness) does not reach back to midnight.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"text","value":0}]},"unit":"locale"},"overrides":[]},"gridPos":{"h":4,"w":5,"x":15,"y":0},"id":2,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"text":{"titleSize":18,"valueSize":60},"textMode":"value_and_name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(sum by (namespace, job, time_zone) (max by (namespace, job, status, time_zone) (((deliverystat_closed_today_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), \"note\", \"Since midnight, $1\", \"time_zone\", \"(.*)\") or label_replace(-1 * group by (namespace, job) (deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",instance!~\"$service\"}), \"note\", \"Select a region or a service, not both\", \"\", \"\")","instant":true,"legendFormat":"{{note}}","range":false,"refId":"A"}],"title":"Delivered today","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"The state of the replica that supplied these counts. Delayed: they may be over 30 seconds old, or a busy source has stopped. Unreliable: it has a warning, or deployments are mixed. The panel Warnings explains which.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"0":{"color":"green","text":"current"},"1":{"color":"orange","text":"delayed"},"2":{"color":"red","text":"unreliable"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null}]},"unit":"short"},"overrides":[{"matcher":{"id":"byType","options":"number"},"properties":[{"id":"links","value":[{"targetBlank":true,"title":"Open the board","url":"${board:raw}/?${region_parameter}=${region:percentencode}&${service_parameter}=${service:percentencode}"}]}]}]},"gridPos":{"h":4,"w":4,"x":20,"y":0},"id":3,"options":{"colorMode":"background_solid","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"textMode":"value","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job) (2 * group by (namespace, job) (count by (namespace, job, instance_id) (group by (namespace, job, instance_id, instance) (time() - timestamp(deliverystat_replica_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) < 90)) > 1) or 2 * (max by (namespace, job, type) ((deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > bool 0) or (((deliverystat_stuck_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > bool 30) == 1 or (((time() - timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > bool 90) == 1 or (max by (namespace, job, source) ((deliverystat_source_interrupted{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1) or (((deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > bool 30))","instant":true,"legendFormat":"Counts are","range":false,"refId":"A"}],"title":"Counts are","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Live deliveries by their latest status, relative to the largest count.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"min":0,"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"locale"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":7,"w":24,"x":0,"y":4},"id":5,"options":{"minVizHeight":75,"minVizWidth":75,"orientation":"auto","reduceOptions":{"calcs":[],"limit":256,"values":true},"showThresholdLabels":false,"showThresholdMarkers":false,"sizing":"auto"},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Live by status","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"gauge"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Live deliveries that are over a stuck threshold, by their latest status.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"locale"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":3,"w":24,"x":0,"y":11},"id":7,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":[],"limit":256,"values":true},"showPercentChange":false,"text":{"titleSize":16,"valueSize":36},"textMode":"value_and_name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, status) ((deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Stuck by status","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"What the warnings of the replica that supplied these counts mean. The board has the cause and the fix under Details. If comparisons with the database are recorded, the last one follows. It is orange after three missed runs.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"orange","value":1}]},"unit":"locale"},"overrides":[]},"gridPos":{"h":3,"w":24,"x":0,"y":14},"id":4,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"auto","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"text":{"valueSize":22},"textMode":"name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(max by (namespace, job, source) ((deliverystat_source_silent{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1 or (max by (namespace, job, source) ((deliverystat_source_interrupted{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1)) * on (namespace, job, source) group_left (age) count_values by (namespace, job, source) (\"age\", floor((time() - max by (namespace, job, source) ((deliverystat_source_newest_event_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) >= 0) / 60) < 120)","instant":true,"legendFormat":"No events from {{source}} for {{age}} min. Stuck and overdue may be too high","range":false,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(max by (namespace, job, source) ((deliverystat_source_silent{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1 or (max by (namespace, job, source) ((deliverystat_source_interrupted{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1)) * on (namespace, job, source) group_left (age) count_values by (namespace, job, source) (\"age\", floor((time() - max by (namespace, job, source) ((deliverystat_source_newest_event_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) >= 0) / 3600) >= 2)","instant":true,"legendFormat":"No events from {{source}} for {{age}} h. Stuck and overdue may be too high","range":false,"refId":"B"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"group by (namespace, job) ((max by (namespace, job, source) ((deliverystat_source_silent{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1 or (max by (namespace, job, source) ((deliverystat_source_interrupted{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1)) unless on (namespace, job, source) (time() - max by (namespace, job, source) ((deliverystat_source_newest_event_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) >= 0))","instant":true,"legendFormat":"No recent events. Stuck and overdue may be too high","range":false,"refId":"C"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace(label_replace((max by (namespace, job, type) ((deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",type!=\"source_silent\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > 0), \"text\", \"Events are missing after an outage. Live, stuck and overdue may be too high\", \"type\", \"source_gap\"), \"text\", \"Events are not being read. Stuck and overdue may be too high\", \"type\", \"source_unavailable\"), \"text\", \"Events may be delayed. Stuck and overdue may be too high\", \"type\", \"source_unverified\"), \"text\", \"Events are being ignored. Deliveries may be missing or out of date\", \"type\", \"events_ignored\"), \"text\", \"Some events were rejected. Deliveries may be missing or out of date\", \"type\", \"events_refused\"), \"text\", \"An event was rejected. A delivery may be missing or out of date\", \"type\", \"events_refused_one\"), \"text\", \"Some events were rejected. Deliveries may be missing or out of date\", \"type\", \"events_misplaced\"), \"text\", \"Some deliveries may be counted twice. Live, stuck and overdue may be too high\", \"type\", \"events_misplaced_mixed_keys\"), \"text\", \"Monthly reports lack details of some closed deliveries. The counts are right\", \"type\", \"summaries_incomplete\"), \"text\", \"Some events were skipped. Deliveries may be missing or out of date\", \"type\", \"events_skipped\"), \"text\", \"The demo counts only the events since {time}. Older deliveries are missing\", \"type\", \"events_skipped_demo_limit\"), \"text\", \"Some events may be lost. Deliveries may be missing or out of date\", \"type\", \"events_lost\"), \"text\", \"A field is missing in events. Overdue, stuck or regions may be wrong\", \"type\", \"field_missing\"), \"text\", \"Promised times are missing. Overdue and at risk may be too low\", \"type\", \"field_missing_promised_by\"), \"text\", \"Scheduled starts are missing. Stuck may be too high\", \"type\", \"field_missing_starts_at\"), \"text\", \"Closing times cannot be read. Late may be too high\", \"type\", \"field_missing_closed_at\"), \"text\", \"Some deliveries have an unknown status. Live and stuck may be too high\", \"type\", \"unknown_statuses\"), \"text\", \"Times may be in the wrong time zone. Stuck and overdue may be wrong\", \"type\", \"event_time_shifted\"), \"text\", \"An event is dated in the future. Live and closed may be wrong\", \"type\", \"stream_time_ahead\"), \"text\", \"Settings have changed. Earlier deliveries may be counted wrongly\", \"type\", \"profile_changed\"), \"text\", \"Not all deliveries could be corrected after a change of settings. Earlier deliveries may be counted wrongly\", \"type\", \"profile_changed_deliveries_in_doubt\"), \"text\", \"Some deliveries differ from the database. The counts may be wrong\", \"type\", \"differs_from_database\"), \"text\", \"Delivery IDs differ from those in the database. The counts cannot be checked\", \"type\", \"differs_from_database_ids\"), \"text\", \"Times differ from the database by a time zone. Stuck and overdue may be wrong\", \"type\", \"differs_from_database_zone\"), \"text\", \"Servers have different settings. Their numbers may differ\", \"type\", \"settings_differ\"), \"text\", \"Counting has stopped. Deliveries are missing or out of date\", \"type\", \"input_repartitioned\"), \"text\", \"An upgrade is in progress. Closed may be too high\", \"type\", \"closed_inexact\"), \"text\", \"The service reports a problem. Tell your platform team\", \"text\", \"\")","instant":true,"legendFormat":"{{text}}","range":false,"refId":"D"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"group by (namespace, job) (count by (namespace, job, instance_id) (group by (namespace, job, instance_id, instance) (time() - timestamp(deliverystat_replica_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) < 90)) > 1)","instant":true,"legendFormat":"Two replicas have one instance ID, so these counts may belong to another deployment. Tell your platform team","range":false,"refId":"E"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"0 * group by (namespace, job) ((topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) unless on (namespace, job) ((max by (namespace, job, type) ((deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) > 0) or (max by (namespace, job, source) ((deliverystat_source_interrupted{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) == 1) or group by (namespace, job) (count by (namespace, job, instance_id) (group by (namespace, job, instance_id, instance) (time() - timestamp(deliverystat_replica_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) < 90)) > 1))","instant":true,"legendFormat":"none","range":false,"refId":"F"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"-1 * absent((topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))","instant":true,"legendFormat":"unknown","range":false,"refId":"G"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(label_replace((label_replace(label_replace(label_replace(max by (namespace, job, instance) ((deliverystat_comparison_overdue{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job) group_left (result) count_values by (namespace, job) (\"result\", max by (namespace, job, instance) ((deliverystat_comparison_differences{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), \"result\", \"no differences\", \"result\", \"0\"), \"result\", \"1 differs\", \"result\", \"1\"), \"result\", \"$1 differ\", \"result\", \"([0-9]+)\")) * on (namespace, job) group_left (age) count_values by (namespace, job) (\"age\", floor(clamp_min(time() - max by (namespace, job, instance) ((deliverystat_comparison_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))), 0) / 60) < 120), \"age\", \"$1 min\", \"age\", \"(.+)\") or label_replace((label_replace(label_replace(label_replace(max by (namespace, job, instance) ((deliverystat_comparison_overdue{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job) group_left (result) count_values by (namespace, job) (\"result\", max by (namespace, job, instance) ((deliverystat_comparison_differences{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), \"result\", \"no differences\", \"result\", \"0\"), \"result\", \"1 differs\", \"result\", \"1\"), \"result\", \"$1 differ\", \"result\", \"([0-9]+)\")) * on (namespace, job) group_left (age) count_values by (namespace, job) (\"age\", floor(clamp_min(time() - max by (namespace, job, instance) ((deliverystat_comparison_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))), 0) / 3600) >= 2), \"age\", \"$1 h\", \"age\", \"(.+)\")) == 0","instant":true,"legendFormat":"Compared with the database {{age}} ago: {{result}}","range":false,"refId":"H"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(label_replace((label_replace(label_replace(label_replace(max by (namespace, job, instance) ((deliverystat_comparison_overdue{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job) group_left (result) count_values by (namespace, job) (\"result\", max by (namespace, job, instance) ((deliverystat_comparison_differences{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), \"result\", \"no differences\", \"result\", \"0\"), \"result\", \"1 differs\", \"result\", \"1\"), \"result\", \"$1 differ\", \"result\", \"([0-9]+)\")) * on (namespace, job) group_left (age) count_values by (namespace, job) (\"age\", floor(clamp_min(time() - max by (namespace, job, instance) ((deliverystat_comparison_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))), 0) / 60) < 120), \"age\", \"$1 min\", \"age\", \"(.+)\") or label_replace((label_replace(label_replace(label_replace(max by (namespace, job, instance) ((deliverystat_comparison_overdue{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job) group_left (result) count_values by (namespace, job) (\"result\", max by (namespace, job, instance) ((deliverystat_comparison_differences{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))), \"result\", \"no differences\", \"result\", \"0\"), \"result\", \"1 differs\", \"result\", \"1\"), \"result\", \"$1 differ\", \"result\", \"([0-9]+)\")) * on (namespace, job) group_left (age) count_values by (namespace, job) (\"age\", floor(clamp_min(time() - max by (namespace, job, instance) ((deliverystat_comparison_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))), 0) / 3600) >= 2), \"age\", \"$1 h\", \"age\", \"(.+)\")) == 1","instant":true,"legendFormat":"Compared with the database {{age}} ago: {{result}} · later comparisons are missing","range":false,"refId":"I"}],"title":"Warnings","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"The five regions with the highest stuck share, where fewer than 10 live deliveries count as 10. Orange from 10 %, and red from 20 %, at which the alert fires by default. Requires --dimensions=region.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"green","value":0},{"color":"orange","value":0.1},{"color":"red","value":0.2}]},"unit":"percentunit"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]},{"matcher":{"id":"byType","options":"number"},"properties":[{"id":"links","value":[{"targetBlank":true,"title":"Open the region on the board","url":"${board:raw}/?region=${__data.fields.region:percentencode}&${service_parameter}=${service:percentencode}"}]}]}]},"gridPos":{"h":5,"w":12,"x":0,"y":17},"id":6,"options":{"colorMode":"value","graphMode":"none","justifyMode":"auto","orientation":"horizontal","percentChangeColorMode":"standard","reduceOptions":{"calcs":[],"limit":5,"values":true},"showPercentChange":false,"text":{"valueSize":22},"textMode":"name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(label_replace(label_join((sum by (namespace, job, region) (max by (namespace, job, region, status) ((deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) / clamp_min(sum by (namespace, job, region) (max by (namespace, job, region, status) ((deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) > 0, 10)) * on (namespace, job, region) group_left (stuck) count_values by (namespace, job, region) (\"stuck\", sum by (namespace, job, region) (max by (namespace, job, region, status) ((deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))) * on (namespace, job, region) group_left (live) count_values by (namespace, job, region) (\"live\", sum by (namespace, job, region) (max by (namespace, job, region, status) ((deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region=~\"$region\",region!=\"_other\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))), \"summary\", \";\", \"stuck\", \"live\", \"region\"), \"summary\", \"no region · $1 of $2\", \"summary\", \"([0-9]+);([0-9]+);\"), \"summary\", \"· $1 of $2\", \"summary\", \"(?s)([0-9]+);([0-9]+);.+\") or on () label_replace(vector(-1), \"summary\", \"no live deliveries, or no counts by region\", \"\", \"\")","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Worst regions: stuck of live","transformations":[{"id":"sortBy","options":{"sort":[{"desc":true,"field":"Value"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["region","summary","Value"]}}}],"transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Unsuccessful: the share of today's closed deliveries whose outcome the profile does not call successful. On time: the share of arrivals that met their first promise, among those for which that is known. A parcel in a locker has arrived. Coverage: the share for which it is known.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"decimals":1,"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"text","value":0}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":5,"w":12,"x":12,"y":17},"id":8,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"text":{"titleSize":20,"valueSize":44},"textMode":"value_and_name","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"1 - sum by (namespace, job) (sum by (namespace, job, time_zone) (max by (namespace, job, status, time_zone) (((deliverystat_closed_today_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))) / (sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_closed_today_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) > 0) or -2 * group by (namespace, job) (sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_closed_today_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) == 0) or on () vector(-1)","instant":true,"legendFormat":"Unsuccessful today","range":false,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(sum by (namespace, job) (max by (namespace, job, promise) ((deliverystat_successful_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\",promise=~\"on_time\"} or deliverystat_successful_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\",promise=~\"on_time\"} or deliverystat_successful_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time\"} or deliverystat_successful_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) / (sum by (namespace, job) (max by (namespace, job, promise) ((deliverystat_successful_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time|late\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) > 0)) * on (namespace, job) group_left (hours) count_values by (namespace, job) (\"hours\", round(max by (namespace, job) (deliverystat_closed_window_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) / 3600, 0.01))","instant":true,"legendFormat":"On time, last {{hours}} h","range":false,"refId":"B"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(sum by (namespace, job) (max by (namespace, job, promise) ((deliverystat_successful_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time|late\"} or deliverystat_successful_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\"on_time|late\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) / (sum by (namespace, job) (max by (namespace, job, promise) ((deliverystat_successful_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\",promise=~\".+\"} or deliverystat_successful_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\",promise=~\".+\"} or deliverystat_successful_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\".+\"} or deliverystat_successful_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\",promise=~\".+\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))) > 0)) * on (namespace, job) group_left (hours) count_values by (namespace, job) (\"hours\", round(max by (namespace, job) (deliverystat_closed_window_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) / 3600, 0.01))","instant":true,"legendFormat":"Coverage of on time","range":false,"refId":"C"}],"title":"Outcomes","transparent":false,"type":"stat"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":22},"id":9,"panels":[],"title":"Trends and durations","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"A gap means that no replica had fresh counts.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"locale"},"overrides":[{"matcher":{"id":"byRegexp","options":"/^(now|median)$/"},"properties":[{"id":"color","value":{"fixedColor":"blue","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/^(overdue|90th percentile)$/"},"properties":[{"id":"color","value":{"fixedColor":"purple","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/last week$/"},"properties":[{"id":"custom.lineStyle","value":{"dash":[10,10],"fill":"dash"}},{"id":"color","value":{"fixedColor":"#8e8e8e","mode":"fixed"}}]}]},"gridPos":{"h":8,"w":12,"x":0,"y":23},"id":10,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))","instant":false,"legendFormat":"now","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} offset 1w or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} offset 1w or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} offset 1w or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"} offset 1w) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w))))","instant":false,"legendFormat":"last week","range":true,"refId":"B"}],"title":"Live, and last week","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"A rising line indicates unattended deliveries. If deliveries have promised times, the overdue ones are shown too.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"locale"},"overrides":[{"matcher":{"id":"byRegexp","options":"/^(now|median)$/"},"properties":[{"id":"color","value":{"fixedColor":"blue","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/^(overdue|90th percentile)$/"},"properties":[{"id":"color","value":{"fixedColor":"purple","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/last week$/"},"properties":[{"id":"custom.lineStyle","value":{"dash":[10,10],"fill":"dash"}},{"id":"color","value":{"fixedColor":"#8e8e8e","mode":"fixed"}}]}]},"gridPos":{"h":8,"w":12,"x":12,"y":23},"id":11,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_stuck_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))","instant":false,"legendFormat":"now","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} offset 1w or deliverystat_stuck_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} offset 1w or deliverystat_stuck_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} offset 1w or deliverystat_stuck_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"} offset 1w) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 1w))))","instant":false,"legendFormat":"last week","range":true,"refId":"B"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) ((deliverystat_overdue_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_overdue_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_overdue_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_overdue_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))))","instant":false,"legendFormat":"overdue","range":true,"refId":"C"}],"title":"Stuck, and last week","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Stays that ended in the last hour, in all regions and services. The board shows how long live deliveries have waited so far.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"min":0,"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"s"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":8,"w":6,"x":0,"y":31},"id":12,"options":{"displayMode":"basic","legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":false},"maxVizHeight":300,"minVizHeight":16,"minVizWidth":8,"namePlacement":"auto","orientation":"horizontal","reduceOptions":{"calcs":[],"limit":256,"values":true},"showUnfilled":true,"sizing":"auto","valueMode":"color"},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(histogram_quantile(0.5, sum by (namespace, job, status, le) (rate(deliverystat_status_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h]))) >= 0) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Time in status of completed stays, median","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"bargauge"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Stays that ended in the last hour, in all regions and services. The board shows how long live deliveries have waited so far.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"min":0,"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"s"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":8,"w":6,"x":6,"y":31},"id":13,"options":{"displayMode":"basic","legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":false},"maxVizHeight":300,"minVizHeight":16,"minVizWidth":8,"namePlacement":"auto","orientation":"horizontal","reduceOptions":{"calcs":[],"limit":256,"values":true},"showUnfilled":true,"sizing":"auto","valueMode":"color"},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"(histogram_quantile(0.9, sum by (namespace, job, status, le) (rate(deliverystat_status_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h]))) >= 0) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Time in status of completed stays, 90th percentile","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"bargauge"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"From the first event to a successful outcome, over one hour, in all regions and services.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[{"matcher":{"id":"byRegexp","options":"/^(now|median)$/"},"properties":[{"id":"color","value":{"fixedColor":"blue","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/^(overdue|90th percentile)$/"},"properties":[{"id":"color","value":{"fixedColor":"purple","mode":"fixed"}}]},{"matcher":{"id":"byRegexp","options":"/last week$/"},"properties":[{"id":"custom.lineStyle","value":{"dash":[10,10],"fill":"dash"}},{"id":"color","value":{"fixedColor":"#8e8e8e","mode":"fixed"}}]}]},"gridPos":{"h":8,"w":12,"x":12,"y":31},"id":14,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.5, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h]) and on (namespace, job, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) >= 0","instant":false,"legendFormat":"median","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.9, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h]) and on (namespace, job, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) >= 0","instant":false,"legendFormat":"90th percentile","range":true,"refId":"B"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.5, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h] offset 1w) and on (namespace, job, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) >= 0","instant":false,"legendFormat":"median, last week","range":true,"refId":"C"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.9, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h] offset 1w) and on (namespace, job, status) deliverystat_successful_status{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) >= 0","instant":false,"legendFormat":"90th percentile, last week","range":true,"refId":"D"}],"title":"Delivery time, and last week","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"A gap means that no replica had fresh counts.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"fillOpacity":40,"lineWidth":0,"showPoints":"never","stacking":{"mode":"normal"}},"min":0,"unit":"locale"},"overrides":[{"matcher":{"id":"byRegexp","options":"/^unknown$/i"},"properties":[{"id":"color","value":{"fixedColor":"#8e8e8e","mode":"fixed"}}]}]},"gridPos":{"h":8,"w":12,"x":0,"y":39},"id":15,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, status) ((deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"} or deliverystat_deliveries_by_region_and_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","instant":false,"legendFormat":"{{status_label}}","range":true,"refId":"A"}],"title":"Live by status, over time","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Deliveries that closed since midnight in --time-zone, for a region or a service, but not both.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"min":0,"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"locale"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":8,"w":6,"x":12,"y":39},"id":16,"options":{"displayMode":"basic","legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":false},"maxVizHeight":300,"minVizHeight":16,"minVizWidth":8,"namePlacement":"auto","orientation":"horizontal","reduceOptions":{"calcs":[],"limit":256,"values":true},"showUnfilled":true,"sizing":"auto","valueMode":"color"},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, status) ((deliverystat_closed_today_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\",region=~\"$region\",instance=~\"$service\"} or deliverystat_closed_today_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$region\",instance!~\"$service\",service=~\"$service\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Closed today","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"bargauge"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Deliveries that closed within --allowed-lateness, in all regions and services.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"min":0,"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"blue","value":0}]},"unit":"locale"},"overrides":[{"matcher":{"id":"byType","options":"string"},"properties":[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]}]},"gridPos":{"h":8,"w":6,"x":18,"y":39},"id":17,"options":{"displayMode":"basic","legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":false},"maxVizHeight":300,"minVizHeight":16,"minVizWidth":8,"namePlacement":"auto","orientation":"horizontal","reduceOptions":{"calcs":[],"limit":256,"values":true},"showUnfilled":true,"sizing":"auto","valueMode":"color"},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, status) ((deliverystat_closed_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) (topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_stuck_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or on (namespace, job) topk by (namespace, job) (1, (timestamp(deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) - deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) and on (namespace, job, instance) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))) * on (namespace, job, status) group_left (rank, status_label) topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}))","format":"table","instant":true,"legendFormat":"__auto","range":false,"refId":"A"}],"title":"Closed in the window (24 h by default), unfiltered","transformations":[{"id":"sortBy","options":{"sort":[{"desc":false,"field":"rank"}]}},{"id":"filterFieldsByName","options":{"include":{"names":["status_label","Value"]}}}],"transparent":false,"type":"bargauge"}],"refresh":"30s","schemaVersion":42,"tags":["deliverystat"],"templating":{"list":[{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","includeAll":false,"label":"Data source","multi":false,"name":"datasource","query":"prometheus","skipUrlSync":false,"type":"datasource"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"namespace","multi":false,"name":"namespace","query":"label_values(deliverystat_build_info, namespace)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"job","multi":false,"name":"job","query":"label_values(deliverystat_build_info{namespace=~\"$namespace\"}, job)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"cluster","multi":false,"name":"cluster","query":"label_values(deliverystat_build_info{namespace=~\"$namespace\",job=~\"$job\"}, cluster)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allValue":".*","allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"All","value":"$__all"},"datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":true,"label":"region","multi":false,"name":"region","query":"label_values(deliverystat_deliveries_by_region{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",region!=\"_other\"}, region)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allValue":".*","allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"All","value":"$__all"},"datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":true,"label":"service","multi":false,"name":"service","query":"label_values(deliverystat_deliveries_by_service{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",service!=\"_other\"}, service)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"http://localhost:8080","value":"http://localhost:8080"},"includeAll":false,"label":"Board URL","multi":false,"name":"board","query":"http://localhost:8080","skipUrlSync":false,"type":"textbox"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"hide":2,"includeAll":false,"label":"region_parameter","multi":false,"name":"region_parameter","query":"query_result(label_replace(group(deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$region\"}), \"parameter\", \"region\", \"\", \"\") or on () label_replace(vector(1), \"parameter\", \"any_region\", \"\", \"\"))","refresh":2,"regex":"/parameter=\"(\\w+)\"/","skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"hide":2,"includeAll":false,"label":"service_parameter","multi":false,"name":"service_parameter","query":"query_result(label_replace(group(deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance!~\"$service\"}), \"parameter\", \"service\", \"\", \"\") or on () label_replace(vector(1), \"parameter\", \"any_service\", \"\", \"\"))","refresh":2,"regex":"/parameter=\"(\\w+)\"/","skipUrlSync":false,"sort":1,"type":"query"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Deliveries","uid":"deliverystat"}
  deliverystat-health.json: |
    {"annotations":{"list":[{"builtIn":0,"datasource":{"type":"prometheus","uid":"$datasource"},"enable":true,"expr":"count by (namespace, job, version) (deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) unless count by (namespace, job, version) (deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} offset 5m)","hide":false,"iconColor":"blue","name":"Deploys","tagKeys":"version","titleFormat":"{{version}}"},{"builtIn":0,"datasource":{"type":"prometheus","uid":"$datasource"},"enable":true,"expr":"ALERTS{alertname=~\"Deliverystat.*\",alertstate=\"firing\",cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}","hide":false,"iconColor":"red","name":"Alerts","tagKeys":"severity","titleFormat":"{{alertname}}"}]},"description":"Freshness, sources, processors, Kafka transactions, API and runtime of deliverystat.","editable":false,"fiscalYearStartMonth":0,"graphTooltip":1,"links":[{"asDropdown":false,"icon":"external link","includeVars":true,"keepTime":true,"tags":[],"targetBlank":false,"title":"Deliveries","tooltip":"","type":"link","url":"/d/deliverystat"}],"panels":[{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":0},"id":1,"panels":[],"title":"Summary","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"The share of the wanted replicas that are up and have recovered, in the role with the lowest share. Without the recording rules, the share of the scrape targets.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"red","value":0},{"color":"orange","value":0.001},{"color":"green","value":1}]},"unit":"percentunit"},"overrides":[]},"gridPos":{"h":5,"w":8,"x":0,"y":1},"id":2,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"textMode":"value","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"min by (namespace, job) (clamp_max(role:deliverystat_ready:sum{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} / role:deliverystat_wanted_replicas:max{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}, 1)) or avg by (namespace, job) (deliverystat_ready{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"} or on (namespace, job, instance) up{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":true,"legendFormat":"Replicas ready","range":false,"refId":"A"}],"title":"Replicas ready","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Upper bound on the age of the counts, on the replica that is furthest behind.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"green","value":0},{"color":"orange","value":30},{"color":"red","value":60}]},"unit":"s"},"overrides":[]},"gridPos":{"h":5,"w":8,"x":8,"y":1},"id":3,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"textMode":"value","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job) (deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":true,"legendFormat":"Staleness","range":false,"refId":"A"}],"title":"Staleness","transparent":false,"type":"stat"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Reasons why the counts may be wrong. The board and /v1/counts give the cause and the fix.","fieldConfig":{"defaults":{"color":{"mode":"thresholds"},"mappings":[{"options":{"-1":{"color":"#8e8e8e","text":"unknown"},"-2":{"color":"#8e8e8e","text":"none closed"}},"type":"value"}],"noValue":"unknown","thresholds":{"mode":"absolute","steps":[{"color":"#8e8e8e","value":null},{"color":"green","value":0},{"color":"red","value":1}]},"unit":"locale"},"overrides":[]},"gridPos":{"h":5,"w":8,"x":16,"y":1},"id":4,"options":{"colorMode":"value","graphMode":"none","justifyMode":"center","orientation":"vertical","percentChangeColorMode":"standard","reduceOptions":{"calcs":["last"]},"showPercentChange":false,"textMode":"value","wideLayout":false},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, type) (deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) > 0 or sum by (namespace, job) (max by (namespace, job, type) (deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})) and on (namespace, job) deliverystat_deliveries{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}","instant":true,"legendFormat":"Warnings","range":false,"refId":"A"}],"title":"Warnings","transparent":false,"type":"stat"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":6},"id":5,"panels":[],"title":"Flow","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Deliveries that entered each status, per second.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":7},"id":6,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, to) (rate(deliverystat_transitions_total{to!=\"none\",cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{to}}","range":true,"refId":"A"}],"title":"Status transitions","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Input records per second, by processing result.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"fillOpacity":40,"lineWidth":0,"showPoints":"never","stacking":{"mode":"normal"}},"min":0,"unit":"eps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":7},"id":7,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, result) (rate(deliverystat_events_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{result}}","range":true,"refId":"A"}],"title":"Events by result","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Reasons why the counts may be wrong. events_refused means that rejected events are missing from them.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":15},"id":8,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, type) (deliverystat_warnings{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"{{type}}","range":true,"refId":"A"}],"title":"Warnings by type","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Rejected records per second, by reason.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"eps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":15},"id":9,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, reason) (rate(deliverystat_dead_letters_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{reason}}","range":true,"refId":"A"}],"title":"Dead letters","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":23},"id":10,"panels":[],"title":"Freshness","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Upper bound on the age of each replica's counts.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":0,"y":24},"id":11,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, instance) (deliverystat_staleness_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"})","instant":false,"legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"Staleness by replica","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Committed input offsets not yet reflected in the counts.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":6,"y":24},"id":12,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, partition) (deliverystat_lag_records{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"partition {{partition}}","range":true,"refId":"A"}],"title":"Lag","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Time from event time to commit (p50 and p99).","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":12,"y":24},"id":13,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.5, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval])))","instant":false,"interval":"1m","legendFormat":"p50","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval])))","instant":false,"interval":"1m","legendFormat":"p99","range":true,"refId":"B"}],"title":"Event latency","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"How far the writer and the clock of each source are behind, including --notify-delay. Empty without --notify.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":18,"y":24},"id":14,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job) (deliverystat_notification_lag_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"writer","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(max by (namespace, job, source) (deliverystat_notification_source_lag_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}), \"source\", \"input\", \"source\", \"\")","instant":false,"legendFormat":"{{source}}","range":true,"refId":"B"}],"title":"Notification lag","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":32},"id":15,"panels":[],"title":"Sources and audit","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Offsets that the counts are not known to reflect. A gap means that the lag is unknown.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":33},"id":16,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(max by (namespace, job, source) (deliverystat_source_lag_records{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or sum by (namespace, job) (max by (namespace, job, partition) (deliverystat_lag_records{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})), \"source\", \"(input)\", \"source\", \"\")","instant":false,"legendFormat":"{{source}}","range":true,"refId":"A"}],"title":"Lag by source","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Age of the newest event that the counts reflect. It grows while a source sends nothing, or only records that are ignored or rejected.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":33},"id":17,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"clamp_min(time() - (label_replace(max by (namespace, job, source) (deliverystat_source_newest_event_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) or max by (namespace, job) (deliverystat_newest_event_timestamp_seconds{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}), \"source\", \"(input)\", \"source\", \"\")), 0)","instant":false,"legendFormat":"{{source}}","range":true,"refId":"A"}],"title":"Silence by source","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Rejected events that have not been counted since, by reason.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":41},"id":18,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"label_replace(max by (namespace, job, source, reason) (deliverystat_rejected_events{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}) > 0 or on (namespace, job, source) label_replace(max by (namespace, job, source) (deliverystat_rejected_events{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}), \"reason\", \"none\", \"\", \"\"), \"source\", \"(input)\", \"source\", \"\")","instant":false,"legendFormat":"{{source}}, {{reason}}","range":true,"refId":"A"}],"title":"Rejected events by source","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"The difference that the last audit found and corrected, over all statuses. Any value other than 0 is an error.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":41},"id":19,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (max by (namespace, job, status) (abs(deliverystat_count_drift{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})))","instant":false,"legendFormat":"drift","range":true,"refId":"A"}],"title":"Count drift","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":49},"id":20,"panels":[],"title":"Processors","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"A replica receives requests once it has recovered.","fieldConfig":{"defaults":{"color":{"fixedColor":"#8e8e8e","mode":"fixed"},"custom":{"fillOpacity":70,"lineWidth":0},"mappings":[{"options":{"-1":{"color":"red","text":"down"},"0":{"color":"orange","text":"not ready"},"1":{"color":"green","text":"ready"}},"type":"value"}],"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":50},"id":21,"options":{"alignValue":"left","legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":false},"mergeValues":true,"perPage":20,"rowHeight":0.9,"showValue":"auto","tooltip":{"mode":"single","sort":"none"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, instance) (deliverystat_ready{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"} or (up{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"} == 0) - 1)","instant":false,"legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"Ready","transparent":false,"type":"state-timeline"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Changelog records left to read.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":50},"id":22,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, instance) (deliverystat_recovery_remaining_records{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"})","instant":false,"legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"Recovery","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Rebalances, and processor restarts by reason, per second.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":50},"id":23,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job) (rate(deliverystat_rebalances_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"rebalances","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, reason) (rate(deliverystat_attempts_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{reason}}","range":true,"refId":"B"}],"title":"Rebalances and failures","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":58},"id":24,"panels":[],"title":"Kafka","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Kafka transactions per second, by result. Each commits one epoch.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"ops"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":0,"y":59},"id":25,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, group, result) (rate(deliverystat_transactions_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{group}} {{result}}","range":true,"refId":"A"}],"title":"Transactions","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Time from the end of an epoch to the end of its transaction (p99).","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":8,"y":59},"id":26,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_transaction_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval])))","instant":false,"interval":"1m","legendFormat":"p99","range":true,"refId":"A"}],"title":"Transaction duration","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Input offsets between the last stable offset and the high watermark.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":8,"x":16,"y":59},"id":27,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, partition) (deliverystat_open_transaction_records{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"partition {{partition}}","range":true,"refId":"A"}],"title":"Blocked by open transactions","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":67},"id":28,"panels":[],"title":"API","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Requests per second, by route and status code.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"reqps"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":68},"id":29,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, handler, code) (rate(deliverystat_http_request_duration_seconds_count{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{handler}} {{code}}","range":true,"refId":"A"}],"title":"Requests","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Response time by route (p99).","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"s"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":68},"id":30,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"histogram_quantile(0.99, sum by (namespace, job, handler, le) (rate(deliverystat_http_request_duration_seconds_bucket{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval])))","instant":false,"interval":"1m","legendFormat":"{{handler}}","range":true,"refId":"A"}],"title":"Request duration","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":76},"id":31,"panels":[],"title":"Runtime","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Cores in use.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":0,"y":77},"id":32,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, instance) (rate(process_cpu_seconds_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"}[$__rate_interval]))","instant":false,"interval":"1m","legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"CPU","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Resident memory.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":6,"y":77},"id":33,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, instance) (process_resident_memory_bytes{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"})","instant":false,"legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"Memory","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Space left in the file system with the state directory.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"bytes"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":12,"y":77},"id":34,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"min by (namespace, job, instance_id) (deliverystat_disk_available_bytes{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"})","instant":false,"legendFormat":"{{instance_id}}","range":true,"refId":"A"}],"title":"Available disk space","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Continuous growth indicates a leak.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":6,"x":18,"y":77},"id":35,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job, instance) (go_goroutines{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\",instance=~\"$instance\"})","instant":false,"legendFormat":"{{instance}}","range":true,"refId":"A"}],"title":"Goroutines","transparent":false,"type":"timeseries"},{"collapsed":false,"gridPos":{"h":1,"w":24,"x":0,"y":85},"id":36,"panels":[],"title":"Repairs and notifications","type":"row"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Deliveries that the last comparison has left different, and those that it has repaired. Empty without reconcile --record.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"axisSoftMax":1,"showPoints":"never"},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":0,"y":86},"id":37,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job) (deliverystat_comparison_differences{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"different","range":true,"refId":"A"},{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"max by (namespace, job) (deliverystat_comparison_repaired{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"})","instant":false,"legendFormat":"repaired","range":true,"refId":"B"}],"title":"Comparison with the database","transparent":false,"type":"timeseries"},{"datasource":{"type":"prometheus","uid":"$datasource"},"description":"Notifications raised in the preceding hour. Services page only on the safe ones. Empty without --notify.","fieldConfig":{"defaults":{"color":{"mode":"palette-classic"},"custom":{"fillOpacity":40,"lineWidth":0,"showPoints":"never","stacking":{"mode":"normal"}},"min":0,"unit":"short"},"overrides":[]},"gridPos":{"h":8,"w":12,"x":12,"y":86},"id":38,"options":{"legend":{"calcs":[],"displayMode":"list","placement":"bottom","showLegend":true},"tooltip":{"mode":"multi","sort":"desc"}},"repeatDirection":"h","targets":[{"datasource":{"type":"prometheus","uid":"$datasource"},"expr":"sum by (namespace, job, safety) (increase(deliverystat_notifications_raised_total{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}[1h]))","instant":false,"legendFormat":"{{safety}}","range":true,"refId":"A"}],"title":"Notifications by safety","transparent":false,"type":"timeseries"}],"refresh":"30s","schemaVersion":42,"tags":["deliverystat"],"templating":{"list":[{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","includeAll":false,"label":"Data source","multi":false,"name":"datasource","query":"prometheus","skipUrlSync":false,"type":"datasource"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"namespace","multi":false,"name":"namespace","query":"label_values(deliverystat_build_info, namespace)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"job","multi":false,"name":"job","query":"label_values(deliverystat_build_info{namespace=~\"$namespace\"}, job)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":false,"label":"cluster","multi":false,"name":"cluster","query":"label_values(deliverystat_build_info{namespace=~\"$namespace\",job=~\"$job\"}, cluster)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allValue":".*","allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"All","value":"$__all"},"datasource":{"type":"prometheus","uid":"$datasource"},"includeAll":true,"label":"instance","multi":true,"name":"instance","query":"label_values(deliverystat_build_info{cluster=~\"$cluster\",namespace=~\"$namespace\",job=~\"$job\"}, instance)","refresh":2,"skipUrlSync":false,"sort":1,"type":"query"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"$__all","value":"$__all"},"hide":2,"includeAll":false,"multi":false,"name":"region","query":"$__all","skipUrlSync":false,"type":"textbox"},{"allowCustomValue":true,"auto":false,"auto_count":30,"auto_min":"10s","current":{"text":"$__all","value":"$__all"},"hide":2,"includeAll":false,"multi":false,"name":"service","query":"$__all","skipUrlSync":false,"type":"textbox"}]},"time":{"from":"now-6h","to":"now"},"timezone":"browser","title":"Service health","uid":"deliverystat-health"}
---
# Source: deliverystat/templates/services.yaml
# For clients: all ready API pods of either workload, so that api.separate can change without downtime.
apiVersion: v1
kind: Service
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    deliverystat/api: "true"
  ports:
    - {name: https, port: 443, targetPort: http}
---
# Source: deliverystat/templates/services.yaml
# For Prometheus and pod DNS names: all pods, ready or not.
apiVersion: v1
kind: Service
metadata:
  name: deliverystat-pods
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    app.kubernetes.io/component: pods
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
  ports:
    - {name: http, port: 8080, targetPort: http}
    - {name: admin, port: 8081, targetPort: admin}
---
# Source: deliverystat/templates/api.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: deliverystat-api
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
      app.kubernetes.io/component: api
  template:
    metadata:
      labels:
        app.kubernetes.io/name: deliverystat
        app.kubernetes.io/instance: deliverystat
        app.kubernetes.io/version: "0.13.0-dev"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/component: api
        deliverystat/api: "true"
        team: delivery
      annotations:
        checksum/config: 7212dc129dc8ea24d63fcf01ba225554956d3c58a436ce2b03e22fff34d592f4
        example.com/owner: delivery
    spec:
      serviceAccountName: deliverystat
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      # The variables of a service named deliverystat would look like settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets:
        - name: "registry"
      priorityClassName: "operations"
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: streams
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: deliverystat
              app.kubernetes.io/instance: deliverystat
              app.kubernetes.io/component: api
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: deliverystat
              app.kubernetes.io/instance: deliverystat
              app.kubernetes.io/component: api
      containers:
        - name: deliverystat
          image: "registry.example/deliverystat@sha256:0000000000000000000000000000000000000000000000000000000000000000"
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --config=/etc/deliverystat/config/deliverystat.yaml
            - --roles=api
            - --instance-id=$(POD_NAME)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: GOMEMLIMIT
              value: 1382MiB
            - name: DELIVERYSTAT_CONFIG
              value: /etc/deliverystat/config/deliverystat.yaml
          ports:
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 8081}
          # Passes once Kafka is reachable and the topics are valid. It allows a day, because a restart would only add delay.
          startupProbe:
            httpGet: {path: /startupz, port: admin}
            periodSeconds: 2
            failureThreshold: 43200
          # Passes once recovery is complete, however long that takes.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 2
            failureThreshold: 2
            timeoutSeconds: 2
          # Checks only the process: a Kafka outage is no reason to restart.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: 250m
              memory: 768Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: state, mountPath: /var/lib/deliverystat}
            - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: profiles, mountPath: /etc/deliverystat/profiles, readOnly: true}
            - {name: api-tls, mountPath: /etc/deliverystat/secrets/api-tls, readOnly: true}
            - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
            - {name: kafka-ca, mountPath: /etc/deliverystat/secrets/kafka-ca, readOnly: true}
            - {name: kafka-client, mountPath: /etc/deliverystat/secrets/kafka-client, readOnly: true}
            - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
            - {name: schema-registry, mountPath: /etc/deliverystat/secrets/schema-registry, readOnly: true}
            - {name: schema-registry-ca, mountPath: /etc/deliverystat/secrets/schema-registry-ca, readOnly: true}
            - {name: schema-registry-client, mountPath: /etc/deliverystat/secrets/schema-registry-client, readOnly: true}
      volumes:
        - emptyDir:
            sizeLimit: 4Gi
          name: state
        - name: config
          configMap: {name: deliverystat}
        - name: tmp
          emptyDir: {}
        - name: profiles
          configMap: {name: deliverystat-profiles}
        - name: api-tls
          secret: {secretName: "deliverystat-tls", defaultMode: 0440}
        - name: api-tokens
          secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
        - name: kafka-ca
          secret: {secretName: "main-cluster-ca-cert", defaultMode: 0440}
        - name: kafka-client
          secret: {secretName: "deliverystat-client", defaultMode: 0440}
        - name: kafka-sasl
          secret: {secretName: "deliverystat", defaultMode: 0440}
        - name: schema-registry
          secret: {secretName: "schema-registry", defaultMode: 0440}
        - name: schema-registry-ca
          secret: {secretName: "schemas-ca", defaultMode: 0440}
        - name: schema-registry-client
          secret: {secretName: "schemas-client", defaultMode: 0440}
---
# Source: deliverystat/templates/processors.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
spec:
  replicas: 3
  serviceName: deliverystat-pods
  # Pods start in parallel, initially and after an outage. Updates are still rolling.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
      app.kubernetes.io/component: processors
  template:
    metadata:
      labels:
        app.kubernetes.io/name: deliverystat
        app.kubernetes.io/instance: deliverystat
        app.kubernetes.io/version: "0.13.0-dev"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/component: processors
        team: delivery
      annotations:
        checksum/config: 7212dc129dc8ea24d63fcf01ba225554956d3c58a436ce2b03e22fff34d592f4
        example.com/owner: delivery
    spec:
      serviceAccountName: deliverystat
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      # The variables of a service named deliverystat would look like settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      imagePullSecrets:
        - name: "registry"
      priorityClassName: "operations"
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: streams
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: deliverystat
              app.kubernetes.io/instance: deliverystat
              app.kubernetes.io/component: processors
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: deliverystat
              app.kubernetes.io/instance: deliverystat
              app.kubernetes.io/component: processors
      containers:
        - name: deliverystat
          image: "registry.example/deliverystat@sha256:0000000000000000000000000000000000000000000000000000000000000000"
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --config=/etc/deliverystat/config/deliverystat.yaml
            - --roles=processors,api
            - --instance-id=$(POD_NAME)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: GOMEMLIMIT
              value: 1400MiB
            - name: DELIVERYSTAT_CONFIG
              value: /etc/deliverystat/config/deliverystat.yaml
          ports:
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 8081}
          # Passes once Kafka is reachable and the topics are valid. It allows a day, because a restart would only add delay.
          startupProbe:
            httpGet: {path: /startupz, port: admin}
            periodSeconds: 2
            failureThreshold: 43200
          # Passes once recovery is complete, however long that takes.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 2
            failureThreshold: 2
            timeoutSeconds: 2
          # Checks only the process: a Kafka outage is no reason to restart.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: state, mountPath: /var/lib/deliverystat}
            - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: profiles, mountPath: /etc/deliverystat/profiles, readOnly: true}
            - {name: api-tls, mountPath: /etc/deliverystat/secrets/api-tls, readOnly: true}
            - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
            - {name: kafka-ca, mountPath: /etc/deliverystat/secrets/kafka-ca, readOnly: true}
            - {name: kafka-client, mountPath: /etc/deliverystat/secrets/kafka-client, readOnly: true}
            - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
            - {name: schema-registry, mountPath: /etc/deliverystat/secrets/schema-registry, readOnly: true}
            - {name: schema-registry-ca, mountPath: /etc/deliverystat/secrets/schema-registry-ca, readOnly: true}
            - {name: schema-registry-client, mountPath: /etc/deliverystat/secrets/schema-registry-client, readOnly: true}
      volumes:
        - name: config
          configMap: {name: deliverystat}
        - name: tmp
          emptyDir: {}
        - name: profiles
          configMap: {name: deliverystat-profiles}
        - name: api-tls
          secret: {secretName: "deliverystat-tls", defaultMode: 0440}
        - name: api-tokens
          secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
        - name: kafka-ca
          secret: {secretName: "main-cluster-ca-cert", defaultMode: 0440}
        - name: kafka-client
          secret: {secretName: "deliverystat-client", defaultMode: 0440}
        - name: kafka-sasl
          secret: {secretName: "deliverystat", defaultMode: 0440}
        - name: schema-registry
          secret: {secretName: "schema-registry", defaultMode: 0440}
        - name: schema-registry-ca
          secret: {secretName: "schemas-ca", defaultMode: 0440}
        - name: schema-registry-client
          secret: {secretName: "schemas-client", defaultMode: 0440}
  # State stores can be restored from Kafka, so losing a volume only costs recovery time.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, so without them Argo CD may report a permanent difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources: {requests: {storage: 4Gi}}
---
# Source: deliverystat/templates/archive.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: deliverystat-summaries-archive # the alert looks for the end of it
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
  annotations:
    argocd.argoproj.io/ignore-healthcheck: "true"
spec:
  schedule: "30 0 * * *"
  timeZone: Etc/UTC # as its days are
  concurrencyPolicy: Forbid # two would do the same
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600 # one that hangs does not hold up the next
      # KubeJobFailed fires while a failed Job exists. The log of a daily run stays until the next run.
      ttlSecondsAfterFinished: 90000
      template:
        metadata:
          labels: # not those of the replicas, since no Service is to find it
            app.kubernetes.io/name: deliverystat-archive
            app.kubernetes.io/instance: deliverystat
            team: delivery
          annotations:
            example.com/owner: delivery
        spec:
          serviceAccountName: deliverystat-summaries-archive
          restartPolicy: Never
          automountServiceAccountToken: false
          # The variables of a service named deliverystat would look like settings.
          enableServiceLinks: false
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          imagePullSecrets:
            - name: "registry"
          priorityClassName: "operations"
          nodeSelector:
            kubernetes.io/arch: amd64
          tolerations:
            - effect: NoSchedule
              key: dedicated
              operator: Equal
              value: streams
          containers:
            - name: archive
              image: "registry.example/deliverystat@sha256:0000000000000000000000000000000000000000000000000000000000000000"
              imagePullPolicy: IfNotPresent
              args:
                - archive
                - --config=/etc/deliverystat/config/deliverystat.yaml
                - --to=s3://acme-books/deliveries
                - --s3-endpoint=https://s3.example
                - --since=2026-11-30
              env:
                - name: GOMEMLIMIT
                  value: 460MiB
                - name: AWS_REGION
                  value: eu-central-1
              envFrom:
                - secretRef: {name: deliverystat-bucket}
              resources:
                limits:
                  memory: 512Mi
                requests:
                  cpu: 250m
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
                - {name: tmp, mountPath: /tmp}
                - {name: profiles, mountPath: /etc/deliverystat/profiles, readOnly: true}
                - {name: api-tls, mountPath: /etc/deliverystat/secrets/api-tls, readOnly: true}
                - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
                - {name: kafka-ca, mountPath: /etc/deliverystat/secrets/kafka-ca, readOnly: true}
                - {name: kafka-client, mountPath: /etc/deliverystat/secrets/kafka-client, readOnly: true}
                - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
                - {name: schema-registry, mountPath: /etc/deliverystat/secrets/schema-registry, readOnly: true}
                - {name: schema-registry-ca, mountPath: /etc/deliverystat/secrets/schema-registry-ca, readOnly: true}
                - {name: schema-registry-client, mountPath: /etc/deliverystat/secrets/schema-registry-client, readOnly: true}
          volumes:
            - name: config
              configMap: {name: deliverystat}
            - name: tmp
              emptyDir: {}
            - name: profiles
              configMap: {name: deliverystat-profiles}
            - name: api-tls
              secret: {secretName: "deliverystat-tls", defaultMode: 0440}
            - name: api-tokens
              secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
            - name: kafka-ca
              secret: {secretName: "main-cluster-ca-cert", defaultMode: 0440}
            - name: kafka-client
              secret: {secretName: "deliverystat-client", defaultMode: 0440}
            - name: kafka-sasl
              secret: {secretName: "deliverystat", defaultMode: 0440}
            - name: schema-registry
              secret: {secretName: "schema-registry", defaultMode: 0440}
            - name: schema-registry-ca
              secret: {secretName: "schemas-ca", defaultMode: 0440}
            - name: schema-registry-client
              secret: {secretName: "schemas-client", defaultMode: 0440}
---
# Source: deliverystat/templates/comparison.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: deliverystat-database-comparison # the alert looks for the end of it
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
  annotations:
    argocd.argoproj.io/ignore-healthcheck: "true"
spec:
  schedule: "20 0-23/1 * * *"
  timeZone: Etc/UTC # which has no daylight saving time, so all intervals are equal
  suspend: false
  concurrencyPolicy: Forbid # each run continues the verdict of the previous one
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0 # a retry would confirm differences too soon, and add load to a database in trouble
      activeDeadlineSeconds: 3600 # a run that hangs must not block all later ones
      # KubeJobFailed fires while a failed Job exists. The log of a run stays until an hour after the next run.
      ttlSecondsAfterFinished: 7200
      template:
        metadata:
          labels:
            app.kubernetes.io/name: deliverystat-comparison
            app.kubernetes.io/instance: deliverystat
            team: delivery
          annotations:
            example.com/owner: delivery
        spec:
          serviceAccountName: deliverystat-database-comparison
          automountServiceAccountToken: false
          enableServiceLinks: false
          imagePullSecrets:
          - name: registry
          nodeSelector:
            kubernetes.io/arch: amd64
          priorityClassName: operations
          restartPolicy: Never
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          tolerations:
          - effect: NoSchedule
            key: dedicated
            operator: Equal
            value: streams
          initContainers:
            - name: export # has the credentials of the database, and none of Kafka
              image: "postgres:17-alpine"
              command:
                - sh
                - /etc/deliverystat/comparison/export.sh
                - /etc/deliverystat/config/deliverystat.yaml
                - /etc/deliverystat/comparison/query.sql
                - /export
                - "120"
              args:
                - psql
                - -X
                - --no-password
                - --quiet
                - --csv
                - --set=ON_ERROR_STOP=1
              env:
                - {name: "HOME", value: "/tmp"}
                - {name: "PGDATABASE", value: "shop"}
                - {name: "PGHOST", value: "orders-replica.shop"}
                - {name: "PGSSLMODE", value: "verify-full"}
                - {name: "PGSSLROOTCERT", value: "/etc/database-ca/ca.crt"}
              envFrom:
                - secretRef: {name: "orders-database"}
              resources:
                limits:
                  memory: 2Gi
                requests:
                  cpu: 250m
                  memory: 1Gi
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
                - {name: comparison, mountPath: /etc/deliverystat/comparison, readOnly: true}
                - {name: export, mountPath: /export}
                - {name: client-tmp, mountPath: /tmp}
                - {name: database, mountPath: /etc/database, readOnly: true}
                - {name: database-ca, mountPath: /etc/database-ca, readOnly: true}
          containers:
            - name: reconcile
              image: "registry.example/deliverystat@sha256:0000000000000000000000000000000000000000000000000000000000000000"
              imagePullPolicy: IfNotPresent
              args:
                - reconcile
                - /export/rows
                - --config=/export/deliverystat.yaml
                - "--in-flight=30s"
                - --record=1h
                - --apply=false # an argument overrides every variable and setting
                - --repair
                - --remove-missing=false
              env:
                - name: GOMEMLIMIT
                  value: 1843MiB
                - name: DELIVERYSTAT_AS_OF
                  value: ""
              resources:
                limits:
                  memory: 2Gi
                requests:
                  cpu: 250m
                  memory: 1Gi
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
                - {name: tmp, mountPath: /tmp}
                - {name: profiles, mountPath: /etc/deliverystat/profiles, readOnly: true}
                - {name: api-tls, mountPath: /etc/deliverystat/secrets/api-tls, readOnly: true}
                - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
                - {name: kafka-ca, mountPath: /etc/deliverystat/secrets/kafka-ca, readOnly: true}
                - {name: kafka-client, mountPath: /etc/deliverystat/secrets/kafka-client, readOnly: true}
                - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
                - {name: schema-registry, mountPath: /etc/deliverystat/secrets/schema-registry, readOnly: true}
                - {name: schema-registry-ca, mountPath: /etc/deliverystat/secrets/schema-registry-ca, readOnly: true}
                - {name: schema-registry-client, mountPath: /etc/deliverystat/secrets/schema-registry-client, readOnly: true}
                - {name: export, mountPath: /export, readOnly: true}
          volumes:
            - name: config
              configMap: {name: deliverystat}
            - name: tmp
              emptyDir: {}
            - name: profiles
              configMap: {name: deliverystat-profiles}
            - name: api-tls
              secret: {secretName: "deliverystat-tls", defaultMode: 0440}
            - name: api-tokens
              secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
            - name: kafka-ca
              secret: {secretName: "main-cluster-ca-cert", defaultMode: 0440}
            - name: kafka-client
              secret: {secretName: "deliverystat-client", defaultMode: 0440}
            - name: kafka-sasl
              secret: {secretName: "deliverystat", defaultMode: 0440}
            - name: schema-registry
              secret: {secretName: "schema-registry", defaultMode: 0440}
            - name: schema-registry-ca
              secret: {secretName: "schemas-ca", defaultMode: 0440}
            - name: schema-registry-client
              secret: {secretName: "schemas-client", defaultMode: 0440}
            - name: comparison
              configMap: {name: deliverystat-database-comparison}
            - name: export
              emptyDir: {}
            - name: client-tmp
              emptyDir: {}
            - name: database
              secret: {secretName: "orders-database", defaultMode: 0440}
            - name: database-ca
              secret: {secretName: "orders-ca", defaultMode: 0440}
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-events"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-events"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    message.timestamp.after.max.ms: 3600000
    retention.ms: 777600000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-endings"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-endings"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: compact
    delete.retention.ms: 604800000
    max.compaction.lag.ms: 604800000
    min.compaction.lag.ms: 7200000
    segment.bytes: 134217728
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-latest-delivery-table"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-latest-delivery-table"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: compact
    delete.retention.ms: 604800000
    max.compaction.lag.ms: 604800000
    min.compaction.lag.ms: 7200000
    segment.bytes: 134217728
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-status-tallies"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-status-tallies"
  partitions: 1
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    retention.ms: 86400000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-count-per-status-table"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-count-per-status-table"
  partitions: 1
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: compact
    delete.retention.ms: 604800000
    max.compaction.lag.ms: 604800000
    min.compaction.lag.ms: 7200000
    segment.bytes: 134217728
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-events-dead-letter"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-events-dead-letter"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    retention.ms: 2592000000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-summaries"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-summaries"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    retention.ms: 5443200000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-desk"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-desk"
  partitions: 1
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: compact
    delete.retention.ms: 604800000
    max.compaction.lag.ms: 604800000
    min.compaction.lag.ms: 7200000
    segment.bytes: 16777216
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-counts-history"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-counts-history"
  partitions: 1
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    message.timestamp.type: LogAppendTime
    retention.ms: 3110400000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-notifications"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-notifications"
  partitions: 8
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: delete
    retention.ms: 604800000
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: "parcel-delivery-notifications-open"
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: "parcel-delivery-notifications-open"
  partitions: 1
  replicas: 3
  config:
    min.insync.replicas: 2
    unclean.leader.election.enable: false
    cleanup.policy: compact
    delete.retention.ms: 604800000
    max.compaction.lag.ms: 604800000
    min.compaction.lag.ms: 7200000
    segment.bytes: 16777216
---
# Source: deliverystat/templates/strimzi.yaml
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: deliverystat
  namespace: kafka
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    strimzi.io/cluster: main
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls: # what `deliverystat topics acls` lists, also for the role corrections
      - resource: {type: topic, name: "parcel-delivery-events", patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-latest-delivery-table, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-delivery-endings, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-status-tallies, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-count-per-status-table, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-delivery-events-dead-letter, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-delivery-summaries, patternType: literal}
        operations: [Write, Read, DescribeConfigs]
      - resource: {type: topic, name: "parcel-delivery-desk", patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: topic, name: "parcel-counts-history", patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: transactionalId, name: parcel-delivery-desk/, patternType: prefix}
        operations: [Write]
      - resource: {type: topic, name: parcel-delivery-notifications, patternType: literal}
        operations: [Write, DescribeConfigs]
      - resource: {type: topic, name: parcel-delivery-notifications-open, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: transactionalId, name: parcel-delivery-notifications/, patternType: prefix}
        operations: [Write]
      - resource: {type: topic, name: "acme-orders", patternType: literal}
        operations: [Read]
      - resource: {type: topic, name: "acme-outbox", patternType: literal}
        operations: [Read]
      - resource: {type: group, name: parcel-latest-delivery, patternType: literal}
        operations: [Read]
      - resource: {type: transactionalId, name: parcel-latest-delivery/, patternType: prefix}
        operations: [Write]
      - resource: {type: group, name: parcel-count-per-status, patternType: literal}
        operations: [Read]
      - resource: {type: transactionalId, name: parcel-count-per-status/, patternType: prefix}
        operations: [Write]
      - resource: {type: group, name: parcel-normalize-acme-orders, patternType: literal}
        operations: [Read]
      - resource: {type: transactionalId, name: parcel-normalize-acme-orders/, patternType: prefix}
        operations: [Write]
      - resource: {type: group, name: parcel-normalize-acme-outbox, patternType: literal}
        operations: [Read]
      - resource: {type: transactionalId, name: parcel-normalize-acme-outbox/, patternType: prefix}
        operations: [Write]
---
# Source: deliverystat/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    release: prometheus
spec:
  groups:
    - name: deliverystat-replicas
      interval: 30s # the alerts forget a declaration after two minutes
      rules:
        - record: deliverystat:declared_replicas
          expr: vector(2)
          labels:
            namespace: "delivery"
            job: "deliverystat"
            role: api
            separate: "true"
        - record: deliverystat:declared_replicas
          expr: vector(3)
          labels:
            namespace: "delivery"
            job: "deliverystat"
            role: processors
    - name: deliverystat-recording
      rules:
      - expr: max by (cluster, namespace, job, status) (deliverystat_deliveries)
        record: status:deliverystat_deliveries:max
      - expr: max by (cluster, namespace, job, status) (deliverystat_closed_deliveries)
        record: status:deliverystat_closed_deliveries:max
      - expr: max by (cluster, namespace, job, status) (deliverystat_stuck_deliveries)
        record: status:deliverystat_stuck_deliveries:max
      - expr: max by (cluster, namespace, job, status, time_zone) (deliverystat_closed_today_deliveries)
        record: status:deliverystat_closed_today_deliveries:max
      - expr: max by (cluster, namespace, job, status) (deliverystat_promised_deliveries)
        record: status:deliverystat_promised_deliveries:max
      - expr: max by (cluster, namespace, job, status) (deliverystat_overdue_deliveries)
        record: status:deliverystat_overdue_deliveries:max
      - expr: max by (cluster, namespace, job, status) (deliverystat_at_risk_deliveries)
        record: status:deliverystat_at_risk_deliveries:max
      - expr: max by (cluster, namespace, job, promise) (deliverystat_successful_deliveries)
        record: promise:deliverystat_successful_deliveries:max
      - expr: sum by (cluster, namespace, job) (max by (cluster, namespace, job, partition)
          (deliverystat_lag_records))
        record: job:deliverystat_lag_records:sum
      - expr: sum by (cluster, namespace, job) (rate(deliverystat_events_total[5m]))
        record: job:deliverystat_events:rate5m
      - expr: sum by (cluster, namespace, job, instance) (deliverystat_recovery_remaining_records)
        record: instance:deliverystat_recovery_remaining_records:sum
      - expr: |
          sum by (cluster, namespace, job) (rate(deliverystat_http_request_duration_seconds_count{code=~"5.."}[5m]))
            / sum by (cluster, namespace, job) (rate(deliverystat_http_request_duration_seconds_count[5m]))
        record: job:deliverystat_http_errors:ratio_rate5m
      - expr: sum by (cluster, namespace, job) (rate(deliverystat_events_total{result!~"ignored|reread"}[1h]))
        record: job:deliverystat_feed_events:rate1h
      - expr: max by (cluster, namespace, job) (deliverystat_comparison_timestamp_seconds)
        record: job:deliverystat_comparison_timestamp_seconds:max
      - expr: changes(job:deliverystat_comparison_timestamp_seconds:max[25h]) / (25 *
          3600)
        record: job:deliverystat_comparisons:rate25h
      - expr: |
          max by (cluster, namespace, job) (deliverystat_comparison_repaired) * job:deliverystat_comparisons:rate25h
            * ((time() - job:deliverystat_comparison_timestamp_seconds:max) * job:deliverystat_comparisons:rate25h < bool 3)
        record: job:deliverystat_repairs:rate
      - expr: |
          sum by (cluster, namespace, job) (rate(deliverystat_notifications_raised_total{safety="in_doubt"}[1h]))
            / (sum by (cluster, namespace, job) (rate(deliverystat_notifications_raised_total{safety!="backdated"}[1h])) > 0)
        record: job:deliverystat_notifications_in_doubt:ratio_rate1h
      - expr: vector(1) and on () (hour() > 6 and hour() < 18)
        record: deliverystat:business_hours
      - expr: |
          group by (cluster, namespace, job, alertname) (
            ALERTS{alertname="DeliverystatInputSilent"}
              or deliverystat_source_interrupted{source!~"^$"} == 1
              or deliverystat_source_interrupted{source=""} == 1
              or (
                last_over_time(job:deliverystat_feed_interrupted:group{alertname!=""}[10m])
                  or max_over_time(
                    (count_over_time((sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[10m])) > 0)[80m:10m]) >= 6)[2h:10m]
                  )
              )
              and on (cluster, namespace, job) sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[15m])) == 0
          )
        record: job:deliverystat_feed_interrupted:group
      - expr: max by (cluster, namespace, job, instance_id) (max_over_time(deliverystat_disk_available_bytes[6h]))
        record: instance_id:deliverystat_disk_available_bytes:max6h
    - name: deliverystat-roles
      rules:
      - expr: |
          max by (cluster, namespace, job, role, separate) (
            last_over_time(deliverystat:declared_replicas{cluster!=""}[2m])
              or (
                last_over_time(deliverystat:declared_replicas{cluster=""}[2m])
                  unless on (namespace, job) last_over_time(deliverystat_build_info{cluster!=""}[2h])
              )
          )
        record: role:deliverystat_declared_replicas:max
      - expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_abandoned_total)
              or (up == 0 and last_over_time(deliverystat_abandoned_total[2h]))
          )
        labels:
          role: processors
        record: instance_role:deliverystat_ready:max
      - expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_limits_version)
              or (up == 0 and last_over_time(deliverystat_limits_version[2h]))
          ) unless on (cluster, namespace, job, instance) (
            instance_role:deliverystat_ready:max{role="processors"}
              and on (cluster, namespace, job) role:deliverystat_declared_replicas:max{separate="true"}
          )
        labels:
          role: api
        record: instance_role:deliverystat_ready:max
      - expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_stream_clients unless deliverystat_limits_version)
              or (up == 0 and last_over_time(deliverystat_stream_clients[2h]) unless last_over_time(deliverystat_limits_version[2h]))
          )
        labels:
          role: counts
        record: instance_role:deliverystat_ready:max
      - expr: |
          max by (cluster, namespace, job, role) (role:deliverystat_declared_replicas:max)
            or on (cluster, namespace, job) (
              count by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max)
                + on (cluster, namespace, job) group_left ()
                  count by (cluster, namespace, job) (up == 0 unless last_over_time(deliverystat_ready[2h]))
              or count by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max)
            )
        record: role:deliverystat_wanted_replicas:max
      - expr: |
          (sum by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max) and role:deliverystat_wanted_replicas:max)
            or 0 * role:deliverystat_wanted_replicas:max
        record: role:deliverystat_ready:sum
    - name: deliverystat
      rules:
      - alert: DeliverystatStale
        annotations:
          description: A replica serves counts that are up to {{ $value | humanizeDuration
            }} old.
          runbook_url: https://runbooks.example/DeliverystatStale.md
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} are stale
        expr: max by (cluster, namespace, job) (deliverystat_staleness_seconds) > 60
        for: 5m
        labels:
          severity: critical
      - alert: DeliverystatCountsUnreliable
        annotations:
          description: Responses include the warning {{ $labels.type }}. Its detail in
            /v1/counts gives the cause and the fix.
          runbook_url: https://runbooks.example/DeliverystatCountsUnreliable.md
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} may be wrong
        expr: |
          max by (cluster, namespace, job, type) (deliverystat_warnings{type!~"settings_differ|profile_changed|source_silent|events_ignored"}) > 0
          or (
            max by (cluster, namespace, job, type) (deliverystat_warnings{type="events_ignored"}) > 0
            unless on (cluster, namespace, job) deliverystat_warnings{type="source_silent"} > 0
          )
          or (
            max by (cluster, namespace, job, type) (deliverystat_warnings{type="profile_changed"}) > 0
            and max by (cluster, namespace, job, type) (deliverystat_warnings{type="profile_changed"} offset 25m) > 0
          )
        for: 5m
        labels:
          severity: warning
      - alert: DeliverystatTooManyValues
        annotations:
          description: It has {{ $value | humanize }} values, so it probably holds an
            ID. Counts are exact, but memory grows with each value.
          runbook_url: https://runbooks.example/DeliverystatTooManyValues.md
          summary: The dimension {{ $labels.dimension }} of {{ with $labels.cluster }}{{
            . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job
            }} has too many values
        expr: max by (cluster, namespace, job, dimension) (deliverystat_dimension_values)
          > 100000
        for: 15m
        labels:
          severity: warning
      - alert: DeliverystatLagGrowing
        annotations:
          description: Lag has been at least {{ $value | humanize }} records for 10 minutes
            and is growing.
          runbook_url: https://runbooks.example/DeliverystatLagGrowing.md
          summary: Lag of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} is growing
        expr: min_over_time(job:deliverystat_lag_records:sum[10m]) > 1000 and deriv(job:deliverystat_lag_records:sum[10m])
          > 0
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatStuck
        annotations:
          description: At least {{ $value | humanize }} records are waiting, and none
            was processed for 2 minutes.
          runbook_url: https://runbooks.example/DeliverystatStuck.md
          summary: Processing in {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} has stalled
        expr: min_over_time(job:deliverystat_lag_records:sum[2m]) > 0 and on (cluster,
          namespace, job) sum by (cluster, namespace, job) (rate(deliverystat_events_total[2m]))
          == 0
        for: 1m
        labels:
          severity: critical
      - alert: DeliverystatInputSilent
        annotations:
          description: '{{ with $labels.source }}Source {{ . }}{{ else }}The input{{ end
            }} has no recent events, although it usually has at this time. Check the producers.'
          runbook_url: https://runbooks.example/DeliverystatInputSilent.md
          summary: A feed of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} has stopped
        expr: |
          max by (cluster, namespace, job, source) (
            last_over_time(deliverystat_source_silent{source!~"^$"}[10m]) or last_over_time(deliverystat_source_silent{source=""}[10m])
          ) == 1
        for: 1m
        labels:
          severity: warning
          type: source_silent
      - alert: DeliverystatInputSilent
        annotations:
          description: '{{ with $labels.source }}Source {{ . }}{{ else }}The input{{ end
            }} has had no events for 30 minutes, although it is being consumed. Check
            the producers.'
          runbook_url: https://runbooks.example/DeliverystatInputSilent.md
          summary: No events reach {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with
            $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} during business hours
        expr: |
          (
            sum by (cluster, namespace, job, source) (increase(deliverystat_source_events_total{result!="ignored", source!~"^$"}[30m])) == 0
              and (
                max by (cluster, namespace, job, source) (deliverystat_source_lag_records) == 0
                  or sum by (cluster, namespace, job, source) (increase(deliverystat_source_events_total[30m])) > 0
              )
            or sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[30m])) == 0
              and (job:deliverystat_lag_records:sum == 0 or sum by (cluster, namespace, job) (increase(deliverystat_events_total[30m])) > 0)
              unless on (cluster, namespace, job) deliverystat_source_events_total
          ) and on () deliverystat:business_hours
            unless on (cluster, namespace, job, source) last_over_time(deliverystat_source_silent[10m])
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatCountDrift
        annotations:
          description: The last audit found and corrected a difference of {{ $value }}.
          runbook_url: https://runbooks.example/DeliverystatCountDrift.md
          summary: Count of {{ $labels.status }} in {{ with $labels.cluster }}{{ . }}/{{
            end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has drifted
        expr: max by (cluster, namespace, job, status) (abs(deliverystat_count_drift))
          > 0
        for: 1m
        labels:
          severity: critical
      - alert: DeliverystatAuditNotRunning
        annotations:
          description: The last successful audit was {{ $value | humanizeDuration }} ago.
          runbook_url: https://runbooks.example/DeliverystatAuditNotRunning.md
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} are not being audited
        expr: time() - max by (cluster, namespace, job) (deliverystat_audit_last_success_timestamp_seconds)
          > 26 * 3600
        for: 30m
        labels:
          severity: warning
      - alert: DeliverystatNegativeCount
        annotations:
          description: A replica exported a count of {{ $value }}.
          runbook_url: https://runbooks.example/DeliverystatNegativeCount.md
          summary: Count of {{ $labels.status }} in {{ with $labels.cluster }}{{ . }}/{{
            end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is negative
        expr: |
          min by (cluster, namespace, job, status) (min_over_time(deliverystat_deliveries[5m])) < 0
            or min by (cluster, namespace, job, status) (min_over_time(deliverystat_closed_deliveries[5m])) < 0
        for: 0s
        labels:
          severity: critical
      - alert: DeliverystatDeadLetters
        annotations:
          description: About {{ $value | humanize }} records went to the dead letter topic
            in the last 15 minutes and are not counted.
          runbook_url: https://runbooks.example/DeliverystatDeadLetters.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} is rejecting records: {{ $labels.reason
            }}'
        expr: sum by (cluster, namespace, job, reason) (increase(deliverystat_dead_letters_total[15m]))
          > 0
        for: 1m
        labels:
          severity: warning
      - alert: DeliverystatNoReadyReplica
        annotations:
          description: All replicas with this role are down, not scheduled, or have not
            recovered. Their clients get no counts.
          runbook_url: https://runbooks.example/DeliverystatNoReadyReplica.md
          summary: No replica of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} with the role {{ $labels.role }} is ready
        expr: role:deliverystat_ready:sum{role=~"api|counts"} == 0 and on (cluster, namespace,
          job) deliverystat_ready
        for: 2m
        labels:
          severity: critical
      - alert: DeliverystatNoRedundancy
        annotations:
          description: For 10 minutes, at most one replica of a role has been ready. Without
            that one, the API is unavailable or counting stalls.
          runbook_url: https://runbooks.example/DeliverystatNoRedundancy.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} has no spare replica'
        expr: |
          group by (cluster, namespace, job) (
            (role:deliverystat_ready:sum == 1 or role:deliverystat_ready:sum{role="processors"} == 0)
              and role:deliverystat_wanted_replicas:max > 1
          ) and on (cluster, namespace, job) deliverystat_ready
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatReplicasDisagree
        annotations:
          description: Over 10 minutes, one replica's lowest count exceeded another's
            highest by {{ $value }}.
          runbook_url: https://runbooks.example/DeliverystatReplicasDisagree.md
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} disagree about {{ $labels.status }}
        expr: |
          max by (cluster, namespace, job, status) (min_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries)
            - min by (cluster, namespace, job, status) (max_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries) > 0
        for: 10m
        labels:
          severity: critical
      - alert: DeliverystatLimitsDiffer
        annotations:
          description: A replica is missing the last {{ $value }} threshold changes, so
            it reports different stuck deliveries.
          runbook_url: https://runbooks.example/DeliverystatLimitsDiffer.md
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} use different stuck thresholds
        expr: |
          max by (cluster, namespace, job) (min_over_time(deliverystat_limits_version[5m]) and deliverystat_limits_version)
            - min by (cluster, namespace, job) (deliverystat_limits_version) > 0
        for: 5m
        labels:
          severity: warning
      - alert: DeliverystatInputLost
        annotations:
          description: About {{ $value | humanize }} offsets of the input or a source
            were deleted before they were read.
          runbook_url: https://runbooks.example/DeliverystatInputLost.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} lost input'
        expr: |
          sum by (cluster, namespace, job) (increase(deliverystat_input_lost_total[1h]) or increase(deliverystat_source_lost_total[1h])) > 0
            or sum by (cluster, namespace, job) (
              deliverystat_input_lost_total unless deliverystat_input_lost_total offset 1h
                or deliverystat_source_lost_total unless deliverystat_source_lost_total offset 1h
            ) > 0
        for: 0s
        labels:
          severity: critical
      - alert: DeliverystatSourceStuck
        annotations:
          description: For 15 minutes, this source's consumer group has been failing repeatedly
            or waiting for a schema. Its events are not being counted.
          runbook_url: https://runbooks.example/DeliverystatSourceStuck.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} cannot read a source: {{ $labels.group
            }}'
        expr: |
          sum by (cluster, namespace, job, group) (increase(deliverystat_attempts_total{group=~".*normalize-.+"}[5m])) > 0
            or max by (cluster, namespace, job, group) (label_replace(deliverystat_source_waiting_seconds, "group", "normalize-$1", "source", "(.+)")) > 60
        for: 15m
        labels:
          severity: critical
      - alert: DeliverystatOpenTransaction
        annotations:
          description: At least {{ $value | humanize }} records have been waiting behind
            an open transaction for 10 minutes.
          runbook_url: https://runbooks.example/DeliverystatOpenTransaction.md
          summary: An open transaction blocks input partition {{ $labels.partition }}
            of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{
            . }}/{{ end }}{{ $labels.job }}
        expr: |
          max by (cluster, namespace, job, partition) (min_over_time(deliverystat_open_transaction_records[10m])
            >= max_over_time(deliverystat_open_transaction_records[10m] offset 10m) > 0)
        for: 1m
        labels:
          severity: critical
      - alert: DeliverystatDuplicateInstance
        annotations:
          description: '{{ $value }} processes use this --instance-id and keep fencing
            each other.'
          runbook_url: https://runbooks.example/DeliverystatDuplicateInstance.md
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} share the instance ID {{ $labels.instance_id
            }}
        expr: count by (cluster, namespace, job, instance_id) (deliverystat_replica_info)
          > 1
        for: 6m
        labels:
          severity: warning
      - alert: DeliverystatSettingsDiffer
        annotations:
          description: Replicas differ from each other or from the table in their counting
            settings, sources or profiles.
          runbook_url: https://runbooks.example/DeliverystatSettingsDiffer.md
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} have different settings
        expr: |
          count by (cluster, namespace, job) (count by (cluster, namespace, job, hash) (deliverystat_settings_info)) > 1
            or count by (cluster, namespace, job) (count by (cluster, namespace, job, sources_hash) (deliverystat_settings_info{sources_hash!=""})) > 1
            or max by (cluster, namespace, job) (deliverystat_warnings{type="settings_differ"}) > 0
        for: 15m
        labels:
          severity: warning
      - alert: DeliverystatRecoverySlow
        annotations:
          description: It has {{ $value | humanize }} records left to restore and will
            not finish within 30 minutes.
          runbook_url: https://runbooks.example/DeliverystatRecoverySlow.md
          summary: Replica {{ $labels.instance }} of {{ with $labels.cluster }}{{ . }}/{{
            end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is recovering
            slowly
        expr: |
          min_over_time(instance:deliverystat_recovery_remaining_records:sum[10m]) > 0
            and predict_linear(instance:deliverystat_recovery_remaining_records:sum[10m], 1800) > 0
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatDiskFilling
        annotations:
          description: It has {{ $value | humanize }}B available. That is under 10 % of
            its size, or lasts less than a week at the rate of the last three days.
          runbook_url: https://runbooks.example/DeliverystatDiskFilling.md
          summary: The disk of {{ $labels.instance_id }} in {{ with $labels.cluster }}{{
            . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job
            }} is filling up
        expr: |
          min by (cluster, namespace, job, instance_id) (
            deliverystat_disk_available_bytes < 0.1 * deliverystat_disk_size_bytes < 10 * 2^30
          ) or (
            instance_id:deliverystat_disk_available_bytes:max6h
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 1d - instance_id:deliverystat_disk_available_bytes:max6h)
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 2d - instance_id:deliverystat_disk_available_bytes:max6h offset 1d)
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 3d - instance_id:deliverystat_disk_available_bytes:max6h offset 2d)
          )
        for: 30m
        labels:
          severity: warning
      - alert: DeliverystatRebalanceStorm
        annotations:
          description: A replica took part in {{ $value | humanize }} rebalances in 30
            minutes. Each one pauses processing.
          runbook_url: https://runbooks.example/DeliverystatRebalanceStorm.md
          summary: Group {{ $labels.group }} of {{ with $labels.cluster }}{{ . }}/{{ end
            }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is rebalancing
            repeatedly
        expr: max by (cluster, namespace, job, group) (increase(deliverystat_rebalances_total[30m]))
          > 6
        for: 5m
        labels:
          severity: warning
      - alert: DeliverystatAbsent
        annotations:
          description: No replica has been scraped for 5 minutes. The state of the counts
            is unknown.
          runbook_url: https://runbooks.example/DeliverystatAbsent.md
          summary: Metrics of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} are absent
        expr: |
          (
            group by (cluster, namespace, job) (role:deliverystat_declared_replicas:max)
              or (
                group by (cluster, namespace, job) (last_over_time(deliverystat_build_info[2h]))
                  unless on (cluster, namespace, job) last_over_time(role:deliverystat_declared_replicas:max[3h])
              )
          ) unless on (cluster, namespace, job) deliverystat_build_info
            or (absent(last_over_time(deliverystat_build_info[2h])) unless on () last_over_time(role:deliverystat_declared_replicas:max[3h]))
        for: 5m
        labels:
          severity: critical
      - alert: DeliverystatAPIErrors
        annotations:
          description: '{{ $value | humanizePercentage }} of requests return a 5xx status.'
          runbook_url: https://runbooks.example/DeliverystatAPIErrors.md
          summary: The API of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} is returning errors
        expr: job:deliverystat_http_errors:ratio_rate5m > 0.05
        for: 5m
        labels:
          severity: critical
      - alert: DeliverystatNotificationsBehind
        annotations:
          description: '{{ if $labels.writer }}No replica writes them{{ else if eq $value
            1.0 }}Some wait for a source{{ else }}They are {{ $value | humanizeDuration
            }} late{{ end }}, so consumers do not learn of newly stuck or overdue deliveries.
            {{- range query (printf "group by (cause) (deliverystat_notifications_paused{cluster=%q,namespace=%q,job=%q}
            == 1)" $labels.cluster $labels.namespace $labels.job) }} {{- if eq .Labels.cause
            "profile_changed" }} The profile has changed. Run deliverystat reread. {{-
            else if eq .Labels.cause "new_source" }} A new source has not been read to
            its end. Check that the processors can read it. {{- else if eq .Labels.cause
            "source_behind" }} A source has stopped or is behind. Check its producer;
            deliverystat status names it. {{- else if eq .Labels.cause "backlog" }} The
            processors are behind. Check their lag. {{- else }} The writer is failing.
            Its check notifications in /readyz has the cause and the fix. {{- end }}{{
            end }}'
          runbook_url: https://runbooks.example/DeliverystatNotificationsBehind.md
          summary: Notifications of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with
            $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are behind
        expr: |
          max by (cluster, namespace, job) (deliverystat_notification_lag_seconds - deliverystat_notification_delay_seconds) > 21 * 60
            or group by (cluster, namespace, job) (deliverystat_notifications_paused{cause="source_behind"} == 1)
            or label_replace(
              group by (cluster, namespace, job) (deliverystat_notification_delay_seconds) unless on (cluster, namespace, job) deliverystat_notification_lag_seconds,
              "writer", "missing", "", ""
            )
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatNotificationsUnsafe
        annotations:
          description: Services that act only on safe notifications miss stuck and overdue
            deliveries. deliverystat status names the cause and the remedy.
          runbook_url: https://runbooks.example/DeliverystatNotificationsUnsafe.md
          summary: Most notifications of {{ with $labels.cluster }}{{ . }}/{{ end }}{{
            with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are not safe to
            page on
        expr: |
          last_over_time(job:deliverystat_notifications_in_doubt:ratio_rate1h[1d]) > 0.5 and (
            sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="in_doubt"}[1h])) >= 5
            or (
              sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="in_doubt"}[1d]))
                > sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="safe"}[1d]))
              and count_over_time((job:deliverystat_notifications_in_doubt:ratio_rate1h > 0.5)[1d:1h]) >= 3
            )
          )
        for: 2h
        labels:
          severity: warning
      - alert: DeliverystatArchiveBehind
        annotations:
          description: The last successful run was {{ $value | humanizeDuration }} ago.
            Summaries that expire in Kafka before a run are lost.
          runbook_url: https://runbooks.example/DeliverystatArchiveBehind.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.cronjob }} has not succeeded for two days'
        expr: |
          time() - max by (cluster, namespace, cronjob) (
            kube_cronjob_status_last_successful_time{cronjob=~".+-summaries-archive"}
              or on (cluster, namespace, cronjob) kube_cronjob_created{cronjob=~".+-summaries-archive"}
          ) > 2 * 86400
        for: 10m
        labels:
          severity: warning
      - alert: DeliverystatComparisonOverdue
        annotations:
          description: Three runs of reconcile --record in a row are missing, so lost
            events would go unnoticed.
          runbook_url: https://runbooks.example/DeliverystatComparisonOverdue.md
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} are not being compared with the database
        expr: min by (cluster, namespace, job) (deliverystat_comparison_overdue) == 1
        for: 5m
        labels:
          severity: warning
      - alert: DeliverystatComparisonNeverRecorded
        annotations:
          description: Its first run started over an hour ago, and no run has recorded
            a comparison with the database.
          runbook_url: https://runbooks.example/DeliverystatComparisonNeverRecorded.md
          summary: '{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.cronjob }} has never succeeded'
        expr: |
          group by (cluster, namespace, cronjob) (kube_cronjob_status_last_schedule_time{cronjob=~".+-database-comparison"} > 0)
            unless on (cluster, namespace, cronjob) kube_cronjob_status_last_successful_time > 0
            unless on (cluster, namespace) last_over_time(deliverystat_warnings{type="differs_from_database"}[10m]) > 0
        for: 1h
        labels:
          severity: warning
      - alert: DeliverystatManyRepairs
        annotations:
          description: The comparison repairs about {{ $value | printf "%.0f" }} deliveries
            in 6 hours, over 0.5 % of the events. A producer or the profile probably loses
            events.
          runbook_url: https://runbooks.example/DeliverystatManyRepairs.md
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace
            }}{{ . }}/{{ end }}{{ $labels.job }} keep needing repairs from the database
        expr: |
          avg_over_time(job:deliverystat_repairs:rate[6h]) * 6 * 3600 > 10
            and avg_over_time(job:deliverystat_repairs:rate[6h]) > 0.005 * avg_over_time(job:deliverystat_feed_events:rate1h[6h])
            and avg_over_time(job:deliverystat_repairs:rate[6h]) > 0.005 * avg_over_time(job:deliverystat_feed_events:rate1h[7d])
        for: 8h
        labels:
          severity: warning
    - name: deliverystat-operations
      rules:
      - alert: DeliverystatRegionStuck
        annotations:
          board_url: http://localhost:8080/?region={{ urlquery $labels.region }}
          description: They have been in one status, or without an event, for longer than
            their threshold. The board lists them.
          runbook_url: https://runbooks.example/DeliverystatRegionStuck.md
          summary: '{{ $value | humanizePercentage }} of the live deliveries {{ with $labels.region
            }}in {{ . }}{{ else }}without a region{{ end }} are stuck'
        expr: |
          max by (cluster, namespace, job, region) (
            (sum by (cluster, namespace, job, instance, region) (deliverystat_stuck_deliveries_by_region{region!="_other"}) >= 10)
              / sum by (cluster, namespace, job, instance, region) (deliverystat_deliveries_by_region)
              unless on (cluster, namespace, job, instance) deliverystat_staleness_seconds > 60
          ) >= 0.2 unless on (cluster, namespace, job) job:deliverystat_feed_interrupted:group
        for: 10m
        labels:
          severity: warning
          team: operations
---
# Source: deliverystat/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: deliverystat
  labels:
    app.kubernetes.io/name: deliverystat
    app.kubernetes.io/instance: deliverystat
    app.kubernetes.io/version: "0.13.0-dev"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: deliverystat-0.13.0-dev
    release: prometheus
spec:
  jobLabel: app.kubernetes.io/instance # two releases in one namespace stay apart
  scrapeClassicHistograms: true # the rules ask for their series, also where native ones are kept
  selector:
    matchLabels:
      app.kubernetes.io/name: deliverystat
      app.kubernetes.io/instance: deliverystat
      app.kubernetes.io/component: pods
  endpoints:
    - port: admin
      path: /metrics
      interval: 15s
      # The Operator's target label service renames ours to exported_service. This restores it,
      # also where honorLabels is overridden, as on OpenShift.
      metricRelabelings:
        - action: replace
          sourceLabels: [__name__, exported_service]
          regex: deliverystat_[a-z_]*_service;(.*)
          targetLabel: service
