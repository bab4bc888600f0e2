{{- $name := include "synap.name" . -}}
# The addresses of the first group's members, by which they reach each other, and clients that know them all. Each node
# finds the grid through this Service.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
  labels: {app: {{ $name }}, service: headless}
spec:
  clusterIP: None
  # A member is ready only after it has found the leader.
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
{{- if .Values.cluster.enabled }}
    - {name: cluster, port: 15700}
    - {name: replication, port: 15600}
    - {name: grid, port: 15800}
---
# The addresses of the members of all further shard groups.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-groups
  labels: {app: {{ $name }}, service: headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}-group}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
    - {name: cluster, port: 15700}
    - {name: replication, port: 15600}
{{- end }}
---
# One address for clients, which leads to any member that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {app: {{ $name }}}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  selector: {app: {{ $name }}}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
    {{- range .Values.service.ports }}
    - {{ toJson . }}
    {{- end }}
