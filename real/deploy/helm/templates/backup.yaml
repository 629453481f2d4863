{{- define "pawl.backupLabels" -}}
{app.kubernetes.io/name: pawl-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{- define "pawl.backupPod" }}
{{- $tlsSecret := include "pawl.tlsSecret" . }}
{{- $endpoints := list }}
{{- range until (add .Values.initialMembers .Values.addedMembers | int) }}
{{- $endpoints = append $endpoints (printf "%s-%d.%s:7420" $.Release.Name . (include "pawl.domain" $)) }}
{{- end }}
metadata:
  # Not the nodes' labels, which the services and the disruption budget select.
  labels: {{ include "pawl.backupLabels" . }}
spec:
  restartPolicy: {{ if .Values.backup.schedule }}Never{{ else }}Always{{ end }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 7420
    runAsGroup: 7420
    fsGroup: 7420
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: backup
      image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [pawl]
      args:
        - --timeout=2m
        - --endpoints={{ join "," $endpoints }}
        {{- if $tlsSecret }}
        - --tls-ca=/etc/pawl/tls/ca.crt
        {{- end }}
        {{- if .Values.backup.tokenSecretName }}
        - --token-file=/etc/pawl/backup/token
        {{- end }}
        - backup
        - /var/lib/pawl-backups
        {{- if .Values.backup.schedule }}
        - --keep={{ .Values.backup.keep | default 48 | int }}
        {{- else }}
        - --follow
        - --keep={{ .Values.backup.keep | default 48 | int }}h
        {{- end }}
        {{- with .Values.backup.upload }}
        - {{ printf "--upload=%s" (replace "$" "$$" .) | quote }}
        {{- end }}
        {{- with .Values.backup.prune }}
        {{- $_ := required "backup.prune needs backup.upload" $.Values.backup.upload }}
        - {{ printf "--prune=%s" (replace "$" "$$" .) | quote }}
        {{- end }}
      {{- if .Values.insecure }}
      env:
        - {name: PAWL_INSECURE, value: "1"}
      {{- end }}
      {{- with .Values.backup.envSecretName }}
      envFrom:
        - secretRef: {name: {{ quote . }}}
      {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: backups, mountPath: /var/lib/pawl-backups}
        {{- if $tlsSecret }}
        - {name: tls, mountPath: /etc/pawl/tls, readOnly: true}
        {{- end }}
        {{- if .Values.backup.tokenSecretName }}
        - {name: token, mountPath: /etc/pawl/backup, readOnly: true}
        {{- end }}
  volumes:
    - name: backups
      persistentVolumeClaim:
        claimName: {{ required "set backup.claimName to a volume claim for the backups" .Values.backup.claimName | quote }}
    {{- with $tlsSecret }}
    # Without the nodes' key.
    - name: tls
      secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
    {{- end }}
    {{- with .Values.backup.tokenSecretName }}
    - name: token
      secret: {secretName: {{ quote . }}, defaultMode: 0440}
    {{- end }}
{{- if not (or .Values.insecure .Values.backup.tokenSecretName) }}
{{- fail "set backup.tokenSecretName to a secret with the token of a user who has the backup right" }}
{{- end }}
{{- end }}

{{- if (.Values.backup).schedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ include "pawl.labels" . }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        {{- include "pawl.backupPod" . | trim | nindent 8 }}
{{- else if (.Values.backup).claimName }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ include "pawl.labels" . }}
spec:
  replicas: 1
  # Only one archiver can use the volume.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ include "pawl.backupLabels" . }}
  template:
    {{- include "pawl.backupPod" . | trim | nindent 4 }}
{{- end }}
