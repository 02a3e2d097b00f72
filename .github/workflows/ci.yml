# The steps of .ci/run that need neither root nor the folder ../shared. The tests that need that folder skip themselves.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  steps:
    name: ${{ matrix.steps }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # One job has both full and verify, since they compare the hashes of simulations between the JDKs.
        steps:
          - format strict
          - full verify race
          - conformance go
          - api upgrade
          - long
          - background
          - deployment newcomer embedding demo torture-store
    steps:
      - uses: actions/checkout@v5
        with:
          # The steps api and upgrade build the newest release from the history.
          fetch-depth: 0
      - if: matrix.steps == 'conformance go'
        uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - if: matrix.steps == 'long'
        run: sudo apt-get update && sudo apt-get install -y protobuf-compiler
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: |
            25
            17
          cache: maven
      - run: JAVA_HOME_17="$JAVA_HOME_17_X64" JAVA_HOME_25="$JAVA_HOME_25_X64" .ci/run ${{ matrix.steps }}
        env:
          CORACLE_CI_ALLOW_MISSING: 1

  windows:
    runs-on: windows-2025
    timeout-minutes: 30
    defaults:
      run:
        shell: cmd
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: mvn -B -ntp -pl coracle-cli -am package "-Dtest=Windows*Test,BackupPipesTest,ShardsToDiskTest"
      - run: mkdir unpacked && for %%a in (coracle-cli\target\coracle-*.tar.gz) do tar -xzf %%a -C unpacked --strip-components=1
      - run: unpacked\coracle.cmd demo --exit
