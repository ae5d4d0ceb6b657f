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
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
    - ports: [{port: admin}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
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
    drain-delay: 5s
    http-address: :8080
    kafka-brokers: kafka-bootstrap:9092
    log-format: json
    state-dir: /var/lib/deliverystat/state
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
    - {name: http, port: 80, targetPort: http}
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
        deliverystat/api: "true"
      annotations:
        checksum/config: cb859263ff363b8f179a9a6984a4146a232480fad889ad81a3539f0fa9924f60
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
          image: "deliverystat:0.13.0-dev"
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
            - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
      volumes:
        - name: config
          configMap: {name: deliverystat}
        - name: tmp
          emptyDir: {}
        - name: api-tokens
          secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
  # State stores can be restored from Kafka, so losing a volume only costs recovery time.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, so without them Argo CD may report a permanent difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 4Gi}}
