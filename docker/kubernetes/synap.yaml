# Generated from docker/helm/templates/services.yaml by docker/kubernetes/generate.
# The addresses of the first group's members, by which they reach each other, and clients that know them all. Each node
# finds the grid through this Service.
apiVersion: v1
kind: Service
metadata:
  name: synap-members
  labels: {app: synap, service: headless}
spec:
  clusterIP: None
  # A member is ready only after it has found the leader.
  publishNotReadyAddresses: true
  selector: {app: synap}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
    - {name: cluster, port: 15700}
    - {name: replication, port: 15600}
    - {name: grid, port: 15800}
---
# The addresses of the members of all further shard groups.
apiVersion: v1
kind: Service
metadata:
  name: synap-groups
  labels: {app: synap, service: headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: synap-group}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
    - {name: cluster, port: 15700}
    - {name: replication, port: 15600}
---
# One address for clients, which leads to any member that is ready.
apiVersion: v1
kind: Service
metadata:
  name: synap
  labels: {app: synap}
spec:
  selector: {app: synap}
  ports:
    - {name: http, port: 15500}
    - {name: resp, port: 6380}
