# The command krc, with libcurl, Kerberos, Protobuf and CA certificates: docs/start/install.md.

FROM debian:12-slim AS build
WORKDIR /src
COPY . .
RUN scripts/setup build && make C_STD=c11 && strip build/release/krc build/release/krc-protobuf.so

FROM debian:12-slim
RUN apt-get update -qq && \
    apt-get install -y -qq --no-install-recommends ca-certificates libcurl4 libgssapi-krb5-2 \
        libisal2 liblz4-1 libpcre2-8-0 libprotobuf32 libsqlite3-0 libssl3 libuv1 libzstd1 zlib1g && \
    rm -rf /var/lib/apt/lists/*
COPY --from=build /src/build/release/krc /usr/local/bin/krc
COPY --from=build /src/build/release/krc-protobuf.so /usr/local/libexec/krc/krc-protobuf.so
USER 65534:65534
ENTRYPOINT ["krc"]
