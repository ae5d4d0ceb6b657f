# The alerts on daily work. Their cases last for days, so the rules are evaluated less often.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  - name: 'DeliverystatAuditNotRunning fires: the last was 27 hours ago'
    interval: 1m
    input_series:
      - {series: 'deliverystat_audit_last_success_timestamp_seconds{namespace="shop",job="d",instance="a"}', values: '0x1700'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAuditNotRunning",alertstate="firing"}
        eval_time: 28h
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatAuditNotRunning",alertstate="firing",job="d",namespace="shop",severity="warning"}', value: 1}]
  - name: 'DeliverystatAuditNotRunning is quiet: another replica audits'
    interval: 1m
    input_series:
      - {series: 'deliverystat_audit_last_success_timestamp_seconds{namespace="shop",job="d",instance="a"}', values: '0x1700'}
      - {series: 'deliverystat_audit_last_success_timestamp_seconds{namespace="shop",job="d",instance="b"}', values: '0+60x1700'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatAuditNotRunning",alertstate="firing"}
        eval_time: 28h
        exp_samples: []
  - name: 'DeliverystatArchiveBehind fires: the last good run was more than two days ago, and one job never had any'
    interval: 1m
    input_series:
      - {series: 'kube_cronjob_created{namespace="shop",cronjob="d-summaries-archive",instance="ksm"}', values: '0x3600'}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="shop",cronjob="d-summaries-archive",instance="ksm"}', values: '_x119 7200x3480'}
      - {series: 'kube_cronjob_created{namespace="new",cronjob="d-summaries-archive",instance="ksm"}', values: '0x3600'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatArchiveBehind",alertstate="firing"}
        eval_time: 49h
        exp_samples: [{labels: 'ALERTS{alertname="DeliverystatArchiveBehind",alertstate="firing",cronjob="d-summaries-archive",namespace="new",severity="warning"}', value: 1}]
      - expr: count(ALERTS{alertname="DeliverystatArchiveBehind",alertstate="firing"})
        eval_time: 51h
        exp_samples: [{labels: '{}', value: 2}]
  - name: 'DeliverystatArchiveBehind is quiet: each day has its run, and other jobs are none of ours'
    interval: 1m
    input_series:
      - {series: 'kube_cronjob_created{namespace="shop",cronjob="d-summaries-archive"}', values: '0x4800'}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="shop",cronjob="d-summaries-archive"}', values: '_x30 1800x1439 88200x1439 174600x1900'}
      - {series: 'kube_cronjob_created{namespace="shop",cronjob="backup"}', values: '0x4800'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatArchiveBehind"}
        eval_time: 72h
        exp_samples: []
