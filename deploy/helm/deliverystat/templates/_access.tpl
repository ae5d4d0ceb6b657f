{{- /* Not empty if the pods of "root" have the setting "name", from the values or from a variable of extraEnv. */ -}}
{{- define "deliverystat.hasSetting" -}}
{{- if get (include "deliverystat.settings" .root | fromYaml) .name }}true{{ end -}}
{{- $variable := print "DELIVERYSTAT_" (.name | upper | replace "-" "_") -}}
{{- range .root.Values.extraEnv }}
{{- if and (eq .name $variable) (or .value .valueFrom) }}true{{ end }}
{{- end -}}
{{- end }}

{{- /* Not empty if the API has a token file. */ -}}
{{- define "deliverystat.hasTokens" -}}
{{- .Values.api.tokenSecret | default (include "deliverystat.hasSetting" (dict "root" . "name" "api-token-file")) -}}
{{- end }}

{{- /* Not empty if the API has an issuer of JWTs. */ -}}
{{- define "deliverystat.hasIssuer" -}}
{{- include "deliverystat.hasSetting" (dict "root" . "name" "api-jwt-issuer") -}}
{{- end }}

{{- /* Not empty if the user has accepted anonymous readers. Only a value that the binary takes for true does that. */ -}}
{{- define "deliverystat.allowsAnonymous" -}}
{{- $value := get (include "deliverystat.settings" . | fromYaml) "api-allow-anonymous" -}}
{{- if has (toString $value | lower) (list "true" "yes" "1") }}true{{ end -}}
{{- end }}

{{- /* Fails where the pods would refuse to start. Helm renders before it changes anything, so a running deployment stays as it is. */ -}}
{{- define "deliverystat.refuseOpenAPI" -}}
{{- if not (or (include "deliverystat.hasTokens" .) (include "deliverystat.hasIssuer" .) (include "deliverystat.allowsAnonymous" .)) }}
{{- $ways := "set api.tokenSecret or config.api-jwt-issuer, or accept anonymous readers with config.api-allow-anonymous=true" }}
{{- if .Values.extraEnvFrom }}
{{- $ways = print $ways ". The chart cannot see a credential in extraEnvFrom: list DELIVERYSTAT_API_TOKEN_FILE or DELIVERYSTAT_API_JWT_ISSUER in extraEnv too, with value or valueFrom" }}
{{- end }}
{{- fail (print "the API has no credential, so everybody who reaches it could read every delivery: " $ways) }}
{{- end }}
{{- end }}
