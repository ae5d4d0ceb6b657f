{{- /* The milliseconds of a duration as the binary reads it, such as 216h, 1.5d, 1d12h or 0. */ -}}
{{- define "deliverystat.milliseconds" -}}
{{- $units := dict "d" 86400000 "h" 3600000 "m" 60000 "s" 1000 "ms" 1 "us" 0.001 "µs" 0.001 "ns" 0.000001 -}}
{{- $part := `([0-9]+\.?[0-9]*|\.[0-9]+)(ms|us|µs|ns|d|h|m|s)` -}}
{{- if not (regexMatch (printf `^\+?(0|(%s)+)$` $part) .) }}
{{- fail (printf "%s is not a duration such as 36h or 14d, so the retention of the input is unknown" .) }}
{{- end }}
{{- $sum := 0.0 -}}
{{- range regexFindAll $part . -1 }}
{{- $sum = addf $sum (mulf (regexReplaceAll $part . "${1}") (get $units (regexReplaceAll $part . "${2}"))) }}
{{- end }}
{{- int64 $sum -}}
{{- end }}

{{- /* The milliseconds of the setting "name" in "settings", or else of its "default". */ -}}
{{- define "deliverystat.settingMilliseconds" -}}
{{- $value := get .settings .name -}}
{{- include "deliverystat.milliseconds" (kindIs "invalid" $value | ternary "" (toString $value | trim) | default .default) -}}
{{- end }}

{{- /* The retention.ms that `topics create` gives the input for the settings, but at least 9 days. -1 is unlimited. */ -}}
{{- define "deliverystat.inputRetention" -}}
{{- $day := 86400000 -}}
{{- $abandonAfter := include "deliverystat.settingMilliseconds" (dict "settings" . "name" "abandon-after" "default" "168h") | int64 -}}
{{- $lateness := include "deliverystat.settingMilliseconds" (dict "settings" . "name" "allowed-lateness" "default" "24h") | int64 -}}
{{- eq $abandonAfter 0 | ternary -1 (max (mul 9 $day) (add $abandonAfter $lateness $day)) -}}
{{- end }}

{{- /*
The retention.ms of the KafkaTopic "resource" in "namespace". That is "chosen", if the user has chosen a duration. Otherwise
it is "default", unless the existing topic retains more, or "keep" is set and the topic exists.

Strimzi applies the result to an existing topic, and the records that it then deletes are lost. Argo CD and `helm template`
cannot look the topic up, so "default" must not be less than what `topics create` sets.
*/ -}}
{{- define "deliverystat.retention" -}}
{{- if .chosen -}}
{{- include "deliverystat.milliseconds" .chosen -}}
{{- else -}}
{{- $default := int64 .default -}}
{{- $existing := lookup "kafka.strimzi.io/v1" "KafkaTopic" .namespace .resource | dig "spec" "config" "retention.ms" $default | int64 -}}
{{- $retainsMore := and (ne $default -1) (or (eq $existing -1) (gt $existing $default)) -}}
{{- if or .keep $retainsMore }}{{ $existing }}{{ else }}{{ $default }}{{ end -}}
{{- end -}}
{{- end }}
