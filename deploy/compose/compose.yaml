# A trial on one machine. Nothing has a login, so all ports are published on loopback only.
name: deliverystat

x-deliverystat: &deliverystat
  build: ../..
  environment:
    DELIVERYSTAT_KAFKA_BROKERS: kafka:19092
    DELIVERYSTAT_ALLOW_UNSAFE: "true" # there is only one broker
    # The published ports and Prometheus reach a container from outside its loopback interface.
    DELIVERYSTAT_API_ALLOW_ANONYMOUS: "true"
    DELIVERYSTAT_ADMIN_ADDRESS: ":8081"
    DELIVERYSTAT_DIMENSIONS: region,service
  depends_on:
    topics: {condition: service_completed_successfully}

services:
  kafka:
    image: apache/kafka:4.4.0
    ports: ["127.0.0.1:9092:9092"]
    environment:
      CLUSTER_ID: ZGVsaXZlcnlzdGF0LXRyeQ
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      # A client continues at the address that the broker advertises, which differs for the host and for containers.
      KAFKA_LISTENERS: HOST://:9092,CONTAINERS://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9092,CONTAINERS://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,CONTAINERS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: CONTAINERS
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      # By default, consumer groups and transactions need three brokers.
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
    healthcheck:
      test: [CMD, /opt/kafka/bin/kafka-topics.sh, --bootstrap-server, "kafka:19092", --list]
      # Each check starts a JVM, and only the first success matters.
      start_period: 5m
      start_interval: 5s
      interval: 1h
      timeout: 30s
      retries: 1

  topics:
    <<: *deliverystat
    command: [topics, create, --replication-factor=1]
    depends_on:
      kafka: {condition: service_healthy}

  replica-1:
    <<: *deliverystat
    command: [serve, --instance-id=replica-1]
    ports: ["127.0.0.1:8080:8080"]

  replica-2:
    <<: *deliverystat
    command: [serve, --instance-id=replica-2]
    ports: ["127.0.0.1:8090:8080"]

  simulator:
    <<: *deliverystat
    command: [simulate, --live]
    restart: on-failure # as after an outage of the broker

  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro,z
      - ../prometheus:/etc/prometheus/deliverystat:ro,z

  grafana:
    image: grafana/grafana:13.2.3
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/deliverystat.json
    volumes:
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/deliverystat.yaml:ro,z
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/deliverystat.yaml:ro,z
      - ../grafana/deliverystat.json:/etc/grafana/dashboards/deliverystat.json:ro,z
      - ../grafana/deliverystat-health.json:/etc/grafana/dashboards/deliverystat-health.json:ro,z
