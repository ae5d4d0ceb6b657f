# Each job is a company, over one day.
rule_files: [recording.yaml, alerts.yaml]
evaluation_interval: 15m
group_eval_order: [deliverystat-recording, deliverystat-roles, deliverystat]
tests:
  - name: 'DeliverystatNotificationsUnsafe is quiet: doubts are few or brief'
    interval: 15m
    input_series:
      # Four in ten are in doubt.
      - {series: 'deliverystat_notifications_raised_total{job="minority",instance="a",safety="safe"}', values: '0+60x96'}
      - {series: 'deliverystat_notifications_raised_total{job="minority",instance="a",safety="in_doubt"}', values: '0+40x96'}
      # An import raises backdated notifications for hours.
      - {series: 'deliverystat_notifications_raised_total{job="import",instance="a",safety="safe"}', values: '0+1x96'}
      - {series: 'deliverystat_notifications_raised_total{job="import",instance="a",safety="in_doubt"}', values: '0x96'}
      - {series: 'deliverystat_notifications_raised_total{job="import",instance="a",safety="backdated"}', values: '0+1000x96'}
      # Half an hour of doubt, just before closing time.
      - {series: 'deliverystat_notifications_raised_total{job="burst",instance="a",safety="safe"}', values: '0+10x15 150x80'}
      - {series: 'deliverystat_notifications_raised_total{job="burst",instance="a",safety="in_doubt"}', values: '0x15 1000 2000x79'}
      # A small shop has three in doubt among eight.
      - {series: 'deliverystat_notifications_raised_total{job="scattered",instance="a",safety="safe"}', values: '0x3 2x15 4x15 5x60'}
      - {series: 'deliverystat_notifications_raised_total{job="scattered",instance="a",safety="in_doubt"}', values: '0x11 1x15 2x15 3x52'}
      # A small shop has only two notifications, both in doubt.
      - {series: 'deliverystat_notifications_raised_total{job="two",instance="a",safety="safe"}', values: '0x96'}
      - {series: 'deliverystat_notifications_raised_total{job="two",instance="a",safety="in_doubt"}', values: '0x11 1x15 2x68'}
      # Nothing is raised.
      - {series: 'deliverystat_notifications_raised_total{job="idle",instance="a",safety="safe"}', values: '0x96'}
      - {series: 'deliverystat_notifications_raised_total{job="idle",instance="a",safety="in_doubt"}', values: '0x96'}
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing"}[24h])
        eval_time: 24h
        exp_samples: []
  - name: 'DeliverystatNotificationsUnsafe fires: the doubt lasts'
    interval: 15m
    input_series:
      # From hour 8 to hour 16, nine in ten are in doubt. Another replica takes over at hour 10.
      - {series: 'deliverystat_notifications_raised_total{job="large",instance="a",safety="safe"}', values: '0+100x32 3210+10x7'}
      - {series: 'deliverystat_notifications_raised_total{job="large",instance="a",safety="in_doubt"}', values: '0x32 90+90x7'}
      - {series: 'deliverystat_notifications_raised_total{job="large",instance="b",safety="safe"}', values: '0x40 10+10x23 340+100x31'}
      - {series: 'deliverystat_notifications_raised_total{job="large",instance="b",safety="in_doubt"}', values: '0x40 90+90x23 2160x31'}
      - {series: 'deliverystat_notifications_raised_total{job="large",instance="b",safety="backdated"}', values: '0+1000x96'}
      # A small shop has one in doubt at hours 3, 6 and 9, a quiet night, and a safe one at hour 22.
      - {series: 'deliverystat_notifications_raised_total{job="small",instance="a",safety="safe"}', values: '0x3 1x83 2x8'}
      - {series: 'deliverystat_notifications_raised_total{job="small",instance="a",safety="in_doubt"}', values: '0x11 1x11 2x11 3x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing"}
        eval_time: 10h
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing"}
        eval_time: 11h
        exp_samples:
          - {labels: 'ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing",job="large",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing",job="small",severity="warning"}', value: 1}
      - expr: ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing"}
        eval_time: 17h
        exp_samples:
          - {labels: 'ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing",job="small",severity="warning"}', value: 1}
      - expr: ALERTS{alertname="DeliverystatNotificationsUnsafe",alertstate="firing"}
        eval_time: 22h
        exp_samples: []
