{{- /* The user's settings as YAML: those of configFile, overridden by those of config. */ -}}
{{- define "deliverystat.settings" -}}
{{- $hasFile := or .Values.configFile (.Values.kafka).configSecret (hasKey .Values.config "kafka-config-file") -}}
{{- if not (or $hasFile (get .Values.config "kafka-brokers")) }}
{{- fail "config.kafka-brokers is required: add --set config.kafka-brokers=HOST:PORT, or set configFile or kafka.configSecret" }}
{{- end }}
{{- $settings := include "deliverystat.fileSettings" . | fromYaml -}}
{{- range $name, $value := .Values.config }}
{{- range kindIs "slice" $value | ternary $value (list $value) }}
{{- /* Helm holds numbers as floats, which are exact only below 2^53. */ -}}
{{- if and (not (kindIs "string" .)) (ge (float64 .) 9007199254740992.0) }}
{{- fail (printf "config.%s has a number that Helm would round: put it in quotes, or use --set-string" $name) }}
{{- end }}
{{- end }}
{{- /* An empty kafka-brokers is the default of values.yaml, and no choice of the user. */ -}}
{{- if or $value (ne $name "kafka-brokers") }}{{ $_ := set $settings $name $value }}{{ end }}
{{- end }}
{{- toYaml $settings -}}
{{- end }}

{{- /* Where the pods find the profile "name" of "root". A built-in profile has no dot in its name. */ -}}
{{- define "deliverystat.profilePath" -}}
{{- $isFile := and (contains "." .name) (not (isAbs .name)) -}}
{{- if and $isFile (hasKey (.root.Values.profiles | default dict) (base .name)) -}}
/etc/deliverystat/profiles/{{ base .name }}
{{- else if and $isFile .root.Values.configFile -}}
{{- fail (printf "the pods lack the profile %s: add --set-file='profiles.%s=%s'" .name (base .name | replace "." "\\.") .name) -}}
{{- else -}}
{{ .name }}
{{- end -}}
{{- end }}

{{- /* Changes the profiles of "settings" to their paths in the pods of "root". It prints nothing. */ -}}
{{- define "deliverystat.locateProfiles" -}}
{{- with .settings.profile }}
{{- $_ := set $.settings "profile" (include "deliverystat.profilePath" (dict "root" $.root "name" (toString .))) }}
{{- end }}
{{- $given := .settings.sources | default list | join "," -}}
{{- $located := list -}}
{{- range $source := splitList "," $given }}
{{- $parts := splitn "=" 2 $source }}
{{- with $parts._1 }}
{{- $source = print $parts._0 "=" (include "deliverystat.profilePath" (dict "root" $.root "name" .)) }}
{{- end }}
{{- $located = append $located $source }}
{{- end }}
{{- if ne $given (join "," $located) }}{{ $_ := set .settings "sources" $located }}{{ end }}
{{- end }}

{{- /* Fails if "settings" still has a relative path from the configFile of "root", because that names a file on the user's machine. */ -}}
{{- define "deliverystat.refuseLocalFiles" -}}
{{- $secretValues := dict "api-token-file" "api.tokenSecret" "kafka-config-file" "kafka.configSecret" "kafka-tls-ca-file" "kafka.tls.caSecret"
  "kafka-tls-cert-file" "kafka.tls.clientSecret" "kafka-tls-key-file" "kafka.tls.clientSecret" "kafka-sasl-password-file" "kafka.sasl.secret" -}}
{{- range $name, $_ := include "deliverystat.fileSettings" .root | fromYaml }}
{{- $path := get $.settings $name | default "" | toString }}
{{- if and (hasSuffix "-file" $name) $path (not (isAbs $path)) }}
{{- $value := get $secretValues $name | default "the chart value for that Secret, or mount it with extraVolumes and give its absolute path" }}
{{- fail (printf "the pods lack the file %s of the setting %s: store it in a Secret, and set %s" $path $name $value) }}
{{- end }}
{{- end }}
{{- end }}
