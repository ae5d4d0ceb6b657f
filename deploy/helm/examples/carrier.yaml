# A carrier with a million parcels a day that each take four days, so four million are live.
# The memory includes named attributes and notifications. See docs/how-to/size-a-deployment.md.
resources:
  requests: {cpu: "1", memory: 5Gi}
  limits: {memory: 8Gi}
persistence:
  size: 16Gi
# These apply once you set `comparison.query`. An export of the live parcels and the last 25 hours has five million rows.
comparison:
  interval: 1h
  resources:
    requests: {cpu: 250m, memory: 5Gi}
    limits: {memory: 6Gi}
