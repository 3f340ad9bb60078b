version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /loadtest, /loadtest/gatling, /loadtest/jmh/benchmarks]
    schedule:
      interval: weekly
    groups:
      minor:
        update-types: [minor, patch]
    ignore:
      # It brings the oldest supported Redis.
      - dependency-name: com.github.codemonstur:embedded-redis
  - package-ecosystem: npm
    directories: ["/src/test/npm/*"]
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
