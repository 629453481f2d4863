{{- define "pawl.labels" -}}
{app.kubernetes.io/name: pawl, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{- define "pawl.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}
