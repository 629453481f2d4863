apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ include "pawl.labels" . }}
spec:
  # Even in a larger cluster, a group may have only three replicas.
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "pawl.labels" . }}
