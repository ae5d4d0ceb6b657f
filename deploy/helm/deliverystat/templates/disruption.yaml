{{- $components := ternary (list "processors" "api") (list "processors") .Values.api.separate }}
{{- if (.Values.counts).replicas }}{{ $components = append $components "counts" }}{{ end }}
{{- range $components }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "deliverystat.name" $ }}-{{ . }}
  labels: {{- include "deliverystat.labels" $ | nindent 4 }}
spec:
  maxUnavailable: {{ $.Values.podDisruptionBudget.maxUnavailable }}
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "deliverystat.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ . }}
{{- end }}
