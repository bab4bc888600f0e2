# Makes rollouts of Synap respect their PodDisruptionBudgets; see docs/operations/kubernetes.md#rollouts-and-the-quorum.
# A cluster administrator applies this file once. It serves Helm releases and plain manifests in all namespaces.
#
# No release owns these objects, because they must not be deleted and created again: the API server would then evaluate outdated
# budgets until it restarts (https://github.com/kubernetes/kubernetes/issues/130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: synap-rollouts
spec:
  paramKind: {apiVersion: policy/v1, kind: PodDisruptionBudget}
  matchConstraints:
    resourceRules:
      - {apiGroups: [''], apiVersions: [v1], resources: [pods], operations: [DELETE]}
    objectSelector:
      matchExpressions:
        - {key: group, operator: Exists}
        - {key: statefulset.kubernetes.io/pod-name, operator: Exists}
  matchConditions:
    - name: by-the-statefulset-controller
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
    - name: pod-of-synap
      expression: oldObject.spec.containers.exists(container, container.name == 'synap')
    # Each budget has the name of its StatefulSet.
    - name: budget-of-the-pod
      expression: params != null && oldObject.metadata.generateName == params.metadata.name + '-'
  variables:
    - name: isReady
      expression: oldObject.status.?conditions.orValue([]).exists(each, each.type == 'Ready' && each.status == 'True')
    # A rollout may replace a pod that is not ready, so that a corrected template repairs it. But such a pod can still vote, so the
    # group must have a ready majority without it, or no ready member at all.
    - name: isRepairable
      expression: '!variables.isReady && (params.status.currentHealthy * 2 > params.status.expectedPods || params.status.currentHealthy == 0)'
    - name: isScaledIn
      expression: int(oldObject.metadata.name.substring(size(oldObject.metadata.generateName))) >= params.status.expectedPods
  validations:
    - expression: variables.isRepairable || variables.isScaledIn || params.status.disruptionsAllowed > 0
      message: the rollout waits until the other members of this shard group are ready
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: synap-rollouts
spec:
  policyName: synap-rollouts
  # The policy is evaluated with each budget in the pod's namespace. A single server has none.
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
