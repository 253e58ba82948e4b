# The image runs a complete small cluster, or one daemon of a large one. Build it from the repository root:
#   docker build -f docker/Dockerfile -t tercet .
#   docker run -p 8000:8000 -v tercet:/data tercet
# `./dev release` replaces the first stage with the files of the Debian package.
FROM debian:bookworm-slim AS build
COPY tools/packages.txt /src/tools/packages.txt
# Debian 12 has Clang 22, but its GCC and CMake are too old.
RUN apt-get update -qq && grep -vE '^(clang-[ft]|libclang|ccache|libcmocka)|>=' /src/tools/packages.txt | \
    xargs env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates python3-venv >/dev/null
RUN python3 -m venv /opt/cmake && /opt/cmake/bin/pip install -q 'cmake==4.4.*'
ENV CC=clang-22 PATH=/opt/cmake/bin:$PATH
COPY . /src
RUN cd /src && cmake --preset release -DTERCET_TESTS=OFF >/dev/null && cmake --build --preset release -j 2 -- --quiet && \
    cmake --install build/release --prefix /out --strip >/dev/null

# A load balancer for several routers. Build it with --target balancer.
FROM debian:bookworm-slim AS balancer
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends haproxy >/dev/null && \
    rm -rf /var/lib/apt/lists/*
COPY docker/balancer.cfg /etc/haproxy/haproxy.cfg
USER haproxy
EXPOSE 8000
CMD ["haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg"]

# Debian 12's librdkafka cannot use SCRAM with Kafka 4. Debian 13 has compatible versions of all these libraries.
FROM debian:trixie-slim AS libraries
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    libgrpc29t64 libprotobuf-c1 libssl3t64 libcurl4t64 libdeflate0 libjemalloc2 libedit2 libexpat1 libzstd1 libmicrohttpd12t64 librdkafka1 libyaml-0-2 zlib1g ca-certificates openssl >/dev/null && \
    rm -rf /var/lib/apt/lists/*

# A replacement for amazon/dynamodb-local, with its entrypoint, user and directories. Build it with --target local.
# Health checks written for that image call curl, and rely on /bin/sh being bash. A named volume takes its owner from `data`.
FROM libraries AS local
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends curl >/dev/null && \
    rm -rf /var/lib/apt/lists/* && ln -sf bash /bin/sh && useradd --uid 1000 --user-group dynamodblocal && \
    install -d -o dynamodblocal -g dynamodblocal /home/dynamodblocal /home/dynamodblocal/data
COPY --from=build /out/bin/ /usr/local/bin/
COPY --from=build /out/share/tercet/ /usr/share/tercet/
COPY docker/dynamodb-local/java /usr/bin/java
ENV TERCET_LOCAL_LISTEN=0.0.0.0 TERCET_LOCAL_DIR=/tmp/tercet
USER dynamodblocal
WORKDIR /home/dynamodblocal
EXPOSE 8000
ENTRYPOINT ["java"]
CMD ["-jar", "DynamoDBLocal.jar", "-inMemory"]

# The default target must be the last stage.
FROM libraries AS cluster
RUN mkdir -p /data /var/lib/tercet && chown nobody /data /var/lib/tercet
COPY --from=build /out/bin/ /usr/local/bin/
COPY --from=build /out/share/tercet/ /usr/share/tercet/
ENV TERCET_LOCAL_DIR=/data
USER nobody
VOLUME ["/data", "/var/lib/tercet"]
EXPOSE 8000 8003
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s CMD ["tercet", "health", "8207"]
CMD ["tercet", "local", "up", "--foreground", "--listen", "0.0.0.0", "--data", "/data"]
