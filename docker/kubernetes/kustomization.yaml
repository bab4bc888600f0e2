# A cluster of three members; see docs/operations/kubernetes.md.
#
#   cp docker/kubernetes/.env.example docker/kubernetes/.env     (and set both values in it)
#   docker/certificate docker/kubernetes/tls '*.synap-members' '*.synap-groups'
#   kubectl apply --filename docker/kubernetes/rollout-policy.yaml
#   kubectl apply --kustomize docker/kubernetes
resources:
  - synap.yaml
  - access.yaml
  - group
  # - g2 # a second shard group

images:
  - name: synap
    newName: synap # or its name in a registry of your own
    newTag: latest

# The members start again, one after the other, when a secret changes. Meanwhile they use different certificates, and
# ca.crt must be valid for both.
secretGenerator:
  - name: synap
    envs: [.env]
  - name: synap-tls
    files: [tls/ca.crt, tls/tls.crt, tls/tls.key]
