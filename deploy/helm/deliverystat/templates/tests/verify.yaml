# helm test: recounts the table and compares it with an API response at the same position.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "deliverystat.name" . }}-verify
  labels:
    {{- include "deliverystat.verifier" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with .Values.tests.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "deliverystat.name" . }}
  {{- include "deliverystat.jobPod" . | nindent 2 }}
  containers:
    - name: verify
      image: {{ include "deliverystat.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      {{- if .Values.kafka.configSecret }}
      workingDir: {{ include "deliverystat.kafkaConfigPath" . }} # for relative paths in client.properties
      {{- end }}
      args:
        - verify
        - --config=/etc/deliverystat/config/deliverystat.yaml
        {{- /* With sign-in and no tokens, it cannot call the API, and checks the counts table. */}}
        {{- if or (include "deliverystat.hasTokens" .) (not (include "deliverystat.hasIssuer" .)) }}
        - --url={{ .Values.tests.url | default (printf "%s://%s:%v" (include "deliverystat.scheme" .) (include "deliverystat.name" .) .Values.service.port) }}
        {{- if .Values.api.tlsSecret }}
        - --api-ca-file=/etc/deliverystat/secrets/api-tls/tls.crt
        {{- end }}
        {{- end }}
      env: {{- include "deliverystat.env" (dict "root" . "resources" .Values.resources) | nindent 8 }}
      {{- with .Values.extraEnvFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      securityContext:
        {{- include "deliverystat.containerSecurity" . | nindent 8 }}
      volumeMounts: {{- include "deliverystat.mounts" . | nindent 8 }}
  volumes: {{- include "deliverystat.volumes" . | nindent 4 }}
