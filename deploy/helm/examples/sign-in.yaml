# People sign in through oauth2-proxy, which runs in front of the Service with the settings in
# docs/reference/sign-in.md. Walls, scripts and `helm test` use tokens, and bypass the proxy.
#
#   kubectl create secret generic deliverystat-tokens --from-file=tokens
#   kubectl create secret generic company-ca --from-file=ca.crt
config:
  kafka-brokers: kafka:9092
  api-public-origin: https://deliveries.example
  api-jwt-issuer: https://id.example/realms/company
  api-jwt-audience: deliverystat # the client ID of oauth2-proxy
  api-jwt-read-groups: "*"
  api-jwt-write-groups: [operations, operations-leads]
  api-jwt-close-groups: [operations-leads]
api:
  tokenSecret: deliverystat-tokens
  issuerCASecret: company-ca
