apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "px.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "px.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 80, targetPort: web}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "px.labels" . | nindent 4 }}
spec:
  clusterIP: None
  ipFamilyPolicy: PreferDualStack # A pod with both families listens for its peers on IPv4.
  publishNotReadyAddresses: true # The machines must find each other to become ready.
  selector: {{- include "px.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: 8081}
    - {name: web-metrics, port: 8083}
