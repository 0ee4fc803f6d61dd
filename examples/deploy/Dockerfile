# The image with understudy-node and nodectl. Build it in the project's root:
#   docker build --file examples/deploy/Dockerfile --tag understudy-node --tag understudy-node:0.12.0 .
# forky is the first release of Debian with g++ 16.
ARG RELEASE=forky

FROM debian:${RELEASE} AS build
WORKDIR /understudy
COPY tools/setup tools/setup
RUN tools/setup --cmake && tools/setup --programs
COPY . .
ARG JOBS=2
RUN cmake --preset release -DUNDERSTUDY_TESTS=OFF -DUNDERSTUDY_BENCHMARKS=OFF -DUNDERSTUDY_INSTALL=OFF \
    && cmake --build --preset release --parallel "$JOBS" --target node nodectl
# Lists the packages of the programs' libraries, whose names differ between releases of Debian.
RUN objdump -p build/release/examples/node build/release/examples/nodectl \
    | awk '$1 == "NEEDED" && $2 ~ /^lib/ { print "*/" $2 }' \
    | xargs dpkg-query --search | grep -o '^lib[^:]*' >libraries

FROM debian:${RELEASE}-slim
COPY --from=build /understudy/libraries /usr/local/share/understudy/libraries
RUN apt-get update \
    && xargs apt-get install --yes --no-install-recommends </usr/local/share/understudy/libraries \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 1000 --user-group --home-dir /var/lib/understudy --shell /usr/sbin/nologin understudy \
    && install --directory --owner understudy --group understudy /var/lib/understudy
COPY --from=build /understudy/build/release/examples/node /usr/local/bin/understudy-node
COPY --from=build /understudy/build/release/examples/nodectl /usr/local/bin/nodectl
COPY examples/deploy/entrypoint /usr/local/bin/entrypoint
# COPY keeps the mode of the checkout, which may exclude other users.
RUN chmod 0755 /usr/local/bin/entrypoint
# The entry point starts as root to adopt the data and the keys. It runs the node as user 1000.
ENTRYPOINT ["/usr/local/bin/entrypoint"]
CMD ["understudy-node", "--help"]
