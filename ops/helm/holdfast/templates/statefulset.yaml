{{- if not (regexMatch "^[a-z0-9][a-z0-9-]{0,30}$" .Values.node) }}
{{- fail (printf "node is '%s'; expected the id of a node, as l1 or d1" .Values.node) }}
{{- end }}
{{- if regexMatch "^[0-9.]+$|:" .Values.host }}
{{- fail (printf "host is '%s'; expected a name without a port: a pod cannot listen at the address of its service" .Values.host) }}
{{- end }}
{{- $folder := printf "/srv/holdfast/nodes/%s" .Values.node }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ .Release.Name }}
  selector:
    matchLabels: {{- include "holdfast.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "holdfast.labels" . | nindent 8 }}
    spec:
      {{- if or (.Values.serviceAccount).create (.Values.serviceAccount).name }}
      serviceAccountName: {{ .Values.serviceAccount.name | default .Release.Name | quote }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        fsGroup: 6543
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A node listens at the name that it is dialled by. In the pod, that means all of its addresses.
      hostAliases:
        - {ip: 0.0.0.0, hostnames: [{{ include "holdfast.host" . | quote }}]}
      initContainers:
        # Keys are made on the volume, by a person, and stand in no Secret. A node that has lost its volume waits here,
        # too: it must not begin anew by itself.
        - name: setup
          {{- include "holdfast.container" . | nindent 10 }}
          command: [sh, -ec]
          args:
            - |
              trap 'exit 143' TERM
              [ ! -f {{ $folder }}/node.yml ] || exit 0
              echo "Waiting for {{ $folder }} and /tmp/go. See: helm get notes {{ .Release.Name }}"
              until [ -f {{ $folder }}/node.yml ] && [ -f /tmp/go ]; do sleep 1; done
          volumeMounts:
            - {name: data, mountPath: /srv/holdfast, subPath: holdfast}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: node
          {{- include "holdfast.container" . | nindent 10 }}
          args: [server, --config, {{ $folder }}/node.yml]
          env:
            - {name: HOLDFAST_JAVA_OPTS, value: {{ .Values.javaOptions | quote }}}
          # No probe later: a node that cannot go on ends by itself.
          startupProbe:
            tcpSocket: {port: {{ .Values.service.ports.rest }}}
            periodSeconds: 5
            failureThreshold: 720
          volumeMounts:
            # A node is no operator: its own folder alone.
            - {name: data, mountPath: {{ $folder }}, subPath: holdfast/nodes/{{ .Values.node }}}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.volume.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.volume.size }}}
