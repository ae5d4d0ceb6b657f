# The smallest pod for a million live parcels, with room for verify beside the replica.
# See docs/how-to/size-a-deployment.md.
resources:
  requests: {memory: 1280Mi}
  limits: {memory: 1280Mi}
extraEnv:
  - {name: GOMEMLIMIT, value: 800MiB}
