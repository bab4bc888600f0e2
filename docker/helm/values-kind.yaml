# For one small machine, with an image from: kind load docker-image synap
image:
  tag: latest
  pullPolicy: Never
cluster:
  antiAffinity:
    required: false
storage:
  size: 2Gi
resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 1Gi}
