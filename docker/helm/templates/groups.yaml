{{- /* The selector, serviceName and claim of a StatefulSet are immutable, and members store their Raft addresses. Never change them. */}}
{{- $name := include "synap.name" . }}
{{- $cluster := .Values.cluster }}
{{- $hasCertificate := or $cluster.enabled .Values.tls.clients }}
{{- $scheme := ternary ", scheme: HTTPS" "" .Values.tls.clients }}
{{- /* A server would start on the volume before the restore has filled it. */}}
{{- if not .Values.restore }}
{{- range $group := prepend $cluster.groups "main" }}
{{- $isFirst := eq $group "main" }}
{{- $set := ternary $name (printf "%s-%s" $name $group) $isFirst }}
{{- $app := ternary $name (printf "%s-group" $name) $isFirst }}
{{- $service := printf "%s-%s" $name (ternary "members" "groups" $isFirst) }}
{{- $selector := ternary (printf "{app: %s}" $app) (printf "{app: %s, group: %q}" $app $group) $isFirst }}
{{- /* The leader of the first group backs up all groups. */}}
{{- $takesBackups := and $isFirst $.Values.backup.interval }}
{{- if $cluster.enabled }}
---
# Evictions stop one member at a time. So do rollouts, through rollout-policy.yaml, which needs the name of the StatefulSet here.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $set }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $selector }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set }}
  labels: {{ $selector }}
spec:
  serviceName: {{ $service }}
  # Further pods discover the cluster. They vote up to five members, and are spares after that.
  replicas: {{ ternary $cluster.members 1 $cluster.enabled }}
  # The cluster is founded when all members run.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels: {app: {{ $app }}, group: {{ quote $group }}}
      {{- with $.Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- if $cluster.enabled }}
      serviceAccountName: {{ $name }}
      affinity:
        podAntiAffinity:
          {{- if $cluster.antiAffinity.required }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ $cluster.antiAffinity.topologyKey }}
              labelSelector:
                matchLabels: {{ $selector }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ $cluster.antiAffinity.topologyKey }}
                labelSelector:
                  matchLabels: {{ $selector }}
          {{- end }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      # A stop waits until the log is on disk, and for a snapshot that is being written.
      terminationGracePeriodSeconds: 300
      {{- include "synap.pod" $ | nindent 6 }}
      containers:
        - name: synap
          {{- include "synap.container" $ | nindent 10 }}
          args:
            - server
            {{- range $path, $value := $.Values.settings }}
            {{- if not (kindIs "invalid" $value) }}
            - {{ printf "--set=%s=%s" $path (ternary $value (toJson $value) (kindIs "string" $value)) | quote }}
            {{- end }}
            {{- end }}
          env:
            # The variables that others refer to come first.
            - {name: POD_SUBDOMAIN, value: {{ $service }}}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            {{- if $cluster.enabled }}
            - {name: SYNAP_CLUSTER_ENABLED, value: 'true'}
            - name: SYNAP_CLUSTER_NODE
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- if $isFirst }}
            # The members that bootstrap the cluster. The list stays when it grows.
            - name: SYNAP_CLUSTER_NODES
              value: >-
                [{{ $name }}-0@{{ $name }}-0.{{ $name }}-members:15700,
                {{ $name }}-1@{{ $name }}-1.{{ $name }}-members:15700,
                {{ $name }}-2@{{ $name }}-2.{{ $name }}-members:15700]
            {{- else }}
            - {name: SYNAP_CLUSTER_NODES, value: '[]'}
            {{- end }}
            # Redis Cluster and Sentinel clients are sent to this name, which resolves in every namespace.
            - {name: SYNAP_CLUSTER_ADVERTISED_HOST, value: $(SYNAP_CLUSTER_NODE).$(POD_SUBDOMAIN).$(POD_NAMESPACE).svc}
            - {name: SYNAP_CLUSTER_HOST, value: 0.0.0.0}
            - {name: SYNAP_REPLICATION_HOST, value: 0.0.0.0}
            - {name: SYNAP_TLS_REPLICATION, value: 'true'}
            - {name: SYNAP_TLS_PRIMARY_CA, value: /etc/synap/tls/ca.crt}
            - {name: SYNAP_CLUSTER_AUTO_REBALANCE, value: 'true'}
            - {name: SYNAP_GRID_ENABLED, value: 'true'}
            - name: SYNAP_GRID_GROUP
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['group']"}
            - name: SYNAP_GRID_HOST
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - {name: SYNAP_GRID_RAFT_ADDRESS, value: '$(SYNAP_CLUSTER_NODE).$(POD_SUBDOMAIN):15700'}
            - {name: SYNAP_GRID_KUBERNETES_SERVICE, value: $(POD_NAMESPACE)/{{ $name }}-members}
            {{- end }}
            {{- if $hasCertificate }}
            - {name: SYNAP_TLS_CERTIFICATE, value: /etc/synap/tls/tls.crt}
            - {name: SYNAP_TLS_KEY, value: /etc/synap/tls/tls.key}
            {{- end }}
            {{- if $.Values.tls.clients }}
            - {name: SYNAP_TLS_HTTP, value: 'true'}
            - {name: SYNAP_TLS_RESP, value: 'true'}
            {{- end }}
            {{- if $takesBackups }}
            - {name: SYNAP_BACKUP_FOLDER, value: /backups}
            - {name: SYNAP_BACKUP_INTERVAL_SECONDS, value: {{ quote $.Values.backup.interval }}}
            - {name: SYNAP_BACKUP_KEEP, value: {{ int $.Values.backup.keep | quote }}}
            {{- end }}
            # The names by which clients reach it over HTTP. Add that of an Ingress, or another cluster domain.
            - name: SYNAP_HTTP_SERVER_NAMES
              value: >-
                [{{ $name }}, {{ $name }}-members, '*.{{ $name }}-members',
                {{ $name }}.$(POD_NAMESPACE), {{ $name }}-members.$(POD_NAMESPACE), '*.{{ $name }}-members.$(POD_NAMESPACE)',
                '*.{{ $name }}-groups', '*.{{ $name }}-groups.$(POD_NAMESPACE)', '*.svc', '*.svc.cluster.local'
                {{- range $.Values.serverNames }}, {{ squote . }}{{ end }}]
            {{- range $.Values.env }}
            - {{ toJson . }}
            {{- end }}
          envFrom:
            - secretRef: {name: {{ include "synap.secret" $ }}}
          ports:
            - {name: http, containerPort: 15500}
            - {name: resp, containerPort: 6380}
            {{- if $cluster.enabled }}
            - {name: cluster, containerPort: 15700}
            - {name: replication, containerPort: 15600}
            - {name: grid, containerPort: 15800}
            - {name: grid-bus, containerPort: 15900}
            {{- end }}
          # The ports open when the data is loaded.
          startupProbe:
            httpGet: {path: /health/live, port: http{{ $scheme }}}
            periodSeconds: 5
            failureThreshold: 360
          # A member that has lost the leadership closes its ports while it loads its data again.
          livenessProbe:
            httpGet: {path: /health/live, port: http{{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet: {path: /health/ready, port: http{{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/synap}
            # For native libraries, uploads and profiles.
            - {name: tmp, mountPath: /tmp}
            {{- if $hasCertificate }}
            - {name: tls, mountPath: /etc/synap/tls, readOnly: true}
            {{- end }}
            {{- if $takesBackups }}
            - {name: scheduled-backups, mountPath: /backups, subPath: {{ $name }}}
            {{- end }}
            {{- range $.Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $hasCertificate }}
        - name: tls
          secret: {secretName: {{ include "synap.tlsSecret" $ }}, defaultMode: 0440}
        {{- end }}
        {{- if $takesBackups }}
        - {name: scheduled-backups, persistentVolumeClaim: {claimName: {{ quote $.Values.backup.claim }}}}
        {{- end }}
        {{- range $.Values.volumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- /* Kustomize gives these labels to the further groups of the plain manifests. */}}
        {{- if not $isFirst }}
        labels: {{ $selector }}
        {{- end }}
      spec: {{- include "synap.dataClaim" $ | nindent 8 }}
{{- end }}
{{- end }}
