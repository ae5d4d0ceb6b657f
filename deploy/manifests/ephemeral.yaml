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
    kafka-sasl-mechanism: OAUTHBEARER
    kafka-sasl-token-file: /etc/deliverystat/secrets/kafka-sasl/token
    log-format: json
    standby: true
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
  replicas: 2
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
        checksum/config: f9b596a7b98f1f9fed965f0600235dfeb2e8124bc5f7966fa305a6a084baaccc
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
            - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
      volumes:
        - emptyDir:
            sizeLimit: 4Gi
          name: state
        - name: config
          configMap: {name: deliverystat}
        - name: tmp
          emptyDir: {}
        - name: api-tokens
          secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
        - name: kafka-sasl
          secret: {secretName: "deliverystat-token", defaultMode: 0440}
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
          containers:
            - name: archive
              image: "deliverystat:0.13.0-dev"
              imagePullPolicy: IfNotPresent
              args:
                - archive
                - --config=/etc/deliverystat/config/deliverystat.yaml
                - --to=/archive/deliveries
              env:
                - name: GOMEMLIMIT
                  value: 460MiB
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
                - {name: api-tokens, mountPath: /etc/deliverystat/secrets/api-tokens, readOnly: true}
                - {name: kafka-sasl, mountPath: /etc/deliverystat/secrets/kafka-sasl, readOnly: true}
                - {name: archive, mountPath: /archive}
          volumes:
            - name: config
              configMap: {name: deliverystat}
            - name: tmp
              emptyDir: {}
            - name: api-tokens
              secret: {secretName: "deliverystat-tokens", defaultMode: 0440}
            - name: kafka-sasl
              secret: {secretName: "deliverystat-token", defaultMode: 0440}
            - name: archive
              persistentVolumeClaim: {claimName: books}
