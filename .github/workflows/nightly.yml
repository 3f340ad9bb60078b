name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The SEED of a run to repeat

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: buildpack-deps:bookworm
      # Tests mount small disks, and make namespaces and containers.
      options: --privileged --init
      # podman keeps its overlay in /tmp, and refuses one that lies on the overlay of this container.
      volumes: [/tmp]
    strategy:
      fail-fast: false
      matrix:
        # All parts of .ci/long except speed, which needs an idle machine.
        part: [integration, shard, mutants, mutations, coverage, model, seeds, loadtest, newest-jdk, servers, copies, releases, twins, memory,
               crashes, young-crashes, cluster, young-cluster, durable-streams, kubernetes, outside, generated, recipes, packages]
    env:
      SEED: ${{ inputs.seed }}
      # The checkout belongs to another user than the container's.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v6
        with:
          # The parts releases and twins build older commits.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/install
      - run: .ci/long ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.part }}
          path: target/*-reports
