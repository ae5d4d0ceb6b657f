# Three replicas with volumes, in both roles: the smallest production deployment.
config:
  kafka-brokers: kafka-bootstrap:9092
