{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "deliverystat.name" . }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "deliverystat.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - ports: [{port: http}]
      {{- with .Values.networkPolicy.from }}
      from:
        {{- toYaml . | nindent 8 }}
        - podSelector:
            matchLabels: {{- include "deliverystat.verifier" $ | nindent 14 }}
      {{- end }}
    - ports: [{port: admin}]
      from: {{- toYaml .Values.networkPolicy.adminFrom | nindent 8 }}
    {{- with .Values.networkPolicy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with .Values.networkPolicy.egress }}
  egress: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
