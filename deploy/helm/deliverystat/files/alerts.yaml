# critical: users get wrong, stale or no counts; page someone. warning: act during
# working hours. An absent gauge means unknown, not 0; DeliverystatStale,
# DeliverystatNoReadyReplica and DeliverystatAbsent cover absence. One missed
# scrape triggers no alert: each rule uses a window, or a "for" longer than a
# scrape interval and a rolling restart.
groups:
  - name: deliverystat
    rules:
      - alert: DeliverystatStale
        # A failover stalls processing for --session-timeout (30s) plus recovery.
        expr: max by (cluster, namespace, job) (deliverystat_staleness_seconds) > 60
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are stale
          description: A replica serves counts that are up to {{ $value | humanizeDuration }} old.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatStale.md
      - alert: DeliverystatCountsUnreliable
        # A rollout raises settings_differ, so DeliverystatSettingsDiffer waits longer for it.
        # It also raises profile_changed, which gets 30 minutes in all for the rollout and reread.
        # source_silent is DeliverystatInputSilent, and so is the events_ignored that can accompany it.
        expr: |
          max by (cluster, namespace, job, type) (deliverystat_warnings{type!~"settings_differ|profile_changed|source_silent|events_ignored"}) > 0
          or (
            max by (cluster, namespace, job, type) (deliverystat_warnings{type="events_ignored"}) > 0
            unless on (cluster, namespace, job) deliverystat_warnings{type="source_silent"} > 0
          )
          or (
            max by (cluster, namespace, job, type) (deliverystat_warnings{type="profile_changed"}) > 0
            and max by (cluster, namespace, job, type) (deliverystat_warnings{type="profile_changed"} offset 25m) > 0
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} may be wrong
          description: Responses include the warning {{ $labels.type }}. Its detail in /v1/counts gives the cause and the fix.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatCountsUnreliable.md
      - alert: DeliverystatTooManyValues
        # The threshold is that of the warning too_many_values.
        expr: max by (cluster, namespace, job, dimension) (deliverystat_dimension_values) > 100000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The dimension {{ $labels.dimension }} of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has too many values
          description: It has {{ $value | humanize }} values, so it probably holds an ID. Counts are exact, but memory grows with each value.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatTooManyValues.md
      - alert: DeliverystatLagGrowing
        # Requires lag throughout the window, so short bursts do not fire.
        expr: min_over_time(job:deliverystat_lag_records:sum[10m]) > 1000 and deriv(job:deliverystat_lag_records:sum[10m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Lag of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is growing
          description: Lag has been at least {{ $value | humanize }} records for 10 minutes and is growing.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatLagGrowing.md
      - alert: DeliverystatStuck
        # The window is short because lag is absent after --max-staleness (5m).
        # A failover takes at most a minute.
        expr: min_over_time(job:deliverystat_lag_records:sum[2m]) > 0 and on (cluster, namespace, job) sum by (cluster, namespace, job) (rate(deliverystat_events_total[2m])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Processing in {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has stalled
          description: At least {{ $value | humanize }} records are waiting, and none was processed for 2 minutes.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatStuck.md
      - alert: DeliverystatInputSilent
        # Follows the warning source_silent, which has already waited and knows the usual hours.
        # The window bridges a restart. source!~ exempts some sources; the input has no such label.
        expr: |
          max by (cluster, namespace, job, source) (
            last_over_time(deliverystat_source_silent{source!~"^$"}[10m]) or last_over_time(deliverystat_source_silent{source=""}[10m])
          ) == 1
        for: 1m
        labels: {severity: warning, type: source_silent}
        annotations:
          summary: A feed of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has stopped
          description: "{{ with $labels.source }}Source {{ . }}{{ else }}The input{{ end }} has no recent events, although it usually has at this time. Check the producers."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatInputSilent.md
      - alert: DeliverystatInputSilent
        # For a topic with less than two days of history, which has no gauge deliverystat_source_silent.
        # Ignored records do not count as events, and a topic whose lag stands still is
        # another alert. With sources, each is judged alone; source!~ exempts some.
        expr: |
          (
            sum by (cluster, namespace, job, source) (increase(deliverystat_source_events_total{result!="ignored", source!~"^$"}[30m])) == 0
              and (
                max by (cluster, namespace, job, source) (deliverystat_source_lag_records) == 0
                  or sum by (cluster, namespace, job, source) (increase(deliverystat_source_events_total[30m])) > 0
              )
            or sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[30m])) == 0
              and (job:deliverystat_lag_records:sum == 0 or sum by (cluster, namespace, job) (increase(deliverystat_events_total[30m])) > 0)
              unless on (cluster, namespace, job) deliverystat_source_events_total
          ) and on () deliverystat:business_hours
            unless on (cluster, namespace, job, source) last_over_time(deliverystat_source_silent[10m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: No events reach {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} during business hours
          description: "{{ with $labels.source }}Source {{ . }}{{ else }}The input{{ end }} has had no events for 30 minutes, although it is being consumed. Check the producers."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatInputSilent.md
      - alert: DeliverystatCountDrift
        # A drift persists for at least 15 minutes, and until the next audit.
        expr: max by (cluster, namespace, job, status) (abs(deliverystat_count_drift)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Count of {{ $labels.status }} in {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has drifted
          description: The last audit found and corrected a difference of {{ $value }}.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatCountDrift.md
      - alert: DeliverystatAuditNotRunning
        # 26 hours allows for a late daily audit. One replica's success is enough.
        expr: time() - max by (cluster, namespace, job) (deliverystat_audit_last_success_timestamp_seconds) > 26 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are not being audited
          description: The last successful audit was {{ $value | humanizeDuration }} ago.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAuditNotRunning.md
      - alert: DeliverystatNegativeCount
        # Fires on a single sample; the window covers a missed scrape.
        expr: |
          min by (cluster, namespace, job, status) (min_over_time(deliverystat_deliveries[5m])) < 0
            or min by (cluster, namespace, job, status) (min_over_time(deliverystat_closed_deliveries[5m])) < 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: Count of {{ $labels.status }} in {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is negative
          description: A replica exported a count of {{ $value }}.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNegativeCount.md
      - alert: DeliverystatDeadLetters
        expr: sum by (cluster, namespace, job, reason) (increase(deliverystat_dead_letters_total[15m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is rejecting records: {{ $labels.reason }}"
          description: About {{ $value | humanize }} records went to the dead letter topic in the last 15 minutes and are not counted.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatDeadLetters.md
      - alert: DeliverystatNoReadyReplica
        # Each role has its own clients. A simultaneous restart of all replicas takes up to a minute.
        # If no replica is scraped, DeliverystatAbsent fires instead.
        expr: role:deliverystat_ready:sum{role=~"api|counts"} == 0 and on (cluster, namespace, job) deliverystat_ready
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No replica of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} with the role {{ $labels.role }} is ready
          description: All replicas with this role are down, not scheduled, or have not recovered. Their clients get no counts.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNoReadyReplica.md
      - alert: DeliverystatNoRedundancy
        # A deployment that should have one replica does not fire. A rollout takes only minutes per replica.
        # For the other roles, DeliverystatNoReadyReplica reports that none is left.
        expr: |
          group by (cluster, namespace, job) (
            (role:deliverystat_ready:sum == 1 or role:deliverystat_ready:sum{role="processors"} == 0)
              and role:deliverystat_wanted_replicas:max > 1
          ) and on (cluster, namespace, job) deliverystat_ready
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} has no spare replica"
          description: For 10 minutes, at most one replica of a role has been ready. Without that one, the API is unavailable or counting stalls.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNoRedundancy.md
      - alert: DeliverystatReplicasDisagree
        # Scrapes are not simultaneous, so values differ while counts change, but
        # the 10-minute ranges of healthy replicas always overlap.
        expr: |
          max by (cluster, namespace, job, status) (min_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries)
            - min by (cluster, namespace, job, status) (max_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} disagree about {{ $labels.status }}
          description: Over 10 minutes, one replica's lowest count exceeded another's highest by {{ $value }}.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatReplicasDisagree.md
      - alert: DeliverystatLimitsDiffer
        # Changes propagate within a second. A replica that lacks one after five
        # minutes cannot read the desk topic.
        expr: |
          max by (cluster, namespace, job) (min_over_time(deliverystat_limits_version[5m]) and deliverystat_limits_version)
            - min by (cluster, namespace, job) (deliverystat_limits_version) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} use different stuck thresholds
          description: A replica is missing the last {{ $value }} threshold changes, so it reports different stuck deliveries.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatLimitsDiffer.md
      - alert: DeliverystatInputLost
        # Losses usually occur during downtime and are counted before the first
        # scrape, so a new series can start above 0 and never increase.
        expr: |
          sum by (cluster, namespace, job) (increase(deliverystat_input_lost_total[1h]) or increase(deliverystat_source_lost_total[1h])) > 0
            or sum by (cluster, namespace, job) (
              deliverystat_input_lost_total unless deliverystat_input_lost_total offset 1h
                or deliverystat_source_lost_total unless deliverystat_source_lost_total offset 1h
            ) > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} lost input"
          description: About {{ $value | humanize }} offsets of the input or a source were deleted before they were read.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatInputLost.md
      - alert: DeliverystatSourceStuck
        # Isolated failures recover automatically. This requires a failure in every
        # five-minute window, or an equally long schema registry outage.
        expr: |
          sum by (cluster, namespace, job, group) (increase(deliverystat_attempts_total{group=~".*normalize-.+"}[5m])) > 0
            or max by (cluster, namespace, job, group) (label_replace(deliverystat_source_waiting_seconds, "group", "normalize-$1", "source", "(.+)")) > 60
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} cannot read a source: {{ $labels.group }}"
          description: For 15 minutes, this source's consumer group has been failing repeatedly or waiting for a schema. Its events are not being counted.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatSourceStuck.md
      - alert: DeliverystatOpenTransaction
        # Transactional producers have some transaction open at most scrapes. Only
        # a hanging one keeps the minimum over ten minutes at or above the maximum
        # of the previous ten.
        expr: |
          max by (cluster, namespace, job, partition) (min_over_time(deliverystat_open_transaction_records[10m])
            >= max_over_time(deliverystat_open_transaction_records[10m] offset 10m) > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: An open transaction blocks input partition {{ $labels.partition }} of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }}
          description: At least {{ $value | humanize }} records have been waiting behind an open transaction for 10 minutes.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatOpenTransaction.md
      - alert: DeliverystatDuplicateInstance
        # A rescheduled pod can leave a series behind for 5 minutes.
        expr: count by (cluster, namespace, job, instance_id) (deliverystat_replica_info) > 1
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} share the instance ID {{ $labels.instance_id }}
          description: "{{ $value }} processes use this --instance-id and keep fencing each other."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatDuplicateInstance.md
      - alert: DeliverystatSettingsDiffer
        # Longer than a rollout that changes settings.
        expr: |
          count by (cluster, namespace, job) (count by (cluster, namespace, job, hash) (deliverystat_settings_info)) > 1
            or count by (cluster, namespace, job) (count by (cluster, namespace, job, sources_hash) (deliverystat_settings_info{sources_hash!=""})) > 1
            or max by (cluster, namespace, job) (deliverystat_warnings{type="settings_differ"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Replicas of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} have different settings
          description: Replicas differ from each other or from the table in their counting settings, sources or profiles.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatSettingsDiffer.md
      - alert: DeliverystatRecoverySlow
        # Extrapolates the current rate over 30 minutes.
        expr: |
          min_over_time(instance:deliverystat_recovery_remaining_records:sum[10m]) > 0
            and predict_linear(instance:deliverystat_recovery_remaining_records:sum[10m], 1800) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Replica {{ $labels.instance }} of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is recovering slowly
          description: It has {{ $value | humanize }} records left to restore and will not finish within 30 minutes.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatRecoverySlow.md
      - alert: DeliverystatDiskFilling
        # The first alternative is a floor. Its limit in bytes spares a large disk that is shared.
        # The second is a trend. Whole days cancel the daily rhythm, and each of three days must have lost a seventh
        # of what is left: a restore or a backlog is a single step, which predict_linear would take for a slope.
        expr: |
          min by (cluster, namespace, job, instance_id) (
            deliverystat_disk_available_bytes < 0.1 * deliverystat_disk_size_bytes < 10 * 2^30
          ) or (
            instance_id:deliverystat_disk_available_bytes:max6h
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 1d - instance_id:deliverystat_disk_available_bytes:max6h)
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 2d - instance_id:deliverystat_disk_available_bytes:max6h offset 1d)
              < 7 * (instance_id:deliverystat_disk_available_bytes:max6h offset 3d - instance_id:deliverystat_disk_available_bytes:max6h offset 2d)
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance_id }} in {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is filling up
          description: It has {{ $value | humanize }}B available. That is under 10 % of its size, or lasts less than a week at the rate of the last three days.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatDiskFilling.md
      - alert: DeliverystatRebalanceStorm
        # A scale-out or failover causes one or two rebalances. A rolling restart causes none
        # if the replicas keep their disks, and else two for each replica.
        expr: max by (cluster, namespace, job, group) (increase(deliverystat_rebalances_total[30m])) > 6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is rebalancing repeatedly
          description: A replica took part in {{ $value | humanize }} rebalances in 30 minutes. Each one pauses processing.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatRebalanceStorm.md
      - alert: DeliverystatAbsent
        # The first clause is for a deployment that declares its replicas, and ends with the declaration.
        # The second is for any other that was seen in the last two hours. Its longer window outlasts
        # the last scrape of an uninstalled release. The third fires, without labels, if there is no deployment at all.
        expr: |
          (
            group by (cluster, namespace, job) (role:deliverystat_declared_replicas:max)
              or (
                group by (cluster, namespace, job) (last_over_time(deliverystat_build_info[2h]))
                  unless on (cluster, namespace, job) last_over_time(role:deliverystat_declared_replicas:max[3h])
              )
          ) unless on (cluster, namespace, job) deliverystat_build_info
            or (absent(last_over_time(deliverystat_build_info[2h])) unless on () last_over_time(role:deliverystat_declared_replicas:max[3h]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Metrics of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are absent
          description: No replica has been scraped for 5 minutes. The state of the counts is unknown.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAbsent.md
      - alert: DeliverystatAPIErrors
        # A recovering replica also returns 503, but not for 5 minutes.
        expr: job:deliverystat_http_errors:ratio_rate5m > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The API of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} is returning errors
          description: "{{ $value | humanizePercentage }} of requests return a 5xx status."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAPIErrors.md
      - alert: DeliverystatNotificationsBehind
        # The lag is that of the writer and the processors. The wait for a source counts only as the pause source_behind,
        # which a usual rhythm, a lull and an acknowledged silence do not cause.
        # Every processor with --notify exports the delay, and only the writer the lag.
        # A rollout that adds the flag has no writer until it reaches the owner of the counts.
        expr: |
          max by (cluster, namespace, job) (deliverystat_notification_lag_seconds - deliverystat_notification_delay_seconds) > 21 * 60
            or group by (cluster, namespace, job) (deliverystat_notifications_paused{cause="source_behind"} == 1)
            or label_replace(
              group by (cluster, namespace, job) (deliverystat_notification_delay_seconds) unless on (cluster, namespace, job) deliverystat_notification_lag_seconds,
              "writer", "missing", "", ""
            )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Notifications of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are behind
          description: >-
            {{ if $labels.writer }}No replica writes them{{ else if eq $value 1.0 }}Some wait for a source{{ else }}They are {{ $value | humanizeDuration }} late{{ end }},
            so consumers do not learn of newly stuck or overdue deliveries.
            {{- range query (printf "group by (cause) (deliverystat_notifications_paused{cluster=%q,namespace=%q,job=%q} == 1)" $labels.cluster $labels.namespace $labels.job) }}
            {{- if eq .Labels.cause "profile_changed" }} The profile has changed. Run deliverystat reread.
            {{- else if eq .Labels.cause "new_source" }} A new source has not been read to its end. Check that the processors can read it.
            {{- else if eq .Labels.cause "source_behind" }} A source has stopped or is behind. Check its producer; deliverystat status names it.
            {{- else if eq .Labels.cause "backlog" }} The processors are behind. Check their lag.
            {{- else }} The writer is failing. Its check notifications in /readyz has the cause and the fix.
            {{- end }}{{ end }}
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsBehind.md
      - alert: DeliverystatNotificationsUnsafe
        # The latest notifications must be in doubt, so the alert ends with the cause, and not with a quiet night.
        # The first alternative suits a busy company. The second suits one with a few notifications a day,
        # and requires three different hours, so that one burst does not fire.
        expr: |
          last_over_time(job:deliverystat_notifications_in_doubt:ratio_rate1h[1d]) > 0.5 and (
            sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="in_doubt"}[1h])) >= 5
            or (
              sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="in_doubt"}[1d]))
                > sum by (cluster, namespace, job) (increase(deliverystat_notifications_raised_total{safety="safe"}[1d]))
              and count_over_time((job:deliverystat_notifications_in_doubt:ratio_rate1h > 0.5)[1d:1h]) >= 3
            )
          )
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: Most notifications of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are not safe to page on
          description: Services that act only on safe notifications miss stuck and overdue deliveries. deliverystat status names the cause and the remedy.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsUnsafe.md
      - alert: DeliverystatArchiveBehind
        # Finished jobs export no metrics, so this uses kube-state-metrics. A job
        # that has never succeeded is measured from its creation.
        expr: |
          time() - max by (cluster, namespace, cronjob) (
            kube_cronjob_status_last_successful_time{cronjob=~".+-summaries-archive"}
              or on (cluster, namespace, cronjob) kube_cronjob_created{cronjob=~".+-summaries-archive"}
          ) > 2 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.cronjob }} has not succeeded for two days"
          description: The last successful run was {{ $value | humanizeDuration }} ago. Summaries that expire in Kafka before a run are lost.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatArchiveBehind.md
      - alert: DeliverystatComparisonOverdue
        # The gauge exists only after a recorded comparison, and has already waited for three intervals.
        # One replica that knows a newer run is enough: the others then cannot read the desk topic.
        expr: min by (cluster, namespace, job) (deliverystat_comparison_overdue) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} are not being compared with the database
          description: Three runs of reconcile --record in a row are missing, so lost events would go unnoticed.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatComparisonOverdue.md
      - alert: DeliverystatComparisonNeverRecorded
        # The service learns of the job only from its first verdict, so this uses kube-state-metrics.
        # While differs_from_database holds, a run records its verdict and still exits with 1.
        expr: |
          group by (cluster, namespace, cronjob) (kube_cronjob_status_last_schedule_time{cronjob=~".+-database-comparison"} > 0)
            unless on (cluster, namespace, cronjob) kube_cronjob_status_last_successful_time > 0
            unless on (cluster, namespace) last_over_time(deliverystat_warnings{type="differs_from_database"}[10m]) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.cronjob }} has never succeeded"
          description: Its first run started over an hour ago, and no run has recorded a comparison with the database.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatComparisonNeverRecorded.md
      - alert: DeliverystatManyRepairs
        # A lost event needs at most one repair, so a feed that loses 0.1 % stays far below 0.5 %. The minimum of 10
        # keeps chance from firing in a small company. Repairs follow their losses by up to two runs, and so can fall
        # into a quiet night or weekend: hence the mean of the week. "for" outlasts the window, and so a single mishap.
        expr: |
          avg_over_time(job:deliverystat_repairs:rate[6h]) * 6 * 3600 > 10
            and avg_over_time(job:deliverystat_repairs:rate[6h]) > 0.005 * avg_over_time(job:deliverystat_feed_events:rate1h[6h])
            and avg_over_time(job:deliverystat_repairs:rate[6h]) > 0.005 * avg_over_time(job:deliverystat_feed_events:rate1h[7d])
        for: 8h
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ with $labels.cluster }}{{ . }}/{{ end }}{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }} keep needing repairs from the database
          description: The comparison repairs about {{ $value | printf "%.0f" }} deliveries in 6 hours, over 0.5 % of the events. A producer or the profile probably loses events.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatManyRepairs.md
