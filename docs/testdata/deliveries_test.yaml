# Cases for the rules of docs/how-to/alert-on-deliveries.md. alerts_test.go writes the rule files.
rule_files: [recording.yaml, alerts.yaml, deliveries.yaml, regions.yaml, waiting.yaml]
tests:
  - name: both fire after 10 minutes, with the share of all statuses
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 120x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 50x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 120x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 12x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="a"}', values: 0x20}
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="CREATED"}', values: 80x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="CREATED"}', values: 80x20}
    alert_rule_test:
      - {alertname: DeliveriesStuck, eval_time: 9m, exp_alerts: []}
      - {alertname: DeliveriesOverdue, eval_time: 9m, exp_alerts: []}
      - alertname: DeliveriesStuck
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: "n", job: j, severity: warning, team: operations}
            exp_annotations: {summary: 25% of the live deliveries are stuck}
      - alertname: DeliveriesOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: "n", job: j, severity: warning, team: operations}
            exp_annotations: {summary: 6% of the promised deliveries are overdue}
  - name: nine deliveries are too few, also with two replicas
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 20x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 9x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 20x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 9x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="a"}', values: 0x20}
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 20x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 9x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 20x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 9x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="b"}', values: 0x20}
    alert_rule_test:
      - {alertname: DeliveriesStuck, eval_time: 15m, exp_alerts: []}
      - {alertname: DeliveriesOverdue, eval_time: 15m, exp_alerts: []}
  - name: the shares are too small
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 1000x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 199x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 1000x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 49x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="a"}', values: 0x20}
    alert_rule_test:
      - {alertname: DeliveriesStuck, eval_time: 15m, exp_alerts: []}
      - {alertname: DeliveriesOverdue, eval_time: 15m, exp_alerts: []}
  - name: a replica that is behind is left out
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 0x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 0x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="a"}', values: 0x20}
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="b", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="b"}', values: 600x20}
    alert_rule_test:
      - {alertname: DeliveriesStuck, eval_time: 15m, exp_alerts: []}
      - {alertname: DeliveriesOverdue, eval_time: 15m, exp_alerts: []}
  - name: a deployment whose feed has stopped is left out
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_stuck_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_promised_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_overdue_deliveries{namespace="n", job="j", instance="a", status="PICKED_UP"}', values: 200x20}
      - {series: 'deliverystat_source_silent{namespace="n", job="j", instance="a", source="orders"}', values: 1x20}
    alert_rule_test:
      - {alertname: DeliveriesStuck, eval_time: 15m, exp_alerts: []}
      - {alertname: DeliveriesOverdue, eval_time: 15m, exp_alerts: []}
  - name: each region has its own alert
    interval: 1m
    input_series:
      - {series: 'deliverystat_deliveries_by_region{namespace="n", job="j", instance="a", region="busan", status="PICKED_UP"}', values: 50x20}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="n", job="j", instance="a", region="busan", status="PICKED_UP"}', values: 10x20}
      - {series: 'deliverystat_promised_deliveries_by_region{namespace="n", job="j", instance="a", region="busan", status="PICKED_UP"}', values: 50x20}
      - {series: 'deliverystat_overdue_deliveries_by_region{namespace="n", job="j", instance="a", region="busan", status="PICKED_UP"}', values: 10x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="a"}', values: 0x20}
      - {series: 'deliverystat_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="PICKED_UP"}', values: 950x20}
      - {series: 'deliverystat_stuck_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="PICKED_UP"}', values: 10x20}
      - {series: 'deliverystat_promised_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="PICKED_UP"}', values: 950x20}
      - {series: 'deliverystat_overdue_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="PICKED_UP"}', values: 10x20}
    alert_rule_test:
      - alertname: DeliveriesStuck
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: "n", job: j, region: busan, severity: warning, team: operations}
            exp_annotations: {summary: 20% of the live deliveries are stuck}
      - alertname: DeliveriesOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: "n", job: j, region: busan, severity: warning, team: operations}
            exp_annotations: {summary: 20% of the promised deliveries are overdue}
  - name: over 20 deliveries wait in one city, by a current replica of a deployment whose feed runs
    interval: 1m
    input_series:
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="a", region="busan", status="CREATED", older_than="10m"}', values: 21x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="b", region="busan", status="CREATED", older_than="10m"}', values: 21x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="CREATED", older_than="10m"}', values: 20x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="b", region="seoul", status="CREATED", older_than="10m"}', values: 20x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="a", region="seoul", status="CREATED", older_than="5m"}', values: 90x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="a", region="_other", status="CREATED", older_than="10m"}', values: 90x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="j", instance="behind", region="seoul", status="CREATED", older_than="10m"}', values: 90x20}
      - {series: 'deliverystat_staleness_seconds{namespace="n", job="j", instance="behind"}', values: 600x20}
      - {series: 'deliverystat_waiting_deliveries_by_region{namespace="n", job="stopped", instance="c", region="jeju", status="CREATED", older_than="10m"}', values: 90x20}
      - {series: 'deliverystat_source_silent{namespace="n", job="stopped", instance="c", source="orders"}', values: 1x20}
    alert_rule_test:
      - alertname: DeliveriesWaitForACourier
        eval_time: 5m
        exp_alerts:
          - exp_labels: {namespace: "n", job: j, region: busan, severity: warning, team: operations}
            exp_annotations: {summary: 21 deliveries in busan have waited for a courier for over 10 minutes}
