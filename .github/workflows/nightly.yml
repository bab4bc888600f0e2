# One job for each part of .ci/nightly.
name: Nightly

on:
  schedule:
    - cron: '47 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: .ci
          persist-credentials: false

      - id: list
        run: echo "parts=$(.ci/nightly --list | jq --compact-output --null-input --raw-input '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      # The upgrade and the guard build earlier commits.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false

      - uses: ./.github/actions/setup

      - run: .ci/nightly "$PART"
        env:
          PART: ${{ matrix.part }}

      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: reports-${{ matrix.part }}
          path: |
            **/target/*-reports
            **/target/test-logs
          overwrite: true
