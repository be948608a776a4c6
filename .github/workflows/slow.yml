# The parts of `make check-exhaustive`, side by side.
name: slow
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

jobs:
  parts:
    runs-on: ubuntu-latest
    outputs:
      list: ${{ steps.list.outputs.list }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "list=$(make -s exhaustive-parts | jq -cnR '[inputs]')" >> "$GITHUB_OUTPUT"

  check:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    runs-on: ubuntu-latest
    container:
      image: gcc:16
      options: --privileged --shm-size 8g # some parts make roots and network namespaces
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release's manual comes from the history
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - uses: actions/setup-python@v6 # it reads .python-version
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - uses: mamba-org/setup-micromamba@v2 # also for MinIO
        with: {environment-name: tools, create-args: cmake=4.4 maven=3.10}
      - run: for tool in cmake mvn; do ln -s "$MAMBA_ROOT_PREFIX/envs/tools/bin/$tool" /usr/local/bin; done
      - uses: actions/setup-go@v5
        if: matrix.part == 'check-versions'
        with:
          go-version-file: tests/kafka/kfake/go.mod
          cache: false
      - run: scripts/setup && scripts/setup brokers && scripts/setup pictures
      - run: make ${{ matrix.part }}
