# Each linter and each setting is here for a reason, which stands beside it
# where the name does not tell it. An exception in the code needs a reason too:
# see nolintlint.
version: "2"

run:
  timeout: 15m

linters:
  default: none
  enable:
    - bodyclose        # a leaked body is a leaked connection
    - containedctx     # a context in a struct outlives its call
    - copyloopvar
    - depguard         # the import table of DESIGN.md
    - durationcheck    # seconds times seconds
    - errcheck
    - errorlint        # wrapped errors are compared with Is and As
    - exhaustive       # a new result or outcome has to be thought of everywhere
    - fatcontext
    - forbidigo        # clocks, printing and the environment have their places
    - gochecknoglobals # state belongs to values: two services fit in one test
    - gochecknoinits
    - godot            # comments are sentences
    - gosec
    - govet
    - ineffassign
    - misspell
    - modernize
    - nilerr
    - noctx            # every request can be cancelled
    - nolintlint
    - perfsprint
    - promlinter       # the naming rules of Prometheus
    - revive           # exported things are documented
    - sloglint         # one way to log
    - staticcheck
    - testifylint
    - thelper
    - tparallel
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting       # t.Context, t.TempDir
    - wastedassign

  settings:
    depguard:
      # Who may import whom. A list that names none of the project's packages
      # is a leaf. "$gostd" and tests of a package are free.
      rules:
        everywhere:
          list-mode: lax
          files: ["$all"]
          deny:
            - pkg: github.com/pkg/errors
              desc: the standard library wraps errors
            - pkg: github.com/stretchr/testify/assert
              desc: use require, so that the first failure is the one that is read
            - pkg: log$
              desc: use an injected log/slog logger
            - pkg: math/rand$
              desc: use math/rand/v2
            - pkg: io/ioutil
              desc: use os and io
        tests-only:
          list-mode: lax
          files: ["!$test", "!**/processors/processorstest/**", "!**/e2e/harness/**", "!**/e2e/behavior/**"]
          deny:
            - pkg: github.com/stretchr/testify
              desc: for tests only
            - pkg: pgregory.net/rapid
              desc: for tests only
            - pkg: go.uber.org/goleak
              desc: for tests only
            - pkg: github.com/cloudevents
              desc: for tests only
            - pkg: github.com/google/go-cmp
              desc: for tests only
            - pkg: github.com/johannesboyne/gofakes3
              desc: for tests only
        codecs:
          list-mode: lax
          files: ["**/codecs/*.go", "**/codecs/internal/**/*.go", "**/codecstest/*.go", "!$test"]
          allow: [deliverystat/codecs, deliverystat/internal/changeevent, deliverystat/internal/logposition]
          deny: &leaf
            - pkg: deliverystat
              desc: most packages import this one
        base:
          list-mode: lax
          files: ["**/internal/base/**/*.go", "!$test"]
          allow: [deliverystat/internal/base]
          deny: *leaf
        kafkaio:
          list-mode: lax
          files: ["**/internal/kafkaio/**/*.go", "!**/endingslog/*.go", "!$test"]
          allow:
            - deliverystat/internal/base
            - deliverystat/processors/exactlyonce$
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: readers and producers know nothing of deliveries
        endingslog:
          list-mode: lax
          files: ["**/internal/kafkaio/endingslog/*.go", "!$test"]
          allow: [deliverystat/codecs$, deliverystat/internal/kafkaio/tablelog, deliverystat/processors/kafka]
          deny:
            - pkg: deliverystat
              desc: it finds the endings of a checkpoint row, and does not interpret them
        commands:
          list-mode: lax
          files: ["**/internal/commands/**/*.go", "!$test"]
          deny:
            - pkg: deliverystat/internal/app
              desc: the service and the demo are the top layer
            - pkg: deliverystat/gokaclient
              desc: it is in the top layer
        examples:
          list-mode: lax
          files: ["**/examples/**/*.go"]
          allow: [deliverystat/codecs$, deliverystat/gokaclient]
          deny:
            - pkg: deliverystat
              desc: examples must build in another module
        config:
          list-mode: lax
          files: ["**/cmd/internal/config/*.go", "!$test"]
          deny:
            - pkg: deliverystat/api
              desc: flags are validated with internal/apiaccess
        archive:
          list-mode: lax
          files: ["**/cmd/internal/archive/*.go", "!$test"]
          deny:
            - pkg: deliverystat/cmd/internal/config
              desc: the command passes the settings
        counting:
          list-mode: strict # so no Kafka client, no metrics, no logging, no I/O and no randomness
          files: ["**/internal/counting/*.go", "!$test"]
          allow: [bytes$, cmp$, encoding/binary$, errors$, fmt$, math$, slices$, strconv$, strings$, time$, deliverystat/codecs$, github.com/cespare/xxhash]
        processors:
          list-mode: lax
          files: ["**/processors/*.go", "**/processors/internal/**/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/internal/intern
            - deliverystat/internal/closings
            - deliverystat/internal/counting
            - deliverystat/internal/health/feed
            - deliverystat/internal/health/ledger
            - deliverystat/internal/packed
            - deliverystat/internal/replacement
            - deliverystat/internal/health/warnings
            - deliverystat/processors/exactlyonce$
            - deliverystat/processors/internal
            - deliverystat/processors/kafka
            - deliverystat/processors/tablestore$
            - github.com/lovoo/goka
          deny:
            - pkg: deliverystat
              desc: what happens to an event depends on codecs and the runtime only
            - pkg: github.com/IBM/sarama
              desc: Kafka is behind exactlyonce
        exactlyonce:
          list-mode: lax
          files: ["**/processors/exactlyonce/*.go", "!$test"]
          allow:
            - deliverystat/processors/exactlyonce$
            - deliverystat/internal/backoff
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/processors/kafka
            - deliverystat/processors/tablestore$
          deny:
            - pkg: deliverystat
              desc: the runtime knows nothing of deliveries
            - pkg: github.com/prometheus
              desc: the runtime calls an Observer, which may be Prometheus
        tablestore:
          list-mode: lax
          files: ["**/processors/tablestore/*.go", "!$test"]
          allow:
            - deliverystat/internal/backoff
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: a store holds rows, whoever writes or reads them
            - pkg: github.com/lovoo/goka
              desc: Goka is behind exactlyonce
        history:
          list-mode: lax
          files: ["**/history/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/internal/backoff
            - deliverystat/internal/topk
            - deliverystat/internal/kafkaio
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: the past does not depend on how it was counted
        kafka:
          list-mode: lax
          files: ["**/processors/kafka/*.go", "!$test"]
          allow: [deliverystat/internal/backoff, deliverystat/internal/kafkaio/kafkaapi]
          deny: *leaf
        referencemodel:
          list-mode: lax
          files: ["**/processors/referencemodel/*.go", "!$test"]
          allow: [deliverystat/codecs]
          deny: &onlycodecs
            - pkg: deliverystat
              desc: only codecs
            - pkg: github.com/lovoo/goka
              desc: Kafka is behind processors/exactlyonce
            - pkg: github.com/IBM/sarama
              desc: Kafka is behind processors/exactlyonce
        simulator:
          list-mode: lax
          files: ["**/processors/simulator/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/processors/referencemodel
          deny: *onlycodecs
        schemas:
          list-mode: lax
          files: ["**/schemas/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/internal/backoff
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: records are opened before anybody knows what they mean
        audit:
          list-mode: lax
          files: ["**/processors/audit/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/internal/plural
            - deliverystat/internal/closings
            - deliverystat/internal/counting
            - deliverystat/internal/replacement
            - deliverystat/internal/kafkaio
            - deliverystat/processors$
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: an audit reads tables and the input
        topics:
          list-mode: lax
          files: ["**/processors/topics/*.go", "**/processors/access/*.go", "!$test"]
          allow:
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/internal/plural
            - deliverystat/processors$
            - deliverystat/processors/exactlyonce
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: what a deployment needs of a cluster follows from its groups
        processorstest:
          list-mode: lax
          files: ["**/processors/processorstest/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/processors/referencemodel
            - deliverystat/processors/simulator
          deny: *onlycodecs
        views:
          list-mode: lax
          files: ["**/views/*.go", "**/views/internal/**/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/internal/backoff
            - deliverystat/internal/attention
            - deliverystat/internal/closings
            - deliverystat/internal/counting
            - deliverystat/internal/intern
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/internal/topk
            - deliverystat/internal/health/feed
            - deliverystat/internal/health/ledger
            - deliverystat/internal/packed
            - deliverystat/internal/kafkaio/sourceprogress
            - deliverystat/processors$
            - deliverystat/processors/kafka
            - deliverystat/processors/tablestore$
            - deliverystat/views/internal
          deny:
            - pkg: deliverystat
              desc: a view reads tables, it knows no API
            - pkg: github.com/IBM/sarama
              desc: Kafka is behind processors/kafka
        api:
          list-mode: lax
          files: ["**/api/**/*.go", "!$test"]
          allow:
            - deliverystat/api
            - deliverystat/codecs
            - deliverystat/desk$
            - deliverystat/internal/apiaccess
            - deliverystat/internal/attention
            - deliverystat/internal/deliveryjson
            - deliverystat/internal/reload
            - deliverystat/internal/tlsconfig
            - deliverystat/internal/topk
            - deliverystat/internal/health/warnings
          deny: *onlycodecs
        domain:
          list-mode: lax
          files: ["**/internal/domain/**/*.go", "!$test"]
          allow: [deliverystat/codecs, deliverystat/internal/plural, deliverystat/internal/domain]
          deny: *onlycodecs
        desk:
          list-mode: lax
          files: ["**/desk/*.go", "!$test"]
          allow: [deliverystat/codecs]
          deny: *onlycodecs
        desk-store:
          list-mode: lax
          files: ["**/desk/store/*.go", "!$test"]
          allow:
            - deliverystat/codecs
            - deliverystat/desk$
            - deliverystat/internal/backoff
            - deliverystat/internal/kafkaio/kafkaapi
            - deliverystat/internal/kafkaio
            - deliverystat/processors/kafka
          deny:
            - pkg: deliverystat
              desc: the desk knows nothing of counts
        e2e:
          list-mode: lax
          files: ["**/e2e/**/*.go", "!**/e2e/peers/goka/*.go"] # a peer is made of goka
          allow:
            - deliverystat/codecs
            - deliverystat/processors/referencemodel
            - deliverystat/processors/simulator
            - deliverystat/processors/processorstest
            - deliverystat/e2e
          deny:
            - pkg: deliverystat
              desc: the binary is a black box
            - pkg: github.com/lovoo/goka
              desc: the binary is a black box
    errcheck:
      check-type-assertions: false # goka hands over any: a wrong type is a bug, and may panic
    exhaustive:
      default-signifies-exhaustive: true # a default is a decision
      ignore-constants: "\\.[nN]um[A-Z]" # they count the others
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print(|f|ln)$
          msg: write to the writer that the caller gave
        - pattern: ^os\.(Getenv|LookupEnv|Environ)$
          msg: settings are read in cmd/deliverystat
        - pattern: ^time\.Sleep$
          msg: wait on a condition, a timer or a context
        - pattern: ^time\.(Now|Since|Until|Local)$
          msg: the wall clock decides nothing here; take the time as an argument
        - pattern: ^time\.(After|AfterFunc|Tick|NewTimer|NewTicker)$
          pkg: ^time$
          msg: the wall clock decides nothing here, and neither does a timer
        - pattern: ^slog\.(Default|Info|Warn|Error|Debug)
          msg: use the injected logger
        - pattern: ^prometheus\.MustRegister$
          msg: use promauto.With(registry)
    gosec:
      excludes:
        - G115 # integer conversions: offsets, partitions and lengths never come near the limits
        - G404 # weak random numbers: none here is a secret
        - G602 # slice bounds: it does not see the checks
    misspell:
      ignore-rules: [alowed] # a flag that does not exist, in tests
    nolintlint:
      require-explanation: true
      require-specific: true
    perfsprint:
      errorf: false # fmt.Errorf without verbs reads like those with verbs
      int-conversion: false
      integer-format: false # off the hot path the shorter line wins
      concat-loop: false
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF*] # quick fixes are a matter of taste
    testifylint:
      disable: [float-compare] # metrics are whole numbers in a float
    thelper:
      test: {begin: false} # a test that is told what to test is no helper
      fuzz: {begin: false}
      tb: {begin: false, name: false}
    sloglint:
      no-global: all
      static-msg: true
      key-naming-case: snake
      forbidden-keys: [time, level, msg, source]

  exclusions:
    generated: strict
    rules:
      # The wall clock is forbidden where it could decide what an event means.
      # Elsewhere it paces and measures.
      - linters: [forbidigo]
        path-except: ^(codecs|processors|processors/internal/\w+|internal/counting)/[^/]*\.go$
        text: the wall clock decides nothing
      - linters: [forbidigo]
        path: _test\.go$
        text: the wall clock decides nothing|settings are read
      # Freshness asks the leaders for their ends, and a source's group for its offsets.
      - linters: [depguard]
        path: ^views/kafka(log|source)\.go$
        text: sarama
      # Commands print, and read the environment.
      - linters: [forbidigo]
        path: ^(cmd|e2e|examples|cmd/internal/archive)/
        text: write to the writer|settings are read
      # Fixed tables: names of topics, compiled expressions, embedded files.
      - linters: [gochecknoglobals]
        path: (_test\.go$|^e2e/|^processors/(simulator|referencemodel|processorstest)/|^api/problem\.go$)
      # Pools have to be shared to be of use.
      - linters: [gochecknoglobals]
        path: ^api/(respond|content)\.go$
        text: compressors|buffers
      # Tests start what they are told to, and write where they may.
      - linters: [gosec]
        path: (_test\.go|^e2e/)
        text: G101|G107|G204|G301|G304|G306|G70
      - linters: [noctx]
        path: _test\.go$
      # Handlers encode by hand what they write, as JSON with its content type.
      - linters: [gosec]
        path: ^api/
        text: G705
      # kong tells several variables by several tags of one name.
      - linters: [staticcheck]
        path: ^(cmd|cmd/internal/config)/
        text: SA5008.*"set"
      # Their subtests share a broker that ends with the test.
      - linters: [tparallel]
        path: ^(e2e|views|processors)/

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable:
    - gofumpt
    - goimports
  settings:
    gofumpt:
      module-path: deliverystat
    goimports:
      local-prefixes: [deliverystat]
