{{- define "px.labels" -}}
app.kubernetes.io/name: px
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The domain in which the headless Service names the pods. */}}
{{- define "px.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "px.peers" -}}
{{- $peers := list }}
{{- range until (int .Values.machines) }}
{{- $ordinal := mod (add . $.Values.firstPeer) $.Values.machines }}
{{- $peers = append $peers (printf "%s-%d.%s" $.Release.Name $ordinal (include "px.domain" $)) }}
{{- end }}
{{- join "," $peers }}
{{- end }}
