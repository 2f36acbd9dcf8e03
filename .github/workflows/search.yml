# CI runs the simulations with fixed seeds. This workflow tries new ones each night.
name: Search with new seeds

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      minutes:
        description: How long each job searches, at most 330
        default: "240"

permissions:
  contents: read

jobs:
  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        job: [1, 2] # Each draws its own first seed.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: ./.github/actions/maven
      # A failure ends with the command that repeats it on this commit.
      - run: mvn -B -ntp -Psearch -Dsim.minutes="$MINUTES"
        env:
          MINUTES: ${{ inputs.minutes || '240' }}
