# The alerts on missing replicas, for deployments that declare how many they should have. A Pending pod has no
# series at all, not even up. deploy/helm/chart_test.py runs the rules on the chart's own declaration.
rule_files: [recording.yaml, alerts.yaml]
evaluation_interval: 1m
group_eval_order: [deliverystat-recording, deliverystat-roles, deliverystat]
tests:
  - name: both separate API pods are Pending, and the processors have the role api too
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '1x30'}
      - {series: 'deliverystat:declared_replicas{separate="true",namespace="shop",job="d",role="api"}', values: '2x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="p"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="p"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="p"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="p"}', values: '1x30'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="p"}', values: '1x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: &firing count by (alertname, cluster, job, role) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="DeliverystatNoReadyReplica",job="d",role="api"}', value: 1}]
  - name: two of three replicas are Pending
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x30'}
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="api"}', values: '3x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="DeliverystatNoRedundancy",job="d"}', value: 1}]
  - name: one of three replicas is Pending, which leaves a spare
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '1x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
  - name: all processors are Pending, and the API answers
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x30'}
      - {series: 'deliverystat:declared_replicas{separate="true",namespace="shop",job="d",role="api"}', values: '1x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '1x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="DeliverystatNoRedundancy",job="d"}', value: 1}]
  - name: a release is scaled from three replicas to one
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x5 1x25'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
  - name: all pods stay Pending for longer than two hours
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x140'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples: [{labels: '{alertname="DeliverystatAbsent",job="d"}', value: 1}]
      - expr: *firing
        eval_time: 135m
        exp_samples: [{labels: '{alertname="DeliverystatAbsent",job="d"}', value: 1}]
  - name: a release is uninstalled, and its declaration gets no stale marker
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x6'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 11m
        exp_samples: []
      - expr: *firing
        eval_time: 12m
        exp_samples: []
      - expr: *firing
        eval_time: 60m
        exp_samples: []
      - expr: *firing
        eval_time: 127m
        exp_samples: []
      - expr: *firing
        eval_time: 135m
        exp_samples: []
  - name: a central ruler ignores a declaration without a cluster
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{namespace="shop",job="d",role="processors"}', values: '3x30'}
      - {series: 'deliverystat_build_info{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
  - name: the pods of another cluster do not stand in for Pending ones
    interval: 1m
    input_series:
      - {series: 'deliverystat:declared_replicas{cluster="production",namespace="shop",job="d",role="processors"}', values: '2x30'}
      - {series: 'deliverystat:declared_replicas{cluster="staging",namespace="shop",job="d",role="processors"}', values: '1x30'}
      - {series: 'deliverystat:declared_replicas{cluster="standby",namespace="shop",job="d",role="processors"}', values: '1x30'}
      - {series: 'deliverystat_build_info{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{cluster="production",namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_build_info{cluster="staging",namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_ready{cluster="staging",namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{cluster="staging",namespace="shop",job="d",instance="b"}', values: '1x30'}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="DeliverystatNoRedundancy",job="d",cluster="production"}', value: 1}, {labels: '{alertname="DeliverystatAbsent",job="d",cluster="standby"}', value: 1}]
