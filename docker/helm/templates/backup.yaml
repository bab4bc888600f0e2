{{- $name := include "synap.name" . -}}
{{- if and .Values.backup.claim (not .Values.backup.interval) (not .Values.restore) -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {app: {{ $name }}}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A Job that hangs would prevent all later ones.
      activeDeadlineSeconds: {{ int .Values.backup.deadlineSeconds }}
      template:
        metadata:
          # The Services and disruption budgets must not select this pod.
          labels: {app: {{ $name }}-backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "synap.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "synap.container" . | nindent 14 }}
              # Only a verified backup gets a date as its name. The lock excludes a Job that was started by hand.
              command:
                - bash
                - -c
                - |
                  set -euo pipefail
                  mkdir -p /backups/{{ $name }}
                  cd /backups/{{ $name }}
                  exec 9>.lock
                  flock 9
                  rm -rf unfinished
                  synap backup --cluster --server {{ include "synap.url" . }} unfinished
                  mv --no-target-directory unfinished "$(date --utc +%Y-%m-%dT%H%M%SZ)"
                  sync .
                  printf '%s\n' ????-??-??T??????Z | head --lines=-{{ int .Values.backup.keep }} | xargs rm -rf
                  printf '{{ $name }}/%s\n' ????-??-??T??????Z
              env:
                - name: SYNAP_KEY
                  valueFrom:
                    secretKeyRef: {name: {{ include "synap.secret" . }}, key: SYNAP_AUTH_ADMIN_KEY}
                {{- if .Values.tls.clients }}
                - {name: SYNAP_CACERT, value: /etc/synap/tls/ca.crt}
                {{- end }}
              resources: {{ toJson .Values.backup.resources }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tmp, mountPath: /tmp}
                {{- if .Values.tls.clients }}
                - {name: tls, mountPath: /etc/synap/tls, readOnly: true}
                {{- end }}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
            - {name: tmp, emptyDir: {}}
            {{- if .Values.tls.clients }}
            - name: tls
              secret:
                secretName: {{ include "synap.tlsSecret" . }}
                items: [{key: ca.crt, path: ca.crt}]
            {{- end }}
{{- end }}
