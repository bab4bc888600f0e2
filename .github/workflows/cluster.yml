# The checks of the cluster that take too long for .ci/run.
name: Cluster

on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  cluster:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false

      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven

      - name: Upgrade a released cluster under writes
        run: |
          ./synap build
          checks/rolling-upgrade

      - name: Hold threads at the pause points
        run: mvn -Pslow test -pl server -am -Dtest=PausePointTest -Dsynap.seeds=200 -Dsurefire.failIfNoSpecifiedTests=false
