apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "deliverystat.name" . }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
