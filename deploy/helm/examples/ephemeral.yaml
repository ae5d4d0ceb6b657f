# Without volumes: a restarted pod restores its state from Kafka, while standby
# replicas take over. Authentication uses an externally rotated token. The archive
# has its own volume.
replicas: 2
config:
  kafka-brokers: kafka-bootstrap:9092
  standby: true
kafka:
  sasl: {mechanism: OAUTHBEARER, secret: deliverystat-token, key: token}
persistence:
  enabled: false
archive: {to: /archive/deliveries, claim: books}
networkPolicy:
  enabled: false
