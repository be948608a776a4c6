# The parts of `make check-slow`, side by side.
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
        run: echo "list=$(make -s slow-parts | jq -cnR '[inputs]')" >> "$GITHUB_OUTPUT"

  check:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.list) }}
    runs-on: ubuntu-latest
    container:
      image: debian:bookworm
      options: --privileged --shm-size 8g # some parts make roots and network namespaces
    steps:
      - run: apt-get update && apt-get install -y ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release's manual comes from the history
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-go@v5
        if: matrix.part == 'check-versions'
        with:
          go-version-file: tests/kafka/kfake/go.mod
          cache: false
      - run: scripts/setup && scripts/setup brokers && scripts/setup pictures
      - run: make ${{ matrix.part }}
