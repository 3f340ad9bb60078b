name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: buildpack-deps:bookworm
      # Tests mount small disks, make namespaces, and keep their data in /dev/shm.
      options: --privileged --init --tmpfs /dev/shm:exec,size=8g
    steps:
      - uses: actions/checkout@v6
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports
          path: |
            target/*-reports
            target/*.log
            target/*.txt
