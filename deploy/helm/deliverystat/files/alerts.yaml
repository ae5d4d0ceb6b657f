# critical: users see wrong, old or no counts; it pages. warning: somebody has to
# act in working hours. A gauge that is absent is unknown, which is not 0: what
# is absent is told by DeliverystatStale, DeliverystatNoReadyReplica and
# DeliverystatAbsent. No alert can be set off by one missed scrape: either it
# looks at a window, or "for" is longer than a scrape and than a rolling restart.
groups:
  - name: deliverystat
    rules:
      - alert: DeliverystatStale
        # A takeover stands still for --session-timeout (30s) and the recovery.
        expr: max by (namespace, job) (deliverystat_staleness_seconds) > 60
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Counts of {{ $labels.namespace }}/{{ $labels.job }} are old
          description: A replica answers with counts that are {{ $value | humanizeDuration }} old.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatStale.md
      - alert: DeliverystatCountsUnreliable
        expr: max by (namespace, job, type) (deliverystat_warnings) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ $labels.namespace }}/{{ $labels.job }} may be wrong
          description: Answers carry the warning {{ $labels.type }}. Its detail in /v1/counts names the cause and the fix.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatCountsUnreliable.md
      - alert: DeliverystatLagGrowing
        # The whole window is behind, so a burst that is worked off is none.
        expr: min_over_time(job:deliverystat_lag_records:sum[10m]) > 1000 and deriv(job:deliverystat_lag_records:sum[10m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Lag of {{ $labels.namespace }}/{{ $labels.job }} grows
          description: Counts have been more than {{ $value | humanize }} records behind for 10 minutes, and fall further behind.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatLagGrowing.md
      - alert: DeliverystatStuck
        # Short, since the lag is absent after --max-staleness (5m). A takeover
        # stands still for a minute at most.
        expr: min_over_time(job:deliverystat_lag_records:sum[2m]) > 0 and on (namespace, job) sum by (namespace, job) (rate(deliverystat_events_total[2m])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.job }} counts nothing"
          description: At least {{ $value | humanize }} records wait and none was counted for 2 minutes.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatStuck.md
      - alert: DeliverystatInputSilent
        # Nothing waits and nothing comes: the cause is before this service.
        expr: |
          sum by (namespace, job) (increase(deliverystat_events_total[30m])) == 0
            and on (namespace, job) job:deliverystat_lag_records:sum == 0
            and on () deliverystat:business_hours
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: No events reach {{ $labels.namespace }}/{{ $labels.job }} in business hours
          description: The input has had no event for 30 minutes, and none waits. The counts are exact, but of a world that stands still.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatInputSilent.md
      - alert: DeliverystatCountDrift
        # The result of an audit stays until the next one; there is no noise.
        expr: max by (namespace, job, status) (abs(deliverystat_count_drift)) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Count of {{ $labels.status }} in {{ $labels.namespace }}/{{ $labels.job }} is wrong
          description: The last audit recounted {{ $value }} more or less than the table says.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatCountDrift.md
      - alert: DeliverystatAuditNotRunning
        # 26 hours: a daily audit may be late. One replica's success is enough.
        expr: time() - max by (namespace, job) (deliverystat_audit_last_success_timestamp_seconds) > 26 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Counts of {{ $labels.namespace }}/{{ $labels.job }} are not audited
          description: The last audit that ended well was {{ $value | humanizeDuration }} ago.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAuditNotRunning.md
      - alert: DeliverystatNegativeCount
        # Never, not for a moment; the window outlives a missed scrape.
        expr: |
          min by (namespace, job, status) (min_over_time(deliverystat_deliveries[5m])) < 0
            or min by (namespace, job, status) (min_over_time(deliverystat_closed_deliveries[5m])) < 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: Count of {{ $labels.status }} in {{ $labels.namespace }}/{{ $labels.job }} is negative
          description: A replica exported {{ $value }}. No count can be below 0.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNegativeCount.md
      - alert: DeliverystatDeadLetters
        expr: sum by (namespace, job, reason) (increase(deliverystat_dead_letters_total[15m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.job }} refuses records: {{ $labels.reason }}"
          description: About {{ $value | humanize }} records of the last 15 minutes went to the dead letter topic and are not counted.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatDeadLetters.md
      - alert: DeliverystatNoReadyReplica
        # Only who serves the API has the series of its stream, from the start. A
        # restart of all at once is ready again within seconds to a minute.
        expr: max by (namespace, job) (deliverystat_ready and deliverystat_stream_clients) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No replica of {{ $labels.namespace }}/{{ $labels.job }} is ready
          description: All replicas that serve the API run, and none has recovered. Nobody gets counts.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNoReadyReplica.md
      - alert: DeliverystatNoRedundancy
        # A target that is down or not ready is a replica that should be there: one that
        # was taken away by a scale-down is no target any more, and an install of one
        # replica has no other. A rolling deploy is done with each within minutes. Those
        # that serve have the series of the stream, those that process that of closings.
        expr: |
          (
            count by (namespace, job) (deliverystat_ready == 1 and deliverystat_stream_clients) == 1
              or count by (namespace, job) (deliverystat_ready == 1 and deliverystat_abandoned_total) == 1
          ) and on (namespace, job) (up == 0 or deliverystat_ready == 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.job }} has one replica left"
          description: A replica has been down, or not ready, for 10 minutes. If the last one stops too, there are no answers, or counts stand still.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatNoRedundancy.md
      - alert: DeliverystatReplicasDisagree
        # Scrapes are not taken at one instant, so replicas differ while counts
        # move. What two sane replicas showed in 10 minutes overlaps, always.
        expr: |
          max by (namespace, job, status) (min_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries)
            - min by (namespace, job, status) (max_over_time(deliverystat_deliveries[10m]) and deliverystat_deliveries) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Replicas of {{ $labels.namespace }}/{{ $labels.job }} disagree about {{ $labels.status }}
          description: For 10 minutes one replica showed at least {{ $value }} deliveries more than another ever did.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatReplicasDisagree.md
      - alert: DeliverystatLimitsDiffer
        # A change reaches all replicas within a second. What one has had for five
        # minutes, another has too, unless it cannot read the topic.
        expr: |
          max by (namespace, job) (min_over_time(deliverystat_limits_version[5m]) and deliverystat_limits_version)
            - min by (namespace, job) (deliverystat_limits_version) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Replicas of {{ $labels.namespace }}/{{ $labels.job }} work with different limits
          description: A replica lacks the last {{ $value }} changes of the limits, so it shows other stuck deliveries than the others.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatLimitsDiffer.md
      - alert: DeliverystatInputLost
        # Most is lost while nothing runs, and the next process counts it before it is
        # first scraped: such a series begins with its loss, and never increases.
        expr: |
          sum by (namespace, job) (increase(deliverystat_input_lost_total[1h]) or increase(deliverystat_source_lost_total[1h])) > 0
            or sum by (namespace, job) (
              deliverystat_input_lost_total unless deliverystat_input_lost_total offset 1h
                or deliverystat_source_lost_total unless deliverystat_source_lost_total offset 1h
            ) > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.job }} lost input"
          description: About {{ $value | humanize }} offsets of the input, or of a source, were deleted before they were read.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatInputLost.md
      - alert: DeliverystatSourceStuck
        # Counts look fresh all the while: they are, of what has reached the input. A
        # fault or two heal by themselves; these leave no five minutes without one.
        # The schema registry may be down for that long too.
        expr: |
          sum by (namespace, job, group) (increase(deliverystat_attempts_total{group=~".*normalize-.+"}[5m])) > 0
            or max by (namespace, job, group) (label_replace(deliverystat_source_waiting_seconds, "group", "normalize-$1", "source", "(.+)")) > 60
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.job }} can not read a source: {{ $labels.group }}"
          description: For 15 minutes the group that republishes this source has failed again and again, or has waited for a schema. Its events are not counted.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatSourceStuck.md
      - alert: DeliverystatOpenTransaction
        # Producers that write transactions have one open at most scrapes, but it
        # is another one each time: only what is never ended holds back more in
        # each of ten minutes than it ever did in the ten before.
        expr: |
          max by (namespace, job, partition) (min_over_time(deliverystat_open_transaction_records[10m])
            >= max_over_time(deliverystat_open_transaction_records[10m] offset 10m) > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A producer holds back partition {{ $labels.partition }} of the input of {{ $labels.namespace }}/{{ $labels.job }}
          description: For 10 minutes at least {{ $value | humanize }} records of the input waited behind a transaction that is not ended.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatOpenTransaction.md
      - alert: DeliverystatDuplicateInstance
        # A pod that moved may leave a series behind for 5 minutes.
        expr: count by (namespace, job, instance_id) (deliverystat_replica_info) > 1
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: Two replicas of {{ $labels.namespace }}/{{ $labels.job }} are called {{ $labels.instance_id }}
          description: "{{ $value }} processes have this --instance-id. Each throws the other out of the group."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatDuplicateInstance.md
      - alert: DeliverystatSettingsDiffer
        # Longer than a rolling deploy that changes settings.
        expr: count by (namespace, job) (count by (namespace, job, hash) (deliverystat_settings_info)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Replicas of {{ $labels.namespace }}/{{ $labels.job }} have different settings
          description: There are {{ $value }} settings. Replicas that differ in what events mean refuse to work together.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatSettingsDiffer.md
      - alert: DeliverystatRecoverySlow
        # At its present pace it is not done in half an hour.
        expr: |
          min_over_time(instance:deliverystat_recovery_remaining_records:sum[10m]) > 0
            and predict_linear(instance:deliverystat_recovery_remaining_records:sum[10m], 1800) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Replica {{ $labels.instance }} of {{ $labels.namespace }}/{{ $labels.job }} recovers slowly
          description: It has {{ $value | humanize }} records to read, and will not be done within 30 minutes.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatRecoverySlow.md
      - alert: DeliverystatRebalanceStorm
        # A scale-out or a takeover is one or two generations; a rolling restart
        # of static members is none.
        expr: max by (namespace, job, group) (increase(deliverystat_rebalances_total[30m])) > 6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.job }} rebalances again and again
          description: A replica joined {{ $value | humanize }} generations in 30 minutes. Partitions stand still at each.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatRebalanceStorm.md
      - alert: DeliverystatAbsent
        # Per install that was there in the last two hours; the second half is
        # for a Prometheus that has never seen one, and names none.
        expr: |
          (group by (namespace, job) (last_over_time(deliverystat_build_info[2h])) unless group by (namespace, job) (deliverystat_build_info))
            or absent(last_over_time(deliverystat_build_info[2h]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Nothing is seen of {{ $labels.namespace }}/{{ $labels.job }}
          description: No replica could be scraped for 5 minutes. Nothing is known about the counts.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAbsent.md
      - alert: DeliverystatAPIErrors
        # Refusals of a replica that recovers are 503 too, but not for 5 minutes.
        expr: job:deliverystat_http_errors:ratio_rate5m > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The API of {{ $labels.namespace }}/{{ $labels.job }} answers with errors
          description: "{{ $value | humanizePercentage }} of the requests get a 5xx answer."
          runbook_url: https://deliverystat.example/runbooks/DeliverystatAPIErrors.md
      - alert: DeliverystatArchiveBehind
        # A job that has ended has no metrics: kube-state-metrics tells of it. One that
        # never ended well counts from when it was made.
        expr: |
          time() - max by (namespace, cronjob) (
            kube_cronjob_status_last_successful_time{cronjob=~".+-summaries-archive"}
              or on (namespace, cronjob) kube_cronjob_created{cronjob=~".+-summaries-archive"}
          ) > 2 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.cronjob }} has archived no day for two days"
          description: The last run that ended well was {{ $value | humanizeDuration }} ago. Kafka keeps summaries for 7 days; then they are lost.
          runbook_url: https://deliverystat.example/runbooks/DeliverystatArchiveBehind.md
