apiVersion: 1
providers:
  - name: deliverystat
    type: file
    options: {path: /etc/grafana/dashboards}
