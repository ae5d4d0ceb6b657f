# A tag vX.Y.Z makes a release: the image with its SBOM, the chart that installs
# it, and the binary for those who administer. Where GitHub offers attestations, all are
# signed with where they were built, which `gh attestation verify` shows.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yaml

  targets:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      list: ${{ steps.list.outputs.list }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        run: |
          targets=$(make list-release-targets)
          echo "list=$(jq --raw-input --compact-output 'split(" ")' <<<"$targets")" >>"$GITHUB_OUTPUT"

  # Each target of make before-release and make extended.
  before-release:
    needs: targets
    strategy:
      fail-fast: false # a failed target can then be repeated alone
      matrix:
        target: ${{ fromJSON(needs.targets.outputs.list) }}
    runs-on: ubuntu-24.04
    container:
      image: golang:1.26.8-bookworm
      # The runner's conda installs the Makefile's version of Node, and the programs that Debian lacks: see .ci/conda.
      env:
        CONDA: /usr/share/miniconda
      volumes:
        - /usr/share/miniconda:/usr/share/miniconda
        - /tmp # containerd cannot mount its overlays on the container's own
      options: --privileged --cgroupns=host # the Kubernetes test creates namespaces and control groups
    timeout-minutes: 120
    env:
      AWS_EC2_METADATA_DISABLED: "true"
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the upgrade tests build the last release
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/install release
      - run: .ci/each "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: before-release-logs-${{ matrix.target }}
          path: e2e/.cache/failed
          include-hidden-files: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: before-release-board-${{ matrix.target }}
          if-no-files-found: ignore
          path: e2e/.cache/board
          include-hidden-files: true

  publish:
    needs: [checks, before-release]
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # three optimized builds without a cache, on the two cores of a private repository's runner
    env:
      # Other repositories have attestations only with GitHub Enterprise Cloud. There, set the variable ATTEST to true.
      ATTEST: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    permissions:
      contents: write # the release
      packages: write # the image
      id-token: write # who signs
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: go.mod
          cache: false # what is published is built from nothing but its sources
      - run: make vuln
      - run: make release TAG="$GITHUB_REF_NAME"
      - id: push
        env:
          TOKEN: ${{ github.token }}
        run: |
          crane() { go run github.com/google/go-containerregistry/cmd/crane@v0.22.1 "$@"; }
          crane auth login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          crane push bin/image/layout "$image:${GITHUB_REF_NAME#v}"
          { echo "image=$image"; echo "digest=$(cat bin/image/digest)"; } >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ steps.push.outputs.image }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-path: bin/release/*
      - env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" --prerelease="$PRERELEASE" --verify-tag --generate-notes bin/release/*
