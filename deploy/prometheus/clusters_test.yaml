# Production and staging have the same namespace, job and instance IDs.
rule_files: [recording.yaml, alerts.yaml, operations.yaml]
evaluation_interval: 1m
tests:
  - name: each cluster has its own counts, settings and alerts, and a dead feed in one hides no stuck region in the other
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{cluster="production",namespace="shop",job="d",instance="a",status="CREATED"}', values: '1000x30'}
      - {series: 'deliverystat_replica_info{cluster="production",namespace="shop",job="d",instance="a",instance_id="d-0"}', values: '1x30'}
      - {series: 'deliverystat_settings_info{cluster="production",namespace="shop",job="d",instance="a",hash="1"}', values: '1x30'}
      - {series: 'deliverystat_limits_version{cluster="production",namespace="shop",job="d",instance="a"}', values: '9x30'}
      - {series: 'deliverystat_deliveries_by_region{cluster="production",namespace="shop",job="d",instance="a",region="daegu"}', values: '100x30'}
      - {series: 'deliverystat_stuck_deliveries_by_region{cluster="production",namespace="shop",job="d",instance="a",region="daegu"}', values: '50x30'}
      - {series: 'deliverystat_deliveries{cluster="staging",namespace="shop",job="d",instance="b",status="CREATED"}', values: '7x30'}
      - {series: 'deliverystat_replica_info{cluster="staging",namespace="shop",job="d",instance="b",instance_id="d-0"}', values: '1x30'}
      - {series: 'deliverystat_settings_info{cluster="staging",namespace="shop",job="d",instance="b",hash="2"}', values: '1x30'}
      - {series: 'deliverystat_limits_version{cluster="staging",namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'deliverystat_source_silent{cluster="staging",namespace="shop",job="d",instance="b",source="orders"}', values: '1x30'}
      - {series: 'deliverystat_staleness_seconds{cluster="staging",namespace="shop",job="d",instance="b"}', values: '120x30'}
    promql_expr_test:
      - expr: sum by (cluster) (status:deliverystat_deliveries:max)
        eval_time: 25m
        exp_samples:
          - {labels: '{cluster="production"}', value: 1000}
          - {labels: '{cluster="staging"}', value: 7}
      - expr: count by (cluster, alertname) (ALERTS{alertstate="firing",job="d"})
        eval_time: 25m
        exp_samples:
          - {labels: '{cluster="production",alertname="DeliverystatRegionStuck"}', value: 1}
          - {labels: '{cluster="staging",alertname="DeliverystatInputSilent"}', value: 1}
          - {labels: '{cluster="staging",alertname="DeliverystatStale"}', value: 1}
    alert_rule_test:
      - alertname: DeliverystatStale
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: staging, namespace: shop, job: d, severity: critical}
            exp_annotations:
              summary: Counts of staging/shop/d are stale
              description: A replica serves counts that are up to 2m 0s old.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatStale.md
