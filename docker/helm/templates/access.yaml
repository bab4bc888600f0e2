{{- $name := include "synap.name" . -}}
{{- if .Values.cluster.enabled -}}
# Discovery lists the EndpointSlices of {{ $name }}-members. RBAC cannot narrow a list by its label selector.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-discovery
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
# A subject without a namespace is in that of the binding.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-discovery}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}}
---
# The grid has no TLS or authentication, so only nodes may reach it. This needs a network plugin that enforces policies.
# Egress stays open: DNS, the API server and webhook targets have other addresses in each installation.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchExpressions:
      - {key: app, operator: In, values: [{{ $name }}, {{ $name }}-group]}
  policyTypes: [Ingress]
  ingress:
    # Clients and replicas, which authenticate, from anywhere: HTTP, the Redis protocol, OTLP over gRPC, replication.
    - ports: [{port: 15500}, {port: 6380}, {port: 4317}, {port: 15600}]
    {{- range .Values.service.ports }}
    - ports: [{port: {{ .targetPort | default .port }}, protocol: {{ .protocol | default "TCP" }}}]
    {{- end }}
    # Nodes in this namespace: Raft, the grid's membership and its event bus.
    - from:
        - podSelector:
            matchExpressions:
              - {key: app, operator: In, values: [{{ $name }}, {{ $name }}-group]}
      ports: [{port: 15700}, {port: 15800}, {port: 15900}]
{{- end }}
