{{- if eq (toJson .Values.enabled) "false" }}
{{- fail "enabled=false requires a parent chart whose dependency has a condition, such as px.enabled" }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "px.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.machines }}
  podManagementPolicy: Parallel # No machine is ready without the others.
  selector:
    matchLabels: {{- include "px.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "px.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # A Service named px would define PX_ variables.
      terminationGracePeriodSeconds: 60
      securityContext: {{ include "px.override" (list (include "px.podSecurityContext" .) .Values.podSecurityContext) }}
      {{- if .Values.oneMachinePerHost }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "px.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "px.selector" . | nindent 14 }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      volumes: {{ toJson .Values.extraVolumes }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ include "px.text" . | quote }}{{ end }}
        {{- end }}
      {{- end }}
      containers:
        - name: px
          image: "{{ required "set image.repository" .Values.image.repository }}:{{ include "px.text" .Values.image.tag | default .Chart.AppVersion }}"
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          args:
            - up
            - --setup
            - --machine=$(POD_NAME).{{ include "px.domain" . }}
            - --peers={{ include "px.peers" . }}
            - --http=:8081
            - --web=:8000
            - --web-http=:8083
            - --backup=/backup
            {{- if hasPrefix "https:" .Values.url }}
            - --web-push
            {{- end }}
            {{- range .Values.trustedProxies }}
            - {{ print "--trusted-proxy=" . | quote }}
            {{- end }}
            {{- with .Values.restore }}
            - {{ print "--restore=" . | quote }}
            {{- end }}
            {{- if .Values.newCluster }}
            - --new-cluster
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ include "px.text" . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: PX_SECRET
              valueFrom:
                secretKeyRef:
                  name: {{ quote .Values.existingSecret }}
                  key: secret
            - name: PX_DATA
              value: /data
            - name: PX_WEB_URL
              value: {{ required "set url, such as https://chat.example.org" .Values.url | quote }}
            {{- if (.Values.s3).url }}
            - name: PX_S3_URL
              value: {{ quote .Values.s3.url }}
            - name: PX_S3_REGION
              value: {{ .Values.s3.region | default "" | quote }}
            {{- range $variable, $key := dict "PX_S3_ACCESS_KEY" "accessKey" "PX_S3_SECRET_KEY" "secretKey" }}
            - name: {{ $variable }}
              valueFrom:
                secretKeyRef:
                  name: {{ $.Values.s3.existingSecret | default "px-s3" | quote }}
                  key: {{ $key }}
            {{- end }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: web, containerPort: 8000}
            - {name: metrics, containerPort: 8081}
            - {name: web-metrics, containerPort: 8083}
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: web-metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext: {{ include "px.override" (list (include "px.securityContext" .) .Values.securityContext) }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: backup, mountPath: /backup}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
  volumeClaimTemplates:
    {{- range $name, $volume := .Values.volumes }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "px.text" $volume.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "px.text" $volume.size }}
    {{- end }}
