# Replicas with the role counts neither hide a failure of those with the role api, nor raise alerts while healthy.
rule_files: [recording.yaml, alerts.yaml]
evaluation_interval: 1m
tests:
  - name: counts replicas beside api replicas, and alone
    interval: 1m
    input_series:
      - {series: 'deliverystat_ready{job="api-down",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_stream_clients{job="api-down",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="api-down",instance="a"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="api-down",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="api-down",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="api-down",instance="d"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="api-down",instance="d"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="one-api",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="one-api",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="one-api",instance="a"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="one-api",instance="b"}', values: '0x20'}
      - {series: 'deliverystat_stream_clients{job="one-api",instance="b"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="one-api",instance="b"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="one-api",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="one-api",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="one-api",instance="d"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="one-api",instance="d"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="counts-down",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="counts-down",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="counts-down",instance="a"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="counts-down",instance="b"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="counts-down",instance="b"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="counts-down",instance="b"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="counts-down",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_stream_clients{job="counts-down",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="healthy",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="healthy",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_limits_version{job="healthy",instance="a"}', values: '3x20'}
      - {series: 'deliverystat_ready{job="healthy",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="healthy",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="counts-alone",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="counts-alone",instance="c"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="counts-crashed",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="counts-crashed",instance="c"}', values: '1x4 stale'}
      - {series: 'deliverystat_stream_clients{job="counts-crashed",instance="c"}', values: '0x4 stale'}
      - {series: 'up{job="counts-crashed",instance="c"}', values: '1x4 0x15'}
      - {series: 'up{job="counts-crashed",instance="p"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="counts-removed",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="counts-removed",instance="c"}', values: '1x4 stale'}
      - {series: 'deliverystat_stream_clients{job="counts-removed",instance="c"}', values: '0x4 stale'}
      - {series: 'up{job="counts-removed",instance="c"}', values: '1x4 stale'}
      - {series: 'up{job="counts-removed",instance="p"}', values: '0x20'}
      - {series: 'deliverystat_ready{job="other-role-down",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="other-role-down",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_limits_version{job="other-role-down",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="other-role-down",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="other-role-down",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="other-role-down",instance="p"}', values: '1x20'}
      - {series: 'deliverystat_abandoned_total{job="other-role-down",instance="p"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="other-role-down",instance="q"}', values: '1x20'}
      - {series: 'deliverystat_abandoned_total{job="other-role-down",instance="q"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="other-role-down",instance="r"}', values: '1x2 stale'}
      - {series: 'deliverystat_abandoned_total{job="other-role-down",instance="r"}', values: '1x2 stale'}
      - {series: 'up{job="other-role-down",instance="r"}', values: '1x2 0x17'}
      - {series: 'deliverystat_ready{job="one-counts",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_stream_clients{job="one-counts",instance="c"}', values: '1x20'}
      - {series: 'deliverystat_ready{job="one-counts",instance="d"}', values: '1x2 stale'}
      - {series: 'deliverystat_stream_clients{job="one-counts",instance="d"}', values: '1x2 stale'}
      - {series: 'up{job="one-counts",instance="d"}', values: '1x2 0x17'}
    promql_expr_test:
      - expr: count by (alertname, job, role) (ALERTS{alertstate="firing", job!=""})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="DeliverystatNoReadyReplica",job="api-down",role="api"}', value: 1}
          - {labels: '{alertname="DeliverystatNoReadyReplica",job="counts-down",role="counts"}', value: 1}
          - {labels: '{alertname="DeliverystatNoReadyReplica",job="counts-crashed",role="counts"}', value: 1}
          - {labels: '{alertname="DeliverystatNoRedundancy",job="one-api"}', value: 1}
          - {labels: '{alertname="DeliverystatNoRedundancy",job="one-counts"}', value: 1}
