# What is pinned would grow old. A module that moves brings its licence along:
# `go generate ./cmd/deliverystat`.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}
  - package-ecosystem: gomod
    directories: [/, /deploy/grafana/generate, /.ci/crds, /.ci/licenses]
    schedule: {interval: monthly}
    groups:
      modules: {patterns: ["*"]}
  - package-ecosystem: npm
    directory: /.ci/node
    schedule: {interval: monthly}
    groups:
      tools: {patterns: ["*"]}
  - package-ecosystem: docker
    directory: /
    schedule: {interval: monthly}
  - package-ecosystem: docker-compose
    directory: /deploy/compose
    schedule: {interval: monthly}
