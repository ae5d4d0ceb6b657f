# Each alert has a case that fires and one that must not, here or in daily_test.yaml,
# checked through the ALERTS series. One test also checks the annotations.
rule_files: [recording.yaml, alerts.yaml, operations.yaml]
evaluation_interval: 1m
tests:
  - name: 'DeliverystatStale fires: one of two replicas is old'
    interval: 1m
    input_series:
      - {series: 'deliverystat_staleness_seconds{namespace="shop",job="d",instance="a"}', values: '1x20'}
      - {series: 'deliverystat_staleness_seconds{namespace="shop",job="d",instance="b"}', values: '120x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStale",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatStale",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatStale is quiet: a takeover'
    interval: 1m
    input_series:
      - {series: 'deliverystat_staleness_seconds{namespace="shop",job="d",instance="a"}', values: '1 1 1 30 65 70 20 1x13'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStale",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatStale is quiet: the value is unknown, which is not old'
    interval: 1m
    input_series:
      - {series: 'deliverystat_staleness_seconds{namespace="shop",job="d",instance="a"}', values: '_x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStale",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatCountsUnreliable fires: records were lost'
    interval: 1m
    input_series:
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="events_lost"}', values: '1x10'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="b",type="events_lost"}', values: '1x10'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="events_skipped"}', values: '0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing",job="d",namespace="shop",severity="warning",type="events_lost"}', value: 1}]
  - name: 'DeliverystatCountsUnreliable is quiet: a source stalls during a failover'
    interval: 1m
    input_series:
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="source_unavailable"}', values: '0x8 1 1'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  - name: 'DeliverystatCountsUnreliable fires: nobody has run reread, although the pod has restarted'
    interval: 1m
    input_series:
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="profile_changed"}', values: '1x15'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="b",type="profile_changed"}', values: '_x15 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing"}
        eval_time: 29m
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing"}
        eval_time: 31m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatCountsUnreliable",alertstate="firing",job="d",namespace="shop",severity="warning",type="profile_changed"}', value: 1}]
  - name: 'DeliverystatLagGrowing fires: behind and falling back'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '2000+100x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLagGrowing",alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatLagGrowing",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatLagGrowing is quiet: a burst that is worked off'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x5 9000-600x15 0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLagGrowing",alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  - name: 'DeliverystatLagGrowing is quiet: a small lag'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '10+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLagGrowing",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatStuck fires: records wait and none is counted'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x5 500x20'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+50x5 250x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStuck",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatStuck",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatStuck is quiet: behind, but at work'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '500x20'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+50x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStuck",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatStuck is quiet: nothing waits'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x20'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '250x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStuck",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatStuck is quiet: a takeover of a minute'
    interval: 1m
    input_series:
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x5 500 500 0x15'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+50x5 250 250+50x14'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatStuck",alertstate="firing"}
        eval_time: 7m
        exp_samples: []
  - name: 'DeliverystatInputSilent fires: in business hours'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputSilent",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatInputSilent fires: the input has only ignored records'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="ignored"}', values: '0+60x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '2x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputSilent",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatInputSilent fires: the input has only events that are read again'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="reread"}', values: '0+60x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputSilent",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatInputSilent fires: one of two sources has only ignored records'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+9x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '0+9x120'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x120'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="couriers",result="republished"}', values: '100x120'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="couriers",result="ignored"}', values: '0+60x120'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="couriers"}', values: '3x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputSilent",alertstate="firing",job="d",namespace="shop",severity="warning",source="couriers"}', value: 1}]
  - name: 'DeliverystatInputSilent fires once: the only source is silent'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '100x120'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputSilent",alertstate="firing",job="d",namespace="shop",severity="warning",source="orders"}', value: 1}]
  - name: 'DeliverystatInputSilent is quiet: a source is stuck, which is another alert'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '100x120'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '5x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: []
  - name: 'DeliverystatInputSilent is quiet: at night'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x900'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x900'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 14h
        exp_samples: []
  - name: 'DeliverystatInputSilent is quiet: it is stuck, which is another alert'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '5x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: []
  - name: 'DeliverystatInputSilent is quiet: one event in a while'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+0.1x120'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputSilent",alertstate="firing"}
        eval_time: 90m
        exp_samples: []
  - name: 'DeliverystatCountDrift fires: one too few'
    interval: 1m
    input_series:
      - {series: 'deliverystat_count_drift{namespace="shop",job="d",instance="a",status="CREATED"}', values: '0x5 -1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatCountDrift",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatCountDrift",alertstate="firing",job="d",namespace="shop",severity="critical",status="CREATED"}', value: 1}]
  - name: 'DeliverystatCountDrift is quiet: no drift'
    interval: 1m
    input_series:
      - {series: 'deliverystat_count_drift{namespace="shop",job="d",instance="a",status="CREATED"}', values: '0x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatCountDrift",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatNegativeCount fires: once'
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="a",status="CREATED"}', values: '5 5 -1 5x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNegativeCount",alertstate="firing"}
        eval_time: 4m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNegativeCount",alertstate="firing",job="d",namespace="shop",severity="critical",status="CREATED"}', value: 1}]
  - name: 'DeliverystatNegativeCount fires: closed'
    interval: 1m
    input_series:
      - {series: 'deliverystat_closed_deliveries{namespace="shop",job="d",instance="a",status="DELIVERED"}', values: '-2x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNegativeCount",alertstate="firing"}
        eval_time: 4m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNegativeCount",alertstate="firing",job="d",namespace="shop",severity="critical",status="DELIVERED"}', value: 1}]
  - name: 'DeliverystatNegativeCount is quiet: zero is a count'
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="a",status="CREATED"}', values: '0x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNegativeCount",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatDeadLetters fires: one record'
    interval: 1m
    input_series:
      - {series: 'deliverystat_dead_letters_total{namespace="shop",job="d",instance="a",reason="unreadable"}', values: '0x5 1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDeadLetters",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatDeadLetters",alertstate="firing",job="d",namespace="shop",reason="unreadable",severity="warning"}', value: 1}]
  - name: 'DeliverystatDeadLetters is quiet: it is over'
    interval: 1m
    input_series:
      - {series: 'deliverystat_dead_letters_total{namespace="shop",job="d",instance="a",reason="unreadable"}', values: '0x5 1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDeadLetters",alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: 'DeliverystatDeadLetters is quiet: a restart counts from 0 again'
    interval: 1m
    input_series:
      - {series: 'deliverystat_dead_letters_total{namespace="shop",job="d",instance="a",reason="unreadable"}', values: '7x20 0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDeadLetters",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatNoReadyReplica fires: all recover'
    interval: 1m
    input_series:
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x5 0x20'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '0x25'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing",job="d",namespace="shop",role="counts",severity="critical"}', value: 1}]
  - name: 'DeliverystatNoReadyReplica fires: who only processes is ready, and answers nobody'
    interval: 1m
    input_series:
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="processors"}', values: '1x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="api"}', values: '0x25'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="api"}', values: '0x25'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="api"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing",job="d",namespace="shop",role="api",severity="critical"}', value: 1}]
  - name: 'DeliverystatNoReadyReplica is quiet: a rolling restart'
    interval: 1m
    input_series:
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1 1 1 0 0 0 1x20'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x25'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing"}
        eval_time: 5m
        exp_samples: []
  - name: 'DeliverystatNoReadyReplica is quiet: a restart of all for a minute'
    interval: 1m
    input_series:
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1 1 1 0 1x20'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoReadyReplica",alertstate="firing"}
        eval_time: 4m
        exp_samples: []
  - name: 'DeliverystatNoRedundancy fires: one of two was killed and is not back'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x5 0x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '0x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatNoRedundancy fires: one of two never gets ready'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatNoRedundancy fires: one of two that process, while two serve'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="c"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="c"}', values: '1x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="c"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="d"}', values: '1x5 0x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="d"}', values: '1x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="d"}', values: '0x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatNoRedundancy is quiet: one of three is down'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="c"}', values: '1x5 0x25'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="c"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="c"}', values: '0x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="c"}', values: '0x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatNoRedundancy is quiet: an install of one replica'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatNoRedundancy is quiet: scaled down to one'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1x30'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x5 stale'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x5 stale'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '0x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatNoRedundancy is quiet: a rolling deploy of two'
    interval: 1m
    input_series:
      - {series: 'up{namespace="shop",job="d",instance="a"}', values: '1 1 0 1x27'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="a"}', values: '1 1 stale 0 0 1x25'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="a"}', values: '0x30'}
      - {series: 'up{namespace="shop",job="d",instance="b"}', values: '1x6 0 1x23'}
      - {series: 'deliverystat_ready{namespace="shop",job="d",instance="b"}', values: '1x6 stale 0 0 1x21'}
      - {series: 'deliverystat_stream_clients{namespace="shop",job="d",instance="b"}', values: '0x30'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="d",instance="b"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNoRedundancy",alertstate="firing"}
        eval_time: 12m
        exp_samples: []
  - name: 'DeliverystatReplicasDisagree fires: for longer than scrapes differ'
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="a",status="CREATED"}', values: '10x30'}
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="b",status="CREATED"}', values: '11x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatReplicasDisagree",alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatReplicasDisagree",alertstate="firing",job="d",namespace="shop",severity="critical",status="CREATED"}', value: 1}]
  - name: 'DeliverystatReplicasDisagree is quiet: counts move, and are not scraped at one instant'
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="a",status="CREATED"}', values: '10+7x30'}
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="b",status="CREATED"}', values: '13+7x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatReplicasDisagree",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatReplicasDisagree is quiet: one has stopped, the other goes on'
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="a",status="CREATED"}', values: '10x5 stale'}
      - {series: 'deliverystat_deliveries{namespace="shop",job="d",instance="b",status="CREATED"}', values: '10+7x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatReplicasDisagree",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatTooManyValues fires: store_id holds the order ID'
    interval: 1m
    input_series:
      - {series: 'deliverystat_dimension_values{namespace="shop",job="d",instance="a",dimension="store_id"}', values: '99000+1000x30'}
      - {series: 'deliverystat_dimension_values{namespace="shop",job="d",instance="b",dimension="store_id"}', values: '99000+1000x10 stale'}
      - {series: 'deliverystat_dimension_values{namespace="shop",job="d",instance="a",dimension="region"}', values: '17x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatTooManyValues",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatTooManyValues",alertstate="firing",dimension="store_id",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatTooManyValues is quiet: a large market, which two replicas export'
    interval: 1m
    input_series:
      - {series: 'deliverystat_dimension_values{namespace="shop",job="d",instance="a",dimension="store_id"}', values: '100000x30'}
      - {series: 'deliverystat_dimension_values{namespace="shop",job="d",instance="b",dimension="store_id"}', values: '100000x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatTooManyValues",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatLimitsDiffer fires: a replica does not read the topic'
    interval: 1m
    input_series:
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '12x30'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="b"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLimitsDiffer",alertstate="firing"}
        eval_time: 15m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatLimitsDiffer",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatLimitsDiffer is quiet: a busy desk, and scrapes that are not taken at one instant'
    interval: 1m
    input_series:
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '12+1x30'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="b"}', values: '11+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLimitsDiffer",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatLimitsDiffer is quiet: one replica has stopped, another one is starting'
    interval: 1m
    input_series:
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="a"}', values: '12x10 stale'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="b"}', values: '12x9 13x20'}
      - {series: 'deliverystat_limits_version{namespace="shop",job="d",instance="c"}', values: '_x18 0 13x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatLimitsDiffer",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatInputLost fires: offsets were trimmed'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '0x5 100x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputLost",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatInputLost fires: it was counted before the first scrape'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '_x5 7x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputLost",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatInputLost fires: offsets of a source were trimmed'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '0x25'}
      - {series: 'deliverystat_source_lost_total{namespace="shop",job="d",instance="a",source="orders"}', values: '0x5 100x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputLost",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatInputLost fires: those of a source were counted before the first scrape'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '_x5 0x20'}
      - {series: 'deliverystat_source_lost_total{namespace="shop",job="d",instance="a",source="orders"}', values: '_x5 100x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatInputLost",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatInputLost is quiet: none'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatInputLost is quiet: it was hours ago'
    interval: 1m
    input_series:
      - {series: 'deliverystat_input_lost_total{namespace="shop",job="d",instance="a"}', values: '_x5 7x200'}
      - {series: 'deliverystat_source_lost_total{namespace="shop",job="d",instance="a",source="orders"}', values: '0x5 100x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatInputLost",alertstate="firing"}
        eval_time: 3h
        exp_samples: []
  - name: 'DeliverystatSourceStuck fires: its topic is missing'
    interval: 1m
    input_series:
      - {series: 'deliverystat_attempts_total{namespace="shop",job="d",instance="a",group="normalize-orders",reason="topic"}', values: '0+20x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing",group="normalize-orders",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatSourceStuck fires: an attempt takes minutes, and there is a prefix'
    interval: 1m
    input_series:
      - {series: 'deliverystat_attempts_total{namespace="shop",job="d",instance="a",group="v2-normalize-orders",reason="stalled"}', values: '0 0 0 1 1 1 1 2 2 2 2 3 3 3 3 4 4 4 4 5 5 5 5 6 6 6 6 7 7 7 7'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing"}
        eval_time: 28m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing",group="v2-normalize-orders",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatSourceStuck fires: the schema registry is down'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_waiting_seconds{namespace="shop",job="d",instance="a",source="orders"}', values: '0 0 0+60x30'}
      - {series: 'deliverystat_source_waiting_seconds{namespace="shop",job="d",instance="b",source="orders"}', values: '0x32'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing",group="normalize-orders",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatSourceStuck is quiet: brokers restarted'
    interval: 1m
    input_series:
      - {series: 'deliverystat_attempts_total{namespace="shop",job="d",instance="a",group="normalize-orders",reason="broker"}', values: '0x5 2 3 4x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  - name: 'DeliverystatSourceStuck is quiet: it is the input that is not read, which is another alert'
    interval: 1m
    input_series:
      - {series: 'deliverystat_attempts_total{namespace="shop",job="d",instance="a",group="latest-delivery",reason="broker"}', values: '0+20x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSourceStuck",alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: 'DeliverystatOpenTransaction fires: more and more waits behind one, on each replica'
    interval: 1m
    input_series:
      - {series: 'deliverystat_open_transaction_records{namespace="shop",job="d",instance="a",partition="3"}', values: '0x5 10+10x40'}
      - {series: 'deliverystat_open_transaction_records{namespace="shop",job="d",instance="b",partition="3"}', values: '0x5 10+10x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatOpenTransaction",alertstate="firing"}
        eval_time: 35m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatOpenTransaction",alertstate="firing",job="d",namespace="shop",partition="3",severity="critical"}', value: 1}]
  - name: 'DeliverystatOpenTransaction fires: no event comes behind it'
    interval: 1m
    input_series:
      - {series: 'deliverystat_open_transaction_records{namespace="shop",job="d",instance="a",partition="3"}', values: '0x5 1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatOpenTransaction",alertstate="firing"}
        eval_time: 35m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatOpenTransaction",alertstate="firing",job="d",namespace="shop",partition="3",severity="critical"}', value: 1}]
  - name: 'DeliverystatOpenTransaction is quiet: one follows the other'
    interval: 1m
    input_series:
      - {series: 'deliverystat_open_transaction_records{namespace="shop",job="d",instance="a",partition="3"}', values: '20 3 11 8 20 14 2 9 20 3 11 8 20 14 2 9 20 3 11 8 20 14 2 9 20 3 11 8 20 14 2 9 20 3 11 8'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatOpenTransaction",alertstate="firing"}
        eval_time: 35m
        exp_samples: []
  - name: 'DeliverystatDuplicateInstance fires: two processes'
    interval: 1m
    input_series:
      - {series: 'deliverystat_replica_info{namespace="shop",job="d",instance="a",instance_id="one"}', values: '1x20'}
      - {series: 'deliverystat_replica_info{namespace="shop",job="d",instance="b",instance_id="one"}', values: '1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDuplicateInstance",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatDuplicateInstance",alertstate="firing",instance_id="one",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatDuplicateInstance is quiet: a pod came back at another address'
    interval: 1m
    input_series:
      - {series: 'deliverystat_replica_info{namespace="shop",job="d",instance="a",instance_id="one"}', values: '1x5'}
      - {series: 'deliverystat_replica_info{namespace="shop",job="d",instance="b",instance_id="one"}', values: '_x6 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDuplicateInstance",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatSettingsDiffer fires: after a deploy'
    interval: 1m
    input_series:
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="1"}', values: '1x40'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="b",hash="2"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatSettingsDiffer fires: processors have different sources'
    interval: 1m
    input_series:
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="1",sources_hash="7"}', values: '1x40'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="b",hash="1",sources_hash="8"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatSettingsDiffer fires: the table has other settings for longer than a rollout'
    interval: 1m
    input_series:
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="settings_differ"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing",alertname=~"DeliverystatSettingsDiffer|DeliverystatCountsUnreliable"}
        eval_time: 12m
        exp_samples: []
      - expr: ALERTS{alertstate="firing",alertname=~"DeliverystatSettingsDiffer|DeliverystatCountsUnreliable"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatSettingsDiffer is quiet: a replica without the processors role has no sources'
    interval: 1m
    input_series:
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="1",sources_hash="7"}', values: '1x40'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="b",hash="1"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: 'DeliverystatSettingsDiffer is quiet: during a deploy'
    interval: 1m
    input_series:
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="1"}', values: '1x5 stale'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="b",hash="2"}', values: '1x40'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="2"}', values: '_x6 1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: 'DeliverystatSettingsDiffer is quiet: two replicas agree'
    interval: 1m
    input_series:
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="a",hash="1"}', values: '1x40'}
      - {series: 'deliverystat_settings_info{namespace="shop",job="d",instance="b",hash="1"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatSettingsDiffer",alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: 'DeliverystatRecoverySlow fires: not shrinking'
    interval: 1m
    input_series:
      - {series: 'deliverystat_recovery_remaining_records{namespace="shop",job="d",instance="a",group="g",partition="0"}', values: '5000x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing",instance="a",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatRecoverySlow fires: too slow'
    interval: 1m
    input_series:
      - {series: 'deliverystat_recovery_remaining_records{namespace="shop",job="d",instance="a",group="g",partition="0"}', values: '500000-100x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing",instance="a",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatRecoverySlow is quiet: on its way'
    interval: 1m
    input_series:
      - {series: 'deliverystat_recovery_remaining_records{namespace="shop",job="d",instance="a",group="g",partition="0"}', values: '50000-1200x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: 'DeliverystatRecoverySlow is quiet: recovered'
    interval: 1m
    input_series:
      - {series: 'deliverystat_recovery_remaining_records{namespace="shop",job="d",instance="a",group="g",partition="0"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRecoverySlow",alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: 'DeliverystatRebalanceStorm fires: each minute'
    interval: 1m
    input_series:
      - {series: 'deliverystat_rebalances_total{namespace="shop",job="d",instance="a",group="g"}', values: '0+1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRebalanceStorm",alertstate="firing"}
        eval_time: 50m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatRebalanceStorm",alertstate="firing",group="g",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatRebalanceStorm is quiet: scaled out by three'
    interval: 1m
    input_series:
      - {series: 'deliverystat_rebalances_total{namespace="shop",job="d",instance="a",group="g"}', values: '1x20 2 3 4x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRebalanceStorm",alertstate="firing"}
        eval_time: 50m
        exp_samples: []
  - name: 'DeliverystatAbsent fires: all are gone'
    interval: 1m
    input_series:
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a",version="1"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAbsent",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatAbsent",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatAbsent is quiet: one of two is gone'
    interval: 1m
    input_series:
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a",version="1"}', values: '1x5 stale'}
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="b",version="1"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAbsent",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatAbsent is quiet: a missed scrape'
    interval: 1m
    input_series:
      - {series: 'deliverystat_build_info{namespace="shop",job="d",instance="a",version="1"}', values: '1x5 stale 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAbsent",alertstate="firing"}
        eval_time: 8m
        exp_samples: []
  - name: 'DeliverystatAPIErrors fires: a tenth'
    interval: 1m
    input_series:
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="200",handler="/v1/counts",method="GET"}', values: '0+90x30'}
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="503",handler="/v1/counts",method="GET"}', values: '0+10x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAPIErrors",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatAPIErrors",alertstate="firing",job="d",namespace="shop",severity="critical"}', value: 1}]
  - name: 'DeliverystatAPIErrors is quiet: one in a hundred'
    interval: 1m
    input_series:
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="200",handler="/v1/counts",method="GET"}', values: '0+99x30'}
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="503",handler="/v1/counts",method="GET"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAPIErrors",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatAPIErrors is quiet: errors of the client'
    interval: 1m
    input_series:
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="200",handler="/v1/counts",method="GET"}', values: '0+10x30'}
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="404",handler="/v1/counts",method="GET"}', values: '0+90x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAPIErrors",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatAPIErrors is quiet: no requests'
    interval: 1m
    input_series:
      - {series: 'deliverystat_http_request_duration_seconds_count{namespace="shop",job="d",instance="a",code="200",handler="/v1/counts",method="GET"}', values: '5x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAPIErrors",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: DeliverystatAbsent fires where none was ever seen
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAbsent",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatAbsent",alertstate="firing",severity="critical"}', value: 1}]
  - name: the texts name the install
    interval: 1m
    input_series:
      - {series: 'deliverystat_staleness_seconds{namespace="shop",job="d",instance="a"}', values: '120x20'}
    alert_rule_test:
      - alertname: DeliverystatStale
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: shop, job: d, severity: critical}
            exp_annotations:
              summary: Counts of shop/d are stale
              description: A replica serves counts that are up to 2m 0s old.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatStale.md
  - name: 'DeliverystatRegionStuck is silent: only a replica that is behind sees stuck deliveries'
    interval: 1m
    input_series:
      - {series: 'deliverystat_stuck_deliveries_by_region{job="d",namespace="shop",instance="a",region="daegu",status="CREATED"}', values: 0x20}
      - {series: 'deliverystat_deliveries_by_region{job="d",namespace="shop",instance="a",region="daegu",status="CREATED"}', values: 100x20}
      - {series: 'deliverystat_stuck_deliveries_by_region{job="d",namespace="shop",instance="b",region="daegu",status="CREATED"}', values: 50x20}
      - {series: 'deliverystat_deliveries_by_region{job="d",namespace="shop",instance="b",region="daegu",status="CREATED"}', values: 100x20}
      - {series: 'deliverystat_staleness_seconds{job="d",namespace="shop",instance="b"}', values: 240x20}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRegionStuck"}
        eval_time: 15m
        exp_samples: []

  - name: 'DeliverystatRegionStuck fires: a fifth of one region, over two statuses'
    interval: 1m
    input_series:
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '6x20'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="ASSIGNED"}', values: '4x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '20x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="ASSIGNED"}', values: '30x20'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="seoul",status="CREATED"}', values: '19x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="seoul",status="CREATED"}', values: '100x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRegionStuck",alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatRegionStuck",alertstate="firing",job="d",namespace="shop",region="daegu",severity="warning",team="operations"}', value: 1}]
  - name: 'DeliverystatRegionStuck is quiet: few deliveries on two replicas, a short peak, and the sum of rare regions'
    interval: 1m
    input_series:
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="jeju",status="CREATED"}', values: '6x20'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="b",region="jeju",status="CREATED"}', values: '6x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="jeju",status="CREATED"}', values: '6x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="b",region="jeju",status="CREATED"}', values: '6x20'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="seoul",status="CREATED"}', values: '0x14 50x5'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="seoul",status="CREATED"}', values: '100x20'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="_other",status="CREATED"}', values: '50x20'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="_other",status="CREATED"}', values: '50x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatRegionStuck",alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatNotificationsBehind fires: a clock that stands still through a failover, and no writer'
    interval: 1m
    input_series:
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="held",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="held",instance="b"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="held",instance="a"}', values: '60+60x25 stale'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="held",instance="b"}', values: '_x26 1620+60x14'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="unwritten",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="unwritten",instance="a"}', values: '62x9 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNotificationsBehind",alertstate="firing"}
        eval_time: 31m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatNotificationsBehind",alertstate="firing",job="unwritten",namespace="shop",severity="warning",writer="missing"}', value: 1}]
    alert_rule_test:
      - alertname: DeliverystatNotificationsBehind
        eval_time: 32m
        exp_alerts:
          - exp_labels: {namespace: shop, job: held, severity: warning}
            exp_annotations:
              summary: Notifications of shop/held are behind
              description: They are 32m 0s late, so consumers do not learn of newly stuck or overdue deliveries.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsBehind.md
          - exp_labels: {namespace: shop, job: unwritten, severity: warning, writer: missing}
            exp_annotations:
              summary: Notifications of shop/unwritten are behind
              description: No replica writes them, so consumers do not learn of newly stuck or overdue deliveries.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsBehind.md
  - name: 'DeliverystatNotificationsBehind names the cause of a pause, and is quiet during the usual wait for a source'
    interval: 1m
    input_series:
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="edited",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="edited",instance="a"}', values: '60+60x40'}
      - {series: 'deliverystat_notifications_paused{namespace="shop",job="edited",instance="a",cause="profile_changed"}', values: '1x40'}
      - {series: 'deliverystat_notifications_paused{namespace="shop",job="edited",instance="a",cause="source_behind"}', values: '0x40'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="outage",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="outage",instance="a"}', values: '62x40'}
      - {series: 'deliverystat_notifications_paused{namespace="shop",job="outage",instance="a",cause="source_behind"}', values: '0x21 1x18'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="nightly",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="nightly",instance="a"}', values: '62x40'}
      - {series: 'deliverystat_notification_source_lag_seconds{namespace="shop",job="nightly",instance="a",source="carrier"}', values: '36000+60x40'}
      - {series: 'deliverystat_notifications_paused{namespace="shop",job="nightly",instance="a",cause="source_behind"}', values: '0x40'}
    alert_rule_test:
      - alertname: DeliverystatNotificationsBehind
        eval_time: 32m
        exp_alerts:
          - exp_labels: {namespace: shop, job: edited, severity: warning}
            exp_annotations:
              summary: Notifications of shop/edited are behind
              description: They are 32m 0s late, so consumers do not learn of newly stuck or overdue deliveries. The profile has changed. Run deliverystat reread.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsBehind.md
          - exp_labels: {namespace: shop, job: outage, severity: warning}
            exp_annotations:
              summary: Notifications of shop/outage are behind
              description: >-
                Some wait for a source, so consumers do not learn of newly stuck or overdue deliveries.
                A source has stopped or is behind. Check its producer; deliverystat status names it.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatNotificationsBehind.md
  - name: 'DeliverystatNotificationsBehind is quiet: processors that are 20 minutes behind, a long delay, a rollout, and no --notify'
    interval: 1m
    input_series:
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="new",instance="a"}', values: '60x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="new",instance="a"}', values: '1265x40'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="long-delay",instance="a"}', values: '7200x40'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="long-delay",instance="a"}', values: '7203x40'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="rollout",instance="a"}', values: '_x30 60x10'}
      - {series: 'deliverystat_notification_delay_seconds{namespace="shop",job="rollout",instance="b"}', values: '_x39 60x1'}
      - {series: 'deliverystat_notification_lag_seconds{namespace="shop",job="rollout",instance="b"}', values: '_x39 62x1'}
      - {series: 'deliverystat_abandoned_total{namespace="shop",job="off",instance="a"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNotificationsBehind",alertstate="firing"}
        eval_time: 38m
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatNotificationsBehind"}
        eval_time: 40m
        exp_samples: []
  - name: 'DeliverystatCountsUnreliable fires: the counts differ from the database'
    interval: 1m
    input_series:
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="differs_from_database"}', values: '1x10'}
    alert_rule_test:
      - alertname: DeliverystatCountsUnreliable
        eval_time: 6m
        exp_alerts:
          - exp_labels: {namespace: shop, job: d, severity: warning, type: differs_from_database}
            exp_annotations:
              summary: Counts of shop/d may be wrong
              description: Responses include the warning differs_from_database. Its detail in /v1/counts gives the cause and the fix.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatCountsUnreliable.md
  - name: 'DeliverystatComparisonOverdue fires: three runs are missing, until the next one'
    interval: 1m
    input_series:
      - {series: 'deliverystat_comparison_overdue{namespace="shop",job="d",instance="a"}', values: '0x4 1x9 0x5'}
      - {series: 'deliverystat_comparison_overdue{namespace="shop",job="d",instance="b"}', values: '0x4 1x9 0x5'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatComparisonOverdue",alertstate="firing"}
        eval_time: 11m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatComparisonOverdue",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
      - expr: ALERTS{alertname="DeliverystatComparisonOverdue"}
        eval_time: 16m
        exp_samples: []
  - name: 'DeliverystatComparisonOverdue is quiet: one replica lacks the latest run, and a deployment never records'
    interval: 1m
    input_series:
      - {series: 'deliverystat_comparison_overdue{namespace="shop",job="d",instance="a"}', values: '0x20'}
      - {series: 'deliverystat_comparison_overdue{namespace="shop",job="d",instance="b"}', values: '1x20'}
      - {series: 'deliverystat_build_info{namespace="shop",job="never",instance="a"}', values: '1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"DeliverystatComparison.+"}
        eval_time: 20m
        exp_samples: []
  - name: 'DeliverystatComparisonNeverRecorded fires: every run has failed, although another release has succeeded'
    interval: 1m
    input_series:
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="shop",cronjob="d-database-comparison"}', values: '_x15 900x14 1800x14 2700x14 3600x20'}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="shop",cronjob="e-database-comparison"}', values: '_x15 900x65'}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="shop",cronjob="e-database-comparison"}', values: '_x16 960x64'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="differs_from_database"}', values: '0x80'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatComparisonNeverRecorded",alertstate="firing"}
        eval_time: 74m
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatComparisonNeverRecorded",alertstate="firing"}
        eval_time: 76m
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatComparisonNeverRecorded",alertstate="firing",cronjob="d-database-comparison",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatComparisonNeverRecorded is quiet: a nightly job is not due yet, a job fails because of the warning, and another job is not ours'
    interval: 1m
    input_series:
      - {series: 'kube_cronjob_created{namespace="nightly",cronjob="d-database-comparison"}', values: '0x80'}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="warned",cronjob="d-database-comparison"}', values: '_ 60x79'}
      - {series: 'deliverystat_warnings{namespace="warned",job="d",instance="a",type="differs_from_database"}', values: '1x80'}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="shop",cronjob="backup"}', values: '_ 60x79'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatComparisonNeverRecorded"}
        eval_time: 80m
        exp_samples: []
