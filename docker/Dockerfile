# The image of Synap, built from the source code. The host needs only Docker. In the root of the checkout:
#
#   docker build --tag synap --file docker/Dockerfile .
#
# The builder needs a JDK 25 and Maven. Both images need bash and glibc.
ARG BUILDER=maven:3.10-eclipse-temurin-25
ARG BASE=debian:12-slim

# Keeps only the files that decide what Maven downloads. Without a .proto file it would not fetch their compiler.
FROM ${BUILDER} AS poms
COPY . /source
RUN cd /source && find . -type f ! -name pom.xml ! -name '*.proto' ! -path './.mvn/*' -delete && find . -type d -empty -delete

# A build without sources downloads the libraries and plugins. This layer is reused until one of those files changes.
FROM ${BUILDER} AS libraries
COPY --from=poms /source /poms
RUN cd /poms && mvn --quiet -pl server -am -Dmaven.test.skip -Dmaven.main.skip -Dmaven.source.skip -Dmaven.javadoc.skip \
    package && rm -r /poms

# It runs on the target platform, because the Java runtime and the start-up caches are made for that.
FROM libraries AS program
COPY . /source
RUN SYNAP_AOT=off bash /source/synap package --tree /opt/synap
# A start-up cache that cannot be made is a warning. With required it fails the build, and with off none is made.
ARG SYNAP_AOT=on
RUN /opt/synap/bin/synap aot || { [ "$SYNAP_AOT" != required ] && echo 'synap: continuing without start-up caches' >&2; }
# A single server can use the cache of cluster members, which saves a fifth of the size.
RUN [ ! -s /opt/synap/synap-cluster.aot ] || rm /opt/synap/synap.aot /opt/synap/synap.aot.jdk

FROM ${BASE}
COPY --from=program /opt/synap /opt/synap
RUN ln -s /opt/synap/bin/synap /usr/local/bin/synap && install -d -o 15500 -g 15500 -m 750 /var/lib/synap

# Other containers and published ports reach the server only if it listens on all addresses.
ENV SYNAP_HTTP_HOST=0.0.0.0 SYNAP_RESP_HOST=0.0.0.0 SYNAP_PERSISTENCE_DIR=/var/lib/synap
# The demo ignores settings. With this variable it listens on all addresses too, and generates a key.
ENV SYNAP_CONTAINER=true
EXPOSE 15500 6380
VOLUME /var/lib/synap
WORKDIR /var/lib/synap
USER 15500:15500

# A request by bash, because the command synap health takes more processor time. It does not speak TLS.
HEALTHCHECK --start-period=5m --interval=10s --timeout=5s CMD ["bash", "-c", "\
    exec 3<>/dev/tcp/127.0.0.1/${SYNAP_HTTP_PORT:-15500} && \
    printf 'GET /health/ready HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3 && \
    read -r _ status _ <&3 && ((status == 200))"]

ENTRYPOINT ["synap"]
CMD ["server"]
