# Two installs in one Prometheus, each of two replicas: none is counted twice, and
# neither is mixed with the other. A replica that does not know has no series.
rule_files: [recording.yaml]
evaluation_interval: 1m
tests:
  - name: two installs, and a takeover in one of them
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="north",job="d",instance="a",status="CREATED"}', values: '7x4 stale'}
      - {series: 'deliverystat_deliveries{namespace="north",job="d",instance="b",status="CREATED"}', values: '7x20'}
      - {series: 'deliverystat_deliveries{namespace="south",job="d",instance="a",status="CREATED"}', values: '40x20'}
      - {series: 'deliverystat_deliveries{namespace="south",job="d",instance="b",status="CREATED"}', values: '40x20'}
      - {series: 'deliverystat_closed_deliveries{namespace="south",job="d",instance="a",status="DELIVERED"}', values: '3x20'}
      - {series: 'deliverystat_closed_deliveries{namespace="south",job="d",instance="b",status="DELIVERED"}', values: '3x20'}
      - {series: 'deliverystat_stuck_deliveries{namespace="south",job="d",instance="a",status="CREATED"}', values: '2x20'}
      - {series: 'deliverystat_closed_today_deliveries{namespace="south",job="d",instance="a",status="DELIVERED",time_zone="Asia/Seoul"}', values: '2x20'}
      - {series: 'deliverystat_closed_today_deliveries{namespace="south",job="d",instance="b",status="DELIVERED",time_zone="Asia/Seoul"}', values: '2x20'}
      - {series: 'deliverystat_promised_deliveries{namespace="south",job="d",instance="a",status="CREATED"}', values: '30x20'}
      - {series: 'deliverystat_promised_deliveries{namespace="south",job="d",instance="b",status="CREATED"}', values: '30x20'}
      - {series: 'deliverystat_overdue_deliveries{namespace="south",job="d",instance="a",status="CREATED"}', values: '4x20'}
      - {series: 'deliverystat_overdue_deliveries{namespace="south",job="d",instance="b",status="CREATED"}', values: '4x20'}
      - {series: 'deliverystat_at_risk_deliveries{namespace="south",job="d",instance="a",status="CREATED"}', values: '5x20'}
      - {series: 'deliverystat_at_risk_deliveries{namespace="south",job="d",instance="b",status="CREATED"}', values: '5x20'}
      - {series: 'deliverystat_successful_deliveries{namespace="south",job="d",instance="a",promise="late"}', values: '1x20'}
      - {series: 'deliverystat_successful_deliveries{namespace="south",job="d",instance="b",promise="late"}', values: '1x20'}
      - {series: 'deliverystat_lag_records{namespace="south",job="d",instance="a",partition="0"}', values: '5x20'}
      - {series: 'deliverystat_lag_records{namespace="south",job="d",instance="b",partition="0"}', values: '6x20'}
      - {series: 'deliverystat_lag_records{namespace="south",job="d",instance="b",partition="1"}', values: '1x20'}
      - {series: 'deliverystat_events_total{namespace="south",job="d",instance="a",result="applied"}', values: '0+60x20'}
      - {series: 'deliverystat_events_total{namespace="south",job="d",instance="b",result="stale"}', values: '0+120x20'}
    promql_expr_test:
      - expr: status:deliverystat_deliveries:max
        eval_time: 3m
        exp_samples:
          - {labels: 'status:deliverystat_deliveries:max{job="d",namespace="north",status="CREATED"}', value: 7}
          - {labels: 'status:deliverystat_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 40}
      - expr: status:deliverystat_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_deliveries:max{job="d",namespace="north",status="CREATED"}', value: 7}
          - {labels: 'status:deliverystat_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 40}
      - expr: status:deliverystat_closed_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_closed_deliveries:max{job="d",namespace="south",status="DELIVERED"}', value: 3}
      - expr: status:deliverystat_stuck_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_stuck_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 2}
      - expr: status:deliverystat_closed_today_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_closed_today_deliveries:max{job="d",namespace="south",status="DELIVERED",time_zone="Asia/Seoul"}', value: 2}
      - expr: status:deliverystat_promised_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_promised_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 30}
      - expr: status:deliverystat_overdue_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_overdue_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 4}
      - expr: status:deliverystat_at_risk_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'status:deliverystat_at_risk_deliveries:max{job="d",namespace="south",status="CREATED"}', value: 5}
      - expr: promise:deliverystat_successful_deliveries:max
        eval_time: 15m
        exp_samples:
          - {labels: 'promise:deliverystat_successful_deliveries:max{job="d",namespace="south",promise="late"}', value: 1}
      - expr: job:deliverystat_lag_records:sum
        eval_time: 15m
        exp_samples:
          - {labels: 'job:deliverystat_lag_records:sum{job="d",namespace="south"}', value: 7}
      - expr: job:deliverystat_events:rate5m
        eval_time: 15m
        exp_samples:
          - {labels: 'job:deliverystat_events:rate5m{job="d",namespace="south"}', value: 3}
