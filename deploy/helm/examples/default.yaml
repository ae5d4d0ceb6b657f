# Three replicas with volumes, in both roles: the smallest production deployment.
#
#   kubectl create secret generic deliverystat-tokens --from-file=tokens
config:
  kafka-brokers: kafka-bootstrap:9092
api:
  tokenSecret: deliverystat-tokens
