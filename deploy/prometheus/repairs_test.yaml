# Each job is a company, over two days. Unless a comment says otherwise, a comparison runs at each sample.
rule_files: [recording.yaml, alerts.yaml]
evaluation_interval: 15m
group_eval_order: [deliverystat-recording, deliverystat-roles, deliverystat]
tests:
  - name: 'DeliverystatManyRepairs is quiet: 0.1 % of the events are lost, and each loss needs a repair'
    interval: 15m
    input_series:
      # A million deliveries a day, on two replicas.
      - {series: 'deliverystat_events_total{job="large",instance="a",result="applied"}', values: '0+30000x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="large",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="large",instance="a"}', values: '60x192'}
      - {series: 'deliverystat_events_total{job="large",instance="b",result="applied"}', values: '0+30000x192'}
      - {series: 'deliverystat_comparison_repaired{job="large",instance="b"}', values: '60x192'}
      # An event a minute. By chance, the losses of a week fall into one day.
      - {series: 'deliverystat_events_total{job="small",instance="a",result="applied"}', values: '0+15x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="small",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="small",instance="a"}', values: '0x95 2 0x6 1 0x6 2 0x6 1 0x6 2 0x6 2 0x55'}
      # A nightly job repairs the losses of Friday during a weekend without events.
      - {series: 'deliverystat_events_total{job="weekend",instance="a",result="applied"}', values: '0+60000x95 5700000x96'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="weekend",instance="a"}', values: '0x95 86400x95 172800'}
      - {series: 'deliverystat_comparison_repaired{job="weekend",instance="a"}', values: '5700x192'}
      # For the last 8 hours, the traffic is a hundred times as high.
      - {series: 'deliverystat_events_total{job="sale",instance="a",result="applied"}', values: '0+1000x159 259000+100000x32'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="sale",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="sale",instance="a"}', values: '1x159 100x32'}
      # One run also repairs an outage.
      - {series: 'deliverystat_events_total{job="mishap",instance="a",result="applied"}', values: '0+10000x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="mishap",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="mishap",instance="a"}', values: '10x99 5000 10x91'}
      # The job is removed after a run with three repairs.
      - {series: 'deliverystat_events_total{job="removed",instance="a",result="applied"}', values: '0+15x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="removed",instance="a"}', values: '0+900x95 86400x96'}
      - {series: 'deliverystat_comparison_repaired{job="removed",instance="a"}', values: '0x95 3x96'}
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing"}[48h])
        eval_time: 48h
        exp_samples: []
  - name: 'DeliverystatManyRepairs fires: the losses last'
    interval: 15m
    input_series:
      # From hour 25 to hour 39, 2 % are lost. The topic has many more records, which are ignored.
      - {series: 'deliverystat_events_total{job="large",instance="a",result="applied"}', values: '0+60000x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="large",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="large",instance="a"}', values: '60x99 1200x55 60x36'}
      - {series: 'deliverystat_events_total{job="large",instance="a",result="ignored"}', values: '0+600000x192'}
      # An event a minute, of which one in 15 is lost.
      - {series: 'deliverystat_events_total{job="small",instance="a",result="applied"}', values: '0+15x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="small",instance="a"}', values: '0+900x192'}
      - {series: 'deliverystat_comparison_repaired{job="small",instance="a"}', values: '0x99 1x92'}
      # A nightly job repairs 1 %.
      - {series: 'deliverystat_events_total{job="nightly",instance="a",result="applied"}', values: '0+10000x192'}
      - {series: 'deliverystat_comparison_timestamp_seconds{job="nightly",instance="a"}', values: '0x95 86400x95 172800'}
      - {series: 'deliverystat_comparison_repaired{job="nightly",instance="a"}', values: '0x95 9600x96'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing"}
        eval_time: 32h
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing"}
        eval_time: 37h
        exp_samples:
          - {labels: 'ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing",job="large",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing",job="small",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing",job="nightly",severity="warning"}', value: 1}
      - expr: ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing"}
        eval_time: 45h
        exp_samples:
          - {labels: 'ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing",job="small",severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="DeliverystatManyRepairs",alertstate="firing",job="nightly",severity="warning"}', value: 1}
