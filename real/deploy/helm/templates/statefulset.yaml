{{- include "pawl.checkUpgrade" . }}
{{- $domain := include "pawl.domain" . }}
{{- $tlsSecret := include "pawl.tlsSecret" . }}
{{- $stopWait := hasKey .Values "stopWaitSeconds" | ternary .Values.stopWaitSeconds 3600 | int }}
{{- $repository := required "set image.repository to the image that you built" .Values.image.repository }}
{{- $zoneLabel := (.Values.zones).nodeLabel }}
{{- if and $zoneLabel (.Values.zones).names }}{{ fail "set either zones.nodeLabel or zones.names" }}{{ end }}
{{- $scheme := empty $tlsSecret | ternary "HTTP" "HTTPS" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ include "pawl.labels" . }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ add .Values.initialMembers .Values.addedMembers }}
  # Bootstrap needs all initial members, so no pod may wait for another to be ready.
  # An update then overlooks a failed pod with a lower ordinal, which the preStop hook makes up for.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{ include "pawl.labels" . }}
  template:
    metadata:
      labels: {{ include "pawl.labels" . }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: {{ not (empty $zoneLabel) }}
      {{- if $zoneLabel }}
      serviceAccountName: {{ .Release.Name | quote }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ quote $zoneLabel }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ include "pawl.labels" . }}
      {{- end }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add $stopWait 30 }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.spreadBy }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.spreadBy | quote }}
              labelSelector:
                matchLabels: {{ include "pawl.labels" . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 7420
        runAsGroup: 7420
        fsGroup: 7420
        # A recursive chown would make the data directory look like a restored copy.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: pawld
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [sh, /etc/pawl/chart/pod.sh, start]
          args:
            - --data=/var/lib/pawl/data
            - --grpc=0.0.0.0:7420
            - --resp=0.0.0.0:7422
            - --http=0.0.0.0:7423
            - --rest=0.0.0.0:7424
            {{- if (.Values.etcd).enabled }}
            - --etcd=0.0.0.0:2379
            {{- end }}
            {{- if $tlsSecret }}
            - --tls-ca=/etc/pawl/tls/ca.crt
            - --tls-cert=/etc/pawl/tls/tls.crt
            - --tls-key=/etc/pawl/tls/tls.key
            {{- /* The default needs no flag, so that the image of the last release still starts. */}}
            {{- if ne (.Values.initUser | default "admin") "admin" }}
            - {{ printf "--init-user=%s" .Values.initUser | quote }}
            {{- end }}
            {{- end }}
            {{- if .Values.insecure }}
            {{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
            - --allow-host={{ .Release.Name }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.{{ .Values.clusterDomain }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: POD_DOMAIN, value: {{ quote $domain }}}
            - {name: INITIAL_MEMBERS, value: {{ quote .Values.initialMembers }}}
            {{- if $zoneLabel }}
            - {name: ZONE_LABEL, value: {{ quote $zoneLabel }}}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- end }}
            {{- with (.Values.zones).names }}
            - {name: ZONE_NAMES, value: {{ join "," . | quote }}}
            {{- end }}
            {{- if .Values.restore }}
            - {name: AWAIT_RESTORE, value: "yes"}
            {{- end }}
            {{- if .Values.recover }}
            - {name: AWAIT_RECOVERY, value: "yes"}
            {{- end }}
            {{- if .Values.insecure }}
            - {name: PAWLD_INSECURE, value: "1"}
            - {name: PAWL_INSECURE, value: "1"}
            {{- end }}
            # For `kubectl exec POD -- pawl ...`.
            - {name: PAWL_ENDPOINTS, value: "$(POD_NAME).{{ $domain }}:7420"}
            {{- if $tlsSecret }}
            - {name: PAWL_TLS_CA, value: /etc/pawl/tls/ca.crt}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 7420}
            - {name: peer, containerPort: 7421}
            - {name: resp, containerPort: 7422}
            - {name: http, containerPort: 7423}
            - {name: rest, containerPort: 7424}
            {{- if (.Values.etcd).enabled }}
            - {name: etcd, containerPort: 2379}
            {{- end }}
          lifecycle:
            preStop:
              exec: {command: [sh, /etc/pawl/chart/pod.sh, wait-to-stop, {{ quote $stopWait }}]}
          # The start script may wait for DNS, for other pods or for a restore.
          startupProbe:
            httpGet: {path: /livez, port: 7423, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ if or .Values.restore .Values.recover }}43200{{ else }}300{{ end }}
            terminationGracePeriodSeconds: 30
          # /livez needs no quorum, and responds while the node loads its data.
          livenessProbe:
            httpGet: {path: /livez, port: 7423, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            exec: {command: [sh, /etc/pawl/chart/pod.sh, ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/pawl}
            - {name: chart, mountPath: /etc/pawl/chart, readOnly: true}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /etc/pawl/tls, readOnly: true}
            {{- end }}
      volumes:
        - name: chart
          configMap: {name: {{ .Release.Name }}-chart}
        {{- with $tlsSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # Claim templates are immutable, so Kubernetes rejects an upgrade that changes initialMembers.
        annotations: {pawl/initial-members: {{ quote .Values.initialMembers }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
