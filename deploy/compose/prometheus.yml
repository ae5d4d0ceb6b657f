global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files:
  - /etc/prometheus/deliverystat/recording.yaml
  - /etc/prometheus/deliverystat/alerts.yaml
  - /etc/prometheus/deliverystat/operations.yaml
scrape_configs:
  - job_name: deliverystat
    static_configs:
      - targets: ["replica-1:8081", "replica-2:8081"]
        labels: {namespace: compose}
