# A shop with up to 1,000 deliveries a day. The memory includes five weeks of history, named attributes and
# notifications. See docs/how-to/size-a-deployment.md.
resources:
  requests: {cpu: 100m, memory: 320Mi}
  limits: {memory: 640Mi}
# With the default of 90%, the replica would leave too little memory for a command such as `reread` in its pod.
extraEnv:
  - {name: GOMEMLIMIT, value: 256MiB}
persistence:
  size: 1Gi
