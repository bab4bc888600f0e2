# See docs/operations/kubernetes.md. NAME is the name of the release, followed by -synap unless it contains that word.

image:
  repository: synap
  # By default, the version of the chart.
  tag: ''
  # By default, Kubernetes always pulls the tag latest, and other tags if they are missing.
  pullPolicy: ''
  # For example [{name: registry}].
  pullSecrets: []

cluster:
  # With false, one server runs. An upgrade cannot change this.
  enabled: true
  # The pods of each shard group. Up to five vote, and the others are spares.
  members: 3
  # The names of further shard groups, such as [g2, g3]. The first group is called main.
  groups: []
  # Spreads the members of a group over machines, or over zones with topology.kubernetes.io/zone.
  antiAffinity:
    required: true
    topologyKey: kubernetes.io/hostname
  # Refuses an upgrade unless docker/kubernetes/rollout-policy.yaml is applied. Without that policy, a rollout can cost the quorum.
  requireRolloutPolicy: true

# An existing Secret with SYNAP_AUTH_ADMIN_KEY and, for a cluster, SYNAP_REPLICATION_SECRET. By default, NAME.
# All its keys become environment variables.
secret: ''

tls:
  # An existing Secret with tls.crt, tls.key and ca.crt. By default, NAME-tls. A cluster always needs it.
  secret: ''
  # TLS for HTTP, WebSocket and the Redis protocol.
  clients: false

# Settings of the server by their full paths, such as {memory.max: 1gb}. They override those of the chart.
settings: {}
# Further names by which clients reach the server over HTTP, such as the host of an Ingress.
serverNames: []

# The volume of each pod. Kubernetes refuses an upgrade that changes these.
storage:
  size: 20Gi
  # By default, the default StorageClass.
  className: ''

resources:
  requests: {cpu: '1', memory: 2Gi}
  limits: {memory: 2Gi}

# These apply to the servers and the Jobs. Set a field of podSecurityContext to null where the platform assigns it.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 15500
  runAsGroup: 15500
  fsGroup: 15500
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []

# These are added to the servers' pods, in the format of Kubernetes.
podAnnotations: {}
env: []
volumes: []
volumeMounts: []

# The Service for clients.
service:
  type: ClusterIP
  annotations: {}
  # Further ports, which the NetworkPolicy opens too, such as [{name: syslog, port: 5514, protocol: UDP}].
  ports: []

backup:
  # An existing PersistentVolumeClaim. With it, backups are written to its folder NAME.
  claim: ''
  # With an interval, such as 24h, the servers take the backups. The claim of a cluster must then be ReadWriteMany.
  interval: ''
  # Older backups are deleted after a successful one.
  keep: 7
  # Without an interval, a CronJob with these values takes the backups.
  schedule: 17 2 * * *
  deadlineSeconds: 21600
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}

# The folder of a backup in backup.claim, for templates/restore.yaml.
restore: ''

# These need the Prometheus Operator.
prometheus:
  serviceMonitor: false
  # An existing Secret whose entry 'key' is an API key with the grant admin=read. By default, NAME-metrics.
  secret: ''
  interval: 15s
  # A rule file for a PrometheusRule: --set-file prometheus.rules=grafana/prometheus/rules/synap.yml
  rules: ''
  # The labels by which Prometheus selects both objects.
  labels: {}
