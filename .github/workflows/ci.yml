name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run installs Debian's packages; Ubuntu has Chromium only as a snap.
    container:
      image: debian:12
      # Network namespaces need the privileges, killed processes need an init that reaps them, and Chromium needs the shared memory.
      options: --privileged --init --shm-size 2g
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      - name: Install the basic tools
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates curl git maven procps unzip
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # The history tells tools/lint which files are new.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/maven
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The runner sets another HOME than the one in which Maven keeps its repository, and owns the checkout.
      - name: Run .ci/run
        run: |
          export HOME=/root
          git config --global --add safe.directory "$PWD"
          .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: logs
          path: |
            target/test-logs
            */target/surefire-reports
            target/processes/**/*.log
