name: Checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        job: [static, install, essential, rest, platforms]
    container:
      # .ci/install-packages is written for Debian.
      image: node:20-bookworm
      # The kill tests need a process that reaps orphans, and the tests of a full disk mount a tmpfs.
      options: --init --privileged --shm-size 2g
    steps:
      - uses: actions/checkout@v5
        with:
          # The earlier releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Trust the checkout, and allow user namespaces
        run: |
          git config --global --add safe.directory '*'
          echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run ${{ matrix.job }}
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: .ci/run --full ${{ matrix.job }}
