# Builds the files of a version on both architectures, and publishes them if CI passes: the image in the repository's container
# registry, and the packages and clients as the files of a release. It needs no secret.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  build:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, parts: server image clients }
          - { runner: ubuntu-24.04-arm, parts: server image }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - uses: ./.github/actions/setup

      - run: xargs .ci/release <<<"$PARTS"
        env:
          PARTS: ${{ matrix.parts }}
          TAG: ${{ github.ref_name }}

      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.runner }}
          path: target/release
          if-no-files-found: error
          overwrite: true

  publish:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      # The run also has the test reports of each attempt in which CI has failed.
      - uses: actions/download-artifact@v8
        with:
          pattern: release-*
          path: target/built

      - run: .ci/publish target/built/*
        env:
          GH_TOKEN: ${{ github.token }}
