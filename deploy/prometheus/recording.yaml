# Queries shared by alerts and dashboards. Gauges that are equal on all replicas
# are aggregated with max; per-replica values are summed. The rules preserve
# cluster, namespace and job, which keeps deployments apart.
groups:
  - name: deliverystat-recording
    rules:
      - record: status:deliverystat_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_deliveries)
      - record: status:deliverystat_closed_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_closed_deliveries)
      - record: status:deliverystat_stuck_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_stuck_deliveries)
      - record: status:deliverystat_closed_today_deliveries:max
        expr: max by (cluster, namespace, job, status, time_zone) (deliverystat_closed_today_deliveries)
      - record: status:deliverystat_promised_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_promised_deliveries)
      - record: status:deliverystat_overdue_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_overdue_deliveries)
      - record: status:deliverystat_at_risk_deliveries:max
        expr: max by (cluster, namespace, job, status) (deliverystat_at_risk_deliveries)
      - record: promise:deliverystat_successful_deliveries:max
        expr: max by (cluster, namespace, job, promise) (deliverystat_successful_deliveries)
      - record: job:deliverystat_lag_records:sum
        expr: sum by (cluster, namespace, job) (max by (cluster, namespace, job, partition) (deliverystat_lag_records))
      - record: job:deliverystat_events:rate5m
        expr: sum by (cluster, namespace, job) (rate(deliverystat_events_total[5m]))
      - record: instance:deliverystat_recovery_remaining_records:sum
        expr: sum by (cluster, namespace, job, instance) (deliverystat_recovery_remaining_records)
      - record: job:deliverystat_http_errors:ratio_rate5m
        expr: |
          sum by (cluster, namespace, job) (rate(deliverystat_http_request_duration_seconds_count{code=~"5.."}[5m]))
            / sum by (cluster, namespace, job) (rate(deliverystat_http_request_duration_seconds_count[5m]))
      # The feed's own events. A shared topic can have many more records, which the profile ignores.
      - record: job:deliverystat_feed_events:rate1h
        expr: sum by (cluster, namespace, job) (rate(deliverystat_events_total{result!~"ignored|reread"}[1h]))
      - record: job:deliverystat_comparison_timestamp_seconds:max
        expr: max by (cluster, namespace, job) (deliverystat_comparison_timestamp_seconds)
      # No metric has the interval of the job. 25 hours always include a run of a nightly job.
      - record: job:deliverystat_comparisons:rate25h
        expr: changes(job:deliverystat_comparison_timestamp_seconds:max[25h]) / (25 * 3600)
      # Repairs per second. The gauge keeps the number of the last run, so it counts only for three intervals.
      - record: job:deliverystat_repairs:rate
        expr: |
          max by (cluster, namespace, job) (deliverystat_comparison_repaired) * job:deliverystat_comparisons:rate25h
            * ((time() - job:deliverystat_comparison_timestamp_seconds:max) * job:deliverystat_comparisons:rate25h < bool 3)
      # Absent after an hour without notifications. Backdated ones do not count, because an import raises many.
      - record: job:deliverystat_notifications_in_doubt:ratio_rate1h
        expr: |
          sum by (cluster, namespace, job) (rate(deliverystat_notifications_raised_total{safety="in_doubt"}[1h]))
            / (sum by (cluster, namespace, job) (rate(deliverystat_notifications_raised_total{safety!="backdated"}[1h])) > 0)
      # 09:00 to 21:00 in Seoul, every day; Prometheus uses UTC. Set your own hours
      # here: the series must exist only while events are expected.
      - record: deliverystat:business_hours
        expr: vector(1) and on () (hour() < 12)
      # Exists while deliveries may look stuck or overdue only because events are missing, so alerts
      # on deliveries exclude these deployments. That is while DeliverystatInputSilent is active, and
      # then until the next event, also if the warning is acknowledged: for that, the rule reads its
      # own series with the label alertname. Deliveries can become stuck before any warning, so it
      # also exists from 15 minutes after a steady feed stops until the warning would have come.
      # Steady is 6 of 8 ten-minute steps, which a nightly batch is not. It exists too while one
      # of several sources is interrupted.
      - record: job:deliverystat_feed_interrupted:group
        expr: |
          group by (cluster, namespace, job, alertname) (
            ALERTS{alertname="DeliverystatInputSilent"}
              or deliverystat_source_interrupted{source!~"^$"} == 1
              or deliverystat_source_interrupted{source=""} == 1
              or (
                last_over_time(job:deliverystat_feed_interrupted:group{alertname!=""}[10m])
                  or max_over_time(
                    (count_over_time((sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[10m])) > 0)[80m:10m]) >= 6)[2h:10m]
                  )
              )
              and on (cluster, namespace, job) sum by (cluster, namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[15m])) == 0
          )
      # The maximum leaves out the space that a compaction needs for a while. Unlike instance, instance_id outlasts a pod.
      - record: instance_id:deliverystat_disk_available_bytes:max6h
        expr: max by (cluster, namespace, job, instance_id) (max_over_time(deliverystat_disk_available_bytes[6h]))
  - name: deliverystat-roles
    rules:
      # The chart records deliverystat:declared_replicas for each release. A declaration without the label
      # cluster is left out if the replicas have one, because it could belong to any cluster.
      - record: role:deliverystat_declared_replicas:max
        expr: |
          max by (cluster, namespace, job, role, separate) (
            last_over_time(deliverystat:declared_replicas{cluster!=""}[2m])
              or (
                last_over_time(deliverystat:declared_replicas{cluster=""}[2m])
                  unless on (namespace, job) last_over_time(deliverystat_build_info{cluster!=""}[2h])
              )
          )
      # 1 for each ready replica of a role, and 0 for the others. The metrics that a replica exports from
      # startup on show its roles. A target that is down has the roles that it had in the last two hours.
      - record: instance_role:deliverystat_ready:max
        labels: {role: processors}
        expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_abandoned_total)
              or (up == 0 and last_over_time(deliverystat_abandoned_total[2h]))
          )
      # Beside separate API pods, processors can have the role api too, but they get no requests.
      - record: instance_role:deliverystat_ready:max
        labels: {role: api}
        expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_limits_version)
              or (up == 0 and last_over_time(deliverystat_limits_version[2h]))
          ) unless on (cluster, namespace, job, instance) (
            instance_role:deliverystat_ready:max{role="processors"}
              and on (cluster, namespace, job) role:deliverystat_declared_replicas:max{separate="true"}
          )
      - record: instance_role:deliverystat_ready:max
        labels: {role: counts}
        expr: |
          max by (cluster, namespace, job, instance) (
            (deliverystat_ready and deliverystat_stream_clients unless deliverystat_limits_version)
              or (up == 0 and last_over_time(deliverystat_stream_clients[2h]) unless last_over_time(deliverystat_limits_version[2h]))
          )
      # Without a declaration, the scrape targets are the wanted replicas. One whose roles are unknown may have any.
      - record: role:deliverystat_wanted_replicas:max
        expr: |
          max by (cluster, namespace, job, role) (role:deliverystat_declared_replicas:max)
            or on (cluster, namespace, job) (
              count by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max)
                + on (cluster, namespace, job) group_left ()
                  count by (cluster, namespace, job) (up == 0 unless last_over_time(deliverystat_ready[2h]))
              or count by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max)
            )
      - record: role:deliverystat_ready:sum
        expr: |
          (sum by (cluster, namespace, job, role) (instance_role:deliverystat_ready:max) and role:deliverystat_wanted_replicas:max)
            or 0 * role:deliverystat_wanted_replicas:max
