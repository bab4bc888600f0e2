{{- $name := include "synap.name" . -}}
{{- if .Values.restore -}}
# The StatefulSet adopts this claim by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  labels: {app: {{ $name }}}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "synap.dataClaim" . | nindent 2 }}
---
# It fails if the volume has data.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: {app: {{ $name }}}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "synap.pod" . | nindent 6 }}
      containers:
        - name: restore
          {{- include "synap.container" . | nindent 10 }}
          args: [restore, {{ printf "/backups/%s" .Values.restore | quote }}]
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: backups, mountPath: /backups, readOnly: true}
            - {name: data, mountPath: /var/lib/synap}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: backups, persistentVolumeClaim: {claimName: {{ required "restore needs backup.claim" .Values.backup.claim | quote }}}}
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $name }}-0}}
        - {name: tmp, emptyDir: {}}
{{- end }}
