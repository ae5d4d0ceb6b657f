# For clients: all ready API pods of either workload, so that api.separate can change without downtime.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "deliverystat.name" . }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "deliverystat.selector" . | nindent 4 }}
    deliverystat/api: "true"
  ports:
    - {name: {{ include "deliverystat.scheme" . }}, port: {{ .Values.service.port }}, targetPort: http}
---
# For Prometheus and pod DNS names: all pods, ready or not.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "deliverystat.name" . }}-pods
  labels:
    {{- include "deliverystat.labels" . | nindent 4 }}
    app.kubernetes.io/component: pods
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "deliverystat.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
    - {name: admin, port: 8081, targetPort: admin}
