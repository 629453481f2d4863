apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{ include "pawl.labels" . }}
spec:
  clusterIP: None
  # A node becomes ready only after it has reached its peers by name.
  publishNotReadyAddresses: true
  selector: {{ include "pawl.labels" . }}
  ports:
    - {name: grpc, port: 7420}
    - {name: peer, port: 7421}
    - {name: http, port: 7423}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ include "pawl.labels" . }}
spec:
  selector: {{ include "pawl.labels" . }}
  ports:
    - {name: grpc, port: 7420}
    - {name: resp, port: 7422}
    - {name: rest, port: 7424}
    {{- if (.Values.etcd).enabled }}
    - {name: etcd, port: 2379}
    {{- end }}
