# Builds the files of a version on both architectures, and attaches them to a draft release. Publishing it is a manual step.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, parts: server image clients }
          - { runner: ubuntu-24.04-arm, parts: server image }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - uses: ./.github/actions/setup

      - run: xargs .ci/release <<<"$PARTS"
        env:
          PARTS: ${{ matrix.parts }}
          TAG: ${{ github.ref_name }}

      - uses: actions/upload-artifact@v5
        with:
          name: ${{ matrix.runner }}
          path: target/release

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          path: built

      - name: Check and join the checksums
        run: |
          mkdir release
          for folder in built/*; do
            cat "$folder/SHA256SUMS" >>release/SHA256SUMS
            rm "$folder/SHA256SUMS"
            mv "$folder"/* release
          done
          cd release && sha256sum --check SHA256SUMS

      - run: gh release create "$TAG" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --title "Synap ${TAG#v}" release/*
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
