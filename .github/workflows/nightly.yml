name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: |
          echo "::warning::The kubernetes suite is not run: it needs cgroup v1, which GitHub's runners lack."
          echo "suites=$(.ci/nightly --list | jq -Rnc '[inputs] - ["kubernetes"]')" >> "$GITHUB_OUTPUT"

  # Each suite has its own job: together they approach the time limit of one.
  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:bookworm
      # The full-disk and power-cut tests mount file systems.
      options: --privileged
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - if: matrix.suite == 'chart'
        uses: azure/setup-helm@v4
      - if: matrix.suite == 'processes'
        uses: mamba-org/setup-micromamba@v2
      - uses: actions/cache/restore@v4
        with:
          # In this container, Java's home directory differs from $HOME.
          path: |
            /root/.m2/repository
            ~/.m2/wrapper
            ~/.npm
          key: downloads-${{ hashFiles('**/pom.xml', '**/package-lock.json') }}
          restore-keys: downloads-
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/nightly "$SUITE"
        env:
          SUITE: ${{ matrix.suite }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.suite }}
          path: |
            **/target/surefire-reports
            **/target/failsafe-reports
