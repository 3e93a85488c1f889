apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "holdfast.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  # A node bounds the connections of each address, so it must see the real ones.
  externalTrafficPolicy: Local
  {{- end }}
  # Nodes speak with each other before they serve.
  publishNotReadyAddresses: true
  selector: {{- include "holdfast.labels" . | nindent 4 }}
  ports:
    {{- range $name, $port := .Values.service.ports }}
    - {name: {{ $name }}, port: {{ $port }}}
    {{- end }}
