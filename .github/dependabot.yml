# One pull request a week for each ecosystem. After one for the client, run its build.
version: 2
updates:
  - package-ecosystem: gomod
    directories: ["/", "/tests/chart", "/tests/sdk/testdata/generated"]
    schedule: {interval: weekly}
    allow:
      - dependency-type: all # indirect modules are linked too
    ignore:
      - dependency-name: nhooyr.io/websocket # a test dials with its last release
      # go-redis decides much of a build's time. Before you accept a version, compare `time go build -a ./cmd/gateway`.
    groups:
      go: {patterns: ["*"]}
  - package-ecosystem: npm
    directories: ["/web/client", "/scripts/lint", "/examples/team", "/examples/channels", "/examples/bookings", "/examples/realtime", "/site"]
    schedule: {interval: weekly}
    ignore:
      - dependency-name: emulate
        versions: ["1.0.2"] # an older, unrelated package of the same name
      - dependency-name: "@types/node" # follows the Node.js that we require
        update-types: ["version-update:semver-major"]
    groups:
      npm: {patterns: ["*"]}
  - package-ecosystem: docker
    directory: /deploy
    schedule: {interval: weekly}
    groups:
      dockerfile: {patterns: ["*"]}
  - package-ecosystem: docker-compose
    directory: /
    schedule: {interval: weekly}
    ignore:
      - dependency-name: "herald-*" # built from this repository
    groups:
      compose: {patterns: ["*"]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    groups:
      actions: {patterns: ["*"]}
