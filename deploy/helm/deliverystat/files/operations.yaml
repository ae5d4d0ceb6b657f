# Optional: an alert for the operations desk rather than the platform team.
# It requires --dimensions=region. alertmanager.yml routes it by its label team.
groups:
  - name: deliverystat-operations
    rules:
      - alert: DeliverystatRegionStuck
        # The minimum number keeps a few deliveries in a small region from alerting.
        # _other is the sum of many regions, and nobody's responsibility.
        # On a replica that is behind, every delivery looks stuck; DeliverystatStale reports that.
        # So it does when a feed stops; DeliverystatInputSilent reports that.
        expr: |
          max by (cluster, namespace, job, region) (
            (sum by (cluster, namespace, job, instance, region) (deliverystat_stuck_deliveries_by_region{region!="_other"}) >= 10)
              / sum by (cluster, namespace, job, instance, region) (deliverystat_deliveries_by_region)
              unless on (cluster, namespace, job, instance) deliverystat_staleness_seconds > 60
          ) >= 0.2 unless on (cluster, namespace, job) job:deliverystat_feed_interrupted:group
        for: 10m
        labels: {severity: warning, team: operations}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the live deliveries {{ with $labels.region }}in {{ . }}{{ else }}without a region{{ end }} are stuck'
          description: They have been in one status, or without an event, for longer than their threshold. The board lists them.
          board_url: http://localhost:8080/?region={{ urlquery $labels.region }}
          runbook_url: https://deliverystat.example/runbooks/DeliverystatRegionStuck.md
