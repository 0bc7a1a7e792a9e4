{{- define "px.selector" -}}
app.kubernetes.io/name: px
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "px.labels" -}}
{{ merge (include "px.selector" . | fromYaml) (.Values.labels | default dict) | toYaml }}
{{- end }}

{{/* The contexts are not in values.yaml, where helm upgrade --reuse-values from an older chart would drop them. */}}
{{- define "px.podSecurityContext" -}}
runAsNonRoot: true
runAsUser: 65534
runAsGroup: 65534
fsGroup: 65534
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "px.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes a list of YAML text and a map, whose keys replace those of the text. */}}
{{- define "px.override" -}}
{{- $merged := first . | fromYaml }}
{{- range $key, $value := last . }}
{{- $_ := set $merged $key $value }}
{{- end }}
{{- toJson $merged }}
{{- end }}

{{/* Prints a string or a number, and nothing for null. Helm itself prints 20270101 as 2.0270101e+07. */}}
{{- define "px.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else if not (kindIs "invalid" .) }}{{ toJson . }}{{ end }}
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
