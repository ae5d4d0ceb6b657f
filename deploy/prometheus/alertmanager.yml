# An example: stuck deliveries go to the operations desk, all other alerts to the platform team.
# Replace the webhooks by your own receivers.
route:
  receiver: platform
  group_by: [cluster, namespace, job, alertname]
  routes:
    - matchers: ['team="operations"']
      receiver: operations
      group_by: [cluster, namespace, job, alertname, region]
      group_wait: 30s
      repeat_interval: 1h
receivers:
  - name: platform
    webhook_configs: [{url: "https://alerts.example/platform"}]
  - name: operations
    webhook_configs: [{url: "https://alerts.example/operations"}]
