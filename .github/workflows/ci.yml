name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# Each stage of `tools/test all` is one job.
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        shell: bash
        run: |
          stages=$(tools/test --stages)
          echo "stages=$(jq -Rnc '[inputs]' <<<"$stages")" >>"$GITHUB_OUTPUT"

  stage:
    name: ${{ matrix.stage }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
    runs-on: ubuntu-latest
    env:
      JOBS: 3 # the runner has 16 GB, and g++ needs up to 5 GB for a file
    container:
      image: debian:sid # forky has g++ 16 too, but no clang-format-19
      # The system tests make namespaces and mounts, and need an init that reaps processes.
      options: --privileged --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends bzip2 ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the stages `released` and `packages` read the commits of releases
      - if: contains(fromJSON('["compilers", "deployers"]'), matrix.stage)
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: tools/setup --cmake
      - run: .ci/run ${{ matrix.stage }}

  # Debian and conda-forge have no CAF 1.x, so this job takes it from vcpkg.
  caf1:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: vcpkg install caf cereal xxhash toml11
      - name: Compile the engine and the README's program without a deprecated call
        run: |
          docker run --rm --volume "$PWD:/understudy:ro" --workdir /understudy \
            --volume "$VCPKG_INSTALLATION_ROOT/installed/x64-linux/include:/vcpkg:ro" \
            debian:forky sh -ec '
              apt-get update
              apt-get install --yes g++ libboost-dev libssl-dev nlohmann-json3-dev
              g++ -std=c++23 -fsyntax-only -Werror=deprecated-declarations -Iinclude \
                -isystem /vcpkg tests/docs/readme.cpp'

  # The two commands of the README and the tutorial, on the first Debian with g++ 16.
  system:
    runs-on: ubuntu-latest
    env:
      JOBS: 3
    container:
      image: debian:forky
      options: --init
    steps:
      - uses: actions/checkout@v7
      - run: tools/setup --cmake
      - run: tools/demo
      - run: tools/test
      - run: tools/install
      - run: CXX=g++ tests/docs/tutorial build/prefix build/prefix/bin
