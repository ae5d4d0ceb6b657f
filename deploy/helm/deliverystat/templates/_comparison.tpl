{{- /* Name of the CronJob. Kubernetes appends 11 characters for each job, and a name is limited to 63. */ -}}
{{- define "deliverystat.comparison" -}}
{{- include "deliverystat.baseName" . | trunc 32 | trimSuffix "-" }}-database-comparison
{{- end }}

{{- /* Labels of its pods. They differ from those of the replicas, so that no Service selects the pods. */ -}}
{{- define "deliverystat.comparer" -}}
app.kubernetes.io/name: deliverystat-comparison
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The seconds of a duration with one unit, such as 15m. */ -}}
{{- define "deliverystat.seconds" -}}
{{- $unit := get (dict "s" 1 "m" 60 "h" 3600 "d" 86400) (trunc -1 .) -}}
{{- mul (regexFind "^[0-9]+" . | atoi) $unit -}}
{{- end }}

{{- /* The cron schedule with a run at the time "at", and others "seconds" apart. The schema allows only
intervals that divide an hour or a day, because cron starts over with each. */ -}}
{{- define "deliverystat.schedule" -}}
{{- $hour := splitList ":" .at | first | atoi -}}
{{- $minute := splitList ":" .at | last | atoi -}}
{{- $minutes := div .seconds 60 -}}
{{- $hours := div .seconds 3600 -}}
{{- if lt $minutes 60 -}}
{{ mod $minute $minutes }}-59/{{ $minutes }} * * * *
{{- else if lt $hours 24 -}}
{{ $minute }} {{ mod $hour $hours }}-23/{{ $hours }} * * *
{{- else -}}
{{ $minute }} {{ $hour }} * * *
{{- end -}}
{{- end }}
