# Synap with Prometheus and Grafana; see docs/operations/install.md.
#
#   cp docker/.env.example docker/.env     (and set a key in it)
#   docker compose --file docker/compose.yaml up --build
#
# Grafana: http://localhost:3000, Synap: localhost:15500 and 6380
services:
  synap:
    image: ${SYNAP_IMAGE:-synap}
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        BUILDER: ${BUILDER_IMAGE:-maven:3.10-eclipse-temurin-25}
        BASE: ${BASE_IMAGE:-debian:12-slim}
    environment:
      SYNAP_AUTH_ADMIN_KEY: ${SYNAP_AUTH_ADMIN_KEY:?set it in docker/.env}
      # The names by which other containers may reach it over HTTP.
      SYNAP_HTTP_SERVER_NAMES: synap
    ports: ['127.0.0.1:15500:15500', '127.0.0.1:6380:6380']
    volumes: ['synap:/var/lib/synap']
    restart: unless-stopped
    stop_grace_period: 5m

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:latest}
    # Prometheus reads the key of Synap only from a file.
    entrypoint: [sh, -c, 'printf %s "$$SYNAP_KEY" >/prometheus/synap.key && exec prometheus "$$@"', sh]
    command: [--config.file=/etc/synap/prometheus.yml, --storage.tsdb.path=/prometheus]
    environment:
      SYNAP_KEY: ${SYNAP_AUTH_ADMIN_KEY}
    volumes:
      - ./prometheus.yml:/etc/synap/prometheus.yml:ro
      - ../grafana/prometheus/rules:/etc/synap/rules:ro
      - prometheus:/prometheus
    restart: unless-stopped

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:latest}
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${SYNAP_AUTH_ADMIN_KEY}
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/etc/grafana/dashboards:ro
      - ../docs:/usr/share/grafana/public/synap:ro
      - grafana:/var/lib/grafana
    restart: unless-stopped

volumes:
  synap:
  prometheus:
  grafana:
