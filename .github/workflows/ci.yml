name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    env:
      JOBS: 2 # two builds run side by side, and the runner has 16 GB for their compilers
    container:
      image: debian:12
      # The system tests make namespaces and mounts, and need an init that reaps processes.
      options: --privileged --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # .ci/run repeats two slow tests only if their files have changed
      - run: .ci/run
