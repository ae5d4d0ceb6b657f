# Each job is a deployment. The disks have 4 GB, unless a comment says otherwise.
rule_files: [recording.yaml, alerts.yaml]
evaluation_interval: 30m
group_eval_order: [deliverystat-recording, deliverystat-roles, deliverystat]
tests:
  - name: 'DeliverystatDiskFilling fires a week before a steady growth fills the disk, and ends with a larger disk'
    interval: 30m
    input_series:
      # 240 MB a day would fill the disk after 12.5 days. The pod gets another address on the fifth day, and 4 GB more on the eighth.
      - {series: 'deliverystat_disk_available_bytes{namespace="delivery",job="shop",instance="a",instance_id="shop-0"}', values: '3000000000-5000000x215'}
      - {series: 'deliverystat_disk_available_bytes{namespace="delivery",job="shop",instance="b",instance_id="shop-0"}', values: '_x216 1920000000-5000000x119 5320000000-5000000x4'}
      - {series: 'deliverystat_disk_available_bytes{namespace="delivery",job="shop",instance="c",instance_id="shop-1"}', values: '3000000000x340'}
    alert_rule_test:
      - alertname: DeliverystatDiskFilling
        eval_time: 6d
        exp_alerts:
          - exp_labels: {severity: warning, namespace: delivery, job: shop, instance_id: shop-0}
            exp_annotations:
              summary: The disk of shop-0 in delivery/shop is filling up
              description: It has 1.62GB available. That is under 10 % of its size, or lasts less than a week at the rate of the last three days.
              runbook_url: https://deliverystat.example/runbooks/DeliverystatDiskFilling.md
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDiskFilling"}
        eval_time: 5d
        exp_samples: []
      - expr: ALERTS{alertname="DeliverystatDiskFilling"}
        eval_time: 7d1h
        exp_samples: []
  - name: 'DeliverystatDiskFilling sees a trend through nights, weekends and compactions, and a low disk without a trend'
    interval: 30m
    input_series:
      # 240 MB in the 12 hours of each working day, from Thursday to Wednesday. The rest would last another week.
      - series: 'deliverystat_disk_available_bytes{job="weekdays",instance_id="a"}'
        values: >-
          2500000000-10000000x23 2260000000x23 2260000000-10000000x23 2020000000x119
          2020000000-10000000x23 1780000000x23 1780000000-10000000x23 1540000000x23 1540000000-10000000x23 1300000000x23
      # 240 MB a day. A compaction needs 500 MB for two hours, just when a day of the comparison ends.
      - series: 'deliverystat_disk_available_bytes{job="compacting",instance_id="a"}'
        values: '3000000000-5000000x284 1075000000x3 1555000000-5000000x47'
      - {series: 'deliverystat_disk_available_bytes{job="low",instance_id="a"}', values: '390000000x336'}
      - {series: 'deliverystat_disk_size_bytes{job="low",instance_id="a"}', values: '4000000000x336'}
    promql_expr_test:
      - expr: ALERTS{alertname="DeliverystatDiskFilling",alertstate="firing"}
        eval_time: 1h
        exp_samples:
          - {labels: 'ALERTS{alertname="DeliverystatDiskFilling",alertstate="firing",job="low",instance_id="a",severity="warning"}', value: 1}
      - expr: group by (job) (ALERTS{alertname="DeliverystatDiskFilling",alertstate="firing"})
        eval_time: 7d
        exp_samples: [{labels: '{job="weekdays"}', value: 1}, {labels: '{job="compacting"}', value: 1}, {labels: '{job="low"}', value: 1}]
  - name: 'DeliverystatDiskFilling is quiet: the space that is lost does not keep growing, or lasts'
    interval: 30m
    input_series:
      # A new replica restores 3 GB in two hours, and then grows by 5 MB a day. So does one whose disk was reset.
      - {series: 'deliverystat_disk_available_bytes{job="restore",instance_id="a"}', values: '4000000000-750000000x3 1000000000-100000x332'}
      - {series: 'deliverystat_disk_available_bytes{job="reset",instance_id="a"}', values: '1000000000-100000x150 4000000000-750000000x3 985000000-100000x181'}
      # A backlog takes 2.4 GB within a whole day.
      - {series: 'deliverystat_disk_available_bytes{job="backlog",instance_id="a"}', values: '3400000000-100000x159 3384000000-50000000x47 984000000-100000x128'}
      # At the same time of each day, a compaction needs more space than before for four hours.
      - series: 'deliverystat_disk_available_bytes{job="compaction",instance_id="a"}'
        values: '2000000000x39 1700000000x7 2000000000x39 1400000000x7 2000000000x39 1100000000x7 2000000000x39 800000000x7 2000000000x39 500000000x7 2000000000x96'
      # One sample is below the floor.
      - {series: 'deliverystat_disk_available_bytes{job="dip",instance_id="a"}', values: '1000000000x99 100000000 1000000000x235'}
      - {series: 'deliverystat_disk_size_bytes{job="dip",instance_id="a"}', values: '4000000000x336'}
      # 48 MB a day leave two months.
      - {series: 'deliverystat_disk_available_bytes{job="slow",instance_id="a"}', values: '3200000000-1000000x336'}
      # 5 % of a shared disk of 2 TB are plenty.
      - {series: 'deliverystat_disk_available_bytes{job="shared",instance_id="a"}', values: '100000000000x336'}
      - {series: 'deliverystat_disk_size_bytes{job="shared",instance_id="a"}', values: '2000000000000x336'}
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertname="DeliverystatDiskFilling",alertstate="firing"}[7d])
        eval_time: 7d
        exp_samples: []
