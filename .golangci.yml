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
    - depguard         # what a package may not know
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
      # TestAFolderImportsOnlyFoldersBelowIt checks the order of the folders. These rules are stricter than that order.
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
          files: ["!$test", "!**/*test/*.go", "!**/testtier/*.go", "!**/e2e/harness/**", "!**/e2e/scenario/**", "!**/e2e/behavior/**"]
          deny:
            - {pkg: github.com/stretchr/testify, desc: for tests only}
            - {pkg: pgregory.net/rapid, desc: for tests only}
            - {pkg: github.com/creack/pty, desc: for tests only}
            - {pkg: go.uber.org/goleak, desc: for tests only}
            - {pkg: github.com/cloudevents, desc: for tests only}
            - {pkg: github.com/google/go-cmp, desc: for tests only}
            - {pkg: github.com/johannesboyne/gofakes3, desc: for tests only}
            - {pkg: deliverystat/internal/testtier, desc: for tests only}
            - {pkg: deliverystat/cmd/clitest, desc: for tests only}
            - {pkg: deliverystat/kafka/kafkatest, desc: for tests only}
        without-kafka:
          list-mode: lax
          files:
            - ${base-path}/api/**
            - ${base-path}/codecs/**
            - ${base-path}/counting/**
            - ${base-path}/desk/*.go
            - ${base-path}/health/**
            - ${base-path}/internal/**
            - ${base-path}/model/**
            - ${base-path}/notify/*.go
            - "!**/codecs/schemas/**" # it opens Kafka's records
            - "!$test"
          deny:
            - {pkg: deliverystat/desk/store, desc: this package does not depend on Kafka}
            - {pkg: deliverystat/gokaclient, desc: this package does not depend on Kafka}
            - {pkg: deliverystat/kafka, desc: this package does not depend on Kafka}
            - {pkg: deliverystat/operations, desc: this package does not depend on Kafka}
            - {pkg: deliverystat/processors, desc: this package does not depend on Kafka}
            - {pkg: deliverystat/views, desc: this package does not depend on Kafka}
            - {pkg: github.com/IBM/sarama, desc: this package does not depend on Kafka}
            - {pkg: github.com/lovoo/goka, desc: this package does not depend on Kafka}
        without-metrics:
          list-mode: lax
          files: ["${base-path}/kafka/**", "!$test"]
          deny:
            - {pkg: github.com/prometheus, desc: the caller turns observations into metrics}
        without-sarama:
          list-mode: lax
          files:
            - ${base-path}/processors/*.go
            - ${base-path}/processors/monitor/**
            - ${base-path}/processors/records/**
            - ${base-path}/processors/republish/**
            - ${base-path}/views/*.go
            - ${base-path}/views/internal/**
            - "!$test"
          deny:
            - {pkg: github.com/IBM/sarama, desc: Kafka is behind the packages in the folder kafka}
        counting:
          list-mode: strict # so no Kafka client, no metrics, no logging, no I/O and no randomness
          files: ["${base-path}/counting/*.go", "!$test"]
          allow: [bytes$, cmp$, encoding/binary$, errors$, fmt$, iter$, maps$, math$, slices$, strconv$, strings$, time$, deliverystat/codecs/input$, deliverystat/codecs/stored$, deliverystat/model$, deliverystat/model/attr$, github.com/cespare/xxhash]
        reference:
          list-mode: lax
          files: ["${base-path}/counting/referencemodel/**", "${base-path}/processors/simulator/**", "${base-path}/processors/processorstest/**", "!$test"]
          allow: [deliverystat/codecs, deliverystat/model$, deliverystat/model/attr$, deliverystat/counting/referencemodel, deliverystat/processors/simulator]
          deny:
            - {pkg: deliverystat, desc: expected results must not come from the code that they check}
        examples:
          list-mode: lax
          files: ["${base-path}/examples/**"]
          allow: [deliverystat/codecs$, deliverystat/gokaclient]
          deny:
            - {pkg: deliverystat, desc: examples must build in another module}
        e2e:
          list-mode: lax
          files: ["${base-path}/e2e/**", "!**/e2e/peers/goka/*.go"] # a peer is made of goka
          allow:
            - deliverystat/api/access/signintest
            - deliverystat/codecs$
            - deliverystat/codecs/codecstest
            - deliverystat/codecs/input$
            - deliverystat/codecs/stored$
            - deliverystat/counting$ # to decode the settings of a checkpoint row
            - deliverystat/counting/countingtest # to give a table the stored settings of an earlier release
            - deliverystat/counting/referencemodel
            - deliverystat/counting/replacement$ # a capture must hold one
            - deliverystat/e2e
            - deliverystat/health/warnings$ # the board must have a text for each warning
            - deliverystat/internal/testtier
            - deliverystat/model$
            - deliverystat/model/attr$
            - deliverystat/processors/processorstest
            - deliverystat/processors/simulator
          deny:
            - {pkg: deliverystat, desc: the binary is a black box}
            - {pkg: github.com/lovoo/goka, desc: the binary is a black box}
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
          msg: settings are read in cmd/internal/config
        - pattern: ^time\.Sleep$
          msg: wait on a condition, a timer or a context
        - pattern: ^time\.(Now|Since|Until|Local)$
          msg: the wall clock decides nothing here; take the time as an argument
        - pattern: ^time\.(After|AfterFunc|Tick|NewTimer|NewTicker)$
          pkg: ^time$
          msg: the wall clock decides nothing here, and neither does a timer
        - pattern: ^slog\.(Default|Info|Warn|Error|Debug)
          msg: use the injected logger
        - pattern: ^rapid\.(Check|MakeCheck)$
          msg: use testtier.Check, which sets the seed and the number of cases
        - pattern: ^prometheus\.MustRegister$
          msg: use promauto.With(registry)
    gosec:
      excludes:
        - G115 # integer conversions: offsets, partitions and lengths never come near the limits
        - G404 # weak random numbers: none here is a secret
        - G602 # slice bounds: it does not see the checks
    misspell:
      ignore-rules: [alowed, collecte, transito] # in tests: a flag that does not exist, and French and Spanish statuses
    modernize:
      disable: [fmtappendf, slicesbackward] # matters of taste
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
        path-except: ^(codecs|codecs/(input|stored)|model|counting|processors|processors/(monitor|records|republish))/[^/]*\.go$
        text: the wall clock decides nothing
      - linters: [forbidigo]
        path: _test\.go$
        text: the wall clock decides nothing|settings are read
      # Freshness asks the leaders for their ends, and a source's group for its offsets.
      - linters: [depguard]
        path: ^views/kafka(log|peek|source)\.go$
        text: sarama
      # Processing a month of events would take hours, so this benchmark writes the stored records itself.
      - linters: [depguard]
        path: ^e2e/bench/(commands|month\w*)\.go$
        text: black box
      # Programs print, and read the environment. The AWS and Go runtime variables are not flags.
      - linters: [forbidigo]
        path: ^(cmd/(deliverystat|internal/(command|serve))/|cmd/internal/operate/archive\.go|operations/archive/|e2e/|examples/)
        text: write to the writer|settings are read
      # Fixed tables: names of topics, compiled expressions, embedded files.
      - linters: [gochecknoglobals]
        path: (_test\.go$|^e2e/|^cmd/clitest/|^counting/referencemodel/|^processors/(simulator|processorstest)/|^api/problem\.go$)
      # Pools have to be shared to be of use.
      - linters: [gochecknoglobals]
        path: ^api/(respond|content)\.go$
        text: compressors|buffers
      # Tests start what they are told to, and write where they may.
      - linters: [gosec]
        path: (_test\.go|^e2e/|^cmd/clitest/)
        text: G101|G107|G204|G301|G304|G306|G70
      - linters: [noctx]
        path: _test\.go$
      # The texts of tests are short.
      - linters: [modernize]
        path: _test\.go$
        text: stringsbuilder
      # The function literals of a table share one signature.
      - linters: [unparam]
        text: \$\d+ - result .* is always nil
      # Handlers encode by hand what they write, as JSON with its content type.
      - linters: [gosec]
        path: ^api/
        text: G705
      # kong tells several variables by several tags of one name.
      - linters: [staticcheck]
        path: ^cmd/
        text: SA5008.*"set"
      # Their subtests share a broker that ends with the test.
      - linters: [tparallel]
        path: ^(e2e|views|processors|kafka)/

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
