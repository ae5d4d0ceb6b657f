# An Apache Camel route that posts notifications to NOTIFY_URL; see docs/how-to/notify-your-services.md.
#
# Only safe records are posted, so a condition in doubt reaches the service when it is raised again.
# A raised record that is older than an hour is skipped. So is a record whose response is 400, 413 or 422.
# Other failures are retried.
- onException:
    exception: [java.lang.Exception]
    steps:
      - delay: {constant: 2000, asyncDelayed: false}
- from:
    uri: "kafka:{{env:DELIVERYSTAT_TOPIC_PREFIX:}}delivery-notifications"
    parameters:
      brokers: "{{env:DELIVERYSTAT_KAFKA_BROKERS}}"
      groupId: notify-camel
      isolationLevel: read_committed
      autoOffsetReset: earliest
      autoCommitEnable: false
      allowManualCommit: true
      breakOnFirstError: true   # read a failed record again
      maxPollRecords: 1
    steps:
      - unmarshal: {json: {library: Jackson}}
      - filter:
          simple: ${body[safe]} == true
          steps:
            - filter:
                simple: ${body[state]} == 'cleared' || ${messageTimestamp} > ${date:now-1h}
                steps:
                  - marshal: {json: {library: Jackson}}
                  - to: "{{env:NOTIFY_URL}}?httpMethod=POST&responseTimeout=10000&okStatusCodeRange=200-299,400,413,422"
                  - log: status ${header.CamelHttpResponseCode} for ${header.CamelKafkaKey}
      - script: {simple: "${header.CamelKafkaManualCommit.commit}"}
