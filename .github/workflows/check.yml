name: check
on: [push, pull_request]

jobs:
  check:
    runs-on: ubuntu-latest
    container: gcc:16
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
      - run: .ci/run

  macos-link:
    runs-on: ubuntu-latest
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y git make
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v6
      - run: make check-arch MACHINES=macos

  macos:
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v6
      - run: brew install make pkgconf libuv sqlite zstd lz4 zlib openssl pcre2 isa-l xxhash
      - run: gmake all demo build/release/python/krc/_lists.abi3.so
      - run: PYTHONPATH=build/release/python python3 -m krc --version

  packages:
    runs-on: ubuntu-latest
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y git make clang-22 # GCC 12 does not know C23
      - uses: actions/checkout@v4
      - run: scripts/setup deb && CC=clang-22 make deb
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: build/deb/*.deb
