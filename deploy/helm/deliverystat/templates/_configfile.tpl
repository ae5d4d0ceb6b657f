{{- /*
The settings of configFile as YAML, with the meaning that the binary gives them.

The binary reads every value as text. Helm's parser reads 007 as 7 and no as false, rounds long numbers, and has no option
to keep the text. So the file is parsed a second time, with letters before each word that could be a number or a Boolean.
The letters are then removed from the result.
*/ -}}
{{- define "deliverystat.fileSettings" -}}
{{- $file := .Values.configFile | default "{}" -}}
{{- $settings := fromYaml $file -}}
{{- with $settings.Error }}
{{- fail (print "configFile must be the text of a YAML file, as --set-file=configFile=deliverystat.yaml passes it: " .) }}
{{- end }}
{{- $letters := print "text" (sha1sum $file) -}}
{{- $typedWord := `(?i)([\s\[,:])([-+._]*[0-9]|[-+]?\.(inf|nan)\b|(y|n|yes|no|on|off|true|false)\b)` -}}
{{- $untagged := regexReplaceAll `(?m)^%YAML .*|\B!!(int|float|bool)\b` $file "" -}}
{{- $marked := regexReplaceAll $typedWord $untagged (print "${1}" $letters "${2}") -}}
{{- $texts := fromYaml $marked | toJson | replace $letters "" | fromJson -}}
{{- $switches := list "accept-new-meaning" "allow-unsafe" "api-allow-anonymous" "kafka-tls-enable" "notify" "standby" -}}
{{- range $name, $value := $settings }}
{{- if kindIs "map" $value }}
{{- /* The templates look settings up by their full names, so they would miss a nested one. */ -}}
{{- fail (printf "configFile has settings nested under %s: write each with its full name, such as kafka-brokers" $name) }}
{{- else if has $name $switches }}
{{- /* A template would take the text "false" for true. */ -}}
{{- if has (toString $value | lower) (list "false" "no" "0") }}{{ $_ := set $settings $name false }}{{ end }}
{{- else if not (kindIs "string" $value) }}
{{- if not (hasKey $texts $name) }}{{ fail (printf "configFile: put the value of %s in quotes" $name) }}{{ end }}
{{- $_ := set $settings $name (kindIs "invalid" $value | ternary "" (get $texts $name)) }}
{{- end }}
{{- end }}
{{- toYaml $settings -}}
{{- end }}

{{- /*
Warnings about the lines of configFile that have no effect. The pods cannot warn, because they never see those lines.
A refusal would stop the upgrade of a release that runs with such a file.
*/ -}}
{{- define "deliverystat.fileWarnings" -}}
{{- $used := list -}}
{{- $ignored := list -}}
{{- $begun := false -}}
{{- $ended := false -}}
{{- range .Values.configFile | default "" | trimPrefix "\ufeff" | splitList "\n" }}
{{- $name := regexFind `^\s*["']?[a-z][-a-z0-9]*["']?\s*:(\s|$)` . | trimAll " \t\r\"':" }}
{{- if and $begun (regexMatch `^(---|\.\.\.)(\s|$)` .) }}{{ $ended = true }}{{ end }}
{{- if regexMatch `^\s*[^\s#%]` . }}{{ $begun = true }}{{ end }}
{{- if and $name $ended }}{{ $ignored = append $ignored $name }}
{{- else if has $name $used }}

WARNING: configFile sets {{ $name }} more than once. The pods use the last value.
{{- else if $name }}{{ $used = append $used $name }}
{{- end }}
{{- end }}
{{- with $ignored }}

WARNING: configFile has another YAML document, whose settings are ignored: {{ join ", " . }}. To use them, remove the ---.
{{- end }}
{{- end }}
