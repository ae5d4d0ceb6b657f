# A shared platform: Kafka settings from the platform team's client.properties, an IAM role for
# Amazon MSK, OpenShift's user IDs, Istio ambient, sidecars and a Gateway.
#
#   kubectl create secret generic kafka-client --from-file=client.properties --from-file=truststore.jks
#   kubectl create secret generic deliverystat-tokens --from-file=tokens
kafka:
  configSecret: kafka-client
  configMountPath: /etc/kafka # the file says ssl.truststore.location=/etc/kafka/truststore.jks
api:
  tokenSecret: deliverystat-tokens
serviceAccount:
  annotations: {eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/deliverystat}
archive:
  to: s3://acme-books/deliveries
  # The role of the ServiceAccount RELEASE-summaries-archive reads the summaries and writes to the bucket.
  serviceAccountAnnotations: {eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/books}
openshift: true
extraEnv:
  - {name: AWS_REGION, value: eu-central-1}
extraEnvFrom:
  - configMapRef: {name: proxy}
extraVolumes:
  - {name: tokens, emptyDir: {medium: Memory}}
extraVolumeMounts:
  - {name: tokens, mountPath: /var/run/tokens, readOnly: true}
extraInitContainers:
  - name: renew-token
    image: registry.example/renew-token:1
    restartPolicy: Always
    securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts: [{name: tokens, mountPath: /var/run/tokens}]
extraContainers:
  - name: telemetry
    image: registry.example/telemetry:1
    securityContext: *restricted
networkPolicy:
  extraIngress:
    - ports: [{port: 15008}]
    - from: [{ipBlock: {cidr: 169.254.7.127/32}}]
httpRoute:
  enabled: true
  parentRefs: [{name: internal, namespace: gateways}]
  hostnames: [deliveries.example]
