{{- define "pawl.labels" -}}
{app.kubernetes.io/name: pawl, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{- define "pawl.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Empty without TLS. */}}
{{- define "pawl.tlsSecret" -}}
{{ .Values.tls.secretName | default (empty .Values.insecure | ternary (printf "%s-tls" .Release.Name) "") }}
{{- end }}

{{/* Pods with TLS could not reach those without, and no client could reach them. */}}
{{- define "pawl.checkUpgrade" -}}
{{- if and .Release.IsUpgrade (not .Values.insecure) }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- /* Without a StatefulSet to look at, only a value shows that the release has TLS. */}}
{{- $hasTls := and (empty $running) (not (empty .Values.tls.secretName)) }}
{{- range dig "spec" "template" "spec" "volumes" list $running }}
{{- $hasTls = or $hasTls (eq .name "tls") }}
{{- end }}
{{- if not $hasTls }}
{{- fail "this release runs without TLS: set insecure=true to keep it open, also while it moves to TLS; if it has TLS, set tls.secretName" }}
{{- end }}
{{- end }}
{{- end }}
