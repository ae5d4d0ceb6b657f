{{- if (.Values.comparison).query -}}
{{- $c := .Values.comparison -}}
{{- $name := include "deliverystat.comparison" . -}}
{{- /* The defaults are repeated here, because `helm upgrade --reuse-values` from an older chart omits those of values.yaml. */ -}}
{{- $interval := $c.interval | default "15m" -}}
{{- $resources := $c.resources | default (dict "requests" (dict "cpu" "250m" "memory" "1Gi") "limits" (dict "memory" "2Gi")) -}}
{{- $once := eq $interval "once" -}}
{{- $seconds := include "deliverystat.seconds" (ternary "1d" $interval $once) | atoi -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }} # the alert looks for the end of it
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  annotations: {{- include "deliverystat.cronJobAnnotations" . | nindent 4 }}
spec:
  schedule: {{ include "deliverystat.schedule" (dict "seconds" $seconds "at" ($c.at | default "00:00")) | quote }}
  timeZone: Etc/UTC # which has no daylight saving time, so all intervals are equal
  suspend: {{ $once }}
  concurrencyPolicy: Forbid # each run continues the verdict of the previous one
  startingDeadlineSeconds: {{ $seconds }}
  {{- /* With only one, the next scheduled run could delete a run by hand before its log is read. */}}
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0 # a retry would confirm differences too soon, and add load to a database in trouble
      activeDeadlineSeconds: {{ max $seconds 600 }} # a run that hangs must not block all later ones
      # KubeJobFailed fires while a failed Job exists. The log of a run stays until an hour after the next run.
      ttlSecondsAfterFinished: {{ add $seconds 3600 }}
      template:
        metadata:
          labels:
            {{- include "deliverystat.comparer" . | nindent 12 }}
            {{- with .Values.podLabels }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          serviceAccountName: {{ $name }}
          {{- omit (include "deliverystat.jobPod" . | fromYaml) "initContainers" | toYaml | nindent 10 }}
          initContainers:
            {{- /* Sidecars come first, because the client may need one to reach the network. */}}
            {{- with .Values.extraInitContainers }}{{ toYaml . | nindent 12 }}{{ end }}
            - name: export # has the credentials of the database, and none of Kafka
              image: {{ $c.client.image | quote }}
              command:
                - sh
                - /etc/deliverystat/comparison/export.sh
                - /etc/deliverystat/config/deliverystat.yaml
                - /etc/deliverystat/comparison/query.sql
                - /export
                - {{ include "deliverystat.seconds" ($c.replicaLag | default "0s") | quote }}
              args: {{- toYaml $c.client.command | nindent 16 }}
              env:
                {{- range $variable, $value := merge (dict) ($c.client.env | default dict) (dict "HOME" "/tmp") }}
                - {name: {{ $variable | quote }}, value: {{ $value | quote }}}
                {{- end }}
              {{- with $c.client.secret }}
              envFrom:
                - secretRef: {name: {{ . | quote }}}
              {{- end }}
              resources: {{- toYaml $resources | nindent 16 }}
              securityContext:
                {{- include "deliverystat.containerSecurity" . | nindent 16 }}
              volumeMounts:
                - {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
                - {name: comparison, mountPath: /etc/deliverystat/comparison, readOnly: true}
                - {name: export, mountPath: /export}
                - {name: client-tmp, mountPath: /tmp}
                {{- if $c.client.secret }}
                - {name: database, mountPath: /etc/database, readOnly: true}
                {{- end }}
                {{- if $c.client.caSecret }}
                - {name: database-ca, mountPath: /etc/database-ca, readOnly: true}
                {{- end }}
          containers:
            - name: reconcile
              image: {{ include "deliverystat.image" . | quote }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              {{- if .Values.kafka.configSecret }}
              workingDir: {{ include "deliverystat.kafkaConfigPath" . }} # for relative paths in client.properties
              {{- end }}
              args:
                - reconcile
                - /export/rows
                - --config=/export/deliverystat.yaml
                {{- range $flag, $value := $c.flags }}
                - {{ printf "--%s=%v" $flag $value | quote }}
                {{- end }}
                - --record={{ $interval }}
                - --apply=false # an argument overrides every variable and setting
                {{- if $c.repair }}
                - --repair
                - --remove-missing=false
                {{- else }}
                - --repair=false
                {{- end }}
              env:
                {{- /* A variable would override the time in the file. An empty one counts as unset. */}}
                {{- $own := dict "DELIVERYSTAT_AS_OF" "" }}
                {{- include "deliverystat.env" (dict "root" . "resources" $resources "own" $own) | nindent 16 }}
              {{- with .Values.extraEnvFrom }}
              envFrom: {{- toYaml . | nindent 16 }}
              {{- end }}
              resources: {{- toYaml $resources | nindent 16 }}
              securityContext:
                {{- include "deliverystat.containerSecurity" . | nindent 16 }}
              volumeMounts:
                {{- include "deliverystat.mounts" . | nindent 16 }}
                - {name: export, mountPath: /export, readOnly: true}
          volumes:
            {{- include "deliverystat.volumes" . | nindent 12 }}
            - name: comparison
              configMap: {name: {{ $name }}}
            - name: export
              emptyDir: {}
            - name: client-tmp
              emptyDir: {}
            {{- with $c.client.secret }}
            - name: database
              secret: {secretName: {{ . | quote }}, defaultMode: 0440}
            {{- end }}
            {{- with $c.client.caSecret }}
            - name: database-ca
              secret: {secretName: {{ . | quote }}, defaultMode: 0440}
            {{- end }}
---
# The query is a file, because Kubernetes expands variables in arguments.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
data:
  export.sh: |
    {{- .Files.Get "files/export.sh" | trim | nindent 4 }}
  query.sql: {{ toJson $c.query }}
---
# A separate service account, so that no other pod needs a role for the database.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with $c.serviceAccountAnnotations | default (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- if .Values.networkPolicy.enabled }}
{{- $shared := .Values.networkPolicy.egress }}
{{- if and $shared (not $c.egress) }}
{{- fail "networkPolicy.egress also restricts the comparison: allow the database in comparison.egress" }}
{{- end }}
{{- if and $c.egress (not $shared) }}
{{- fail "comparison.egress alone would block Kafka and DNS: allow those in networkPolicy.egress" }}
{{- end }}
---
# A separate policy, so that the replicas cannot reach the database.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "deliverystat.comparer" . | nindent 6 }}
  policyTypes: [Ingress{{ if $shared }}, Egress{{ end }}]
  {{- with .Values.networkPolicy.extraIngress }}
  ingress: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if $shared }}
  egress: {{- concat $shared $c.egress | toYaml | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
