{{- if .Values.api.separate -}}
{{- $volume := dict "name" "state" "emptyDir" (dict "sizeLimit" .Values.persistence.size) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "deliverystat.name" . }}-api
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.api.replicas }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      {{- include "deliverystat.selector" . | nindent 6 }}
      app.kubernetes.io/component: api
  template:
    {{- include "deliverystat.pod" (dict "root" . "component" "api" "resources" .Values.api.resources
        "roles" "api" "serves" true "state" (list $volume)) | nindent 4 }}
{{- end }}
