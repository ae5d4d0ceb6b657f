name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  checks:
    runs-on: ubuntu-24.04
    # What is missing .ci/run installs itself, as root and from Debian.
    container:
      image: golang:1.26.8-bookworm
      # The runner's conda installs the Makefile's version of Node, and the programs that Debian lacks: see .ci/conda.
      env:
        CONDA: /usr/share/miniconda
      volumes:
        - /usr/share/miniconda:/usr/share/miniconda
    timeout-minutes: 120
    steps:
      # Actions are pinned by commit; the comment names the release.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - id: go
        run: |
          {
            echo "version=$(go env GOVERSION)"
            echo "build=$(go env GOCACHE)"
            echo "modules=$(go env GOMODCACHE)"
            echo "week=$(date -u +%G-%V)"
          } >>"$GITHUB_OUTPUT"
      # A cache is never updated, so the key changes weekly, and with the dependencies and the pinned tools.
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ${{ steps.go.outputs.build }}
            ${{ steps.go.outputs.modules }}
          key: build-${{ steps.go.outputs.version }}-${{ steps.go.outputs.week }}-${{ hashFiles('go.sum', 'Makefile') }}
          restore-keys: build-${{ steps.go.outputs.version }}-
      - run: go clean -testcache # builds are reused, but every test runs
      - run: .ci/run
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: times
          path: e2e/.cache/ci
          include-hidden-files: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: e2e-logs
          path: e2e/.cache/failed
          include-hidden-files: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: board
          path: e2e/.cache/board
          include-hidden-files: true
