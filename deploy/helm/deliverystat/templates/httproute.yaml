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
    {{- if $route.timeout }}
    # A timeout covers the whole response, and only 0s disables it.
    - matches:
        - path: {type: Exact, value: /v1/counts/stream}
      backendRefs:
        - {group: "", kind: Service, name: {{ include "deliverystat.name" . }}, port: {{ .Values.service.port }}, weight: 1}
      timeouts: {request: 0s}
    {{- end }}
{{- end }}
