# Without volumes: a restarted pod restores its state from Kafka, while standby
# replicas take over. The login to Kafka uses an externally rotated token. The
# archive has its own volume.
replicas: 2
config:
  kafka-brokers: kafka-bootstrap:9092
  standby: true
kafka:
  sasl: {mechanism: OAUTHBEARER, secret: deliverystat-token, key: token}
api:
  tokenSecret: deliverystat-tokens
persistence:
  enabled: false
archive: {to: /archive/deliveries, claim: books}
networkPolicy:
  enabled: false
