# Queries shared by alerts and dashboards. Gauges that are equal on all replicas
# are aggregated with max; per-replica values are summed. The rules preserve
# namespace and job, which keeps deployments apart.
groups:
  - name: deliverystat-recording
    rules:
      - record: status:deliverystat_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_deliveries)
      - record: status:deliverystat_closed_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_closed_deliveries)
      - record: status:deliverystat_stuck_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_stuck_deliveries)
      - record: status:deliverystat_closed_today_deliveries:max
        expr: max by (namespace, job, status, time_zone) (deliverystat_closed_today_deliveries)
      - record: status:deliverystat_promised_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_promised_deliveries)
      - record: status:deliverystat_overdue_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_overdue_deliveries)
      - record: status:deliverystat_at_risk_deliveries:max
        expr: max by (namespace, job, status) (deliverystat_at_risk_deliveries)
      - record: promise:deliverystat_successful_deliveries:max
        expr: max by (namespace, job, promise) (deliverystat_successful_deliveries)
      - record: job:deliverystat_lag_records:sum
        expr: sum by (namespace, job) (max by (namespace, job, partition) (deliverystat_lag_records))
      - record: job:deliverystat_events:rate5m
        expr: sum by (namespace, job) (rate(deliverystat_events_total[5m]))
      - record: instance:deliverystat_recovery_remaining_records:sum
        expr: sum by (namespace, job, instance) (deliverystat_recovery_remaining_records)
      - record: job:deliverystat_http_errors:ratio_rate5m
        expr: |
          sum by (namespace, job) (rate(deliverystat_http_request_duration_seconds_count{code=~"5.."}[5m]))
            / sum by (namespace, job) (rate(deliverystat_http_request_duration_seconds_count[5m]))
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
          group by (namespace, job, alertname) (
            ALERTS{alertname="DeliverystatInputSilent"}
              or deliverystat_source_interrupted{source!~"^$"} == 1
              or deliverystat_source_interrupted{source=""} == 1
              or (
                last_over_time(job:deliverystat_feed_interrupted:group{alertname!=""}[10m])
                  or max_over_time(
                    (count_over_time((sum by (namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[10m])) > 0)[80m:10m]) >= 6)[2h:10m]
                  )
              )
              and on (namespace, job) sum by (namespace, job) (increase(deliverystat_events_total{result!~"ignored|reread"}[15m])) == 0
          )
