openapi: 3.1.0
info:
  title: deliverystat
  version: "1"
  summary: How many deliveries are in each status now, and where one delivery stands.
  license:
    name: Apache 2.0
    identifier: Apache-2.0
  description: |
    Every answer is computed from a prefix of the input topic and says which: see `as_of`.

    ## Promises
    | path | promises | does not promise |
    |---|---|---|
    | `/v1/counts`, `/v1/counts/{status}` | exact at `as_of.position`: each accepted event up to there took effect exactly once, none beyond; all numbers of an answer are of one position, Σ `counts` = `live`, Σ groups = total | that the position is the end: see `lag_records` and `staleness_seconds` |
    | `/v1/counts/stream` | each event as an answer of `/v1/counts`; on one connection, and after `Last-Event-ID`, positions never go back | every position in between: a slow client gets the newest |
    | `/v1/deliveries` | each page, and `total`, exact at its `as_of.position`, which names every partition; at the position of an answer of `/v1/counts`, `total` is its count | that pages are of one position: a delivery that changes between two may be on both or on none |
    | `/v1/deliveries/{id}` | exact at `as_of.position`, which names the delivery's partition only | the same position as an answer of `/v1/counts` at the same time |
    | all of them | positions are monotonic per replica and topic; `staleness_seconds` is a proved bound | monotonic across replicas: a session that may reach several passes the position it has seen as `min_position` |
    | `/v1/statuses` | the lifecycle and the limits this replica works with | |
    | `/v1/rules`, and all that changes something | what is answered to a change is committed in Kafka, and in force on this replica; on the others within a second | that a change which was not confirmed was not made: `detail` says when that is not known |

    Before its first recovery a replica answers 503 with `Retry-After`, never a wrong number. After it, it goes on
    answering whatever happens to Kafka, and says how old its answers are.

    ## Conventions
    * JSON objects, snake_case. Times are RFC 3339 in UTC with up to nanoseconds. Durations in parameters are written
      `500ms`, `10s`, `1m30s`.
    * HEAD is answered wherever GET is, with the same headers.
    * `ETag` with `If-None-Match` gives 304 (but for the stream) while the position is the same; the staleness is then in the header
      `Deliverystat-Staleness-Seconds`. Tags are weak, since `as_of` tells the staleness of the moment.
    * Unknown parameters, repeated ones and combinations that make no sense are 400, and all faults are listed. Unknown
      values of a known dimension are zeros.
    * Errors are `application/problem+json` (RFC 9457), also for unknown paths (404) and methods (405 with `Allow`).
    * A path is decoded once: a `/` in a delivery ID is sent as `%2F`, a `%` as `%25`.
    * Where the operator gave API tokens, `/v1` asks for `Authorization: Bearer`; `/` and `/openapi.yaml` stay public.
      Tokens in the query string are refused like any unknown parameter. A browser can also read by the cookie of
      `/v1/session`, as an `EventSource` has to.
    * What the operations desk sets is changed by a token with that right, sent in the header. Browsers may not do so for
      pages of other origins. Such a page may read if the operator allows its origin (`--api-allowed-origins`): it is then
      answered with the headers of the CORS protocol.
    * Bodies of requests are JSON objects of strings. Unknown members are 400. Durations and times in them are taken as
      people type them: `40m`, `1 hour 30 min`; `22:00` with its `zone`, `2h`, RFC 3339.

    ## Compatibility
    Within `/v1`, changes are additions. Clients must accept new fields in objects, new statuses in `counts`, `closed`
    and timelines, new problem types (fall back on the HTTP status), and new response headers. They must not rely on the
    order of members, on the form of `ETag`, or on texts in `detail`.

    ## Problem types
    Listed with their titles and statuses in `x-problem-types` below.

x-problem-types:
  - {type: /problems/invalid-parameters, title: Invalid parameters, status: 400, meaning: "The query string or the body has faults; `errors` lists them all. A malformed `Last-Event-ID` is one of them."}
  - {type: /problems/invalid-delivery-id, title: Invalid delivery ID, status: 400, meaning: "No delivery can have this ID."}
  - {type: /problems/unauthorized, title: Bearer token required, status: 401, meaning: "The token is missing or not valid."}
  - {type: /problems/forbidden, title: Not allowed, status: 403, meaning: "The token, or everybody on this install, may only read."}
  - {type: /problems/cross-origin, title: Page of another origin, status: 403, meaning: "A browser sent a change for a page of another origin."}
  - {type: /problems/not-found, title: No such path, status: 404, meaning: "The API has no such path."}
  - {type: /problems/unknown-status, title: Unknown status, status: 404, meaning: "The lifecycle has no such status; aliases do not count."}
  - {type: /problems/delivery-not-found, title: Delivery not found, status: 404, meaning: "Not live, and not closed within the window; `as_of` says at which position."}
  - {type: /problems/already-taken, title: Already taken, status: 409, meaning: "Somebody else has the delivery; `taken` says who."}
  - {type: /problems/no-history, title: No history, status: 404, meaning: "Nothing is known of that minute: there was no answer, it is too long ago, or no history is kept."}
  - {type: /problems/method-not-allowed, title: Method not allowed, status: 405, meaning: "`Allow` lists the methods of the path."}
  - {type: /problems/internal, title: Internal error, status: 500, meaning: "The log of the replica says why; `instance` names the request."}
  - {type: /problems/recovering, title: Recovering, status: 503, meaning: "The replica has not read its tables to the end yet, or not since the input or the settings changed. Retry, or ask another."}
  - {type: /problems/position-not-reached, title: Position not reached, status: 503, meaning: "`min_position` was not reached within `wait`, or the stream has not reached `Last-Event-ID`."}
  - {type: /problems/too-stale, title: Answer too stale, status: 503, meaning: "The answer is older than `max_staleness`, or its age is not proved; or the replica is too far behind to take a delivery."}
  - {type: /problems/groups-unavailable, title: Groups unavailable, status: 503, meaning: "Partitions were counted with other settings than the replica has; only totals are exact until they agree."}
  - {type: /problems/window-unavailable, title: Window unavailable, status: 503, meaning: "`closed_since` cannot be answered while a partition is processed by an older release or with other settings. In a stream also: the window has moved past it."}
  - {type: /problems/feature-off, title: Feature off, status: 503, meaning: "The topic of the operations desk does not exist, or may not be read."}
  - {type: /problems/not-saved, title: Not saved, status: 503, meaning: "Kafka did not confirm the change, or refused it. `detail` says if it is not known whether it was saved: read again what is in force."}
  - {type: /problems/overloaded, title: Overloaded, status: 503, meaning: "Too many requests are in flight on this replica."}

servers:
  - url: /

security:
  - bearer: []
  - {}

tags:
  - name: counts
    description: How many deliveries are in each status.
  - name: deliveries
    description: Where one delivery stands.
  - name: desk
    description: What the operations desk sets while the service runs.
  - name: meta
    description: The lifecycle, this description, the board.

paths:
  /v1/counts:
    get:
      operationId: getCounts
      tags: [counts]
      summary: The number of deliveries in each status
      description: |
        Promises: exact at `as_of.position`, all numbers of one position, monotonic per replica, not across replicas.

        `counts` has every live status of the lifecycle and `closed` every terminal one, `ABANDONED` included, with 0
        where there is none. `closed` counts exactly the deliveries that closed at or after `closed_since`.

        One value of a counted dimension narrows the answer (`?region=seoul`); the value is empty for deliveries
        without one. With values of several dimensions (`?region=seoul&service=courier-a`) the live deliveries that have all
        of them are counted. `closed` is empty then and `closed_since` null, since closed deliveries are counted by single dimensions only, and
        the position is that of `/v1/deliveries`. `by` gives the counts of every value that occurs, beside the totals; it cannot be
        combined with values.
        Which dimensions are counted is configured; `region` and `service` are described here. While partitions were
        counted with other settings than the replica has, neither is available (503 `groups-unavailable`).

        With `at`, the answer is what was answered in that minute, which late events have not changed; `as_of` is that of
        then. See `/v1/counts/history`.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/By"
        - $ref: "#/components/parameters/ClosedSince"
        - name: at
          in: query
          description: A time of the past. It cannot be combined with `min_position` or `max_staleness`.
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
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/history:
    get:
      operationId: getCountsHistory
      tags: [counts]
      summary: The counts of the last five weeks
      description: |
        Promises: what was answered then, the same on every replica; events that came later change nothing of it. The
        counts are written once a minute while they are current, so a time without an answer has no point: it is a gap, not
        a zero. Of each dimension the 30 values with the most deliveries are kept; a minute in which the value asked for was
        not among them, or in which nobody counted by that dimension, has no point.

        Without parameters it is the last 24 hours. Where no history is kept, `points` is empty.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - name: from
          in: query
          description: The beginning; 24 hours before `to` if it is left out.
          schema: {type: string, format: date-time}
        - name: to
          in: query
          description: The end, which is left out itself; now if it is not given.
          schema: {type: string, format: date-time}
        - name: step
          in: query
          description: Whole minutes, or whole days of 24 hours such as `1d`. Each step has its first answer. If it is left out there are at most 288 points; at most 2016 can be asked for.
          schema:
            type: string
            pattern: '^([0-9]+d|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$'
          example: 5m
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The counts by time.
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
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/stream:
    get:
      operationId: streamCounts
      tags: [counts]
      summary: The counts, each time they change
      description: |
        Server-sent events. Promises: each `counts` event as an answer of `/v1/counts` with the same filters; positions
        never go back on one connection, and none is older than `Last-Event-ID`. It takes one dimension at most; for several at once ask
        `/v1/counts`.

        | event | data | when |
        |---|---|---|
        | `counts` | `Counts`, with `id:` = the position and the life of the topic | first, and when the position moved, at most 4 a second |
        | `desk` | `StreamDesk` | right after the first event, and within a second after the operations desk has set something, or something that it has set has ended by its time: ask again for what you show |
        | `as_of` | `StreamAsOf` | every 5 s without another event: nothing moved, and how old the counts are by now |
        | `unavailable` | `StreamUnavailable` | instead of `counts` when they are older than `--max-staleness`, not counted by that dimension by all partitions, not available from `closed_since`, or older than `Last-Event-ID`; at once, and at least every 5 s as long as it lasts |

        Clients must accept other events. `as_of` of an event is of the moment when it was made, right before it is sent.

        Nothing is queued for a client: one that is slow gets the newest counts next, and one that does not accept an
        event for 10 s is cut off. The stream ends at once when the replica stops, and within seconds after its token was
        withdrawn. Come back with the last `id` as `Last-Event-ID`, to any replica: if it is behind, it says `unavailable`
        until it has reached that position. An id of another life of the topic is no bound. The `EventSource` of browsers
        does so by itself when a stream ends, but gives up for good at any answer but 200, such as the 503 of a replica
        that is starting: then make a new one after a while. Streams are not compressed; `text/event-stream` is not to be
        buffered by proxies.
      parameters:
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - $ref: "#/components/parameters/By"
        - $ref: "#/components/parameters/ClosedSince"
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event that the client has. A position alone is one of the topic as it is now.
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
                event: desk
                data: {"limits_version":12,"taken_version":345}

                event: counts
                id: 0:1042,1:998@Yf7LqPm1S2iQ0vYxk9ZzQw
                data: {"counts":{"CREATED":3,"PICKED_UP":1},"live":4,"closed":{"DELIVERED":10},"closed_window_seconds":86400,"closed_since":"2026-11-29T01:15:00Z","as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":0.04,"stale":false,"replica":"deliverystat-0"}}

                event: as_of
                data: {"as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":0.05,"stale":false,"replica":"deliverystat-0"}}

                event: unavailable
                data: {"type":"/problems/too-stale","title":"Answer too stale","status":503,"detail":"how old the counts are is not proved, or more than 5m0s","as_of":{"position":"0:1042,1:998","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":301.2,"stale":true,"replica":"deliverystat-0"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/counts/{status}:
    get:
      operationId: getCount
      tags: [counts]
      summary: The number of deliveries in one status
      description: |
        Promises: as `/v1/counts`. For a terminal status the number of those that closed within the window, which cannot be
        narrowed by more than one dimension.
      parameters:
        - name: status
          in: path
          required: true
          description: The canonical name of a status, live or terminal, `ABANDONED` included.
          schema: {type: string}
          example: CREATED
        - $ref: "#/components/parameters/ClosedSince"
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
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
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries:
    get:
      operationId: listDeliveries
      tags: [deliveries]
      summary: The live deliveries, page by page
      description: |
        Promises: all rows of a page, and `total`, are exact at its `as_of.position`; monotonic per replica, not across
        replicas. Closed deliveries are not listed.

        All filters given must hold. `order` says which delivery comes first. `older_than` and `stuck` are judged by the clock of
        the replica at the time of the request, as `deliverystat_stuck_deliveries` is: it is asked about now, while `since` is
        event time.

        A replica that still catches up with the input indexes its live deliveries when the first list is asked for. If that takes
        more than 10 seconds, the answer is 503 `recovering`.

        A cursor is the place where a page ended. It is opaque, lasts, and works on every replica, with the same filters
        only (`limit` may change). What does not change in between is on one page exactly; a delivery whose status
        changes may be on both pages or on none.
      parameters:
        - name: status
          in: query
          description: The canonical name of a live status.
          schema: {type: string}
          example: PICKED_UP
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - name: order_id
          in: query
          description: Only deliveries of this order.
          schema: {type: string, minLength: 1}
          example: O-77
        - name: search
          in: query
          description: |
            Only deliveries with this part in their ID or in that of their order, in any letter case. Spaces around it do not
            count. A closed delivery is found by its whole ID, at `/v1/deliveries/{id}`.
          schema: {type: string, minLength: 1, maxLength: 256, pattern: "\\S"}
          example: a1b
        - name: taken_by
          in: query
          description: Only deliveries that this person has taken, by name in any letter case. Empty for those that nobody has.
          schema: {type: string}
          allowEmptyValue: true
          example: kim
        - name: stuck
          in: query
          description: |
            Only deliveries that have been in their status for longer than the limit in force that is about them. The first
            page has their number in each status, whatever `status` is asked for.
          schema: {const: "true"}
        - name: older_than
          in: query
          description: Only deliveries that are in their status for longer.
          schema: {$ref: "#/components/schemas/Duration"}
          example: 30m
        - name: order
          in: query
          description: |
            `id`: by delivery IDs, byte by byte, which is usual. `since`: the one that is longest in its status first, which is
            usual with `older_than`. `excess`: the one that is longest beyond its limit first, which is usual with `stuck` and
            needs it.
          schema: {enum: [id, since, excess]}
        - name: limit
          in: query
          description: How many deliveries at most.
          schema: {type: integer, minimum: 1, maximum: 500, default: 50}
        - name: cursor
          in: query
          description: Go on where the page with this `next_cursor` ended.
          schema: {type: string, minLength: 1, pattern: "^[A-Za-z0-9_-]+$"}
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
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries/{id}:
    get:
      operationId: getDelivery
      tags: [deliveries]
      summary: Where one delivery stands
      description: |
        Promises: exact at `as_of.position`, which names the partition of the delivery only (of a 404, every partition:
        all were searched); monotonic per replica, not across replicas. A closed delivery is found for at least the window after it closed; then it is forgotten. A later
        event may open it again.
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
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/deliveries/{id}/taken:
    put:
      operationId: takeDelivery
      tags: [desk]
      summary: Take care of a delivery
      description: |
        Says that you work on a live delivery, with a note, or that it is to be left alone until a time. Everybody at the
        desk sees it. It ends with the next status of the delivery, or at `until`, and never changes a count. Whoever has
        a delivery may change the note. Of two people at the same time one gets it, and the other 409. A replica whose
        answers are stale refuses a delivery that nobody has with `too-stale`.
      parameters:
        - &deliveryID
          name: id
          in: path
          required: true
          description: As of `/v1/deliveries/{id}`.
          schema: {type: string, minLength: 1}
          example: D-20261130-000042
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                note: {type: [string, "null"], maxLength: 500, description: Text on one line.}
                until: {$ref: "#/components/schemas/Until"}
                zone: {$ref: "#/components/schemas/Zone"}
                from: {type: [string, "null"], description: "Who has it now and gives it up to you, by name."}
                by: {$ref: "#/components/schemas/By"}
            example: {note: called the courier, until: "22:00", zone: Asia/Seoul}
      responses: &takenResponses
        "200":
          description: Who has it now.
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
                    description: Null if nobody has it.
                    oneOf: [{type: "null"}, {$ref: "#/components/schemas/Taken"}]
              example: {delivery_id: D-20261130-000042, taken: {by: kim, note: called the courier, until: "2026-11-30T13:00:00Z", at: "2026-11-30T01:20:00Z"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/AlreadyTaken"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: releaseDelivery
      tags: [desk]
      summary: Give a delivery back
      description: Nobody has it afterwards. It is no fault if nobody had it before.
      parameters:
        - *deliveryID
        - name: from
          in: query
          description: Who has it, if that is not you.
          schema: {type: string}
          example: park
        - name: by
          in: query
          description: Your name, where the service knows no names.
          schema: {type: string}
      responses: *takenResponses

  /v1/rules:
    get:
      operationId: getRules
      tags: [desk]
      summary: From when on a delivery is stuck, and who has set that
      description: |
        The limits that are set, beside those of the flags (`defaults`), and the last 200 changes. Of several limits that
        are about a delivery the last one in the list decides, and one for a value of a dimension before one for all.
        Always 200: `you.why_not` says why nothing can be changed.
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200": &rules
          description: The limits in force.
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
                you: {name: kim, may_change: true}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /v1/rules/stuck-after/{status}:
    put:
      operationId: setLimit
      tags: [desk]
      summary: Set how long a delivery may be in a status
      description: |
        For all deliveries, or for those with one value of a counted dimension (`?region=jeju`), for ever or until a time.
        It replaces the limit that was set for the same ones. After one with `until`, the one without an end holds again.
      parameters:
        - &limitStatus
          name: status
          in: path
          required: true
          description: A live status, by its name, an alias or a label, in any letter case; `all` is each of them.
          schema: {type: string, minLength: 1}
          example: PICKED_UP
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [after]
              additionalProperties: false
              properties:
                after: {type: string, description: "How long, such as `40m` or `1h30m`; `never`: a delivery is never stuck in it."}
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
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: removeLimit
      tags: [desk]
      summary: Remove a limit
      description: |
        Removes the limit with an end if there is one, so that the one without an end holds again. Otherwise it removes
        the one without an end. `all` removes those without an end only if no status has one with an end. It is no fault
        if none was set.
      parameters:
        - *limitStatus
        - $ref: "#/components/parameters/Region"
        - $ref: "#/components/parameters/Service"
        - name: only
          in: query
          description: Leaves the limit without an end in any case, so that the request can be repeated.
          schema: {type: string, enum: [temporary]}
      responses: *limitResponses

  /v1/session:
    post:
      operationId: beginSession
      tags: [meta]
      summary: Let this browser read by a cookie
      description: |
        An `EventSource` sends no header, but cookies. Send the token once in the header `Authorization`, and this browser
        may read for 30 days, or until the token is withdrawn. The cookie never allows a change, scripts cannot read it, and
        browsers do not send it for pages of other sites. Without tokens there is nothing to do, and no cookie is set.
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
      summary: Forget the cookie
      responses: *session

  /v1/statuses:
    get:
      operationId: getStatuses
      tags: [meta]
      summary: The lifecycle in rank order
      description: |
        Promises: what this replica works with. The limits change when the operations desk sets them, all else only with a
        restart. Answered before recovery too.
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The lifecycle.
          headers: &document
            X-Request-ID: {$ref: "#/components/headers/RequestID"}
            Cache-Control: {$ref: "#/components/headers/CacheControl"}
            X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
            Vary: {$ref: "#/components/headers/Vary"}
            ETag: {$ref: "#/components/headers/ETag"}
            Content-Encoding: {$ref: "#/components/headers/ContentEncoding"}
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
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /openapi.yaml:
    get:
      operationId: getDescription
      tags: [meta]
      summary: This description
      security: []
      parameters:
        - $ref: "#/components/parameters/IfNoneMatch"
      responses:
        "200":
          description: The description.
          headers: *document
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
        One page that follows `/v1/counts/stream` and says when what it shows is not current. It needs no other host. Its script reads
        the parameters: a counted dimension (`?region=seoul`), `find` (a delivery or an order), `lang` (`en`, `ko`) and `theme`
        (`light`, `dark`).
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
      summary: A style or script of the live board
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
      description: One of the tokens that the operator gave, where there are any.

  parameters:
    ClosedSince:
      name: closed_since
      in: query
      description: >-
        Count closed deliveries from this event time on, such as local midnight: any quarter hour that is not before the start of the
        window. Windows shorter than 24 hours have finer steps too. It cannot be combined with `at` or with several dimensions.
      schema: {type: string, format: date-time}
    Region:
      name: region
      in: query
      description: Only deliveries with this value of the dimension `region`, if it is counted. Empty for those without one.
      schema: {type: string}
      allowEmptyValue: true
      example: seoul
    Service:
      name: service
      in: query
      description: Only deliveries with this value of the dimension `service`, if it is counted. Empty for those without one.
      schema: {type: string}
      allowEmptyValue: true
      example: courier-a
    By:
      name: by
      in: query
      description: A counted dimension. The answer has `groups`, one for each of its values.
      schema: {type: string, pattern: "^[a-z][a-z0-9_]*$"}
      example: region
    MinPosition:
      name: min_position
      in: query
      description: |
        Answer only at this position or beyond. After producing at offset 1042 of partition 3 it is `3:1043`. Unknown
        partitions are 400. Without `wait` the answer is 503 at once if the position is not reached.
      schema: {type: string, pattern: "^[0-9]+:[0-9]+(,[0-9]+:[0-9]+)*$"}
      example: "3:1043"
    Wait:
      name: wait
      in: query
      description: How long to wait for `min_position`, at most 30 s.
      schema: {$ref: "#/components/schemas/Duration"}
      example: 2s
    MaxStaleness:
      name: max_staleness
      in: query
      description: Refuse an answer (503) whose `staleness_seconds` is greater.
      schema: {$ref: "#/components/schemas/Duration"}
      example: 10s
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: Entity tags that the client has.
      schema: {type: string}

  headers:
    RequestID:
      description: The name of the request, taken from the request if it is 1 to 64 characters of `A-Z a-z 0-9 . _ -`.
      required: true
      schema: {type: string, pattern: "^[A-Za-z0-9._-]{1,64}$"}
    CacheControl:
      description: Answers may be kept, and must be asked about before they are used again.
      required: true
      schema: {type: string, const: no-cache}
    ContentTypeOptions:
      description: The content type is what it says.
      required: true
      schema: {type: string, const: nosniff}
    AccelBuffering:
      description: Tells nginx not to keep events back.
      required: true
      schema: {type: string, const: "no"}
    Vary:
      description: Large answers are compressed for clients that accept gzip. Origin is here where pages of other origins may read.
      required: true
      schema: {type: string, pattern: "^Accept-Encoding(, Origin)?$"}
    ETag:
      description: A weak entity tag of the position and the question.
      required: true
      schema: {type: string, pattern: '^W/"[A-Za-z0-9_-]+"$'}
    ContentEncoding:
      description: How the body is compressed, if it is.
      schema: {type: string, const: gzip}
    Staleness:
      description: "`as_of.staleness_seconds`, also where there is no body. Absent while nothing is proved."
      schema: {type: number, minimum: 0}
    RetryAfter:
      description: Seconds after which to try again.
      required: true
      schema: {type: integer, minimum: 1}
    Allow:
      description: The methods of the path.
      required: true
      schema: {type: string}
    Challenge:
      description: How to authenticate.
      required: true
      schema: {type: string, pattern: "^Bearer "}
    ContentSecurityPolicy:
      description: What the page may load.
      required: true
      schema: {type: string}

  responses:
    NotModified:
      description: The client has this answer; only its age is new.
      headers:
        X-Request-ID: {$ref: "#/components/headers/RequestID"}
        Cache-Control: {$ref: "#/components/headers/CacheControl"}
        X-Content-Type-Options: {$ref: "#/components/headers/ContentTypeOptions"}
        Vary: {$ref: "#/components/headers/Vary"}
        ETag: {$ref: "#/components/headers/ETag"}
        Deliverystat-Staleness-Seconds: {$ref: "#/components/headers/Staleness"}
        Content-Security-Policy:
          description: Of the page that the client has.
          schema: {type: string}
    BadRequest:
      description: "`invalid-parameters`, `invalid-delivery-id`."
      headers: &problem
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
            detail: "2 faults in the request: see errors"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            errors:
              - {parameter: colour, detail: "unknown parameter; known here: region, by, min_position, wait, max_staleness"}
              - {parameter: wait, detail: needs min_position}
    Unauthorized:
      description: "`unauthorized`."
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
      description: "`forbidden`, `cross-origin`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/forbidden
            title: Not allowed
            status: 403
            detail: "this token may read only: its line in the token file has to say TOKEN NAME write"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    AlreadyTaken:
      description: "`already-taken`."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/already-taken
            title: Already taken
            status: 409
            detail: it is taken by park
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            taken: {by: park, note: "", until: null, at: "2026-11-30T01:20:00Z"}
    NotFound:
      description: "`unknown-status`, `delivery-not-found`."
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
            detail: not live, and not closed within the window of 24h0m0s
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
            as_of: {position: "0:1042,1:998", event_time: "2026-11-30T01:00:00.123456Z", lag_records: 0, staleness_seconds: 0.04, stale: false, replica: deliverystat-0}
    NoSuchPath:
      description: "`not-found`: what every other path answers, for any method."
      headers: *problem
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/not-found
            title: No such path
            status: 404
            detail: "there is nothing at this path: see /openapi.yaml"
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    MethodNotAllowed:
      description: "`method-not-allowed`: what every path answers for the methods it does not have."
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
            detail: this path takes GET, HEAD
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
            detail: the request could not be answered; the log of the replica says why
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD
    Unavailable:
      description: "`recovering`, `position-not-reached`, `too-stale`, `groups-unavailable`, `window-unavailable`, `overloaded`, `feature-off`, `not-saved`."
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
            detail: this replica has not read its tables to the end yet
            instance: urn:deliverystat:request:K7QZ2V3JXH5M4N6PRSTUWYABCD

  schemas:
    Duration:
      type: string
      description: Decimal numbers with units, added up.
      pattern: '^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$'
    AsOf:
      type: object
      description: What an answer reflects, and how old it may be.
      required: [position, event_time, lag_records, staleness_seconds, stale, replica]
      properties:
        position:
          type: string
          description: The greatest next input offset per partition that the answer reflects, exactly.
          pattern: "^([0-9]+:[0-9]+(,[0-9]+:[0-9]+)*)?$"
        event_time:
          type: [string, "null"]
          format: date-time
          description: The newest event time that the answer reflects, of any delivery; null if there is none.
        lag_records:
          type: [integer, "null"]
          minimum: 0
          description: Offsets of the input and of all sources that the answer does not reflect yet; null if that is not known.
        staleness_seconds:
          type: [number, "null"]
          minimum: 0
          description: A proved bound, rounded up. The answer reflects all that read-committed readers could see in the input and in all sources that long ago. Null while nothing is proved.
        stale:
          type: boolean
          description: The staleness is above `--stale-after` or not proved, or a source is not being consumed.
        replica:
          type: string
          description: Which replica answered.
        sources:
          type: array
          description: One element for each source. Absent without sources, and in answers from the history.
          items:
            type: object
            required: [topic, state, position, lag_records, staleness_seconds]
            properties:
              topic: {type: string}
              state:
                type: string
                description: >-
                  `consuming`, `pending` (not probed yet), `stalled`, `unassigned`, `not_found`, or `unauthorized` (ACLs hide it, so the
                  totals above leave it out). New states may come.
              position: {type: string, description: The next offset per partition of the source that the answer reflects at least; empty if not known.}
              lag_records: {type: [integer, "null"], minimum: 0, description: Offsets of the source that the answer is not proved to reflect.}
              staleness_seconds: {type: [number, "null"], minimum: 0, description: The proved bound for this source.}
    StatusCounts:
      type: object
      description: A number for each status, in rank order. New statuses may come.
      patternProperties:
        "^[A-Z][A-Z0-9_]*$": {type: integer}
      additionalProperties: false
    Group:
      type: object
      description: The counts of one value of a dimension; the member named as the dimension has the value.
      required: [counts, live, closed]
      properties:
        counts: {$ref: "#/components/schemas/StatusCounts"}
        live: {type: integer}
        closed: {$ref: "#/components/schemas/StatusCounts"}
        region: {type: string, description: With `by=region`.}
        service: {type: string, description: With `by=service`.}
      additionalProperties: {type: string}
      minProperties: 4
    Counts:
      type: object
      required: [counts, live, closed, closed_window_seconds, closed_since, as_of]
      properties:
        groups:
          type: array
          description: With `by` only, in the order of values. Their sum is the total, which the answer has too.
          items: {$ref: "#/components/schemas/Group"}
        counts: {$ref: "#/components/schemas/StatusCounts"}
        live: {type: integer, description: The sum of `counts`.}
        closed: {$ref: "#/components/schemas/StatusCounts"}
        closed_window_seconds: {type: integer, minimum: 0, description: "The length of the whole window: `--allowed-lateness`."}
        closed_since: {$ref: "#/components/schemas/ClosedSince"}
        warnings: {$ref: "#/components/schemas/Warnings"}
        as_of: {$ref: "#/components/schemas/AsOf"}
    ClosedSince:
      type: [string, "null"]
      format: date-time
      description: >-
        The event time from which closed deliveries are counted, in all partitions. Unless the request names it, it is
        `as_of.event_time` minus the window, rounded up to a quarter hour, or to at most 1/96 of a shorter window. Null before the first
        event, and while a partition is processed by an older release or with other settings: older closings may be counted then.
        A count of a live status does not have it.
    Warnings:
      type: array
      description: >-
        Reasons why the answer may disagree with the topics of the producers. Absent if there are none. New types may come.
      minItems: 1
      items:
        type: object
        required: [type, detail]
        properties:
          type:
            type: string
            description: >-
              `events_refused`: more than half of the last events of a topic were refused for one reason. "Last" goes by the times of the
              records, and an event counts half after five minutes, so a topic that has fallen silent stays as it was.
              `events_skipped`: an offset reset skipped records. `events_lost`: records were deleted unread.
              `events_misplaced`: events were rejected for their key or partition. `stream_time_ahead`: an event moved stream time into the future.
              `unknown_statuses`: at least 5 % of the live deliveries are `UNKNOWN`. `source_unavailable`: a source is missing, stalled or
              unassigned. `source_unverified`: ACLs hide a source from this replica. `input_repartitioned`: partitions were added to the input.
              `closed_inexact`: during a rollout, `closed` may cover more than the window.
              `values_left_out`: with `at` and `by`, only the values with the most deliveries are known.
          source: {type: string, description: "The affected source (`--sources`). Absent: the input itself."}
          reason: {type: string, description: "The cause within the type: the reason of dead letters, the state of a source, `offset_reset`, `retention`, `topic_replaced` or `future_event`."}
          share: {type: number, minimum: 0, maximum: 1, description: The affected share of the events or of the live deliveries.}
          count: {type: integer, description: The number of affected offsets or deliveries.}
          statuses: {type: array, items: {type: string}, description: "With `unknown_statuses`: the names that producers sent, the most frequent first."}
          detail: {type: string, description: "How many, why, and what to do about it; for people."}
    History:
      type: object
      required: [from, to, step_seconds, points]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        step_seconds: {type: integer, minimum: 60}
        points:
          type: array
          description: In the order of time; one for each step that has an answer.
          maxItems: 2016
          items:
            type: object
            required: [at, counts, live, closed, closed_since, position]
            properties:
              at: {type: string, format: date-time, description: The minute of the answer.}
              counts: {$ref: "#/components/schemas/StatusCounts"}
              live: {type: integer, description: The sum of `counts`.}
              closed: {$ref: "#/components/schemas/StatusCounts"}
              closed_since: {$ref: "#/components/schemas/ClosedSince"}
              position: {type: string, description: What the answer reflected.}
              warnings: {$ref: "#/components/schemas/Warnings"}
    StreamAsOf:
      type: object
      description: How old the last counts of the stream are by now.
      required: [as_of]
      properties:
        as_of: {$ref: "#/components/schemas/AsOf"}
    StreamDesk:
      type: object
      description: Which versions of what the operations desk has set this replica works with.
      required: [limits_version, taken_version]
      properties:
        limits_version: {type: integer, minimum: 0, description: Of the limits; 0 if none was ever set.}
        taken_version: {type: integer, minimum: 0, description: Of the taken deliveries; 0 if none was ever taken.}
    Until:
      type: [string, "null"]
      description: "When it ends: `22:00` is the next one in `zone`; `2026-12-31 09:00`, `2h` and RFC 3339 do as well. Left out: it has no end."
    Zone:
      type: [string, "null"]
      description: The time zone of `until`, by its IANA name. RFC 3339 and durations need none.
    By:
      type: [string, "null"]
      description: Your name, where the service knows no names. A token has its own.
    Limit:
      type: object
      description: How long a delivery may be in a status.
      required: [status, where, after_seconds, until, changed_by, changed_at]
      properties:
        status: {type: string}
        where:
          type: object
          description: The one value of a dimension that it is about; empty for all deliveries.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
        after_seconds: {type: [integer, "null"], minimum: 1, description: "Null: a delivery is never stuck in it."}
        until: {type: [string, "null"], format: date-time, description: "When it ends. Null: it has no end."}
        changed_by: {type: string, description: Who has set it.}
        changed_at: {type: string, format: date-time}
        removed: {type: boolean, description: "Among the changes: the limit was removed."}
    Rules:
      type: object
      required: [version, stuck_after, defaults, changes, you]
      properties:
        version: {type: integer, minimum: 0, description: It grows with each change; 0 if there was none.}
        stuck_after:
          type: array
          description: What is set and holds now, in the order in which it was set.
          items: {$ref: "#/components/schemas/Limit"}
        defaults:
          type: array
          description: The limits of the flags, for each live status in rank order.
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
        you:
          type: object
          required: [name, may_change]
          properties:
            name: {type: string, description: Of your token; empty if it has none.}
            may_change: {type: boolean}
            why_not: {type: string, description: "Why you may not, or why nobody can; for people."}
    StreamUnavailable:
      type: object
      description: Why the stream has no counts now, as the problem that `/v1/counts` would answer with.
      required: [type, title, status, detail, as_of]
      properties:
        type: {type: string, format: uri-reference, pattern: "^/problems/[a-z-]+$", description: "`too-stale`, `groups-unavailable`, `window-unavailable`, `position-not-reached`, or a newer one."}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, description: What is special about this occurrence; for people.}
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
    Row:
      type: object
      description: Where a delivery stands.
      required: [delivery_id, status, raw_status, occurred_at, since, timeline, order_id, store_id, dimensions, closed, closed_at]
      properties:
        delivery_id: {type: string, minLength: 1}
        status: {type: string, description: "Its status, `ABANDONED` included."}
        raw_status: {type: string, description: The name that the event carried where it is not the canonical one; else empty.}
        occurred_at: {type: string, format: date-time, description: The event time of the event that decided the status.}
        since: {type: string, format: date-time, description: The start of its current stay in this status. Repeats of the status do not move it.}
        timeline:
          type: array
          description: Every status that was ever said, in rank order.
          items: {$ref: "#/components/schemas/StatusTimes"}
        order_id: {type: string, description: Empty if no event carried one.}
        store_id: {type: string, description: Empty if no event carried one.}
        dimensions:
          type: object
          description: The value of each dimension; empty if no event carried one.
          patternProperties:
            "^[a-z][a-z0-9_]*$": {type: string}
        closed: {type: boolean, description: It has a terminal status.}
        closed_at: {type: [string, "null"], format: date-time, description: When it closed; null while it is live.}
        stuck_after_seconds:
          type: [number, "null"]
          exclusiveMinimum: 0
          description: How long it may be in its status before it counts as stuck; null if there is no limit, or if it is closed.
        taken: {$ref: "#/components/schemas/Taken"}
    Taken:
      type: object
      description: Who takes care of a live delivery. Absent if nobody does; it ends with the next status of the delivery.
      required: [by, note, until, at]
      properties:
        by: {type: string, description: The name of the person or system.}
        note: {type: string}
        until: {type: [string, "null"], format: date-time, description: It is to be left alone until then; null without an end.}
        at: {type: string, format: date-time, description: When it was taken.}
    Delivery:
      description: A row, and what the answer reflects.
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
        total: {type: integer, minimum: 0, description: "How many deliveries match, on all pages; on the first page only."}
        stuck:
          description: With `stuck` only, how many deliveries would match in each live status; on the first page only.
          allOf: [{$ref: "#/components/schemas/StatusCounts"}]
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
              aliases:
                type: array
                description: Other names that producers send.
                items: {type: string}
              labels:
                type: object
                description: Display names by language.
                patternProperties:
                  "^[a-z]{2,8}(-[A-Za-z0-9]{1,8})*$": {type: string}
              stuck_after_seconds:
                type: [number, "null"]
                exclusiveMinimum: 0
                description: How long a delivery may be in it before it counts as stuck; null if there is no limit.
        dimensions:
          type: array
          description: The counted dimensions, by which answers can be narrowed and grouped.
          items: {type: string, pattern: "^[a-z][a-z0-9_]*$"}
        version: {type: string, description: "Equal versions mean equal names, ranks, terminal marks and aliases."}
        limits_version: {type: integer, minimum: 0, description: The `version` of `/v1/rules` that the limits are of.}
    Problem:
      type: object
      description: What went wrong (RFC 9457).
      required: [type, title, status, detail, instance]
      properties:
        type: {type: string, format: uri-reference, pattern: "^/problems/[a-z-]+$", description: "One of `x-problem-types`, or a newer one."}
        title: {type: string, description: The same for all problems of a type.}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, description: What is special about this occurrence; for people.}
        instance: {type: string, format: uri-reference, description: Names the request by its ID.}
        errors:
          type: array
          description: With `invalid-parameters`, all faults.
          items:
            type: object
            required: [parameter, detail]
            properties:
              parameter: {type: string, description: Empty if the fault is of the query string as a whole.}
              detail: {type: string}
        taken: {$ref: "#/components/schemas/Taken"}
        as_of: {$ref: "#/components/schemas/AsOf"}
