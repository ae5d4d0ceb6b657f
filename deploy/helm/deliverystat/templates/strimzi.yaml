{{- if .Values.strimzi.enabled -}}
{{- $s := .Values.strimzi -}}
{{- $settings := include "deliverystat.settings" . | fromYaml -}}
{{- $name := include "deliverystat.name" . -}}
{{- $namespace := $s.namespace | default .Release.Namespace -}}
{{- $prefix := $settings | dig "topic-prefix" "" -}}
{{- $input := include "deliverystat.input" . -}}
{{- $desk := $settings | dig "desk-topic" "" | default (print $prefix "delivery-desk") -}}
{{- $history := $settings | dig "history-topic" "" | default (print $prefix "counts-history") -}}
{{- $hour := 3600000 -}}
{{- $compact := dict "cleanup.policy" "compact" "min.compaction.lag.ms" (mul 2 $hour) "delete.retention.ms" (mul 168 $hour) "segment.bytes" 134217728 -}}
{{- /* An upgrade must not change the retention of the summaries. Without access to the cluster, the topic may exist with 7 days. */ -}}
{{- $summaries := print $prefix "delivery-summaries" -}}
{{- $summariesRetention := mul 168 $hour -}}
{{- if $s.summariesRetention -}}
{{- $summariesRetention = include "deliverystat.milliseconds" $s.summariesRetention | int64 -}}
{{- else if $existing := lookup "kafka.strimzi.io/v1" "KafkaTopic" $namespace ($summaries | lower | replace "_" "-") -}}
{{- $summariesRetention = $existing | dig "spec" "config" "retention.ms" $summariesRetention | int64 -}}
{{- else if lookup "kafka.strimzi.io/v1" "KafkaTopic" $namespace "" -}}
{{- $summariesRetention = mul 63 24 $hour -}}
{{- end -}}
{{- $topics := list
  (dict "name" (print $prefix "delivery-endings") "partitions" $s.partitions "config" $compact)
  (dict "name" (print $prefix "latest-delivery-table") "partitions" $s.partitions "config" $compact)
  (dict "name" (print $prefix "status-tallies") "partitions" 1 "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 24 $hour)))
  (dict "name" (print $prefix "count-per-status-table") "partitions" 1 "config" $compact)
  (dict "name" (print $prefix "delivery-events-dead-letter") "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 720 $hour)))
  (dict "name" $summaries "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" $summariesRetention))
  (dict "name" $desk "partitions" 1 "config" (merge (dict "segment.bytes" 16777216) $compact))
  (dict "name" $history "partitions" 1 "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 864 $hour) "message.timestamp.type" "LogAppendTime")) -}}
{{- if $settings.notify -}}
{{- $topics = concat $topics (list
  (dict "name" (print $prefix "delivery-notifications") "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 168 $hour)))
  (dict "name" (print $prefix "delivery-notifications-open") "partitions" 1 "config" (merge (dict "segment.bytes" 16777216) $compact))) -}}
{{- end -}}
{{- if include "deliverystat.ownsInput" . -}}
{{- $config := dict "cleanup.policy" "delete" "retention.ms" (include "deliverystat.milliseconds" $s.inputRetention | int64) "message.timestamp.after.max.ms" $hour -}}
{{- $topics = prepend $topics (dict "name" $input "partitions" $s.partitions "config" $config) -}}
{{- end -}}
{{- range $topics }}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: {{ .name | lower | replace "_" "-" | quote }}
  namespace: {{ $namespace }}
  labels:
    {{- include "deliverystat.labels" $ | nindent 4 }}
    strimzi.io/cluster: {{ $s.cluster }}
  annotations:
    # Strimzi deletes a topic with its resource, and each tool honors only its own annotation when it prunes.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # a kept topic does not leave the application OutOfSync
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  topicName: {{ .name | quote }}
  partitions: {{ .partitions }}
  replicas: {{ $s.replicas }}
  config:
    min.insync.replicas: {{ max 1 (sub $s.replicas 1) }}
    unclean.leader.election.enable: false
    {{- toYaml .config | nindent 4 }}
{{- end }}
{{- if $s.user.enabled }}
{{- $sources := list -}}
{{- range kindIs "string" ($settings | dig "sources" list) | ternary (splitList "," ($settings | dig "sources" "" | toString)) ($settings | dig "sources" list) }}
{{- with regexReplaceAll "=.*" . "" | trim }}{{ $sources = append $sources . }}{{ end }}
{{- end }}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "deliverystat.labels" . | nindent 4 }}
    strimzi.io/cluster: {{ $s.cluster }}
spec:
  authentication: {type: {{ $s.user.authentication }}}
  {{- if $s.user.authorization }}
  authorization:
    type: simple
    acls: # what `deliverystat topics acls` lists, also for the role corrections
      - resource: {type: topic, name: {{ $input | quote }}, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      {{- range list "latest-delivery-table" "delivery-endings" "status-tallies" "count-per-status-table" "delivery-events-dead-letter" }}
      - resource: {type: topic, name: {{ $prefix }}{{ . }}, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      {{- end }}
      - resource: {type: topic, name: {{ $prefix }}delivery-summaries, patternType: literal}
        operations: [Write, {{ if .Values.archive.to }}Read, {{ end }}DescribeConfigs]
      {{- range list $desk $history }}
      - resource: {type: topic, name: {{ . | quote }}, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      {{- end }}
      - resource: {type: transactionalId, name: {{ $desk }}/, patternType: prefix}
        operations: [Write]
      {{- if $settings.notify }}
      - resource: {type: topic, name: {{ $prefix }}delivery-notifications, patternType: literal}
        operations: [Write, DescribeConfigs]
      - resource: {type: topic, name: {{ $prefix }}delivery-notifications-open, patternType: literal}
        operations: [Read, Write, DescribeConfigs]
      - resource: {type: transactionalId, name: {{ $prefix }}delivery-notifications/, patternType: prefix}
        operations: [Write]
      {{- end }}
      {{- range $sources }}
      - resource: {type: topic, name: {{ . | quote }}, patternType: literal}
        operations: [Read]
      {{- end }}
      {{- $groups := list "latest-delivery" "count-per-status" -}}
      {{- range $sources }}{{ $groups = append $groups (print "normalize-" .) }}{{ end }}
      {{- range $groups }}
      - resource: {type: group, name: {{ $prefix }}{{ . }}, patternType: literal}
        operations: [Read]
      - resource: {type: transactionalId, name: {{ $prefix }}{{ . }}/, patternType: prefix}
        operations: [Write]
      {{- end }}
  {{- end }}
{{- end }}
{{- end }}
