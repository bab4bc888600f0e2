{{- define "synap.name" -}}
{{ .Release.Name }}{{ if not (contains "synap" .Release.Name) }}-synap{{ end }}
{{- end }}

{{- define "synap.secret" -}}
{{ .Values.secret | default (include "synap.name" .) }}
{{- end }}

{{- define "synap.tlsSecret" -}}
{{ .Values.tls.secret | default (printf "%s-tls" (include "synap.name" .)) }}
{{- end }}

{{/* The name of the clients' Service in every namespace, whatever the cluster domain. */}}
{{- define "synap.host" -}}
{{ include "synap.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "synap.url" -}}
{{ ternary "https" "http" .Values.tls.clients }}://{{ include "synap.host" . }}:15500
{{- end }}

{{/* The fields that all pods share. */}}
{{- define "synap.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "synap.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "synap.dataClaim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .Values.storage.size }}}
{{- end }}
