{{- if (.Values.backup).schedule }}
{{- $tlsSecret := include "pawl.tlsSecret" . }}
{{- $endpoints := list }}
{{- range until (add .Values.initialMembers .Values.addedMembers | int) }}
{{- $endpoints = append $endpoints (printf "%s-%d.%s:7420" $.Release.Name . (include "pawl.domain" $)) }}
{{- end }}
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
        metadata:
          # Not the nodes' labels, which the services and the disruption budget select.
          labels: {app.kubernetes.io/name: pawl-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
        spec:
          restartPolicy: Never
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
                - --keep={{ .Values.backup.keep | default 48 | int }}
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
{{- end }}
