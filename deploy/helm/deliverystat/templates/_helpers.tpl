{{- /* Names and labels. */ -}}
{{- define "deliverystat.baseName" -}}
{{- .Values.fullnameOverride | default .Release.Name -}}
{{- end }}

{{- define "deliverystat.name" -}}
{{- include "deliverystat.baseName" . | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "deliverystat.selector" -}}
app.kubernetes.io/name: deliverystat
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* Labels of the `helm test` pod. They differ from those of the replicas, so that no Service selects it. */ -}}
{{- define "deliverystat.verifier" -}}
app.kubernetes.io/name: deliverystat-verify
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* Name of the CronJob. Kubernetes appends 11 characters for each job, and a name is limited to 63. */ -}}
{{- define "deliverystat.archive" -}}
{{- include "deliverystat.baseName" . | trunc 34 | trimSuffix "-" }}-summaries-archive
{{- end }}

{{- /* Pods lack the chart's version. Flux can change that version with every commit, which would restart them. */ -}}
{{- define "deliverystat.podLabels" -}}
{{ include "deliverystat.selector" . }}
app.kubernetes.io/version: {{ include "deliverystat.labelValue" .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "deliverystat.labels" -}}
{{ include "deliverystat.podLabels" . }}
helm.sh/chart: {{ include "deliverystat.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{- /* Flux appends "+DIGEST" to the version of a chart, which is not a valid label value. */ -}}
{{- define "deliverystat.labelValue" -}}
{{- . | replace "+" "_" | trunc 63 | trimAll "-_." -}}
{{- end }}

{{- define "deliverystat.image" -}}
{{- $i := .Values.image -}}
{{- if $i.digest }}{{ $i.repository }}@{{ $i.digest }}{{ else }}{{ $i.repository }}:{{ $i.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "deliverystat.defaultInput" -}}
{{- include "deliverystat.settings" . | fromYaml | dig "topic-prefix" "" }}delivery-events
{{- end }}

{{- define "deliverystat.input" -}}
{{- include "deliverystat.settings" . | fromYaml | dig "events-topic" "" | default (include "deliverystat.defaultInput" .) -}}
{{- end }}

{{- /*
Not empty if the chart renders the KafkaTopic of the input. Strimzi applies a KafkaTopic to an existing topic: it adds partitions,
and shortens the retention. Neither can be undone, and a topic with another name may belong to its producers.
*/ -}}
{{- define "deliverystat.ownsInput" -}}
{{- $chosen := .Values.strimzi.input -}}
{{- $ownName := eq (include "deliverystat.input" .) (include "deliverystat.defaultInput" .) -}}
{{- if kindIs "bool" $chosen | ternary $chosen $ownName }}true{{ end -}}
{{- end }}

{{- define "deliverystat.scheme" -}}
{{- ternary "https" "http" (ne .Values.api.tlsSecret "") -}}
{{- end }}

{{- /* GOMEMLIMIT is 90% of the memory limit of "resources". The rest is for memory outside the Go heap.
A "replica" of at least 2 GiB leaves at least 648 MiB, because the commands of the runbooks need 600 MiB of its pod. */ -}}
{{- define "deliverystat.gomemlimit" -}}
{{- $limit := .resources.limits.memory -}}
{{- $mib := trimSuffix "Mi" $limit | int -}}
{{- if hasSuffix "Gi" $limit }}{{ $mib = mul 1024 (trimSuffix "Gi" $limit | int) }}{{ end -}}
{{- $heap := div (mul $mib 9) 10 -}}
{{- if and .replica (ge $mib 2048) }}{{ $heap = min $heap (sub $mib 648) }}{{ end -}}
{{ $heap }}MiB
{{- end }}

{{- /* The settings as the file that --config names. */ -}}
{{- define "deliverystat.config" -}}
{{- $c := include "deliverystat.settings" . | fromYaml -}}
{{- include "deliverystat.locateProfiles" (dict "root" . "settings" $c) -}}
{{- $secrets := "/etc/deliverystat/secrets" -}}
{{- $_ := set $c "log-format" ($c | dig "log-format" "json") -}}
{{- $_ := set $c "http-address" ":8080" -}}
{{- $_ := set $c "admin-address" ":8081" -}}
{{- $_ := set $c "state-dir" "/var/lib/deliverystat/state" -}}
{{- if .Values.kafka.configSecret }}
{{- $_ := set $c "kafka-config-file" (printf "%s/%s" (include "deliverystat.kafkaConfigPath" .) (.Values.kafka.configKey | default "client.properties")) }}
{{- end }}
{{- with .Values.kafka.tls }}
{{- if .caSecret }}{{ $_ := set $c "kafka-tls-ca-file" (printf "%s/kafka-ca/%s" $secrets .caKey) }}{{ end }}
{{- if .clientSecret }}
{{- $_ := set $c "kafka-tls-cert-file" (printf "%s/kafka-client/%s" $secrets .certKey) }}
{{- $_ := set $c "kafka-tls-key-file" (printf "%s/kafka-client/%s" $secrets .keyKey) }}
{{- end }}
{{- end }}
{{- with .Values.kafka.sasl }}
{{- if .mechanism }}{{ $_ := set $c "kafka-sasl-mechanism" .mechanism }}{{ end }}
{{- if .user }}{{ $_ := set $c "kafka-sasl-user" .user }}{{ end }}
{{- $token := and (eq (get $c "kafka-sasl-mechanism") "OAUTHBEARER") (not ($c | dig "kafka-sasl-token-url" "")) -}}
{{- if and $token .secret $.Values.kafka.configSecret }}
{{- fail "kafka.sasl.secret would be sent to the brokers as the token, even if kafka.configSecret names a token endpoint: put the client secret into that file, or set config.kafka-sasl-token-url" }}
{{- end }}
{{- if .secret }}{{ $_ := set $c (ternary "kafka-sasl-token-file" "kafka-sasl-password-file" $token) (printf "%s/kafka-sasl/%s" $secrets .key) }}{{ end }}
{{- end }}
{{- with .Values.schemaRegistry }}
{{- if .user }}{{ $_ := set $c "schema-registry-user" .user }}{{ end }}
{{- if .secret }}{{ $_ := set $c (ternary "schema-registry-password-file" "schema-registry-token-file" (ne .user "")) (printf "%s/schema-registry/%s" $secrets .key) }}{{ end }}
{{- if .caSecret }}{{ $_ := set $c "schema-registry-ca-file" (printf "%s/schema-registry-ca/%s" $secrets .caKey) }}{{ end }}
{{- if .clientSecret }}
{{- $_ := set $c "schema-registry-cert-file" (printf "%s/schema-registry-client/tls.crt" $secrets) }}
{{- $_ := set $c "schema-registry-key-file" (printf "%s/schema-registry-client/tls.key" $secrets) }}
{{- end }}
{{- end }}
{{- if .Values.api.tokenSecret }}{{ $_ := set $c "api-token-file" (printf "%s/api-tokens/tokens" $secrets) }}{{ end }}
{{- if .Values.api.issuerCASecret }}{{ $_ := set $c "api-jwt-ca-file" (printf "%s/api-issuer-ca/%s" $secrets (.Values.api.issuerCAKey | default "ca.crt")) }}{{ end }}
{{- if .Values.api.tlsSecret }}
{{- $_ := set $c "http-tls-cert-file" (printf "%s/api-tls/tls.crt" $secrets) }}
{{- $_ := set $c "http-tls-key-file" (printf "%s/api-tls/tls.key" $secrets) }}
{{- end }}
{{- include "deliverystat.refuseLocalFiles" (dict "root" . "settings" $c) }}
{{- include "deliverystat.refuseOpenAPI" . }}
{{- toYaml $c }}
{{- end }}

{{- /* A list of a map of defaults and a map of overrides, in which null removes a key. The security defaults
are here and not in values.yaml, because `helm upgrade --reuse-values` from an older chart would omit them. */ -}}
{{- define "deliverystat.overlay" -}}
{{- $result := first . -}}
{{- range $key, $value := last . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $result $key }}{{ else }}{{ $_ := set $result $key $value }}{{ end }}
{{- end }}
{{- toYaml $result -}}
{{- end }}

{{- define "deliverystat.podSecurity" -}}
{{- $defaults := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- if .Values.openshift }}{{ $defaults = omit $defaults "runAsUser" "runAsGroup" "fsGroup" }}{{ end -}}
{{- include "deliverystat.overlay" (list $defaults (.Values.podSecurityContext | default dict)) -}}
{{- end }}

{{- define "deliverystat.containerSecurity" -}}
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- include "deliverystat.overlay" (list $defaults (.Values.securityContext | default dict)) -}}
{{- end }}

{{- /* The part of the pod spec that replicas, jobs and `helm test` share. */ -}}
{{- define "deliverystat.everyPod" -}}
automountServiceAccountToken: false
# The variables of a service named deliverystat would look like settings.
enableServiceLinks: false
securityContext:
  {{- include "deliverystat.podSecurity" . | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.extraInitContainers }}
initContainers: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* After one failed run, Argo CD would call the whole application Degraded. The alerts report failing jobs instead. */ -}}
{{- define "deliverystat.cronJobAnnotations" -}}
argocd.argoproj.io/ignore-healthcheck: "true"
{{- end }}

{{- /* The spec of pods that run to completion. They get only the node affinity: an anti-affinity
that keeps one replica on each node would leave no node for them. */ -}}
{{- define "deliverystat.jobPod" -}}
restartPolicy: Never
{{ include "deliverystat.everyPod" . }}
{{- with (.Values.affinity).nodeAffinity }}
affinity:
  nodeAffinity: {{- toYaml . | nindent 4 }}
{{- end }}
{{- end }}

{{- /* Environment variables: "root", "resources" and optionally "own", a map that overrides extraEnv,
"reserved", a name that the caller defines, and "replica", which is true for serve.
Each name appears once, because server-side apply rejects duplicates. */ -}}
{{- define "deliverystat.env" -}}
{{- $own := .own | default dict -}}
{{- $env := list -}}
{{- $names := keys $own -}}
{{- range .root.Values.extraEnv }}
{{- if not (or (hasKey $own .name) (eq .name ($.reserved | default ""))) }}{{ $env = append $env . }}{{ $names = append $names .name }}{{ end }}
{{- end }}
{{- range $name, $value := $own }}{{ $env = append $env (dict "name" $name "value" $value) }}{{ end }}
{{- if not (has "GOMEMLIMIT" $names) }}
{{- $env = prepend $env (dict "name" "GOMEMLIMIT" "value" (include "deliverystat.gomemlimit" .)) }}
{{- end }}
{{- toYaml $env -}}
{{- end }}

{{- /* Settings and secrets. Directories, never single files: those would not be updated when a secret is rotated. */ -}}
{{- define "deliverystat.mounts" -}}
- {name: config, mountPath: /etc/deliverystat/config, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- if .Values.profiles }}
- {name: profiles, mountPath: /etc/deliverystat/profiles, readOnly: true}
{{- end }}
{{- range $name, $_ := include "deliverystat.secrets" . | fromYaml }}
{{- $path := eq $name "kafka-config" | ternary (include "deliverystat.kafkaConfigPath" $) (print "/etc/deliverystat/secrets/" $name) }}
- {name: {{ $name }}, mountPath: {{ $path }}, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "deliverystat.volumes" -}}
- name: config
  configMap: {name: {{ include "deliverystat.name" . }}}
- name: tmp
  emptyDir: {}
{{- if .Values.profiles }}
- name: profiles
  configMap: {name: {{ include "deliverystat.name" . }}-profiles}
{{- end }}
{{- range $name, $secret := include "deliverystat.secrets" . | fromYaml }}
- name: {{ $name }}
  secret: {secretName: {{ $secret | quote }}, defaultMode: 0440}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "deliverystat.kafkaConfigPath" -}}
{{- .Values.kafka.configMountPath | default "/etc/deliverystat/secrets/kafka-config" | clean -}}
{{- end }}

{{- define "deliverystat.secrets" -}}
{{- with .Values.kafka.configSecret }}
kafka-config: {{ . | quote }}
{{- end }}
{{- with .Values.kafka.tls.caSecret }}
kafka-ca: {{ . | quote }}
{{- end }}
{{- with .Values.kafka.tls.clientSecret }}
kafka-client: {{ . | quote }}
{{- end }}
{{- with .Values.kafka.sasl.secret }}
kafka-sasl: {{ . | quote }}
{{- end }}
{{- with .Values.schemaRegistry.secret }}
schema-registry: {{ . | quote }}
{{- end }}
{{- with .Values.schemaRegistry.caSecret }}
schema-registry-ca: {{ . | quote }}
{{- end }}
{{- with .Values.schemaRegistry.clientSecret }}
schema-registry-client: {{ . | quote }}
{{- end }}
{{- with .Values.api.tokenSecret }}
api-tokens: {{ . | quote }}
{{- end }}
{{- with .Values.api.issuerCASecret }}
api-issuer-ca: {{ . | quote }}
{{- end }}
{{- with .Values.api.tlsSecret }}
api-tls: {{ . | quote }}
{{- end }}
{{- end }}

{{- /* The pod of a component: "root", "component", "roles", "serves" (whether the Service selects it), "resources", "state" (a volume, or none for a claim). */ -}}
{{- define "deliverystat.pod" -}}
{{- $root := .root -}}
{{- with $root -}}
metadata:
  labels:
    {{- include "deliverystat.podLabels" . | nindent 4 }}
    app.kubernetes.io/component: {{ $.component }}
    {{- if $.serves }}
    deliverystat/api: "true"
    {{- end }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/config: {{ list (include "deliverystat.config" .) .Values.profiles | toJson | sha256sum }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "deliverystat.name" . }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  {{- include "deliverystat.everyPod" . | nindent 2 }}
  {{- with .Values.affinity }}
  affinity: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.topologySpread }}
  topologySpreadConstraints:
    {{- range . }}
    - maxSkew: 1
      topologyKey: {{ . }}
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "deliverystat.selector" $root | nindent 10 }}
          app.kubernetes.io/component: {{ $.component }}
    {{- end }}
  {{- end }}
  containers:
    - name: deliverystat
      image: {{ include "deliverystat.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      {{- if .Values.kafka.configSecret }}
      workingDir: {{ include "deliverystat.kafkaConfigPath" . }} # for relative paths in client.properties
      {{- end }}
      args:
        - serve
        - --config=/etc/deliverystat/config/deliverystat.yaml
        - --roles={{ $.roles }}
        - --instance-id=$(POD_NAME)
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        {{- /* With the variable, `kubectl exec` runs a command as a warning prints it. */}}
        {{- $own := dict "DELIVERYSTAT_CONFIG" "/etc/deliverystat/config/deliverystat.yaml" }}
        {{- include "deliverystat.env" (dict "root" . "resources" $.resources "own" $own "reserved" "POD_NAME" "replica" true) | nindent 8 }}
      {{- with .Values.extraEnvFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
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
      resources: {{- toYaml $.resources | nindent 8 }}
      securityContext:
        {{- include "deliverystat.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - {name: state, mountPath: /var/lib/deliverystat}
        {{- include "deliverystat.mounts" . | nindent 8 }}
    {{- with .Values.extraContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    {{- with $.state }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- include "deliverystat.volumes" . | nindent 4 }}
{{- end }}
{{- end }}
