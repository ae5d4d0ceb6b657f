openapi: 3.1.0
info:
  title: deliverystat
  version: "1"
  summary: Delivery counts by status, and the current state of each delivery.
  license:
    name: Apache 2.0
    identifier: Apache-2.0
  description: |
    Every response reflects a prefix of the input topic, which `as_of` identifies.

    ## Guarantees
    | path | guaranteed | not guaranteed |
    |---|---|---|
    | `/v1/counts`, `/v1/counts/{status}` | exact at `as_of.position`: each accepted event before it took effect exactly once, and none after it; all numbers in a response share one position, Σ `counts` = `live`, Σ groups = total | that the position is the end of the input: see `lag_records` and `staleness_seconds` |
    | `/v1/counts/stream` | each event equals a response of `/v1/counts`; positions never decrease on one connection or after `Last-Event-ID` | every intermediate position: a slow client gets the newest |
    | `/v1/deliveries` | each page, and `total`, is exact at its `as_of.position`, which lists every partition; `total` equals the count of `/v1/counts` at the same position | that pages share a position: a delivery that changes between two pages may be on both or on neither |
    | `/v1/deliveries/{id}` | exact at `as_of.position`, which lists only the delivery's partition | the same position as a concurrent response of `/v1/counts` |
    | all of them | positions are monotonic per replica and topic; `staleness_seconds` is an upper bound | monotonic reads across replicas: pass the last position you saw as `min_position` |
    | `/v1/statuses` | the lifecycle and the effective thresholds of this replica | |
    | `/v1/rules` and all writes | a successful write is committed in Kafka and effective on this replica, and on the others within a second | that an unconfirmed write was not applied: `detail` says when the outcome is unknown |

    Until its first recovery completes, a replica returns 503 with `Retry-After`, never a wrong number. After that, it
    continues to respond through Kafka outages and reports its staleness.

    ## Conventions
    * Bodies are JSON objects with snake_case fields. Times are RFC 3339 in UTC with up to nanosecond precision. Durations in
      parameters look like `500ms`, `10s`, `1m30s`.
    * Every GET endpoint supports HEAD, with the same headers.
    * Except on the stream, `If-None-Match` returns 304 while the position is unchanged; the staleness is then in the header
      `Deliverystat-Staleness-Seconds`. ETags are weak, because the staleness in `as_of` changes continuously.
    * Unknown or repeated parameters and invalid combinations return 400 with a list of all errors. An unknown value of a
      counted dimension returns zeros and the warning `unknown_value`.
    * Errors are `application/problem+json` (RFC 9457), including unknown paths (404) and methods (405 with `Allow`).
    * Paths are percent-decoded once: send a `/` in a delivery ID as `%2F`, and a `%` as `%25`.
    * If API tokens are configured, `/v1` requires a bearer token in `Authorization`; `/` and `/openapi.yaml` stay public.
      A token in the query string is rejected like any unknown parameter. Browsers can also authenticate reads with the cookie
      from `/v1/session`, which `EventSource` needs.
    * Writes require a bearer token with the write permission, sent in the header. Cross-origin writes from browsers are
      rejected. Cross-origin reads get CORS headers if `--api-allowed-origins` lists the origin.
    * Request bodies are JSON objects of strings. Unknown fields return 400. Durations and times may be written as people
      type them: `40m`, `1 hour 30 min`; `22:00` with a `zone`, `2h`, RFC 3339.

    ## Compatibility
    Changes within `/v1` are additive. Clients must accept new fields, new statuses in `counts`, `closed` and timelines, new
    problem types (fall back on the HTTP status), and new response headers. They must not rely on field order, the format of
    `ETag`, or the text of `detail`.

    ## Problem types
    `x-problem-types` lists them with their titles and status codes.

x-problem-types:
  - {type: /problems/invalid-parameters, title: Invalid parameters, status: 400, meaning: "The query string or the body is invalid; `errors` lists every error. This includes a malformed `Last-Event-ID`."}
  - {type: /problems/invalid-delivery-id, title: Invalid delivery ID, status: 400, meaning: "The delivery ID is malformed."}
  - {type: /problems/unauthorized, title: Bearer token required, status: 401, meaning: "The bearer token is missing or invalid."}
  - {type: /problems/sign-in-required, title: Sign-in required, status: 401, meaning: "The JWT of the sign-in proxy is missing, expired or invalid."}
  - {type: /problems/forbidden, title: Not allowed, status: 403, meaning: "The token, or every group in the JWT, lacks the permission, or the deployment is read-only."}
  - {type: /problems/cross-origin, title: Page of another origin, status: 403, meaning: "A browser sent a cross-origin write, or an API without authentication got a Host that is neither loopback nor that of --api-public-origin."}
  - {type: /problems/not-found, title: No such path, status: 404, meaning: "The API has no such path."}
  - {type: /problems/unknown-status, title: Unknown status, status: 404, meaning: "The lifecycle has no status with this name, alias or label."}
  - {type: /problems/delivery-not-found, title: Delivery not found, status: 404, meaning: "The delivery is neither live nor closed since `kept_since`, at the position in `as_of`."}
  - {type: /problems/already-taken, title: Already taken, status: 409, meaning: "Somebody else has claimed the delivery; `taken` has the claim."}
  - {type: /problems/notes-full, title: No room for the note, status: 409, meaning: "The delivery has 100 notes, or the notes of the live deliveries fill 16 MiB. A claim in the same request was saved, and is in `taken`."}
  - {type: /problems/changed-since, title: Changed since it was read, status: 409, meaning: "Somebody has changed the calendar since `version`."}
  - {type: /problems/not-author, title: Not the author, status: 403, meaning: "Only its author can withdraw a note, or undo a batch."}
  - {type: /problems/batch-not-found, title: Batch not found, status: 404, meaning: "The batch has changed nothing, or is no longer stored."}
  - {type: /problems/status-conflict, title: Status conflict, status: 409, meaning: "The delivery is already closed with another status, or a newer event has superseded the request."}
  - {type: /problems/no-history, title: No history, status: 404, meaning: "No counts were recorded in that minute: none were available, it is past retention, or the history is disabled."}
  - {type: /problems/method-not-allowed, title: Method not allowed, status: 405, meaning: "`Allow` lists the methods of the path."}
  - {type: /problems/api-role-required, title: Role api required, status: 421, meaning: "The request needs deliveries or the desk, and the replica has only the role `counts`. Send it to a replica with the role `api`; a retry does not help."}
  - {type: /problems/internal, title: Internal error, status: 500, meaning: "See the log of the replica; `instance` identifies the request."}
  - {type: /problems/recovering, title: Recovering, status: 503, meaning: "The replica is recovering its tables, after startup or after the input or the settings changed. Retry, or use another replica."}
  - {type: /problems/position-not-reached, title: Position not reached, status: 503, meaning: "`min_position` was not reached in time, or the stream has not reached `Last-Event-ID`."}
  - {type: /problems/too-stale, title: Answer too stale, status: 503, meaning: "The staleness exceeds `max_staleness` or is unknown, or the replica is too stale to accept a claim."}
  - {type: /problems/groups-unavailable, title: Groups unavailable, status: 503, meaning: "The table does not count by this dimension, because it has other settings than the replica, as during a rollout."}
  - {type: /problems/window-unavailable, title: Window unavailable, status: 503, meaning: "`closed_since` is unavailable while a partition is processed with different settings. In a stream, it also means that the window has moved past it."}
  - {type: /problems/feature-off, title: Feature off, status: 503, meaning: "The topic of the operations desk does not exist, or the service lacks permission to read it."}
  - {type: /problems/sign-in-unavailable, title: Sign-in unavailable, status: 503, meaning: "The key that signed the JWT is unknown, and the issuer cannot be reached."}
  - {type: /problems/not-saved, title: Not saved, status: 503, meaning: "Kafka rejected the change or did not confirm it. With `maybe_saved`, read the current state again."}
  - {type: /problems/overloaded, title: Overloaded, status: 503, meaning: "Too many requests of this kind are in flight on this replica. Plain counts have their own limit."}

servers:
  - url: /

security:
  - bearer: []
  - {}

tags:
  - name: counts
    description: The number of deliveries in each status.
  - name: deliveries
    description: Individual deliveries.
  - name: desk
    description: Thresholds, working days and claims, which the operations desk sets at runtime.
  - name: meta
    description: The lifecycle, sessions, this document and the board.

paths:
  /v1/counts:
    get:
      operationId: getCounts
      tags: [counts]
      summary: The number of deliveries in each status
      description: |
        Exact at `as_of.position`, with all numbers at one position. Monotonic per replica, but not across replicas.

        `counts` has every live status of the lifecycle, and `closed` every terminal one including `ABANDONED`, even if the count
        is 0. `closed` counts exactly the deliveries that closed at or after `closed_since`.

        Filter by one value of a counted dimension (`?region=seoul`); an empty value selects deliveries without one. With several
        dimensions (`?region=seoul&service=courier-a`), the response counts the live deliveries that match all of them, at the
        position of `/v1/deliveries`. `closed` is then empty and `closed_since` null, because closed deliveries are counted by one
        dimension at a time. `by` adds the counts of every value to the totals; it can be combined with filters only with `stuck`, `durations` or `promises`.
        `--dimensions` selects the counted dimensions among `region`, `service` and `store_id`. Until a rollout has added a
        dimension to the table, filters and `by` with it return 503 `groups-unavailable`.

        `stuck` and `durations` add fields to the totals and to each group; `counts` and `live` still cover all live deliveries.
        The response then has the position of `/v1/deliveries`, an empty `closed`, and only groups with live deliveries. Both
        compare event times with the replica's clock.

        `promises` adds a field in the same way. The response then counts closed deliveries too, at the same position, also with
        several dimensions, `stuck`, `durations` and `closed_since`.

        `attr.NAME=VALUE` filters by a named attribute, as several dimensions do: only live deliveries are counted. `by=attr.NAME` groups
        them, and implies `stuck=true`. Both can be combined with any filters, but not with `at`, `closed_since` or `promises`.
        Request a page with `limit`, because a tracking number has a group for each delivery.

        Deliveries without a value are in the group `""`.

        `search`, `order`, `limit` and `cursor` select a page of the groups; the totals stay those of all groups. Pages need not
        share a position, so a group whose numbers change may be on two pages or on none, unless the order is `value` or `natural`.

        `at` returns the counts and the `as_of` recorded in that minute; late events do not change them. See `/v1/counts/history`.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/Attribute"
        - name: by
          in: query
          description: A counted dimension, or `attr.NAME`. The response has `groups`, one for each of its values.
          schema: {type: string, pattern: '^(attr\.)?[a-z][a-z0-9_]*$'}
          example: region
        - $ref: "#/components/parameters/ClosedSinceTime"
        - name: stuck
          in: query
          description: Adds `stuck` and `stuck_total`. Like `durations` and `promises`, they use the replica's wall clock, as of up to a second before the request.
          schema: {type: boolean}
        - $ref: "#/components/parameters/WithDurations"
        - name: promises
          in: query
          description: Adds `promises`.
          schema: {type: boolean}
        - name: search
          in: query
          description: With `by`, only groups whose value contains this text. Case and surrounding spaces are ignored.
          schema: {type: string, minLength: 1, maxLength: 256, pattern: "\\S"}
        - name: order
          in: query
          description: |
            With `by`, the order of the groups. `value` (the default) is bytewise, and `natural` puts `S-2` before `S-10`. The others
            put the greatest first: `live`; `stuck` and `stuck_share` (`stuck_total` / `live`), which require `stuck`; `overdue`, which requires `promises`;
            `median` and `p90`, which require `durations` and `order_status`.
          schema: {type: string, enum: [value, natural, live, stuck, stuck_share, overdue, median, p90]}
        - name: min_live
          in: query
          description: With `order=stuck_share`, ranks a group as if it had at least this many live deliveries, so that one stuck delivery of one is not the worst.
          schema: {type: integer, minimum: 1, maximum: 2147483647}
        - name: order_status
          in: query
          description: Orders the groups by their numbers in this live status instead of in all.
          schema: {type: string}
        - $ref: "#/components/parameters/GroupLimit"
        - $ref: "#/components/parameters/Cursor"
        - name: at
          in: query
          description: A past time. It can be combined with one dimension or `by`, and with `stuck`, `durations` and `promises`, but not with `min_position` or `max_staleness`.
          schema: {type: string, format: date-time}
        - $ref: "#/components/parameters/MinPosition"
        - $ref: "#/components/parameters/Wait"
        - $ref: "#/components/parameters/MaxStaleness"
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The counts.
          headers: &read
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
            Deliverystat-Staleness-Seconds: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Counts"}
              examples:
                total:
                  summary: /v1/counts
                  value:
                    counts: {UNKNOWN: 0, CREATED: 3, ASSIGNED: 0, PICKUP_REQUESTED: 0, PICKED_UP: 1, DELIVERING: 0, RETURNING: 0}
                    live: 4
                    closed: {DELIVERED: 10, CANCELLED: 1, RETURNED: 0, FAILED: 0, ABANDONED: 0}
                    closed_window_seconds: 86400
                    closed_since: "2026-11-29T01:15:00Z"
                    as_of: &asOf {position: "0:1042,1:998", event_time: "2026-11-30T01:00:00.123456Z", lag_records: 0, staleness_seconds: 0.04, stale: false, replica: deliverystat-0}
                groups:
                  summary: /v1/counts?by=region
                  value:
                    groups:
                      - region: ""
                        counts: {UNKNOWN: 0, CREATED: 1, ASSIGNED: 0, PICKUP_REQUESTED: 0, PICKED_UP: 0, DELIVERING: 0, RETURNING: 0}
                        live: 1
                        closed: {DELIVERED: 0, CANCELLED: 0, RETURNED: 0, FAILED: 0, ABANDONED: 0}
                      - region: seoul
                        counts: {UNKNOWN: 0, CREATED: 2, ASSIGNED: 0, PICKUP_REQUESTED: 0, PICKED_UP: 1, DELIVERING: 0, RETURNING: 0}
                        live: 3
                        closed: {DELIVERED: 10, CANCELLED: 1, RETURNED: 0, FAILED: 0, ABANDONED: 0}
                    counts: {UNKNOWN: 0, CREATED: 3, ASSIGNED: 0, PICKUP_REQUESTED: 0, PICKED_UP: 1, DELIVERING: 0, RETURNING: 0}
                    live: 4
                    closed: {DELIVERED: 10, CANCELLED: 1, RETURNED: 0, FAILED: 0, ABANDONED: 0}
                    closed_window_seconds: 86400
                    closed_since: "2026-11-29T01:15:00Z"
                    as_of: *asOf
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/history:
    get:
      operationId: getCountsHistory
      tags: [counts]
      summary: The counts of the last five weeks
      description: |
        Returns the counts as they were recorded, identical on every replica; late events do not change them. Counts are recorded
        once a minute while they are current, so an outage leaves a gap, not a zero. Each minute keeps the 30 values of each
        dimension with the most deliveries, and the first recorded minute of each hour keeps up to 500. If a step has no point
        because the requested value was not among them, the response has the warning `values_left_out`. A step also has no point
        if the dimension was not counted.

        Points have `stuck`, `durations` and `promises` only if the replica that recorded them had the `api` role, and
        `promises` only if a delivery had one.

        The default range is the last 24 hours. If the history is disabled, `points` is empty.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/WithDurations"
        - name: from
          in: query
          description: The start of the range. Defaults to 24 hours before `to`.
          schema: {type: string, format: date-time}
        - name: to
          in: query
          description: The end of the range, exclusive. Defaults to now.
          schema: {type: string, format: date-time}
        - name: step
          in: query
          description: Whole minutes, or whole days of 24 hours such as `1d`. Each step returns the first counts that were recorded for the filter. The default yields at most 288 points; the maximum is 2016.
          schema:
            type: string
            pattern: '^[0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h|d)([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))*$'
          example: 5m
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The counts over time.
          headers:
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/History"}
              example:
                from: "2026-11-29T01:00:00Z"
                to: "2026-11-30T01:00:00Z"
                step_seconds: 300
                points:
                  - {at: "2026-11-30T00:55:00Z", counts: {CREATED: 3, PICKED_UP: 1}, live: 4, closed: {DELIVERED: 10}, closed_since: "2026-11-29T01:00:00Z", position: "0:1042,1:998"}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/stream:
    get:
      operationId: streamCounts
      tags: [counts]
      summary: Stream the counts as they change
      description: |
        Server-sent events. Each `counts` event equals a response of `/v1/counts` with the same filters. Positions never decrease
        on one connection, and none is older than `Last-Event-ID`. The stream accepts at most one dimension; use `/v1/counts` for
        several.

        | event | data | when |
        |---|---|---|
        | `counts` | `Counts`, with the position and the topic ID in `id:` | first, and whenever the position advances or the warnings change, on average at most 4 per second; equal counts can be repeated |
        | `desk` | `StreamDesk` | directly after the first event, and within a second after a threshold or claim changes or expires: reload what you display |
        | `as_of` | `StreamAsOf` | when `stale` changes, and after 2.5 s without another event: the position is unchanged, and this is the current staleness |
        | `unavailable` | `StreamUnavailable` | instead of `counts` while they are older than `--max-staleness`, not counted by that dimension in all partitions, not available from `closed_since`, older than `Last-Event-ID`, or while the replica is too busy to compute or send them (`overloaded`); immediately, then at least every 5 s |

        Clients must accept unknown events. The `as_of` of an event is computed just before it is sent. With `by` and more than
        2,000 values, the counts wait for their turn as a request does, and no other event is sent meanwhile.

        Events are not queued: a slow client gets the newest counts next, and a client that accepts no event for 10 s is
        disconnected. The stream ends immediately when the replica stops, and within seconds after its token is revoked.
        Reconnect to any replica with the last `id` as `Last-Event-ID`; a replica that is behind sends `unavailable` until it
        reaches that position. An ID from before the topic was recreated is ignored. A browser's `EventSource` reconnects
        automatically when a stream ends, but stops permanently on any status other than 200, such as the 503 of a starting
        replica: create a new one after a backoff. Streams are not compressed, and proxies must not buffer `text/event-stream`.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/GroupBy"
        - $ref: "#/components/parameters/ClosedSinceTime"
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event that the client received. A position without a topic ID refers to the current topic.
          schema: {type: string}
          example: "0:1042,1:998@Yf7LqPm1S2iQ0vYxk9ZzQw"
      responses:
        "200":
          description: The stream.
          headers:
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            X-Accel-Buffering: {$ref: "#/components/headers/AccelBuffering"}
          content:
            text/event-stream:
              schema: {type: string}
              example: |
                retry: 2104
                event: counts
                id: 0:1042,1:998@Yf7LqPm1S2iQ0vYxk9ZzQw
                data: {"counts":{"CREATED":3,"PICKED_UP":1},"live":4,"closed":{"DELIVERED":10},"closed_window_seconds":86400,"closed_since":"2026-11-29T01:15:00Z","as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":0.04,"stale":false,"replica":"deliverystat-0"}}

                event: desk
                data: {"limits_version":12,"taken_version":345}

                event: as_of
                data: {"as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":0.05,"stale":false,"replica":"deliverystat-0"}}

                event: unavailable
                data: {"type":"/problems/too-stale","title":"Answer too stale","status":503,"detail":"the staleness of the counts is unknown or exceeds 5m0s","as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":301.2,"stale":true,"replica":"deliverystat-0"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/{status}:
    get:
      operationId: getCount
      tags: [counts]
      summary: The number of deliveries in one status
      description: |
        Has the guarantees of `/v1/counts`. For a terminal status, it counts the deliveries that closed within the window, and
        accepts at most one dimension.
      parameters:
        - name: status
          in: path
          required: true
          description: The name, alias or label of a live or terminal status, ignoring case. `ABANDONED` is included.
          schema: {type: string}
          example: CREATED
        - $ref: "#/components/parameters/ClosedSinceTime"
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/Attribute"
        - $ref: "#/components/parameters/MinPosition"
        - $ref: "#/components/parameters/Wait"
        - $ref: "#/components/parameters/MaxStaleness"
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The count.
          headers: *read
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Count"}
              example: {status: CREATED, count: 3, as_of: *asOf}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/flow:
    get:
      operationId: getFlow
      tags: [counts]
      summary: How many deliveries entered and left each status in a period, and how long they stayed
      description: |
        The period is in event time, so late events and corrections change the result. For each live status,
        `at_start` + `entered` - `left` = `at_end`. Without `to`, `at_end` equals the count of `/v1/counts` at the same position.

        The period must not begin before `closed_since`, which is as far back as `--keep-closed` reaches. It includes the earlier deliveries
        of a reused ID. If it begins before the data, the response has the warning `before_data`.

        Any filters by dimensions can be combined with `by`. Named attributes return 400. `search`, `order`, `limit` and `cursor` select a page of the groups,
        as in `/v1/counts`. Pass `from` with a cursor, because the default period moves.

        The replica scans all of its rows, for one period at a time. If the request has `from`, it may get an earlier scan of the same
        period, of an age up to ten times the duration of that scan and up to half of `--stale-after`. `as_of` describes the rows that
        were scanned. With `min_position` or `max_staleness`, the response has the replica's newest rows.

        With `by=region` or `by=store_id`, a status of a group can have a `mark`. It depends on all groups that match the filters,
        and not on the page or on `search`. Services are never marked, because they differ on purpose. A status with fewer than
        ten measured stays has no marks.

        A second attempt enters a status again, and `entered` of a terminal status includes deliveries that were reopened later,
        unlike `closed` in the counts. A removed delivery is in no period. If an ID has over 64 events, its oldest deliveries are missing.

        The data begins with the records of the input, or with the oldest closing, whichever is earlier. A closing from `import` counts
        for that, but one from another correction does not.
      parameters:
        - name: recent
          in: query
          description: |
            The period is the eight hours before `as_of.event_time`, but does not begin before `closed_since`. All such requests share one scan,
            which the replica repeats at most every five minutes, so `as_of` can be stale. Cannot be combined with `from`, `to`, `min_position` or `max_staleness`.
          schema: {type: boolean}
        - name: from
          in: query
          description: The start of the period. Defaults to an hour before `to`, or else before `as_of.event_time`, but not before `closed_since`.
          schema: {type: string, format: date-time}
        - name: to
          in: query
          description: The end of the period, exclusive. By default, the period has no end.
          schema: {type: string, format: date-time}
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/GroupBy"
        - name: search
          in: query
          description: With `by`, only groups whose value contains this text. Case and surrounding spaces are ignored.
          schema: {type: string, minLength: 1, maxLength: 256, pattern: "\\S"}
        - name: order
          in: query
          description: |
            With `by`, the order of the groups. `value` (the default) is bytewise, and `natural` puts `S-2` before `S-10`. The others
            put the greatest first: `live`, which is `at_end`; `median` and `p90`, which require `order_status`.
            `mark` puts stalled groups first, and then slow ones. Groups with the same mark are ordered as by `live`, or with `order_status` as by `median`.
          schema: {type: string, enum: [value, natural, live, median, p90, mark]}
        - name: order_status
          in: query
          description: Orders the groups by their numbers in this live status instead of in all.
          schema: {type: string}
        - $ref: "#/components/parameters/GroupLimit"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/MinPosition"
        - $ref: "#/components/parameters/Wait"
        - $ref: "#/components/parameters/MaxStaleness"
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The flow.
          headers: *read
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Flow"}
              example:
                from: "2026-11-30T00:00:00.123456Z"
                to: null
                closed_since: "2026-11-29T01:15:00Z"
                statuses:
                  - {status: CREATED, at_start: 2, entered: 12, left: 11, at_end: 3, measured_stays: 11, median_seconds: 240, p90_seconds: 610}
                  - {status: RETURNING, at_start: 0, entered: 0, left: 0, at_end: 0, measured_stays: 0}
                  - {status: DELIVERED, entered: 10}
                partial_deliveries: 0
                as_of: *asOf
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries:
    get:
      operationId: listDeliveries
      tags: [deliveries]
      summary: List live or closed deliveries
      description: |
        The rows of a page, and `total`, are exact at its `as_of.position`. Monotonic per replica, but not across replicas.

        The list has live deliveries, unless `closed` is true, or `status` is terminal. It then has the closed deliveries that are
        not evicted yet: all since `kept_since`, and some earlier ones. With `late`, it has both kinds. `attention`, `stuck`, `overdue`, `at_risk`,
        `older_than`, `taken_by`, `owner` and `snoozed` apply only to live deliveries.

        A delivery must match all filters. `order` sets the sort order. `older_than` and `stuck` compare `since`, an event time,
        with the replica's clock at the time of the request, as `deliverystat_stuck_deliveries` does.

        A replica that is still catching up with the input indexes its live deliveries on the first list request. If that takes
        more than 10 seconds, the response is 503 `recovering`.

        A cursor marks the end of a page. It is opaque, does not expire, and works on every replica, but only with the same
        filters (`limit` may change). A delivery that does not change between requests is on exactly one page; one whose status
        changes may be on both pages or on neither.
      parameters:
        - name: status
          in: query
          description: The name, alias or label of a live or terminal status, ignoring case. `ABANDONED` is included.
          schema: {type: string}
          example: PICKED_UP
        - name: closed
          in: query
          description: Lists closed deliveries instead of live ones.
          schema: {type: boolean}
        - name: closed_since
          in: query
          description: Only closed deliveries that closed at or after this event time. With the `closed_since` of `/v1/counts`, `total` equals its count. A time before `kept_since` returns 400.
          schema: {type: string, format: date-time}
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - $ref: "#/components/parameters/Attribute"
        - name: late
          in: query
          description: |
            Only the deliveries that `promises.late` counts. They are live or closed, unless `closed` or `status` selects one kind.
            `closed_since` and the order `closed_at` then refer to `arrived_at`. `closed_since` defaults to that of `/v1/counts`.
          schema: {type: boolean}
        - name: order_id
          in: query
          description: Only deliveries of this order. A list of live deliveries has its closed ones in `closed_deliveries`.
          schema: {type: string, minLength: 1}
          example: O-77
        - name: search
          in: query
          description: |
            Only deliveries whose delivery ID or order ID contains this text, or that have it as the value of an attribute. Four or more characters
            also match the end of such a value. Letter case, spaces, punctuation, invisible characters and the width of characters are ignored on both sides.
            A text that has nothing else matches no delivery.
          schema: {type: string, minLength: 1, maxLength: 256, pattern: "\\S"}
          example: a1b
        - name: search_whole
          in: query
          description: If true, `search` matches only a whole delivery ID, order ID or value of an attribute.
          schema: {type: boolean}
        - name: attention
          in: query
          description: |
            Only live deliveries that are stuck, overdue or at risk, each once. `stuck_at` and `promise` say which. Later pages
            are selected and ordered as of the time of the first, so that the passing of time moves no delivery between pages.
          schema: {type: boolean}
        - name: overdue
          in: query
          description: Only live deliveries past their latest promise, by the replica's clock, that have not arrived and are in no return.
          schema: {type: boolean}
        - name: at_risk
          in: query
          description: Only live deliveries that are not overdue, but within the margin of their latest promise. It cannot be combined with `overdue`.
          schema: {type: boolean}
        - name: taken_by
          in: query
          description: Only deliveries claimed by this name, ignoring case. An empty value selects unclaimed deliveries.
          schema: {type: string}
          allowEmptyValue: true
          example: kim
        - name: owner
          in: query
          description: Only deliveries whose `owner` is this name, ignoring case. Unlike with `taken_by`, the claim may have ended.
          schema: {type: string, minLength: 1}
          example: early shift
        - name: stuck
          in: query
          description: |
            Only deliveries that have been in their status, or without an event, for longer than their effective threshold. The
            first page has their number in each status, regardless of the `status` filter.
          schema: {type: boolean}
        - name: older_than
          in: query
          description: Only deliveries that have been in their status for longer than this.
          schema: {$ref: "#/components/schemas/Duration"}
          example: 30m
        - name: order
          in: query
          description: |
            `id`: by delivery ID, bytewise; the default. `since`: longest in its status first; the default with `older_than`.
            `excess`: furthest over its threshold first; the default with `stuck`, which it requires.
            `promise`: the earliest promise first; the default with `overdue` or `at_risk`, which it requires.
            `recent`: those that became stuck, or else overdue, most recently first; it requires `stuck` or `overdue`.
            `urgency`: those at risk and stuck, then those at risk, each with the least time left first; then the overdue ones,
            then those that are only stuck, each with the most recent first. It is the default with `attention`, which it requires.
            `priority`: as `urgency`, but those that are only at risk come last; it requires `attention`.
            With `at_risk`, both of these orders sort only by the time left.
            Closed or late deliveries can be ordered by `id`, or by `closed_at`: most recent first; their default.
          schema: {type: string, enum: [id, since, excess, promise, recent, urgency, priority, closed_at]}
        - name: snoozed
          in: query
          description: Puts snoozed deliveries after all others, except in the order `id`.
          schema: {type: string, enum: [last]}
        - name: limit
          in: query
          description: The maximum number of deliveries on the page.
          schema: {type: integer, minimum: 1, maximum: 500, default: 50}
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/MinPosition"
        - $ref: "#/components/parameters/Wait"
        - $ref: "#/components/parameters/MaxStaleness"
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: A page.
          headers: *read
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Deliveries"}
              example:
                deliveries:
                  - delivery_id: D-20261130-000042
                    status: PICKED_UP
                    raw_status: ""
                    occurred_at: "2026-11-30T01:00:00.123456Z"
                    since: "2026-11-30T01:00:00.123456Z"
                    timeline:
                      - {status: PICKED_UP, first: "2026-11-30T01:00:00.123456Z", last: "2026-11-30T01:00:00.123456Z"}
                    order_id: O-77
                    store_id: S-9
                    dimensions: {region: seoul, service: courier-a, store_id: S-9}
                    closed: false
                    closed_at: null
                total: 1
                next_cursor: null
                as_of: *asOf
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries/{id}:
    get:
      operationId: getDelivery
      tags: [deliveries]
      summary: The current state of one delivery
      description: |
        Exact at `as_of.position`, which lists only the delivery's partition; a 404 lists all partitions, because all were
        searched. Monotonic per replica, but not across replicas. A closed delivery is available for at least
        `--keep-closed`, and is then evicted. A 404 says how far back that is. A later event may reopen it.
      parameters:
        - name: id
          in: path
          required: true
          description: 1 to 256 bytes of UTF-8 without control characters, percent-encoded once (`/` as `%2F`).
          schema: {type: string, minLength: 1}
          example: D-20261130-000042
        - $ref: "#/components/parameters/MinPosition"
        - $ref: "#/components/parameters/Wait"
        - $ref: "#/components/parameters/MaxStaleness"
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The delivery.
          headers: *read
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Delivery"}
              example:
                delivery_id: D-20261130-000042
                status: PICKED_UP
                raw_status: ""
                occurred_at: "2026-11-30T01:00:00.123456Z"
                since: "2026-11-30T01:00:00.123456Z"
                timeline:
                  - {status: CREATED, first: "2026-11-30T00:40:00Z", last: "2026-11-30T00:40:00Z"}
                  - {status: PICKED_UP, first: "2026-11-30T01:00:00.123456Z", last: "2026-11-30T01:00:00.123456Z"}
                order_id: O-77
                store_id: S-9
                dimensions: {region: seoul, service: courier-a, store_id: S-9}
                closed: false
                closed_at: null
                as_of: {position: "3:1043", event_time: "2026-11-30T01:00:00.123456Z", lag_records: 0, staleness_seconds: 0.04, stale: false, replica: deliverystat-0}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries/{id}/taken:
    put:
      operationId: takeDelivery
      tags: [desk]
      summary: Claim a delivery
      description: |
        Claims a live delivery, optionally with a note, or snoozes it until a given time. Everybody at the desk sees the claim.
        It ends at the delivery's next status or at `until`, and never changes a count. The request is idempotent: repeating
        your own claim only updates its note and end. A `note` is added to `note_log` unless the claim already has that text. An empty
        `note` takes the note off the claim, and withdraws it if you both hold the claim and wrote the note. Without `note`, the claim keeps
        its note. A takeover (`from`) also keeps the end unless the body has `until`.
        Of two concurrent claims, one succeeds and the other gets 409. A stale
        replica rejects a claim on an unclaimed delivery with `too-stale`. An ended claim stays in the delivery's `past_claims`.

        To change or release a claim, your name or `from` must match the claimant exactly. An empty `until` ends the snooze.
        A stale replica still changes and releases existing claims. If 10,000 claims have not ended, a new claim is rejected.
      parameters:
        - &deliveryID
          name: id
          in: path
          required: true
          description: The delivery ID, as in `/v1/deliveries/{id}`.
          schema: {type: string, minLength: 1}
          example: D-20261130-000042
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                note: {type: [string, "null"], maxLength: 500, description: A single line of text.}
                until: {$ref: "#/components/schemas/Until"}
                zone: {$ref: "#/components/schemas/Zone"}
                from: {type: [string, "null"], description: "The name of the current claimant, to take over their claim."}
                by: {$ref: "#/components/schemas/By"}
            example: {note: called the courier, until: "22:00", zone: Asia/Seoul}
      responses: &takenResponses
        "200":
          description: The current claim.
          headers: &changed
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
          content:
            application/json:
              schema:
                type: object
                required: [delivery_id, taken]
                properties:
                  delivery_id: {type: string}
                  taken:
                    description: Null if the delivery is unclaimed.
                    oneOf: [{type: "null"}, {$ref: "#/components/schemas/Taken"}]
              example: {delivery_id: D-20261130-000042, taken: {by: kim, note: called the courier, until: "2026-11-30T13:00:00Z", at: "2026-11-30T01:20:00Z"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/DeskConflict"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: releaseDelivery
      tags: [desk]
      summary: Release a claim
      description: |
        Afterwards the delivery is unclaimed, and you are no longer its `owner`. The notes stay.
        The request is idempotent and succeeds if there was no claim.
      parameters:
        - *deliveryID
        - name: from
          in: query
          description: The name of the current claimant, if that is not you.
          schema: {type: string}
          example: park
        - &by
          name: by
          in: query
          description: Your name, unless your bearer token has one.
          schema: {type: string}
      responses: *takenResponses

  /v1/deliveries/{id}/notes/{note_id}:
    put:
      operationId: addNote
      tags: [desk]
      summary: Add a note
      description: |
        Adds a note to a live or closed delivery, whoever has claimed it. If you hold the claim, the note also becomes `taken.note`.
        The request is idempotent: the same ID and text add nothing. Another text under that ID is rejected.

        A delivery holds 100 notes, and all notes together hold 16 MiB, which is about 60,000 short notes. At that size, the notes of
        closed deliveries are deleted, the oldest first. If there is still no room, the response is 409 `notes-full`.
      parameters:
        - *deliveryID
        - &noteID
          name: note_id
          in: path
          required: true
          description: An ID that you choose for a new note, such as a UUID, or the `note_id` in `note_log`.
          schema: {$ref: "#/components/schemas/ChosenID"}
          example: call-1
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [note]
              additionalProperties: false
              properties:
                note: {type: string, minLength: 1, maxLength: 500, description: A single line of text.}
                by: {$ref: "#/components/schemas/By"}
            example: {note: no answer}
      responses: &noteResponses
        "200":
          description: The notes of the delivery.
          headers: *changed
          content:
            application/json:
              schema:
                type: object
                required: [delivery_id, note_log]
                properties:
                  delivery_id: {type: string}
                  note_log: {$ref: "#/components/schemas/NoteLog"}
              example: {delivery_id: D-20261130-000042, note_log: [{note_id: call-1, by: kim, note: no answer, at: "2026-11-30T01:20:00Z"}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/DeskConflict"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: withdrawNote
      tags: [desk]
      summary: Withdraw a note
      description: Deletes a note that you wrote. The request is idempotent and succeeds if there is no such note.
      parameters: [*deliveryID, *noteID, *by]
      responses: *noteResponses

  /v1/batches/{batch_id}:
    put:
      operationId: saveBatch
      tags: [desk]
      summary: Claim or release several deliveries
      description: |
        Changes the deliveries in one transaction, and returns a result for each. Requests with the same ID are parts of one batch, and
        need the same author, `action` and `note`. A batch changes each delivery at most once, so a part is safe to retry.
        All parts together can change 2,000 deliveries. Without `until`, current claims keep their snooze.
      parameters:
        - &batchID
          name: batch_id
          in: path
          required: true
          description: An ID that you choose, such as a UUID.
          schema: {$ref: "#/components/schemas/ChosenID"}
          example: sick-courier-17
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action, deliveries]
              additionalProperties: false
              properties:
                action:
                  type: string
                  enum: [claim, take_over, release]
                  description: "`take_over` is `claim`, except that an ended claim of `from` or of yourself stays ended, with you as its owner. With `until`, it is a new claim."
                deliveries:
                  type: array
                  minItems: 1
                  maxItems: 500
                  items:
                    type: object
                    required: [delivery_id]
                    additionalProperties: false
                    properties:
                      delivery_id: {type: string, minLength: 1}
                      from: {type: [string, "null"], description: "The name of the current claimant, to take over or release their claim."}
                note: {type: [string, "null"], maxLength: 500, description: "A note to add to each delivery that is live and that nobody else keeps claimed."}
                until: {$ref: "#/components/schemas/Until"}
                zone: {$ref: "#/components/schemas/Zone"}
                by: {$ref: "#/components/schemas/By"}
            example: {action: claim, deliveries: [{delivery_id: D-20261130-000042}], note: courier is sick, until: 1h}
      responses: &batchResponses
        "200": &batch
          description: The result for each delivery.
          headers: *changed
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Batch"}
              example: {batch_id: sick-courier-17, results: [{delivery_id: D-20261130-000042, outcome: changed, note_id: K7QZ2V3JXH5M4N6PRSTUWYABCD}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    get:
      operationId: getBatch
      tags: [desk]
      summary: Read what a batch has changed
      description: Lists the deliveries that the batch has changed, as far as this replica knows. Use it if a response was lost.
      parameters: [*batchID]
      responses:
        "200": *batch
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: undoBatch
      tags: [desk]
      summary: Undo a batch
      description: |
        Gives each delivery of all parts the claim that it had before, and withdraws the notes that the batch has added. A claim that
        has ended stays ended. A delivery is left as it is if it has closed, if its claim has changed since (a later note of the holder is such a change), or if a later batch has changed it.
        The request is idempotent. Repeat it after undoing the later batch, to restore the deliveries that were left.
        A batch is stored for a day, or until later batches have changed 5,000 deliveries.
      parameters: [*batchID, *by]
      responses: *batchResponses

  /v1/deliveries/{id}/closed:
    put:
      operationId: closeDelivery
      tags: [desk]
      summary: Close a delivery by hand
      description: |
        Publishes an event with a terminal status for a live or abandoned delivery, marked as a correction, and responds once it is
        counted. In a backlog, it waits for that for up to 30 seconds. A newer event reopens the delivery. The request is idempotent. It requires a token with the `close` permission, and
        that the service may write the input topic (otherwise `feature-off`). A stale replica responds with `too-stale`.
      parameters:
        - *deliveryID
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [status, reason]
              properties:
                status: {type: string, minLength: 1, description: "A terminal status other than `ABANDONED`."}
                reason: {type: string, minLength: 1, maxLength: 500, description: A single line of text.}
                by: {$ref: "#/components/schemas/By"}
            example: {status: CANCELLED, reason: duplicate order}
      responses:
        "200":
          description: The delivery has that status.
          headers: *changed
          content:
            application/json:
              schema:
                type: object
                required: [delivery_id, status, position]
                properties:
                  delivery_id: {type: string}
                  status: {type: string}
                  correction: {$ref: "#/components/schemas/Correction"}
                  position: {type: string, description: "Pass it as `min_position` to read the result from another replica."}
              example:
                delivery_id: D-20261130-000042
                status: CANCELLED
                correction: {kind: close, by: night desk, reason: duplicate order, as_of: "2026-11-30T01:20:00Z"}
                position: "3:1044"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/StatusConflict"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/rules:
    get:
      operationId: getRules
      tags: [desk]
      summary: The thresholds, the working days and their audit log
      description: |
        Returns the stuck thresholds set at runtime, those from the flags (`defaults`), and their last 200 changes; and the same for
        each other rule. A threshold for a dimension value takes precedence over a general one; among several that match, the
        last in the list applies.

        Until the replica has read the desk's topic, the response is 503 `recovering`, because the defaults may not be in force.
        The same holds for batches and for all changes of the desk.
        If that topic or its ACLs are missing, the response is 200 with the defaults. `you.why_not` explains why writes are unavailable.
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200": &rules
          description: The effective thresholds.
          headers: *changed
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Rules"}
              example:
                version: 12
                stuck_after:
                  - &limit {status: PICKED_UP, where: {region: jeju}, after_seconds: 2400, until: "2026-11-30T13:00:00Z", changed_by: kim, changed_at: "2026-11-30T01:20:00Z"}
                defaults: [{status: PICKED_UP, after_seconds: 1800}]
                changes: [*limit]
                silent_after: {thresholds: [], defaults: [{status: PICKED_UP, after_seconds: null}], changes: []}
                at_risk_within: {thresholds: [], defaults: [{status: PICKED_UP, after_seconds: 600}], changes: []}
                working_days:
                  version: 1
                  calendars:
                    - &calendar {where: {}, days: [Mon, Tue, Wed, Thu, Fri], zone: Asia/Seoul, holidays: ["2026-12-25"], changed_by: kim, changed_at: "2026-11-30T01:25:00Z"}
                  changes: [*calendar]
                you: {name: kim, may_change: true}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/rules/stuck-after/{status}:
    put:
      operationId: setLimit
      tags: [desk]
      summary: Set a stuck threshold
      description: |
        Sets the threshold for all deliveries, or for one value of a counted dimension (`?region=jeju`), replacing the previous
        one for the same deliveries. With `until` it is a temporary override, after which the permanent threshold applies again.
        The letter case of the value is ignored. Each rule can have 500 thresholds.
      parameters: &limitParameters
        - &limitStatus
          name: status
          in: path
          required: true
          description: The name, alias or label of a live status, ignoring case, or `all` for every live status.
          schema: {type: string, minLength: 1}
          example: PICKED_UP
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
      requestBody: &limitBody
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [after]
              additionalProperties: false
              properties:
                after: {type: string, description: "The threshold, such as `40m`, `1h30m`, `1h30`, `90 min`, `40분` or `3d`, or `never` to disable it."}
                until: {$ref: "#/components/schemas/Until"}
                zone: {$ref: "#/components/schemas/Zone"}
                by: {$ref: "#/components/schemas/By"}
            example: {after: 40m, until: "22:00", zone: Asia/Seoul}
      responses: &limitResponses
        "200": *rules
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: removeLimit
      tags: [desk]
      summary: Remove a stuck threshold
      description: |
        Removes the temporary override if there is one, so that the permanent threshold applies again. Otherwise it removes the
        permanent threshold. `all` removes permanent thresholds only if no status has an override. It succeeds even if nothing
        was set.
      parameters: &removalParameters
        - *limitStatus
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
        - name: only
          in: query
          description: Never removes a permanent threshold, which makes the request idempotent.
          schema: {type: string, enum: [temporary]}
      responses: *limitResponses

  /v1/rules/silent-after/{status}:
    put:
      operationId: setSilenceLimit
      tags: [desk]
      summary: Set a silence threshold
      description: |
        A live delivery is also stuck when it has had no event for longer than `after`. There is none by default.
        Targets and overrides are those of stuck thresholds. `all` sets `never` for the successful live statuses, such as that of a locker.
      parameters: *limitParameters
      requestBody: *limitBody
      responses: *limitResponses
    delete:
      operationId: removeSilenceLimit
      tags: [desk]
      summary: Remove a silence threshold
      description: Removes the temporary override if there is one, otherwise the permanent threshold, as for stuck thresholds.
      parameters: *removalParameters
      responses: *limitResponses

  /v1/rules/at-risk-within/{status}:
    put:
      operationId: setRiskMargin
      tags: [desk]
      summary: Set an at-risk margin
      description: |
        A live delivery is at risk when its promised time is at most `after` away. The default is 10 minutes.
        Targets and overrides are those of stuck thresholds.
      parameters: *limitParameters
      requestBody: *limitBody
      responses: *limitResponses
    delete:
      operationId: removeRiskMargin
      tags: [desk]
      summary: Remove an at-risk margin
      description: Removes the temporary override if there is one, otherwise the permanent threshold, as for stuck thresholds.
      parameters: *removalParameters
      responses: *limitResponses

  /v1/rules/working-days:
    put:
      operationId: setWorkingDays
      tags: [desk]
      summary: Set working days
      description: |
        Sets the calendar of all deliveries, or of one value of a counted dimension (`?region=KR`). Their stuck and silence
        thresholds then count only working days. A calendar for a dimension value takes precedence over the general one. Among
        several that match, one without days off applies, otherwise the last one set. There can be 100 calendars.
      parameters: &calendarParameters
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/Store"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [days]
              additionalProperties: false
              properties:
                days:
                  type: array
                  description: "Weekdays or ranges of them, in English or Korean, such as `Mon-Fri`, `Sun-Thu`, `Sat`, `weekdays`, `월~금` or `평일`; or `all`."
                  items: {type: string}
                zone:
                  type: [string, "null"]
                  description: The IANA time zone of the days. Omit it to keep that of the previous calendar. Not needed without days off.
                holidays:
                  type: [array, "null"]
                  description: "Dates with the year first, such as `2026-12-25`, `2026/12/25`, `20261225` or `2026년 12월 25일`, or ranges such as `2027-02-06..2027-02-09`; at most 1,000 days. Omit it to keep those of the previous calendar."
                  items: {type: string}
                version:
                  type: [integer, "null"]
                  description: The `working_days.version` that you have read. If this calendar has changed since, the response is 409.
                by: {$ref: "#/components/schemas/By"}
            example: {days: [Mon-Fri], zone: Asia/Seoul, holidays: ["2026-12-25"]}
      responses: &calendarResponses
        "200": *rules
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/DeskConflict"}
        "421": {$ref: "#/components/responses/APIRoleRequired"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: removeWorkingDays
      tags: [desk]
      summary: Remove working days
      description: Removes the calendar of all deliveries, or of one dimension value. It succeeds even if none was set.
      parameters: *calendarParameters
      responses: *calendarResponses

  /v1/session:
    post:
      operationId: beginSession
      tags: [meta]
      summary: Start a read-only cookie session
      description: |
        `EventSource` sends cookies but no custom headers. Send the bearer token once in `Authorization`, and the browser can
        read for 30 days or until the token is revoked. The cookie never authorizes a write, scripts cannot read it, and browsers
        do not send it on cross-site requests. If no tokens are configured, no cookie is set.

        The cookie also works behind the path prefix of a proxy. An `EventSource` of another origin needs `--api-allowed-origins` and
        `withCredentials`. It must be on the same site, as `wall.example.com` and `counts.example.com` are. Other sites must stream with `fetch`.
      responses: &session
        "204":
          description: Done.
          headers:
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Set-Cookie:
              description: The cookie `deliverystat_session`.
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: endSession
      tags: [meta]
      summary: End the cookie session
      responses: *session

  /v1/statuses:
    get:
      operationId: getStatuses
      tags: [meta]
      summary: The lifecycle in rank order
      description: |
        Returns the lifecycle and thresholds that this replica uses. Thresholds change when the operations desk sets them.
        `attributes` and `has_promises` follow the deliveries. Everything else changes only with a restart. Available before recovery.
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The lifecycle.
          headers:
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
            Deliverystat-Time: {$ref: "#/components/headers/Time"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Statuses"}
              example:
                statuses:
                  - {name: UNKNOWN, rank: 0, terminal: false, aliases: [], labels: {en: Unknown}, stuck_after_seconds: 1800}
                  - {name: DELIVERING, rank: 5, terminal: false, aliases: [IN_TRANSIT], labels: {en: Delivering}, stuck_after_seconds: 1800}
                  - {name: ABANDONED, rank: 11, terminal: true, aliases: [], labels: {en: Abandoned}, stuck_after_seconds: null}
                dimensions: [region]
                version: 9f3c2b1a00d4e5f6
                limits_version: 12
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /openapi.yaml:
    get:
      operationId: getDescription
      tags: [meta]
      summary: This OpenAPI document
      security: []
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The document.
          headers: &document
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
          content:
            application/yaml:
              schema: {type: string}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /:
    get:
      operationId: getBoard
      tags: [meta]
      summary: The live board
      description: |
        A page that follows `/v1/counts/stream` and indicates when its data is stale. It loads nothing from other hosts. Its
        script reads these parameters: a counted dimension (`?region=seoul`), `find` (a delivery or an order), `lang` (`en`, `ko`)
        and `theme` (`light`, `dark`).
      security: []
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The page.
          headers:
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
            Content-Security-Policy: {$ref: "#/components/headers/ContentSecurityPolicy"}
          content:
            text/html:
              schema: {type: string}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /board/{file}:
    get:
      operationId: getBoardFile
      tags: [meta]
      summary: A stylesheet or script of the live board
      security: []
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string, minLength: 1}
          example: board.css
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The file.
          headers: *document
          content:
            text/css:
              schema: {type: string}
            text/javascript:
              schema: {type: string}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: A bearer token from the token file, or the JWT that a sign-in proxy forwards, if either is configured.

  parameters:
    ClosedSinceTime:
      name: closed_since
      in: query
      description: >-
        Count closed deliveries from this event time, such as local midnight. It must be a quarter hour at or after the start of the
        window; windows shorter than 24 hours also allow finer steps. It cannot be combined with `at`, and with several dimensions it needs `promises`.
        A time after `as_of.event_time` returns zeros. Any other invalid time returns 400, which names the start of the window or the step.
      schema: {type: string, format: date-time}
    Region:
      name: region
      in: query
      description: Only deliveries with this value of the dimension `region`, if it is counted. An empty value selects those without one.
      schema: {type: string}
      allowEmptyValue: true
      example: seoul
    Service:
      name: service
      in: query
      description: Only deliveries with this value of the dimension `service`, if it is counted. An empty value selects those without one.
      schema: {type: string}
      allowEmptyValue: true
      example: courier-a
    Store:
      name: store_id
      in: query
      description: Only deliveries with this value of the dimension `store_id`, if it is counted. An empty value selects those without one.
      schema: {type: string}
      allowEmptyValue: true
    Attribute:
      name: attr.courier
      in: query
      description: |
        Only deliveries with this value of the named attribute `courier`. Every other name works in the same way, for up to
        eight filters. An empty value selects the deliveries without the attribute. Lists can have live or closed deliveries,
        but counts cover only live ones.
      schema: {type: string}
      allowEmptyValue: true
    WithDurations:
      name: durations
      in: query
      description: Adds `durations`.
      schema: {type: boolean}
    GroupLimit:
      name: limit
      in: query
      description: With `by`, the maximum number of groups. By default there is none.
      schema: {type: integer, minimum: 1, maximum: 500}
    Cursor:
      name: cursor
      in: query
      description: The `next_cursor` of the previous page.
      schema: {type: string, minLength: 1, pattern: "^[A-Za-z0-9_-]+$"}
    GroupBy:
      name: by
      in: query
      description: A counted dimension. The response has `groups`, one for each of its values.
      schema: {type: string, pattern: "^[a-z][a-z0-9_]*$"}
      example: region
    MinPosition:
      name: min_position
      in: query
      description: |
        Respond only at or beyond this position. After producing at offset 1042 of partition 3, pass `3:1043`. An unknown
        partition returns 400. Without `wait`, a position that has not been reached returns 503 immediately.
      schema: {type: string, pattern: "^[0-9]+:[0-9]+(,[0-9]+:[0-9]+)*$"}
      example: "3:1043"
    Wait:
      name: wait
      in: query
      description: How long to wait for `min_position`, at most 30 s. A wait below 750 ms is extended by up to 375 ms, which is the time between commits of few events.
      schema: {$ref: "#/components/schemas/Duration"}
      example: 2s
    MaxStaleness:
      name: max_staleness
      in: query
      description: >-
        Return 503 if `staleness_seconds` would exceed this. At low traffic, a healthy replica can be two seconds behind. So a value
        below four seconds makes the replica check Kafka more often, and the request may wait up to 1.4 seconds for the next commit.
        With a `--commit-interval` of your own, choose this value and `wait` above the highest `staleness_seconds` of a healthy replica.
      schema: {$ref: "#/components/schemas/Duration"}
      example: 10s
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: The ETags that the client has cached.
      schema: {type: string}

  headers:
    RequestID:
      description: The request ID. It is copied from the request if that has 1 to 64 characters of `A-Z a-z 0-9 . _ -`.
      required: true
      schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}
    CacheControl:
      description: Responses may be cached, but must be revalidated before each use.
      required: true
      schema: {type: string, const: no-cache}
    ContentTypeOptions:
      description: Disables content type sniffing.
      required: true
      schema: {type: string, const: nosniff}
    AccelBuffering:
      description: Disables response buffering in nginx.
      required: true
      schema: {type: string, const: "no"}
    Vary:
      description: Large responses are compressed for clients that accept gzip. Includes Origin if CORS is enabled.
      required: true
      schema: {type: string, pattern: "^Accept-Encoding(, Origin)?$"}
    ETag:
      description: A weak ETag of the position and the query.
      required: true
      schema: {type: string, pattern: '^W/"[A-Za-z0-9_-]+"$'}
    ContentEncoding:
      description: The compression of the body, if any.
      schema: {type: string, const: gzip}
    Time:
      description: The replica's clock, to the millisecond. Only `/v1/statuses` has this header.
      schema: {type: string, format: date-time}
    Staleness:
      description: "`as_of.staleness_seconds`, also on responses without a body. Absent while the staleness is unknown."
      schema: {type: number, minimum: 0}
    RetryAfter:
      description: Seconds to wait before retrying.
      required: true
      schema: {type: integer, minimum: 1}
    Allow:
      description: The methods of the path.
      required: true
      schema: {type: string}
    Challenge:
      description: The authentication challenge.
      required: true
      schema: {type: string, pattern: "^Bearer "}
    ContentSecurityPolicy:
      description: The content security policy of the page.
      required: true
      schema: {type: string}

  responses:
    NotModified:
      description: The cached response is still valid; only its staleness has changed.
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        Vary: {$ref: "#/components/headers/Vary"}
        ETag: {$ref: "#/components/headers/ETag"}
        Deliverystat-Staleness-Seconds: {$ref: "#/components/headers/Staleness"}
        Deliverystat-Time: {$ref: "#/components/headers/Time"}
        Content-Security-Policy:
          description: The policy of the cached page.
          schema: {type: string}
    BadRequest:
      description: "`invalid-parameters`, `invalid-delivery-id`."
      headers: &problem
        Vary: {description: "`Origin`, if CORS is enabled.", schema: {type: string}}
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/invalid-parameters
            title: Invalid parameters
            status: 400
            detail: "2 errors in the request: see errors"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            errors:
              - {parameter: colour, detail: "unknown parameter; valid parameters: region, by, min_position, wait, max_staleness"}
              - {parameter: wait, detail: requires min_position}
    Unauthorized:
      description: "`unauthorized`, `sign-in-required`."
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        WWW-Authenticate: {$ref: "#/components/headers/Challenge"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/unauthorized
            title: Bearer token required
            status: 401
            detail: the token is not valid
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    Forbidden:
      description: "`forbidden`, `cross-origin`, `not-author`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/forbidden
            title: Not allowed
            status: 403
            detail: "this token is read-only: its line in the token file must be TOKEN NAME write"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    DeskConflict:
      description: "`already-taken`, `notes-full` or `changed-since`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/already-taken
            title: Already taken
            status: 409
            detail: the delivery is claimed by park
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            taken: {by: park, note: "", until: null, at: "2026-11-30T01:20:00Z"}
    StatusConflict:
      description: "`status-conflict`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/status-conflict
            title: Status conflict
            status: 409
            detail: the delivery is already closed as DELIVERED
            instance: "urn:deliverystat:request:3f2c9a1e"
    APIRoleRequired:
      description: "`api-role-required`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/api-role-required
            title: Role api required
            status: 421
            detail: "this replica has the role counts, which does not serve counts by several dimensions: send the request to a replica with the role api"
            instance: "urn:deliverystat:request:3f2c9a1e"
    NotFound:
      description: "`unknown-status`, `delivery-not-found`, `batch-not-found`."
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        Deliverystat-Staleness-Seconds: {$ref: "#/components/headers/Staleness"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/delivery-not-found
            title: Delivery not found
            status: 404
            detail: not live, and not closed since 2026-11-29T03:15:00Z, which is as far back as --keep-closed reaches
            kept_since: "2026-11-29T03:15:00Z"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            as_of: {position: "0:1042,1:998", event_time: "2026-11-30T01:00:00.123456Z", lag_records: 0, staleness_seconds: 0.04, stale: false, replica: deliverystat-0}
    NoSuchPath:
      description: "`not-found`: the response for any other path, with any method."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/not-found
            title: No such path
            status: 404
            detail: "path not found: see /openapi.yaml"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    MethodNotAllowed:
      description: "`method-not-allowed`: the response for a method that the path does not support."
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        Allow: {$ref: "#/components/headers/Allow"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/method-not-allowed
            title: Method not allowed
            status: 405
            detail: "allowed methods: GET, HEAD"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    Internal:
      description: "`internal`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/internal
            title: Internal error
            status: 500
            detail: the request failed; see the log of the replica
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    Unavailable:
      description: "`recovering`, `position-not-reached`, `too-stale`, `groups-unavailable`, `window-unavailable`, `overloaded`, `feature-off`, `sign-in-unavailable`, `not-saved`."
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
        Deliverystat-Staleness-Seconds: {$ref: "#/components/headers/Staleness"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/recovering
            title: Recovering
            status: 503
            detail: this replica is still recovering its tables
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD

  schemas:
    Duration:
      type: string
      description: A sequence of decimal numbers with units, such as `90s` or `1d12h`. A day has 24 hours.
      pattern: '^(0|[0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h|d)([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))*)$'
    AsOf:
      type: object
      description: The input position that a response reflects, and its staleness.
      required: [position, event_time, lag_records, staleness_seconds, stale, replica]
      properties:
        position:
          type: string
          description: For each input partition, the first offset that the response does not reflect.
          pattern: "^([0-9]+:[0-9]+(,[0-9]+:[0-9]+)*)?$"
        event_time:
          type: [string, "null"]
          format: date-time
          description: The newest event time of any delivery that the response reflects, including corrections; null if there is none.
        lag_records:
          type: [integer, "null"]
          minimum: 0
          description: Offsets of the input and of all sources that the response does not reflect yet; null if unknown.
        staleness_seconds:
          type: [number, "null"]
          minimum: 0
          description: An upper bound, rounded up. The response reflects everything that read_committed consumers could read in the input and in all sources that long ago. Null while unknown.
        stale:
          type: boolean
          description: The staleness exceeds `--stale-after` or is unknown, or a source is not being consumed.
        replica:
          type: string
          description: The replica that served the response.
        events_read: {$ref: "#/components/schemas/EventsRead"}
        rejected_events:
          type: integer
          minimum: 0
          description: >-
            Events that were rejected and have not been counted since, for up to `--abandon-after` plus `--keep-closed`. It is committed
            with the counts; responses about deliveries have that of the newest counts. Absent in responses from the history.
        rejected:
          type: array
          description: "`rejected_events` by topic and reason. Absent if it is 0."
          minItems: 1
          items:
            type: object
            required: [reason, count]
            properties:
              source: {type: string, description: Absent for the input itself.}
              reason: {type: string, description: The reason of the dead letters.}
              count: {type: integer, minimum: 1}
        interrupted:
          type: array
          description: >-
            The topics that were busy and have had no recent event for 25 minutes, in which at least 25 were due,
            but have no warning `source_silent`. Their deliveries may only
            look stuck or overdue. Absent if there are none, and in responses from the history.
          items:
            type: object
            required: [event_time]
            properties:
              source: {type: string, description: Absent for the input itself.}
              event_time: {type: string, format: date-time, description: The time of the newest event.}
        compared_at:
          type: [string, "null"]
          format: date-time
          description: The time of the database export that `deliverystat reconcile --record` last compared with the counts; null if it never has.
        comparison:
          type: object
          description: The result of that comparison. Absent if `compared_at` is null.
          required: [differences, overdue]
          properties:
            differences: {type: integer, minimum: 0, description: "The deliveries that differed, without old live rows that deliverystat has forgotten, and without those that the desk has closed or removed, or whose final status overrules the exported outcome."}
            left_out: {type: integer, minimum: 1, description: The number of those others. Absent if it is 0.}
            repaired: {type: integer, minimum: 1, description: "The deliveries that this comparison has corrected, which are not in `differences`. Absent if it is 0."}
            overdue: {type: boolean, description: Three promised comparisons in a row are missing.}
            not_proved:
              type: array
              description: "The counts that the export does not prove in full: `live`, `closed`, `stuck`, `overdue`, `on_time`, or a dimension. Absent if there are none."
              items: {type: string}
            attributes:
              type: object
              description: |
                The result for the named attributes of live and recently closed deliveries. It is in none of the other figures, and raises no warning.
                Absent if the export has no column of an attribute.
              required: [compared, differences]
              properties:
                compared: {type: array, items: {type: string}, description: The names of the attributes that were compared.}
                differences: {type: integer, minimum: 0, description: The deliveries in which an attribute still differs.}
                repaired: {type: integer, minimum: 1, description: The further deliveries whose attributes this comparison has repaired. Absent if it is 0.}
                disputed:
                  type: array
                  description: The attributes of which the export contradicts so many values that the job has left them unchanged. Absent if there are none.
                  items: {type: string}
        sources:
          type: array
          description: One element for each source. Absent without sources, and in responses from the history.
          items:
            type: object
            required: [topic, state, position, lag_records, staleness_seconds]
            properties:
              topic: {type: string}
              state:
                type: string
                description: >-
                  `consuming`, `pending` (not probed yet), `stalled`, `unassigned`, `not_found`, or `unauthorized` (ACLs hide it, so the
                  totals above exclude it). New states may be added.
              position: {type: string, description: "For each source partition, an offset before which the response reflects every record; empty if unknown."}
              lag_records: {type: [integer, "null"], minimum: 0, description: Offsets of the source that the response is not known to reflect.}
              staleness_seconds: {type: [number, "null"], minimum: 0, description: The upper bound for this source.}
              event_time: {type: [string, "null"], format: date-time, description: The newest event time of this source; null before its first event.}
              rejected_events: {type: integer, minimum: 0, description: The outstanding events of this source.}
    # Maps repeat their value schema in additionalProperties, because generators ignore patternProperties.
    StatusCounts:
      type: object
      description: A count for each status, in rank order. New statuses may be added.
      patternProperties:
        "^[A-Z][A-Z0-9_]*$": {type: integer, format: int64}
      additionalProperties: {type: integer, format: int64}
    Durations:
      type: object
      description: >-
        For each status that has live deliveries, how long they have been in it so far: nearest-rank percentiles in whole seconds.
        A scheduled delivery counts from its start. In
        `durations_last_week`, the same at `last_week_at`; it is absent if these deliveries were not recorded then.
      patternProperties:
        "^[A-Z][A-Z0-9_]*$": {$ref: "#/components/schemas/Percentiles"}
      additionalProperties: {$ref: "#/components/schemas/Percentiles"}
    Percentiles:
      type: object
      required: [median_seconds, p90_seconds]
      properties:
        median_seconds: {type: integer, minimum: 0}
        p90_seconds: {type: integer, minimum: 0}
    Promises:
      type: object
      description: >-
        Deliveries by how they stand with `promised_by`. The on-time rate is `on_time` / (`on_time` + `late`), and its coverage is
        that sum divided by `arrived`. A delivery that has arrived, or is in a return, is neither overdue nor at risk.
      required: [with_promise, overdue, at_risk, on_time, late]
      properties:
        with_promise: {type: integer, minimum: 0, description: Live deliveries that have a promise.}
        overdue: {type: integer, minimum: 0, description: Live deliveries past their latest promise.}
        at_risk: {type: integer, minimum: 0, description: "Live deliveries that are not overdue, but within the margin of their latest promise."}
        on_time: {type: integer, minimum: 0, description: "Deliveries that have arrived since `closed_since`, at or before their first promise. They may be live or closed."}
        late: {type: integer, minimum: 0, description: Those that have arrived after it.}
        arrived: {type: integer, minimum: 0, description: "All deliveries that have arrived since `closed_since`, also those that are not judged. What release 0.11.0 has recorded may lack it."}
    Group:
      type: object
      description: The counts of one value of a dimension. The field named after the dimension has the value.
      required: [counts, live, closed]
      patternProperties:
        '^attr\.': {type: string, description: With `by=attr.NAME`.}
      properties:
        counts: {$ref: "#/components/schemas/StatusCounts"}
        live: {type: integer}
        closed: {$ref: "#/components/schemas/StatusCounts"}
        region: {type: string, description: With `by=region`.}
        service: {type: string, description: With `by=service`.}
        store_id: {type: string, description: With `by=store_id`.}
        stuck: {$ref: "#/components/schemas/StatusCounts"}
        stuck_total: {type: integer, description: "The sum of `stuck`, which counts the live deliveries over their threshold."}
        durations: {$ref: "#/components/schemas/Durations"}
        durations_last_week: {$ref: "#/components/schemas/Durations"}
        promises: {$ref: "#/components/schemas/Promises"}
      minProperties: 4
    Counts:
      type: object
      required: [counts, live, closed, closed_window_seconds, closed_since, as_of]
      properties:
        groups:
          type: array
          description: Only with `by`. Without `search` and `limit`, the groups add up to the totals of the response.
          items: {$ref: "#/components/schemas/Group"}
        counts: {$ref: "#/components/schemas/StatusCounts"}
        live: {type: integer, description: The sum of `counts`.}
        closed: {$ref: "#/components/schemas/StatusCounts"}
        stuck: {$ref: "#/components/schemas/StatusCounts"}
        stuck_total: {type: integer, description: "The sum of `stuck`, which counts the live deliveries over their threshold."}
        durations: {$ref: "#/components/schemas/Durations"}
        durations_last_week: {$ref: "#/components/schemas/Durations"}
        promises: {$ref: "#/components/schemas/Promises"}
        last_week_at: {type: string, format: date-time, description: "With `durations`, the last recorded minute at most five minutes before this time 168 hours ago."}
        total_groups: {type: integer, minimum: 0, description: "With `search`, `order`, `limit` or `cursor`, the number of matching groups across all pages."}
        next_cursor: {type: [string, "null"], description: "With `total_groups`, the cursor of the next page; null on the last one."}
        closed_window_seconds: {type: integer, minimum: 0, description: "The length of the whole window: `--allowed-lateness`."}
        closed_since: {$ref: "#/components/schemas/ClosedSince"}
        warnings: {$ref: "#/components/schemas/Warnings"}
        as_of: {$ref: "#/components/schemas/AsOf"}
    FlowStatuses:
      type: array
      description: Each status of the lifecycle, in order. A terminal status has only `entered`.
      items:
        type: object
        required: [status, entered]
        properties:
          status: {type: string}
          at_start: {type: integer, minimum: 0, description: The deliveries that were in the status at the start of the period.}
          entered: {type: integer, minimum: 0, description: The stays that began in the period.}
          left: {type: integer, minimum: 0, description: The stays that ended in the period.}
          at_end: {type: integer, minimum: 0, description: The deliveries that were in the status at the end of the period.}
          measured_stays: {type: integer, minimum: 0, description: "The stays of `left`, except those that an abandonment or a correction ended, and those that ended before `starts_at`."}
          median_seconds: {type: integer, minimum: 0, description: "The nearest-rank median of the measured stays, each from `starts_at` at the earliest. Absent if there are none."}
          p90_seconds: {type: integer, minimum: 0, description: Their 90th percentile.}
          mark:
            type: string
            enum: [slow, stalled]
            description: >-
              Only in a group. `slow`: at least ten stays are measured, and their median is much longer than `usual_seconds`, which means
              by half and by a minute. `stalled`: at least ten deliveries have waited that long, while none has left. Only the wait
              within the period counts, up to the newest event. A delivery that a later one has overtaken does not count, because its
              next event is probably lost. Absent otherwise.
          usual_seconds: {type: integer, minimum: 0, description: "With `mark`, the lower of the median of all deliveries and the middle median of the other groups with ten measured stays."}
    PartialDeliveries:
      type: integer
      minimum: 0
      description: How many of the deliveries in the period may lack stays, because they or their IDs have too many events, begin with a correction after the start of the period, or came back after release 0.12.0 or an earlier one had evicted them. If there are any, `at_start` may be too low, and `deliverystat flow` names no status that has grown.
    Flow:
      type: object
      required: [from, to, closed_since, statuses, partial_deliveries, as_of]
      properties:
        from: {type: [string, "null"], format: date-time, description: The start of the period. Null by default before the first event.}
        to: {type: [string, "null"], format: date-time, description: The end of the period. Null if it has none.}
        closed_since: {type: [string, "null"], format: date-time, description: The earliest valid `from`. Null before the first event.}
        groups:
          type: array
          description: Only with `by`. The values that have a delivery in the period.
          items:
            type: object
            required: [statuses, partial_deliveries]
            properties:
              region: {type: string, description: With `by=region`.}
              service: {type: string, description: With `by=service`.}
              store_id: {type: string, description: With `by=store_id`.}
              statuses: {$ref: "#/components/schemas/FlowStatuses"}
              partial_deliveries: {$ref: "#/components/schemas/PartialDeliveries"}
        total_groups: {type: integer, minimum: 0, description: "With `search`, `order`, `limit` or `cursor`, the number of matching groups across all pages."}
        next_cursor: {type: [string, "null"], description: "With `total_groups`, the cursor of the next page; null on the last one."}
        marked_groups: {type: integer, minimum: 0, description: "With `by`, the number of groups with a `mark`, across all pages and whatever `search` is."}
        statuses: {$ref: "#/components/schemas/FlowStatuses"}
        partial_deliveries: {$ref: "#/components/schemas/PartialDeliveries"}
        warnings: {$ref: "#/components/schemas/Warnings"}
        as_of: {$ref: "#/components/schemas/AsOf"}
    KeptSince:
      type: string
      format: date-time
      description: >-
        The event time from which all closed deliveries can be found: `as_of.event_time` minus `--keep-closed`, rounded up as `closed_since` is.
        It is later for a while after that setting was raised. Absent before the first event.
    ClosedSince:
      type: [string, "null"]
      format: date-time
      description: >-
        The event time from which closed deliveries are counted, in all partitions. Unless the request sets it, it is
        `as_of.event_time` minus the window, rounded up to a quarter hour, or to at most 1/96 of a shorter window. Null before the first
        event, and while a partition is processed with different settings; `closed` may then include older
        deliveries. Absent from the count of a live status.
    Warnings:
      type: array
      description: >-
        Reasons why the response may disagree with the producers' topics or databases. Absent if there are none. New types may be added.
      minItems: 1
      items:
        type: object
        required: [type, detail]
        properties:
          type:
            type: string
            description: >-
              `differs_from_database`: two recorded comparisons in a row have found that deliveries differ from the database, that its times are shifted by a zone, or that its IDs have another form.
              `source_silent`: a source, or the input, has no recent events, although it usually has at this time. The notifications of the deliveries that depend on it wait, or are not safe.
              `source_gap`: a silence has ended without its backlog, and about `count` live deliveries have had no event since.
              `field_missing`: new deliveries lack the `field` that most used to have (`absent`), or its values cannot be read (`unreadable`).
              `profile_changed`: the profile or the settings have changed, and `deliverystat reread` has not yet corrected the earlier events, or could not correct all (`deliveries_in_doubt`).
              `events_refused`: at least three events of a topic, and `--rejected-threshold` percent of those in an hour or a day, were rejected
              and are not counted yet. `events_skipped`: an offset reset skipped records, or a source with unread records was removed.
              `events_lost`: Kafka lost records or rows, or the deletes of a change stream are not counted. `event_time_shifted`: event times are a time zone away from their record timestamps or commit times.
              `settings_differ`: the replica has other settings than the table, as during a rollout (`table`), or the
              processors have had different sources or source profiles for 15 minutes (`sources`).
              `summaries_incomplete`: forwarded events have missed the summaries of their deliveries; the counts are right.
              `events_misplaced`: events were rejected for their key or partition, or the input has keys in several forms (`mixed_keys`). `stream_time_ahead`: an event moved stream time into the future.
              `unknown_statuses`: at least 5 % of the live deliveries are `UNKNOWN`, or ten with the same status name have been for an hour.
              `source_unavailable`: a source is missing, stalled or
              unassigned. `source_unverified`: ACLs hide a source from this replica. `input_repartitioned`: partitions were added to the input.
              `events_ignored`: all of a topic's records were ignored for an unusually long time, or since it was first read.
              `closed_inexact`: during a rollout, `closed` may cover more than the window.
              `values_left_out`: the history lacks the requested value in some steps or, with `at` and `by`, has only the values with the most deliveries.
              `before_data`: the period of the flow begins before the data, so its figures may be too low.
              `unknown_value`: no delivery has the value of the filter that `reason` names.
              `too_many_values`: with `by`, the dimension that `reason` names has more than 100,000 values, so it probably holds an ID; the
              response is exact and complete.
          source: {type: string, description: The affected source (`--sources`). Absent for the input itself.}
          reason: {type: string, description: "The cause within the type: `offset_reset`, `source_removed`, `late`, `delayed`, `demo_limit`, `retention`, `topic_replaced`, `rolled_back`, `table_rebuilt`, `rows_missing`, `endings_missing`, `transaction_lost`, `table_truncated`, `delete_without_id`, `delete_without_time`, `delete_as_tombstone`, `delete_undecided`, `delete_ignored`, `id_changed`, `wrong_partition`, `key_mismatch`, `mixed_keys`, `late_copy`, `future_event`, `before_upgrade`, `profile_changed`, `deliveries_in_doubt`, `deliveries`, `zone`, `ids`, `unix_times`, `commit_time`, `absent`, `unreadable`, `not_found`, `stalled`, `unassigned`, `unread`, `unauthorized`, `sources` or `table`; the reason of dead letters; or the name of a dimension."}
          field: {type: string, description: "With `field_missing`: `promised_by`, `starts_at`, `closed_at` (only `unreadable`) or the name of a counted dimension."}
          event_time: {type: string, format: date-time, description: "With `source_silent`: the time of the newest event. Unlike `as_of.event_time`, corrections do not advance it. With `source_gap`: when the gap began. With `before_data`: when the data begins. With the reason `demo_limit`: from when the demo has counted."}
          share: {type: number, minimum: 0, maximum: 1, description: The affected share of the events or of the live deliveries.}
          count: {type: integer, description: "The number of affected events, offsets, rows, deliveries or values."}
          statuses: {type: array, items: {type: string}, description: "With `unknown_statuses`: the names that producers sent, the most frequent first."}
          causes: {type: object, additionalProperties: {type: integer}, description: "With `differs_from_database`: the number of deliveries for each cause."}
          detail: {type: string, description: A human-readable description of the cause and the fix.}
    History:
      type: object
      required: [from, to, step_seconds, points]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        step_seconds: {type: integer, minimum: 60}
        points:
          type: array
          description: In chronological order, one for each step with recorded counts.
          maxItems: 2016
          items:
            type: object
            required: [at, counts, live, closed, closed_since, position]
            properties:
              at: {type: string, format: date-time, description: The minute in which the counts were recorded.}
              counts: {$ref: "#/components/schemas/StatusCounts"}
              live: {type: integer, description: The sum of `counts`.}
              closed: {$ref: "#/components/schemas/StatusCounts"}
              closed_since: {$ref: "#/components/schemas/ClosedSince"}
              stuck: {$ref: "#/components/schemas/StatusCounts"}
              stuck_total: {type: integer, description: "The sum of `stuck`, which counts the live deliveries over their threshold."}
              durations: {$ref: "#/components/schemas/Durations"}
              promises: {$ref: "#/components/schemas/Promises"}
              position: {type: string, description: The position that the counts reflected.}
              events_read: {$ref: "#/components/schemas/EventsRead"}
              warnings: {$ref: "#/components/schemas/Warnings"}
        warnings: {$ref: "#/components/schemas/Warnings"}
    EventsRead:
      type: integer
      format: int64
      minimum: 1
      description: >-
        A counter of the events that were read from the input and the sources, whatever the filters of the request are. Duplicates and
        rejected events are included. Ignored records, corrections and replays are not. Use only the difference of two values, because
        the counter starts again after a rebuild or a rollback. Absent until the first event.
    StreamAsOf:
      type: object
      description: The current staleness of the last counts in the stream.
      required: [as_of]
      properties:
        as_of: {$ref: "#/components/schemas/AsOf"}
    StreamDesk:
      type: object
      description: The versions of the thresholds and claims that this replica uses.
      required: [limits_version, taken_version]
      properties:
        limits_version: {type: integer, minimum: 0, description: The version of the thresholds and working days; 0 if none was ever set.}
        taken_version: {type: integer, minimum: 0, description: The version of the claims and notes; 0 if there never was one.}
        claims_outside_filter:
          type: boolean
          description: True if the claims and notes that have changed since the last `desk` event are all about deliveries outside the filter of the stream. Otherwise absent.
    Until:
      type: [string, "null"]
      description: >-
        The end time. `22:00` means its next occurrence in `zone`, and so do `2200`, `10 pm`, `22시 30분`, `오후 10시` and `밤 10시`.
        `2026-12-31 09:00`, `2h` and RFC 3339 also work. For no expiry, omit it, or send `for ever` or `계속`.
    Zone:
      type: [string, "null"]
      description: The IANA time zone of `until`. Not needed for RFC 3339 times and durations.
    By:
      type: [string, "null"]
      description: Your name, unless your bearer token has one.
    Limit:
      type: object
      description: The stuck threshold, silence threshold or at-risk margin of a status.
      required: [status, where, after_seconds, until, changed_by, changed_at]
      properties:
        status: {type: string}
        where:
          type: object
          description: The dimension value that it applies to; empty for all deliveries.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
          additionalProperties: {type: string}
        after_seconds: {type: [integer, "null"], minimum: 1, description: Null if the rule never applies in this status.}
        until: {type: [string, "null"], format: date-time, description: The end of a temporary override; null for a permanent threshold.}
        changed_by: {type: string, description: Who set it.}
        changed_at: {type: string, format: date-time}
        removed: {type: boolean, description: "In `changes`, true if the threshold was removed."}
    ThresholdRule:
      type: object
      description: The thresholds of one rule.
      required: [thresholds, defaults, changes]
      properties:
        thresholds:
          type: array
          description: The unexpired thresholds set at runtime, in the order in which they were set.
          items: {$ref: "#/components/schemas/Limit"}
        defaults:
          type: array
          description: The thresholds that apply where none is set, for each live status in rank order.
          items:
            type: object
            required: [status, after_seconds]
            properties:
              status: {type: string}
              after_seconds: {type: [integer, "null"], minimum: 1}
        changes:
          type: array
          description: The last 200 changes, newest first.
          items: {$ref: "#/components/schemas/Limit"}
    Calendar:
      type: object
      description: The days on which the stuck and silence thresholds run.
      required: [where, days, zone, holidays, changed_by, changed_at]
      properties:
        where:
          type: object
          description: The dimension value that it applies to; empty for all deliveries.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
          additionalProperties: {type: string}
        days: {type: array, description: "The working weekdays, from `Mon` to `Sun`.", items: {type: string}}
        zone: {type: string, description: An IANA time zone; may be empty if there are no days off.}
        holidays: {type: array, description: In ascending order., items: {type: string, format: date}}
        changed_by: {type: string, description: Who set it.}
        changed_at: {type: string, format: date-time}
        removed: {type: boolean, description: "In `changes`, true if the calendar was removed."}
    Rules:
      type: object
      required: [version, stuck_after, defaults, changes, you]
      properties:
        version: {type: integer, minimum: 0, description: Increases with each change of any rule; 0 if there was none.}
        stuck_after:
          type: array
          description: The unexpired thresholds set at runtime, in the order in which they were set.
          items: {$ref: "#/components/schemas/Limit"}
        defaults:
          type: array
          description: The thresholds from the flags, for each live status in rank order.
          items:
            type: object
            required: [status, after_seconds]
            properties:
              status: {type: string}
              after_seconds: {type: [integer, "null"], minimum: 1}
        changes:
          type: array
          description: The last 200 changes, newest first.
          items: {$ref: "#/components/schemas/Limit"}
        silent_after: {$ref: "#/components/schemas/ThresholdRule"}
        at_risk_within: {$ref: "#/components/schemas/ThresholdRule"}
        working_days:
          type: object
          required: [version, calendars, changes]
          properties:
            version: {type: integer, minimum: 0, description: Counts the changes of all calendars.}
            calendars: {type: array, description: In the order in which they were set., items: {$ref: "#/components/schemas/Calendar"}}
            changes: {type: array, description: "The last 200 changes, newest first.", items: {$ref: "#/components/schemas/Calendar"}}
        unreachable:
          type: object
          description: >-
            The statuses with a threshold that is not below `--abandon-after`, with its days off. A delivery without further events is then
            abandoned before it is stuck. Absent if there are none.
          required: [abandon_after_seconds]
          properties:
            abandon_after_seconds: {type: integer, minimum: 0}
            stuck_after: {type: array, items: {type: string}}
            silent_after: {type: array, items: {type: string}}
        owners:
          type: array
          description: The names for the filter `owner` of `/v1/deliveries`. A name may remain after its deliveries have closed. Absent if there are none.
          items: {type: string}
        you:
          type: object
          required: [name, may_change]
          properties:
            name: {type: string, description: The name in your bearer token or JWT; empty if it has none.}
            signed_in: {type: boolean, description: Present and true if the JWT of a sign-in proxy identifies you.}
            tokens_accepted: {type: boolean, description: Present and true if the service has a token file.}
            may_change: {type: boolean}
            may_close: {type: boolean, description: Present and true if you may close deliveries by hand.}
            why_not: {type: string, description: A human-readable reason why you cannot write.}
    StreamUnavailable:
      type: object
      description: Why the stream has no counts, as the problem that `/v1/counts` would return.
      required: [type, title, status, detail, as_of]
      properties:
        type: {type: string, format: uri-reference, pattern: "^/problems/[a-z-]+$", description: "`too-stale`, `groups-unavailable`, `window-unavailable`, `position-not-reached`, `overloaded`, or a newer one."}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, description: A human-readable explanation of this occurrence.}
        as_of: {$ref: "#/components/schemas/AsOf"}
    Count:
      type: object
      required: [status, count, as_of]
      properties:
        status: {type: string}
        count: {type: integer}
        closed_since: {$ref: "#/components/schemas/ClosedSince"}
        warnings: {$ref: "#/components/schemas/Warnings"}
        as_of: {$ref: "#/components/schemas/AsOf"}
    StatusTimes:
      type: object
      required: [status, first, last]
      properties:
        status: {type: string}
        first: {type: string, format: date-time, description: The first event time with this status.}
        last: {type: string, format: date-time, description: The last event time with this status.}
        correction: {$ref: "#/components/schemas/Correction"}
    Correction:
      type: object
      description: |
        Present if a correction, and not the system of record, gave a delivery its current status, or the status of a timeline entry.
      required: [kind, by, reason, as_of]
      properties:
        kind: {type: string, description: "`reconcile`, `close` for a delivery that was closed by hand, or `remove` in the timeline of one that was removed and has come back."}
        by: {type: string}
        reason: {type: string}
        as_of: {type: string, format: date-time, description: "The time of the export, or of the request to close or remove."}
        closed_at: {type: string, format: date-time, description: Present if the correction has set the closing time.}
        estimated: {type: boolean, description: Present and true if the system of record has not given that time.}
        since: {type: string, format: date-time, description: Present if the correction has set the time at which the live status began.}
        last_event_at: {type: string, format: date-time, description: "Present if the correction only keeps the delivery from being abandoned: its last known event time."}
    Row:
      type: object
      description: The current state of a delivery.
      required: [delivery_id, status, raw_status, occurred_at, since, timeline, order_id, store_id, dimensions, closed, closed_at]
      properties:
        delivery_id: {type: string, minLength: 1}
        status: {type: string, description: "The current status, which may be `ABANDONED`."}
        correction: {$ref: "#/components/schemas/Correction"}
        raw_status: {type: string, description: "The status as the event spelled it, if that is not the canonical name; otherwise empty."}
        occurred_at: {type: string, format: date-time, description: The event time of the event that decided the status.}
        since: {type: string, format: date-time, description: The start of its current stay in this status. Repeats of the status do not move it.}
        timeline:
          type: array
          description: Every status that an event has reported, in rank order.
          items: {$ref: "#/components/schemas/StatusTimes"}
        order_id: {type: string, description: Empty if no event carried one.}
        store_id: {type: string, description: Empty if no event carried one.}
        dimensions:
          type: object
          description: The value of each dimension; empty if no event carried one.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
          additionalProperties: {type: string}
        closed: {type: boolean, description: It has a terminal status.}
        closed_at: {type: [string, "null"], format: date-time, description: "When it closed, which repeating the status does not change; null while it is live."}
        stuck_after_seconds:
          type: [number, "null"]
          exclusiveMinimum: 0
          description: Its stuck threshold; null if it has none or is closed.
        taken: {$ref: "#/components/schemas/Taken"}
        owner:
          type: string
          description: Who made the latest claim, even if a status or the end of a snooze has ended it. Absent after a release, and if the delivery is closed.
        attributes:
          type: object
          description: The last value of each named attribute, such as `courier`. Absent if there are none.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
          additionalProperties: {type: string}
        attribute_times:
          type: object
          description: The event time of each value in `attributes`, unless that time is `occurred_at`. Absent if there are none.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string, format: date-time}
          additionalProperties: {type: string, format: date-time}
        note_log: {$ref: "#/components/schemas/NoteLog"}
        past_claims:
          type: array
          description: |
            Up to six entries, the latest first: the last claim if it has ended without a release, and the notes other than the one
            that was last written in that claim. A note that a takeover has kept
            appears only with its author. Absent if there are none, or if the delivery is closed.
          items: {$ref: "#/components/schemas/PastClaim"}
        notes:
          type: array
          description: The notes of a closed delivery, the latest first. Absent if there are none, or if the delivery is live.
          items: {$ref: "#/components/schemas/PastClaim"}
        last_event_at: {type: string, format: date-time, description: "The greatest event time, from which silence is measured. A correction that only keeps the delivery live does not move it."}
        silent_after_seconds: {type: number, exclusiveMinimum: 0, description: Its silence threshold; absent if it has none or is closed.}
        silent_at: {type: string, format: date-time, description: "When it exceeded that threshold, or will without a further event."}
        stuck_at:
          type: [string, "null"]
          format: date-time
          description: When it became stuck, or will without a further event, by either threshold, its working days and its start; null if never or if it is closed.
        stays:
          type: array
          description: Each uninterrupted time in a status, in order. The last one is the current status.
          items: {$ref: "#/components/schemas/Stay"}
        stays_partial: {type: boolean, description: "Present and true if events were not kept, so that stays may be missing."}
        promised_by: {type: string, format: date-time, description: The latest promise; absent if no event had one.}
        first_promised_by: {type: string, format: date-time, description: The first promise.}
        starts_at: {type: string, format: date-time, description: "The scheduled start, before which it is neither stuck nor abandoned."}
        promise: {type: string, description: "`overdue`, `at_risk`, `on_time` or `late`; absent if none applies. A live delivery that has arrived can be `on_time` or `late`."}
        arrived_at: {type: string, format: date-time, description: "When it reached its customer or a pickup point; absent if it has not. A collection or a return does not change it."}
        in_return: {type: boolean, description: "Present and true if it has had a status that is a return."}
    Stay:
      type: object
      required: [status, since]
      properties:
        status: {type: string}
        since: {type: string, format: date-time}
        seconds: {type: number, minimum: 0, description: The time until the next stay; absent in the last one.}
    Taken:
      type: object
      description: The claim on a live delivery. Absent if it is unclaimed; a claim ends at the delivery's next status.
      required: [by, note, until, at]
      properties:
        by: {type: string, description: The name of the person or system.}
        note: {type: string, description: "The holder's latest note, or the note that a takeover has kept."}
        until: {type: [string, "null"], format: date-time, description: The delivery is snoozed until this time; null if the claim has no expiry.}
        at: {type: string, format: date-time, description: When it was claimed.}
    PastClaim:
      type: object
      required: [by, note, at]
      properties:
        by: {type: string, description: The name of the person or system.}
        note: {type: string}
        at: {type: string, format: date-time, description: "When it was claimed, or when the note was written."}
    NoteLog:
      type: array
      description: All notes of a live or closed delivery, the latest first. A delivery without notes lacks this member.
      items:
        type: object
        required: [note_id, by, note, at]
        properties:
          note_id: {type: string}
          by: {type: string, description: The author.}
          note: {type: string}
          at: {type: string, format: date-time, description: When it was written.}
    ChosenID: {type: string, pattern: "^[A-Za-z0-9_-]{1,64}$"}
    Batch:
      type: object
      required: [batch_id, results]
      properties:
        batch_id: {type: string}
        results:
          type: array
          items:
            type: object
            required: [delivery_id, outcome]
            properties:
              delivery_id: {type: string}
              outcome:
                type: string
                description: |
                  `changed`: claimed or released, or your claim has got the note. `unchanged`: the claim was as requested, or there was
                  none to release. In the second case, the note was still added.
                  `already_taken` and `not_live`: nothing was saved. After an undo, `undone`, or `changed_since` for a delivery that was left.
              taken: {$ref: "#/components/schemas/Taken"}
              note_id: {type: string, description: The note that the batch has added.}
              note_refused: {type: string, description: Why there was no room for the note. The claim or release was saved without it.}
    Delivery:
      description: A delivery, and the position that the response reflects.
      allOf:
        - $ref: "#/components/schemas/Row"
        - type: object
          required: [as_of]
          properties:
            warnings: {$ref: "#/components/schemas/Warnings"}
            as_of: {$ref: "#/components/schemas/AsOf"}
    Deliveries:
      type: object
      required: [deliveries, next_cursor, as_of]
      properties:
        deliveries:
          type: array
          maxItems: 500
          items: {$ref: "#/components/schemas/Row"}
        total: {type: integer, minimum: 0, description: The number of matching deliveries across all pages. Only on the first page.}
        stuck:
          description: The number of matching deliveries in each live status. Only with `stuck`, and only on the first page.
          allOf: [{$ref: "#/components/schemas/StatusCounts"}]
        closed:
          description: The number of matching deliveries in each terminal status, regardless of `status`. Only on the first page of closed deliveries.
          allOf: [{$ref: "#/components/schemas/StatusCounts"}]
        closed_deliveries:
          type: array
          description: >-
            The closed deliveries of `order_id`, most recent first, at most `limit`; absent if there are none. Only on the first page
            of live deliveries, and not with `status`, `attention`, `stuck`, `overdue`, `at_risk`, `older_than`, `taken_by` or `owner`.
          maxItems: 500
          items: {$ref: "#/components/schemas/Row"}
        kept_since:
          description: Only if closed deliveries were searched.
          allOf: [{$ref: "#/components/schemas/KeptSince"}]
        next_cursor: {type: [string, "null"], description: The cursor of the next page; null on the last one.}
        warnings: {$ref: "#/components/schemas/Warnings"}
        as_of: {$ref: "#/components/schemas/AsOf"}
    Statuses:
      type: object
      required: [statuses, dimensions, version, limits_version]
      properties:
        statuses:
          type: array
          items:
            type: object
            required: [name, rank, terminal, aliases, labels, stuck_after_seconds]
            properties:
              name: {type: string, pattern: "^[A-Z][A-Z0-9_]*$"}
              rank: {type: integer, minimum: 0, description: Its place in the lifecycle.}
              terminal: {type: boolean, description: It closes a delivery.}
              successful: {type: boolean, description: "A delivery in it has arrived. It may be live, as for a parcel in a locker."}
              return: {type: boolean, description: "A delivery in it is on its way back to the sender, or is back there."}
              aliases:
                type: array
                description: Other names that producers send.
                items: {type: string}
              labels:
                type: object
                description: Display names by language.
                patternProperties:
                  "^[a-z]{2,8}(-[A-Za-z0-9]{1,8})*$": {type: string}
                additionalProperties: {type: string}
              stuck_after_seconds:
                type: [number, "null"]
                exclusiveMinimum: 0
                description: The stuck threshold of this status; null if it has none.
        dimensions:
          type: array
          description: The counted dimensions, which can be used to filter and group.
          items: {type: string, pattern: "^[a-z][a-z0-9_]*$"}
        counts_only: {type: boolean, description: "Present and true if the replica has the role `counts` without `api`. It then does not know `has_promises`."}
        has_promises: {type: boolean, description: Present and true if a delivery has had a promise since this replica started.}
        dimension_labels:
          type: object
          description: Display names by dimension and language. Absent if the profile has none.
          patternProperties:
            "^[a-z_]+$": &labels
              type: object
              patternProperties:
                "^[a-z]{2,8}(-[A-Za-z0-9]{1,8})*$": {type: string}
              additionalProperties: {type: string}
          additionalProperties: *labels
        attributes:
          type: array
          description: The named attributes that live deliveries have, or the 32 most frequent. Absent if there are none, or while the replica has no index.
          items: {type: string}
        closed_attributes:
          type: array
          description: Likewise, the named attributes that closed deliveries have until their eviction.
          items: {type: string}
        attribute_labels:
          type: object
          description: Display names by named attribute and language. Absent if no profile has any.
          patternProperties:
            "^[a-z][a-z0-9_]*$": *labels
          additionalProperties: *labels
        time_zone:
          type: string
          description: The time zone whose midnight begins the day, such as `Asia/Seoul`. Absent unless `--time-zone` is set.
        delivery_url:
          type: string
          pattern: "^https?://"
          description: >-
            The company's own page of a delivery. Replace `{delivery_id}` and `{order_id}` by their percent-encoded values.
            Absent if the profile has none.
        version: {type: string, description: "Equal versions mean equal names, ranks, terminal flags and aliases."}
        limits_version: {type: integer, minimum: 0, description: The `version` of `/v1/rules` that these thresholds come from.}
    Problem:
      type: object
      description: Problem details (RFC 9457).
      required: [type, title, status, detail, instance]
      properties:
        type: {type: string, format: uri-reference, pattern: "^/problems/[a-z-]+$", description: "One of `x-problem-types`, or a newer one."}
        title: {type: string, description: The same for all problems of a type.}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, description: A human-readable explanation of this occurrence.}
        instance: {type: string, format: uri-reference, description: Identifies the request by its ID.}
        errors:
          type: array
          description: With `invalid-parameters`, every validation error.
          items:
            type: object
            required: [parameter, detail]
            properties:
              parameter: {type: string, description: Empty if the error concerns the whole query string.}
              detail: {type: string}
        taken: {$ref: "#/components/schemas/Taken"}
        maybe_saved: {type: boolean, description: "With `not-saved`, present and true if the change may have been saved."}
        kept_since: {$ref: "#/components/schemas/KeptSince"}
        as_of: {$ref: "#/components/schemas/AsOf"}
