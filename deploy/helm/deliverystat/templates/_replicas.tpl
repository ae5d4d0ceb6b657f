{{- /*
The rule group that tells the alerts how many replicas this release should have. A Pending pod has no address, so Prometheus
cannot see that it is missing. The group is removed with the release, by which the alerts tell an uninstall from a failure.
*/ -}}
{{- define "deliverystat.declaredReplicas" -}}
{{- $wanted := dict "processors" .Values.replicas "api" (ternary .Values.api.replicas .Values.replicas .Values.api.separate) "counts" (.Values.counts).replicas -}}
- name: deliverystat-replicas
  interval: 30s # the alerts forget a declaration after two minutes
  rules:
    {{- range $role, $replicas := $wanted }}
    {{- if $replicas }}
    - record: deliverystat:declared_replicas
      expr: vector({{ $replicas }})
      labels:
        {{- with $.Values.monitoring.cluster }}
        cluster: {{ . | quote }}
        {{- end }}
        namespace: {{ $.Release.Namespace | quote }}
        job: {{ $.Release.Name | quote }}
        role: {{ $role }}
        {{- if and (eq $role "api") $.Values.api.separate }}
        separate: "true"
        {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
