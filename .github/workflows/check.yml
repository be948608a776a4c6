name: check
on: [push, pull_request]

jobs:
  check:
    strategy:
      matrix:
        debian: [bookworm, trixie]
    runs-on: ubuntu-latest
    container: debian:${{ matrix.debian }}
    steps:
      - run: apt-get update && apt-get install -y git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the last release's manual comes from the history
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2 # for MinIO
      - run: .ci/run

  macos-link:
    runs-on: ubuntu-latest
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y git make
      - uses: actions/checkout@v4
      - run: make check-arch MACHINES=macos

  macos:
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v4
      - run: brew install make pkgconf libuv sqlite zstd lz4 zlib openssl pcre2 isa-l xxhash
      - run: gmake all demo build/release/python/krc/_lists.abi3.so
      - run: PYTHONPATH=build/release/python python3 -m krc --version

  packages:
    runs-on: ubuntu-latest
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y git make
      - uses: actions/checkout@v4
      - run: scripts/setup deb && make deb
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: build/deb/*.deb
