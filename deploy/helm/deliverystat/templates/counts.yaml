{{- if (.Values.counts).replicas -}}
{{- /* `helm upgrade --reuse-values` from an older chart has no counts.resources. */ -}}
{{- $resources := .Values.counts.resources | default .Values.api.resources -}}
{{- $volume := dict "name" "state" "emptyDir" (dict "sizeLimit" "1Gi") -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "deliverystat.name" . }}-counts
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.counts.replicas }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      {{- include "deliverystat.selector" . | nindent 6 }}
      app.kubernetes.io/component: counts
  template:
    {{- include "deliverystat.pod" (dict "root" . "component" "counts" "resources" $resources
        "roles" "counts" "serves" false "state" (list $volume)) | nindent 4 }}
---
# For clients that read only counts. The main Service never selects these pods, because they have no rows.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "deliverystat.name" . }}-counts
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with (.Values.counts.service).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ (.Values.counts.service).type | default "ClusterIP" }}
  selector:
    {{- include "deliverystat.selector" . | nindent 4 }}
    app.kubernetes.io/component: counts
  ports:
    - {name: {{ include "deliverystat.scheme" . }}, port: {{ .Values.service.port }}, targetPort: http}
{{- end }}
