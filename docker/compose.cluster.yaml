# A cluster of three members with Prometheus and Grafana; see docs/operations/cluster.md.
#
#   docker/certificate docker/tls synap1 synap2 synap3
#   cp docker/.env.example docker/.env     (and set both secrets in it)
#   docker compose --file docker/compose.cluster.yaml up --build
#
# Grafana: http://localhost:3000, members: localhost:15500 to 15502, for the Redis protocol 6380 to 6382
x-member: &member
  image: ${SYNAP_IMAGE:-synap}
  restart: unless-stopped
  stop_grace_period: 5m

x-settings: &settings
  SYNAP_AUTH_ADMIN_KEY: ${SYNAP_AUTH_ADMIN_KEY:?set it in docker/.env}
  # For the command synap in the containers.
  SYNAP_KEY: ${SYNAP_AUTH_ADMIN_KEY}
  SYNAP_REPLICATION_SECRET: ${SYNAP_REPLICATION_SECRET:?set it in docker/.env}
  SYNAP_HTTP_SERVER_NAMES: '[synap1, synap2, synap3]'
  SYNAP_CLUSTER_ENABLED: 'true'
  SYNAP_CLUSTER_NODES: '[n1@synap1:15700, n2@synap2:15700, n3@synap3:15700]'
  SYNAP_CLUSTER_HOST: 0.0.0.0
  SYNAP_REPLICATION_HOST: 0.0.0.0
  SYNAP_TLS_REPLICATION: 'true'
  SYNAP_TLS_CERTIFICATE: /etc/synap/tls/tls.crt
  SYNAP_TLS_KEY: /etc/synap/tls/tls.key
  SYNAP_TLS_PRIMARY_CA: /etc/synap/tls/ca.crt

services:
  synap1:
    <<: *member
    # Only here, because each service with this section builds the image once more.
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        BUILDER: ${BUILDER_IMAGE:-maven:3.9-eclipse-temurin-25}
        BASE: ${BASE_IMAGE:-debian:12-slim}
    environment: {<<: *settings, SYNAP_CLUSTER_NODE: n1}
    ports: ['127.0.0.1:15500:15500', '127.0.0.1:6380:6380']
    volumes: ['synap1:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap2:
    <<: *member
    environment: {<<: *settings, SYNAP_CLUSTER_NODE: n2}
    ports: ['127.0.0.1:15501:15500', '127.0.0.1:6381:6380']
    volumes: ['synap2:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap3:
    <<: *member
    environment: {<<: *settings, SYNAP_CLUSTER_NODE: n3}
    ports: ['127.0.0.1:15502:15500', '127.0.0.1:6382:6380']
    volumes: ['synap3:/var/lib/synap', './tls:/etc/synap/tls:ro']

  prometheus:
    extends: {file: compose.yaml, service: prometheus}
    volumes: ['./prometheus.cluster.yml:/etc/synap/prometheus.yml:ro']

  grafana:
    extends: {file: compose.yaml, service: grafana}

volumes:
  synap1:
  synap2:
  synap3:
  prometheus:
  grafana:
