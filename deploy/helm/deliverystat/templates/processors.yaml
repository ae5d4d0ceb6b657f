{{- $volume := dict "name" "state" "emptyDir" (dict "sizeLimit" .Values.persistence.size) -}}
{{- /* Any processor may come to write the history and the notifications, for which it needs the rows of the role api. */ -}}
{{- $allRows := or (not .Values.api.separate) .Values.api.stuckHistory (include "deliverystat.settings" . | fromYaml).notify -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "deliverystat.name" . }}
  labels: {{- include "deliverystat.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "deliverystat.name" . }}-pods
  # Pods start in parallel, initially and after an outage. Updates are still rolling.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels:
      {{- include "deliverystat.selector" . | nindent 6 }}
      app.kubernetes.io/component: processors
  template:
    {{- include "deliverystat.pod" (dict "root" . "component" "processors" "resources" .Values.resources
        "roles" (ternary "processors" "processors,api" (not $allRows))
        "serves" (not .Values.api.separate)
        "state" (ternary nil (list $volume) .Values.persistence.enabled)) | nindent 4 }}
  {{- if .Values.persistence.enabled }}
  # State stores can be restored from Kafka, so losing a volume only costs recovery time.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, so without them Argo CD may report a permanent difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.persistence.size }}}}
  {{- end }}
