# Generated from docker/helm/templates/groups.yaml by docker/kubernetes/generate.
# Evictions stop one member at a time. So do rollouts, through rollout-policy.yaml, which needs the name of the StatefulSet here.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: synap
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: synap}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: synap
  labels: {app: synap}
spec:
  serviceName: synap-members
  # Further pods discover the cluster. They vote up to five members, and are spares after that.
  replicas: 3
  # The cluster is founded when all members run.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: synap}
  template:
    metadata:
      labels: {app: synap, group: "main"}
    spec:
      serviceAccountName: synap
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: synap}
      # A stop waits until the log is on disk, and for a snapshot that is being written.
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      securityContext:
        fsGroup: 15500
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 15500
        runAsNonRoot: true
        runAsUser: 15500
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: synap
          image: synap:latest
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - server
          env:
            # The variables that others refer to come first.
            - {name: POD_SUBDOMAIN, value: synap-members}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: SYNAP_CLUSTER_ENABLED, value: 'true'}
            - name: SYNAP_CLUSTER_NODE
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # The members that bootstrap the cluster. The list stays when it grows.
            - name: SYNAP_CLUSTER_NODES
              value: >-
                [synap-0@synap-0.synap-members:15700,
                synap-1@synap-1.synap-members:15700,
                synap-2@synap-2.synap-members:15700]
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
            - {name: SYNAP_GRID_KUBERNETES_SERVICE, value: $(POD_NAMESPACE)/synap-members}
            - {name: SYNAP_TLS_CERTIFICATE, value: /etc/synap/tls/tls.crt}
            - {name: SYNAP_TLS_KEY, value: /etc/synap/tls/tls.key}
            # The names by which clients reach it over HTTP. Add that of an Ingress, or another cluster domain.
            - name: SYNAP_HTTP_SERVER_NAMES
              value: >-
                [synap, synap-members, '*.synap-members',
                synap.$(POD_NAMESPACE), synap-members.$(POD_NAMESPACE), '*.synap-members.$(POD_NAMESPACE)',
                '*.synap-groups', '*.synap-groups.$(POD_NAMESPACE)', '*.svc', '*.svc.cluster.local']
          envFrom:
            - secretRef: {name: synap}
          ports:
            - {name: http, containerPort: 15500}
            - {name: resp, containerPort: 6380}
            - {name: cluster, containerPort: 15700}
            - {name: replication, containerPort: 15600}
            - {name: grid, containerPort: 15800}
            - {name: grid-bus, containerPort: 15900}
          # The ports open when the data is loaded.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 5
            failureThreshold: 360
          # A member that has lost the leadership closes its ports while it loads its data again.
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/synap}
            # For native libraries, uploads and profiles.
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /etc/synap/tls, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: tls
          secret: {secretName: synap-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
