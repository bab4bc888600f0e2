{{- /* Refuses values that the schema and the API server would accept, but that stop the pods. */}}
{{- $name := include "synap.name" . }}
{{- range append .Values.cluster.groups "restore" }}
  {{- if gt (len (printf "%s-%s" $name .)) 52 }}
    {{- fail (printf "the name %s-%s has more than 52 characters; shorten that of the release or the group" $name .) }}
  {{- end }}
{{- end }}
{{- if and .Values.cluster.groups (not .Values.cluster.enabled) }}
  {{- fail "cluster.groups needs cluster.enabled" }}
{{- end }}
{{- if and .Values.backup.interval (not .Values.backup.claim) }}
  {{- fail "backup.interval needs backup.claim" }}
{{- end }}

{{- range $path, $value := .Values.settings }}
  {{- if not (contains "." $path) }}
    {{- fail (printf "settings.%s is no full path; write memory.max: 1gb, or --set 'settings.memory\\.max=1gb'" $path) }}
  {{- else if regexMatch `^((http|resp|replication|grid)\.(bus_)?port|tls\.(http|resp)|persistence\.dir|cluster\.(enabled|node)|http\.server_names)$` $path }}
    {{- fail (printf "the chart determines the setting %s; see its values.yaml" $path) }}
  {{- else if and (eq $path "tls.client_certificates") (eq (toString $value) "required") $.Values.tls.clients }}
    {{- fail "tls.client_certificates cannot be required, because the probes of Kubernetes have no certificate" }}
  {{- else if and (eq $path "cluster.keep_data") (eq (toString $value) "true") (or $.Values.cluster.groups (gt (int $.Values.cluster.members) 3)) }}
    {{- fail "cluster.keep_data bootstraps one group of three; remove it before you add members or groups" }}
  {{- end }}
{{- end }}

{{- if .Release.IsUpgrade }}
  {{- if .Values.restore }}
    {{- fail "restore is for helm template, before the release is installed" }}
  {{- end }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
    {{- if ne (contains "SYNAP_CLUSTER_ENABLED" (toJson .spec.template)) $.Values.cluster.enabled }}
      {{- fail "an upgrade cannot change cluster.enabled; back up the release, and restore it as another one" }}
    {{- end }}
    {{- /* With --reuse-values, the value is absent after a chart that lacked it. */}}
    {{- if and $.Values.cluster.enabled (dig "requireRolloutPolicy" true $.Values.cluster) }}
      {{- if not (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" "synap-rollouts") }}
        {{- fail "this rollout could cost the quorum; first apply docker/kubernetes/rollout-policy.yaml, or set cluster.requireRolloutPolicy=false" }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
    {{- $labels := .metadata.labels | default dict }}
    {{- if and (eq (get $labels "app") (printf "%s-group" $name)) (not (has $labels.group $.Values.cluster.groups)) }}
      {{- fail (printf "cluster.groups omits %s, which may have shards; list it, or remove it from the cluster and delete the StatefulSet %s" $labels.group .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}
