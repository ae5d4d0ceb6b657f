{{- $board := .Values.monitoring.boardURL | default "http://localhost:8080" | trimSuffix "/" -}}
{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "deliverystat.name" . }}
  labels:
    {{- include "deliverystat.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/instance # two releases in one namespace stay apart
  scrapeClassicHistograms: true # the rules ask for their series, also where native ones are kept
  selector:
    matchLabels:
      {{- include "deliverystat.selector" . | nindent 6 }}
      app.kubernetes.io/component: pods
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ .Values.monitoring.interval }}
      # The Operator's target label service renames ours to exported_service. This restores it,
      # also where honorLabels is overridden, as on OpenShift.
      metricRelabelings:
        - action: replace
          sourceLabels: [__name__, exported_service]
          regex: deliverystat_[a-z_]*_service;(.*)
          targetLabel: service
{{- /* A release without the alerts declares its replicas to those of another, unless the cluster has no such kind. */}}
{{- if or .Values.monitoring.rules (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule") }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "deliverystat.name" . }}
  labels:
    {{- include "deliverystat.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    {{- include "deliverystat.declaredReplicas" . | nindent 4 }}
    {{- if .Values.monitoring.rules }}
    {{- range list "recording" "alerts" }}
    {{- $rules := $.Files.Get (printf "files/%s.yaml" .) | replace "https://deliverystat.example/runbooks" $.Values.monitoring.runbookURL }}
    {{- with $.Values.monitoring.silentSources }}
    {{- $rules = $rules | replace `source!~"^$"` (printf `source!~"%s"` (join "|" . | replace "." "[.]")) }}
    {{- end }}
    {{- toYaml ($rules | replace "hour() < 12" $.Values.monitoring.businessHours | fromYaml).groups | nindent 4 }}
    {{- end }}
    {{- with .Values.monitoring.stuckAlert }}
    {{- if .enabled }}
    {{- $rules := $.Files.Get "files/operations.yaml" | replace "https://deliverystat.example/runbooks" $.Values.monitoring.runbookURL | replace "http://localhost:8080" $board }}
    {{- $rules = $rules | replace ">= 0.2" (printf ">= %v" .share) | replace ">= 10)" (printf ">= %v)" .minDeliveries) | replace "for: 10m" (printf "for: %s" .for) }}
    {{- toYaml ($rules | fromYaml).groups | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
{{- $type := .Values.monitoring.datasourceType | default "prometheus" | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "deliverystat.name" . }}-dashboard
  labels:
    {{- include "deliverystat.labels" . | nindent 4 }}
    {{- with .Values.monitoring.dashboardLabels }}{{ toYaml . | nindent 4 }}{{ end }}
data: # without indentation, because client-side apply copies the object into an annotation of at most 256 KiB
  deliverystat.json: |
    {{- .Files.Get "files/deliverystat.json" | replace "http://localhost:8080" $board | replace `"prometheus"` $type | mustFromJson | toRawJson | nindent 4 }}
  deliverystat-health.json: |
    {{- .Files.Get "files/deliverystat-health.json" | replace `"prometheus"` $type | mustFromJson | toRawJson | nindent 4 }}
{{- end }}
