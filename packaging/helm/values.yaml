# The chart's values, with their defaults. docs/kubernetes.md has examples.
# The chart ignores `enabled`, so a parent chart can use that as its condition.

# Build the image from packaging/Containerfile, and push it to your registry.
image:
  repository: tidemark
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# false: one server with a volume and its own Redis. true: nodes on your Redis and object storage.
cluster:
  enabled: false
  nodes: 3
  # Name and number of shards can't be changed later. Empty name: that of the release.
  name: ""
  shards: 12

# Object storage, such as s3://my-bucket/tidemark?region=eu-central-1. A cluster needs it.
tierUrl: ""

# A Secret whose keys become environment variables. A cluster needs TIDEMARK_REDIS_URL and TIDEMARK_CLUSTER_SECRET in it.
# AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY belong there too, unless the service account has a role.
envSecret: ""

# A Secret with the key tokens.yaml, as `tidemark token create --file` writes it. Empty: no such tokens; then settings needs
# auth.jwt, or insecure: true.
tokensSecret: tidemark-tokens

# A Secret whose keys appear as files in /etc/tidemark/files, such as certificates.
filesSecret: ""

# Names by which clients call, besides those of the Service, such as the host name of an ingress.
hosts: []

# The port for Redis clients, 8442.
resp: false

# Any other settings of conf/tidemark.yaml, such as {streams: {defaults: {archive_max_age: 90d}}}.
# docs/cluster.md has the price of {cluster: {unsafe_takeover: true}}, and of its default.
settings: {}

# The container's memory request and limit. The heap gets 60 % of it on a node. On a single server it gets 40 %, and Redis 25 %.
memoryMiB: 2048
cpu: "1"

# The volume of a single server. A node has no volume, and requests so much ephemeral storage.
storage:
  size: 20Gi
  # Empty: the default class.
  className: ""

# A node needs up to 15 s to hand its shards over, and then shutdown_timeout. The first 5 s let the Service forget the pod.
terminationGracePeriodSeconds: 90

# OpenShift chooses the ids itself: set runAsUser, runAsGroup and fsGroup to null there.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

serviceType: ClusterIP
# Clouds need an annotation to keep a LoadBalancer private.
serviceAnnotations: {}
serviceAccountName: ""
podAnnotations: {}
nodeSelector: {}
tolerations: []
