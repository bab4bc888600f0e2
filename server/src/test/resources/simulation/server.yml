# The settings of every simulated server. They make a start and idle time cheap, and change no timeout of the cluster.
http:
  # Far below the limit of open files, which would otherwise appear in the trace.
  connections_max: 400
  host: 0.0.0.0
resp:
  connections_max: 400
  host: 0.0.0.0
replication:
  host: 0.0.0.0
auth:
  enabled: false
memory:
  max: 64mb
persistence:
  dir: /simulated/data
  segment_bytes: 1mb
  ring_bytes: 4mb
  history:
    cache_bytes: 1mb
expiry:
  interval_millis: 500
# Metrics and the performance monitor read the real machine.
metrics:
  enabled: false
  host: false
# The extensions use real files and sockets.
logs:
  enabled: false
