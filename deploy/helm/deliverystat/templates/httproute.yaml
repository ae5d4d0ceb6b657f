{{- if (.Values.httpRoute).enabled -}}
{{- $route := .Values.httpRoute -}}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ include "deliverystat.name" . }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with $route.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml $route.parentRefs | nindent 4 }}
  {{- with $route.hostnames }}
  hostnames: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    # Defaults are spelled out, so that Argo CD sees no difference from the stored object.
    - matches:
        - path: {type: PathPrefix, value: /}
      backendRefs:
        - {group: "", kind: Service, name: {{ include "deliverystat.name" . }}, port: {{ .Values.service.port }}, weight: 1}
      {{- with $route.timeout }}
      timeouts: {request: {{ . }}}
      {{- end }}
{{- end }}
