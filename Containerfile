# The command krc, with libcurl, Kerberos, Protobuf and CA certificates: docs/start/install.md.

# Debian 13 with GCC 16, which Debian 13 itself does not have.
FROM gcc:16-trixie AS build
WORKDIR /src
COPY . .
# The module for Protobuf gets the compiler's C++ library, which is newer than that of the image below.
RUN scripts/setup build && make LDFLAGS="-s -static-libstdc++ -Wl,--exclude-libs,ALL"

FROM debian:13-slim
RUN apt-get update -qq && \
    apt-get install -y -qq --no-install-recommends ca-certificates libcurl4t64 libgssapi-krb5-2 \
        libisal2 liblz4-1 libpcre2-8-0 libprotobuf32t64 libsqlite3-0 libssl3t64 libuv1t64 libzstd1 zlib1g && \
    rm -rf /var/lib/apt/lists/*
COPY --from=build /src/build/release/krc /usr/local/bin/krc
COPY --from=build /src/build/release/krc-protobuf.so /usr/local/libexec/krc/krc-protobuf.so
USER 65534:65534
ENTRYPOINT ["krc"]
