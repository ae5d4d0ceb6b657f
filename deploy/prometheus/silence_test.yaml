# A dead feed pages once. Each check lists every firing alert, except DeliverystatAbsent, for which
# these cases have no series. The tests begin at 00:00 UTC, and business hours end at 12:00.
rule_files: [recording.yaml, alerts.yaml, operations.yaml]
evaluation_interval: 1m
group_eval_order: [deliverystat-recording, deliverystat, deliverystat-operations]
tests:
  - name: 'a source dies at 2h, looks stuck at once, has the warning after 130 minutes, and returns at 6h'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+1x120 120x239 121+1x59'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '0+1x120 120x239 121+1x59'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x420'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '0x249 1x119 0x50'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="b",source="orders"}', values: '0x249 1x119 0x50'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="source_silent"}', values: '0x249 1x119 0x50'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="events_ignored"}', values: '0x249 1x119 0x50'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x129 90x240 0x49'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x420'}
    promql_expr_test:
      - expr: &pages sum by (alertname, source, type) (ALERTS{alertstate="firing",alertname!="DeliverystatAbsent"})
        eval_time: 145m
        exp_samples: []
      - expr: *pages
        eval_time: 249m
        exp_samples: []
      - expr: *pages
        eval_time: 251m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 369m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 370m
        exp_samples: []
      - expr: *pages
        eval_time: 390m
        exp_samples: []
  - name: 'one of two sources is interrupted, which suppresses the alerts on deliveries and pages nobody'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+1x60'}
      - {series: 'deliverystat_source_interrupted{namespace="shop",job="d",instance="a",source="orders"}', values: '0x9 1x50'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x14 90x45'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x60'}
    promql_expr_test:
      - expr: *pages
        eval_time: 60m
        exp_samples: []
  - name: 'the input dies outside business hours'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source=""}', values: '0x729 1x5'}
    promql_expr_test:
      - expr: *pages
        eval_time: 729m
        exp_samples: []
      - expr: *pages
        eval_time: 731m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent"}', value: 1}]
  - name: 'one of two sources dies, and a region stays stuck after its return'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+9x90'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '0x9 1x49 0x30'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="couriers"}', values: '0x90'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x9 50x80'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x90'}
    promql_expr_test:
      - expr: *pages
        eval_time: 59m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 65m
        exp_samples: []
      - expr: *pages
        eval_time: 75m
        exp_samples: [{labels: '{alertname="DeliverystatRegionStuck"}', value: 1}]
  - name: 'a restart of the only replica does not resolve the alert'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '1x19 stale _x6 1x10'}
    promql_expr_test:
      - expr: *pages
        eval_time: 19m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 25m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 28m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
  - name: 'an acknowledged silence pages nobody while no event arrives'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x400'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '100x400'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x400'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '1x59 0x340'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '90x400'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x400'}
    promql_expr_test:
      - expr: *pages
        eval_time: 59m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 60m
        exp_samples: []
      - expr: *pages
        eval_time: 400m
        exp_samples: []
  - name: 'an acknowledged silence of one source does not hide stuck regions while another sends'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+9x90'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '100x90'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x90'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '1x59 0x30'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '90x90'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x90'}
    promql_expr_test:
      - expr: *pages
        eval_time: 59m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}]
      - expr: *pages
        eval_time: 75m
        exp_samples: [{labels: '{alertname="DeliverystatRegionStuck"}', value: 1}]
  - name: 'a source that is usually quiet at this time does not fire, unlike one without a usable past'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="orders",result="republished"}', values: '100x90'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="orders"}', values: '0x90'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '0x90'}
      - {series: 'deliverystat_source_events_total{namespace="shop",job="d",instance="a",source="new",result="republished"}', values: '100x90'}
      - {series: 'deliverystat_source_lag_records{namespace="shop",job="d",instance="a",source="new"}', values: '0x90'}
    promql_expr_test:
      - expr: *pages
        eval_time: 90m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",source="new"}', value: 1}]
  - name: 'the input is usually quiet at this time'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '100x90'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x90'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source=""}', values: '0x90'}
    promql_expr_test:
      - expr: *pages
        eval_time: 90m
        exp_samples: []
  - name: 'a replica without the gauge has the rule for business hours, and its dead feed does not page as stuck'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+9x120 1080x620'}
      - {series: 'deliverystat_lag_records{namespace="shop",job="d",instance="a",partition="0"}', values: '0x740'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x129 90x610'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x740'}
    promql_expr_test:
      - expr: *pages
        eval_time: 150m
        exp_samples: []
      - expr: *pages
        eval_time: 165m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent"}', value: 1}]
      - expr: *pages
        eval_time: 740m
        exp_samples: []
  - name: 'a region that is still stuck hours after closing time pages'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0+9x120 1080x200'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source=""}', values: '0x320'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x129 90x190'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x320'}
    promql_expr_test:
      - expr: *pages
        eval_time: 255m
        exp_samples: []
      - expr: *pages
        eval_time: 300m
        exp_samples: [{labels: '{alertname="DeliverystatRegionStuck"}', value: 1}]
  - name: 'a region that is stuck between two nightly batches pages'
    interval: 1m
    input_series:
      - {series: 'deliverystat_events_total{namespace="shop",job="d",instance="a",result="applied"}', values: '0x60 100+100x9 1000x109'}
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source=""}', values: '0x180'}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '0x119 50x60'}
      - {series: 'deliverystat_deliveries_by_region{namespace="shop",job="d",instance="a",region="daegu",status="CREATED"}', values: '100x180'}
    promql_expr_test:
      - expr: *pages
        eval_time: 135m
        exp_samples: [{labels: '{alertname="DeliverystatRegionStuck"}', value: 1}]
  - name: 'events_ignored pages if no source is silent'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '0x20'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="events_ignored"}', values: '1x20'}
    promql_expr_test:
      - expr: *pages
        eval_time: 10m
        exp_samples: [{labels: '{alertname="DeliverystatCountsUnreliable",type="events_ignored"}', value: 1}]
  - name: 'other warnings page during a silence'
    interval: 1m
    input_series:
      - {series: 'deliverystat_source_silent{namespace="shop",job="d",instance="a",source="orders"}', values: '1x20'}
      - {series: 'deliverystat_warnings{namespace="shop",job="d",instance="a",type="field_missing"}', values: '1x20'}
    promql_expr_test:
      - expr: *pages
        eval_time: 10m
        exp_samples: [{labels: '{alertname="DeliverystatInputSilent",type="source_silent",source="orders"}', value: 1}, {labels: '{alertname="DeliverystatCountsUnreliable",type="field_missing"}', value: 1}]
