apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-chart
  labels: {{ include "pawl.labels" . }}
data:
  # Outside the pod template, so that adding a node restarts no pod.
  pod-count: {{ add .Values.initialMembers .Values.addedMembers | quote }}
  pod.sh: |
    {{- .Files.Get "pod.sh" | nindent 4 }}
