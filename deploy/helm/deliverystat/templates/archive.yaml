{{- if .Values.archive.to -}}
{{- $name := include "deliverystat.archive" . -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }} # the alert looks for the end of it
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  annotations: {{- include "deliverystat.cronJobAnnotations" . | nindent 4 }}
spec:
  schedule: {{ .Values.archive.schedule | quote }}
  timeZone: Etc/UTC # as its days are
  concurrencyPolicy: Forbid # two would do the same
  startingDeadlineSeconds: 3600
  {{- /* With only one, the next scheduled run could delete a run by hand before its log is read. */}}
  successfulJobsHistoryLimit: 2
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600 # one that hangs does not hold up the next
      # KubeJobFailed fires while a failed Job exists. The log of a daily run stays until the next run.
      ttlSecondsAfterFinished: 90000
      template:
        metadata:
          labels: # not those of the replicas, since no Service is to find it
            app.kubernetes.io/name: deliverystat-archive
            app.kubernetes.io/instance: {{ .Release.Name }}
            {{- with .Values.podLabels }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          serviceAccountName: {{ $name }}
          {{- include "deliverystat.jobPod" . | nindent 10 }}
          containers:
            - name: archive
              image: {{ include "deliverystat.image" . | quote }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              {{- if .Values.kafka.configSecret }}
              workingDir: {{ include "deliverystat.kafkaConfigPath" . }} # for relative paths in client.properties
              {{- end }}
              args:
                - archive
                - --config=/etc/deliverystat/config/deliverystat.yaml
                - --to={{ .Values.archive.to }}
                {{- range $flag, $value := .Values.archive.flags }}
                - --{{ $flag }}={{ $value }}
                {{- end }}
              env:
                {{- include "deliverystat.env" (dict "root" . "resources" .Values.archive.resources "own" .Values.archive.env) | nindent 16 }}
              {{- if or .Values.extraEnvFrom .Values.archive.secret }}
              envFrom:
                {{- with .Values.extraEnvFrom }}{{ toYaml . | nindent 16 }}{{ end }}
                {{- with .Values.archive.secret }}
                - secretRef: {name: {{ . }}}
                {{- end }}
              {{- end }}
              resources: {{- toYaml .Values.archive.resources | nindent 16 }}
              securityContext:
                {{- include "deliverystat.containerSecurity" . | nindent 16 }}
              volumeMounts:
                {{- include "deliverystat.mounts" . | nindent 16 }}
                {{- if .Values.archive.claim }}
                - {name: archive, mountPath: /archive}
                {{- end }}
          volumes:
            {{- include "deliverystat.volumes" . | nindent 12 }}
            {{- with .Values.archive.claim }}
            - name: archive
              persistentVolumeClaim: {claimName: {{ . }}}
            {{- end }}
---
# A separate service account, so that no other pod needs the role for the bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
  {{- with .Values.archive.serviceAccountAnnotations | default (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
