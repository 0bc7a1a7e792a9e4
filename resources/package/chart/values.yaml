# See px help install.
#
# As a subchart, this chart supports "condition: px.enabled". Its objects are named after the Helm release, so the parent
# chart's Service and Ingress require other names.

# The public URL, such as https://chat.example.org. Required.
url: ''
# 1, 3 or 5. Before you lower the number, remove the machines from the cluster.
machines: 3
# An existing Secret whose key "secret" has the cluster secret.
existingSecret: px

image:
  repository: '' # required
  tag: '' # default: the chart's appVersion. Quote a tag such as '1.0' or '007', which YAML reads as a number.
  pullPolicy: ''
  pullSecrets: [] # Secrets, each as NAME or {name: NAME}

ingress:
  enabled: false
  className: ''
  annotations: {}
  tlsSecret: '' # the Secret with the URL's certificate
service:
  type: ClusterIP
  annotations: {}
# The addresses or networks from which the ingress controller connects.
trustedProxies: []

# Each machine has both volumes. Kubernetes rejects later changes to these values: resize the claims instead.
volumes:
  data:
    size: 10Gi
    storageClass: ''
  backup:
    size: 20Gi
    storageClass: ''

# A bucket for uploaded files, which px uses after px files move s3. See px help storage.
s3:
  url: '' # https://HOST/BUCKET[/PREFIX]
  region: ''
  existingSecret: px-s3 # with the keys "accessKey" and "secretKey"

# If all data volumes are empty, import this path from the first peer's backup volume: /backup, or one export in it.
restore: ''
# The ordinal of the pod that founds or restores the cluster.
firstPeer: 0
# If all data volumes are empty, start empty although there are backups.
newCluster: false

# Further flags and variables of px up, and volumes for the files that they name.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

labels: {} # for all objects except the claims
podLabels: {}
podAnnotations: {}
# These are merged with the chart's restrictive contexts; see templates/_helpers.tpl. null removes a key.
podSecurityContext: {}
securityContext: {}

resources:
  requests:
    cpu: 500m
    memory: 512Mi
# Disable this only for a trial: the failure of a host with two machines stops the chat.
oneMachinePerHost: true
nodeSelector: {}
tolerations: []
clusterDomain: cluster.local
