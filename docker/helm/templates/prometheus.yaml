{{- $name := include "synap.name" . }}
{{- $prometheus := .Values.prometheus }}
{{- if $prometheus.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson $prometheus.labels }}
spec:
  # The headless Services list each pod exactly once.
  selector:
    matchLabels: {app: {{ $name }}, service: headless}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ $prometheus.interval }}
      authorization:
        credentials: {name: {{ $prometheus.secret | default (printf "%s-metrics" $name) }}, key: key}
      {{- if .Values.tls.clients }}
      scheme: https
      tlsConfig:
        serverName: {{ include "synap.host" . }}
        ca:
          secret: {name: {{ include "synap.tlsSecret" . }}, key: ca.crt}
      {{- end }}
      relabelings:
        # The rules and dashboards expect this job, and an instance that outlasts the pod's address.
        - {action: replace, targetLabel: job, replacement: synap}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
{{- end }}
{{- with $prometheus.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $prometheus.labels }}
spec: {{- nindent 2 . }}
{{- end }}
