# A cluster of three members with Prometheus and Grafana; see docs/operations/cluster.md.
#
#   docker/certificate docker/tls synap{1..7}
#   cp docker/.env.example docker/.env     (and set both secrets in it)
#   docker compose --file docker/compose.cluster.yaml up --build
#
# The profile spare adds a node to it, and the profile g2 a shard group. These nodes discover the cluster.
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
  SYNAP_HTTP_SERVER_NAMES: '[synap1, synap2, synap3, synap4, synap5, synap6, synap7]'
  SYNAP_CLUSTER_ENABLED: 'true'
  SYNAP_CLUSTER_HOST: 0.0.0.0
  # Redis Cluster and Sentinel clients of the published ports are given addresses on the host. Those of port 6380, in
  # other containers, are given the members' names.
  SYNAP_CLUSTER_EXTERNAL_RESP_PORT: '16380'
  SYNAP_CLUSTER_ADVERTISED_HOST: 127.0.0.1
  SYNAP_CLUSTER_AUTO_REBALANCE: 'true'
  SYNAP_GRID_ENABLED: 'true'
  SYNAP_GRID_SEEDS: '[grid1:15800, grid2:15800, grid3:15800]'
  SYNAP_REPLICATION_HOST: 0.0.0.0
  SYNAP_TLS_REPLICATION: 'true'
  SYNAP_TLS_CERTIFICATE: /etc/synap/tls/tls.crt
  SYNAP_TLS_KEY: /etc/synap/tls/tls.key
  SYNAP_TLS_PRIMARY_CA: /etc/synap/tls/ca.crt

# Only the members that bootstrap the cluster have a list of addresses.
x-bootstrap: &bootstrap
  <<: *settings
  SYNAP_CLUSTER_NODES: '[n1@synap1:15700, n2@synap2:15700, n3@synap3:15700]'

services:
  synap1:
    <<: *member
    # Only here, because each service with this section builds the image once more.
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        BUILDER: ${BUILDER_IMAGE:-maven:3.10-eclipse-temurin-25}
        BASE: ${BASE_IMAGE:-debian:12-slim}
    environment:
      <<: *bootstrap
      SYNAP_CLUSTER_NODE: n1
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15500'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6380'
      SYNAP_GRID_HOST: grid1
    networks: {default: {}, grid: {aliases: [grid1]}}
    ports: ['127.0.0.1:15500:15500', '127.0.0.1:6380:16380']
    volumes: ['synap1:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap2:
    <<: *member
    environment:
      <<: *bootstrap
      SYNAP_CLUSTER_NODE: n2
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15501'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6381'
      SYNAP_GRID_HOST: grid2
    networks: {default: {}, grid: {aliases: [grid2]}}
    ports: ['127.0.0.1:15501:15500', '127.0.0.1:6381:16380']
    volumes: ['synap2:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap3:
    <<: *member
    environment:
      <<: *bootstrap
      SYNAP_CLUSTER_NODE: n3
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15502'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6382'
      SYNAP_GRID_HOST: grid3
    networks: {default: {}, grid: {aliases: [grid3]}}
    ports: ['127.0.0.1:15502:15500', '127.0.0.1:6382:16380']
    volumes: ['synap3:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap4:
    <<: *member
    profiles: [spare]
    environment:
      <<: *settings
      SYNAP_CLUSTER_NODE: n4
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15503'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6383'
      SYNAP_CLUSTER_SPARE: 'true'
      SYNAP_GRID_HOST: grid4
      SYNAP_GRID_RAFT_ADDRESS: synap4:15700
    networks: {default: {aliases: [synap-added]}, grid: {aliases: [grid4]}}
    ports: ['127.0.0.1:15503:15500', '127.0.0.1:6383:16380']
    volumes: ['synap4:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap5:
    <<: *member
    profiles: [g2]
    environment:
      <<: *settings
      SYNAP_CLUSTER_NODE: n5
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15504'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6384'
      SYNAP_GRID_GROUP: g2
      SYNAP_GRID_HOST: grid5
      SYNAP_GRID_RAFT_ADDRESS: synap5:15700
    networks: {default: {aliases: [synap-added]}, grid: {aliases: [grid5]}}
    ports: ['127.0.0.1:15504:15500', '127.0.0.1:6384:16380']
    volumes: ['synap5:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap6:
    <<: *member
    profiles: [g2]
    environment:
      <<: *settings
      SYNAP_CLUSTER_NODE: n6
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15505'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6385'
      SYNAP_GRID_GROUP: g2
      SYNAP_GRID_HOST: grid6
      SYNAP_GRID_RAFT_ADDRESS: synap6:15700
    networks: {default: {aliases: [synap-added]}, grid: {aliases: [grid6]}}
    ports: ['127.0.0.1:15505:15500', '127.0.0.1:6385:16380']
    volumes: ['synap6:/var/lib/synap', './tls:/etc/synap/tls:ro']

  synap7:
    <<: *member
    profiles: [g2]
    environment:
      <<: *settings
      SYNAP_CLUSTER_NODE: n7
      SYNAP_CLUSTER_ADVERTISED_HTTP_PORT: '15506'
      SYNAP_CLUSTER_ADVERTISED_RESP_PORT: '6386'
      SYNAP_GRID_GROUP: g2
      SYNAP_GRID_HOST: grid7
      SYNAP_GRID_RAFT_ADDRESS: synap7:15700
    networks: {default: {aliases: [synap-added]}, grid: {aliases: [grid7]}}
    ports: ['127.0.0.1:15506:15500', '127.0.0.1:6386:16380']
    volumes: ['synap7:/var/lib/synap', './tls:/etc/synap/tls:ro']

  prometheus:
    extends: {file: compose.yaml, service: prometheus}
    volumes: ['./prometheus.cluster.yml:/etc/synap/prometheus.yml:ro']

  grafana:
    extends: {file: compose.yaml, service: grafana}

networks:
  # The grid has no TLS or authentication, so it listens only on a network without other containers.
  grid:
    internal: true

volumes:
  synap1:
  synap2:
  synap3:
  synap4:
  synap5:
  synap6:
  synap7:
  prometheus:
  grafana:
