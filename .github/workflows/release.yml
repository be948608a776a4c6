# Builds what people install, as artifacts of the run.  It publishes nothing: docs/internals/releasing.md.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  wheel:
    runs-on: ubuntu-latest
    container: python:3.14-bookworm # Debian 12, so that the wheel needs only the glibc of RHEL 9
    env:
      CC: clang-22 # GCC 12 does not know C23
    steps:
      - run: apt-get update && apt-get install -y clang-22
      - uses: actions/checkout@v6
      - run: git config --global --add safe.directory '*'
      - run: scripts/setup wheel && make wheel
      - run: make check-pip
      - uses: actions/upload-artifact@v7
        with:
          name: part-wheel
          path: build/wheel/*.whl
          if-no-files-found: error

  static:
    runs-on: ubuntu-latest
    container: gcc:16
    steps:
      - uses: actions/checkout@v6
      - run: scripts/setup static && make static
      - run: chroot build/static /krc --version
      - uses: actions/upload-artifact@v7
        with:
          name: part-static
          path: build/static/krc
          if-no-files-found: error

  packages:
    runs-on: ubuntu-latest
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y git make clang-22 # GCC 12 does not know C23
      - uses: actions/checkout@v6
      - run: scripts/setup deb && CC=clang-22 make deb
      - uses: actions/upload-artifact@v7
        with:
          name: part-packages
          path: build/deb/*.deb
          if-no-files-found: error

  single-file:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6 # it reads .python-version
      - run: make amalgamation core-amalgamation
      - run: cp build/amalgamation/krc-core.c build/release/packaging
      - uses: actions/upload-artifact@v7
        with:
          name: part-single-file
          path: build/release/packaging/*.[ch]
          if-no-files-found: error

  checksums:
    needs: [wheel, static, packages, single-file]
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          path: release
          merge-multiple: true
      - run: (cd release && sha256sum -- *) | tee SHA256SUMS && mv SHA256SUMS release
        shell: bash # which sets pipefail
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release
