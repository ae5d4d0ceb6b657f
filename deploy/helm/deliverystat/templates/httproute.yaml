{{- if (.Values.httpRoute).enabled -}}
{{- $route := .Values.httpRoute -}}
{{- $name := include "deliverystat.name" . -}}
{{- $services := list (dict "name" $name "hostnames" $route.hostnames) -}}
{{- /* Only the query says whether /v1/counts needs rows, so the role counts has its own hostnames. */ -}}
{{- with (.Values.counts).hostnames }}
{{- if $.Values.counts.replicas }}
{{- range . }}
{{- if has . $route.hostnames }}{{ fail (printf "counts.hostnames: %s is also in httpRoute.hostnames; remove it from one of them" .) }}{{ end }}
{{- end }}
{{- $services = append $services (dict "name" (printf "%s-counts" $name) "hostnames" .) }}
{{- end }}
{{- end }}
{{- range $i, $service := $services }}
{{- if $i }}
---
{{ end -}}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $service.name }}
  labels: {{- include "deliverystat.labels" $ | nindent 4 }}
  {{- with $route.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml $route.parentRefs | nindent 4 }}
  {{- with $service.hostnames }}
  hostnames: {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    # Defaults are spelled out, so that Argo CD sees no difference from the stored object.
    - matches:
        - path: {type: PathPrefix, value: /}
      backendRefs:
        - {group: "", kind: Service, name: {{ $service.name }}, port: {{ $.Values.service.port }}, weight: 1}
      {{- with $route.timeout }}
      timeouts: {request: {{ . }}}
      {{- end }}
    {{- if $route.timeout }}
    # A timeout covers the whole response, and only 0s disables it.
    - matches:
        - path: {type: Exact, value: /v1/counts/stream}
      backendRefs:
        - {group: "", kind: Service, name: {{ $service.name }}, port: {{ $.Values.service.port }}, weight: 1}
      timeouts: {request: 0s}
    {{- end }}
{{- end }}
{{- end }}
