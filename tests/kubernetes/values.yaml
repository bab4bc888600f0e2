# The optional values that no scenario with pods uses. The API server validates the result.
image: {repository: registry.example/synap, pullSecrets: [{name: registry}]}
cluster: {members: 5, antiAffinity: {topologyKey: topology.kubernetes.io/zone}}
settings: {memory.max: 1gb, metrics.labels: {region: eu}, resp.connections_max: 1000000}
serverNames: ['*.example.com']
podSecurityContext: {runAsUser: null}
tolerations: [{key: dedicated, operator: Exists}]
podAnnotations: {team: data}
env: [{name: SYNAP_JAVA_OPTS, value: -Xmx512m}]
volumes: [{name: geo, configMap: {name: geo}}]
volumeMounts: [{name: geo, mountPath: /etc/synap/geo}]
service: {type: LoadBalancer, annotations: {team: data}, ports: [{name: syslog, port: 5514, protocol: UDP}]}
prometheus: {labels: {release: prometheus}}
