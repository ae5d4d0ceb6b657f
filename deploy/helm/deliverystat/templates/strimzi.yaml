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
{{- $compact := dict "cleanup.policy" "compact" "min.compaction.lag.ms" (mul 2 $hour) "max.compaction.lag.ms" (mul 168 $hour) "delete.retention.ms" (mul 168 $hour) "segment.bytes" 134217728 -}}
{{- /* An existing topic of summaries keeps its retention, because a longer one would also keep personal data for longer. */ -}}
{{- $topics := list
  (dict "name" (print $prefix "delivery-endings") "partitions" $s.partitions "config" $compact)
  (dict "name" (print $prefix "latest-delivery-table") "partitions" $s.partitions "config" $compact)
  (dict "name" (print $prefix "status-tallies") "partitions" 1 "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 24 $hour)))
  (dict "name" (print $prefix "count-per-status-table") "partitions" 1 "config" $compact)
  (dict "name" (print $prefix "delivery-events-dead-letter") "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 720 $hour)))
  (dict "name" (print $prefix "delivery-summaries") "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 1512 $hour)) "chosen" $s.summariesRetention "keep" true)
  (dict "name" $desk "partitions" 1 "config" (merge (dict "segment.bytes" 16777216) $compact))
  (dict "name" $history "partitions" 1 "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 864 $hour) "message.timestamp.type" "LogAppendTime")) -}}
{{- if $settings.notify -}}
{{- $topics = concat $topics (list
  (dict "name" (print $prefix "delivery-notifications") "partitions" $s.partitions "config" (dict "cleanup.policy" "delete" "retention.ms" (mul 168 $hour)))
  (dict "name" (print $prefix "delivery-notifications-open") "partitions" 1 "config" (merge (dict "segment.bytes" 16777216) $compact))) -}}
{{- end -}}
{{- if include "deliverystat.ownsInput" . -}}
{{- $config := dict "cleanup.policy" "delete" "retention.ms" (include "deliverystat.inputRetention" $settings) "message.timestamp.after.max.ms" $hour -}}
{{- $topics = prepend $topics (dict "name" $input "partitions" $s.partitions "config" $config "chosen" $s.inputRetention) -}}
{{- end -}}
{{- range $topics }}
{{- $resource := .name | lower | replace "_" "-" }}
{{- if hasKey .config "retention.ms" }}
{{- $retention := dict "resource" $resource "namespace" $namespace "default" (get .config "retention.ms") "chosen" .chosen "keep" .keep }}
{{- $_ := set .config "retention.ms" (include "deliverystat.retention" $retention | int64) }}
{{- end }}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: {{ $resource | quote }}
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
        operations: [Write, Read, DescribeConfigs]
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
