# Comments on a pull request with the guard's results. It can write, so it runs only code of the default branch.
name: Comment of the regression guard

on:
  workflow_run:
    workflows: [Regression guard]
    types: [completed]

permissions: {}

concurrency:
  group: guard-comment-${{ github.event.workflow_run.head_sha }}

jobs:
  comment:
    if: >-
      github.event.workflow_run.event == 'pull_request' &&
      (github.event.workflow_run.conclusion == 'success' || github.event.workflow_run.conclusion == 'failure')
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      actions: read
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: .ci
          persist-credentials: false

      # Outside the checkout, so that the files of a pull request cannot replace the script.
      - uses: actions/download-artifact@v8
        with:
          name: guard
          path: ${{ runner.temp }}/guard
          run-id: ${{ github.event.workflow_run.id }}
          github-token: ${{ github.token }}

      - run: .ci/comment "$GITHUB_REPOSITORY" "$COMMIT" "$RUNNER_TEMP/guard/guard.md"
        env:
          COMMIT: ${{ github.event.workflow_run.head_sha }}
          COMMENT_AUTHOR: github-actions[bot]
          GH_TOKEN: ${{ github.token }}
