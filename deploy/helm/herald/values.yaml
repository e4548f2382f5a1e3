# deploy/kubernetes/herald.yaml is this chart with these values: after a change run
# go test ./internal/testing/rules -run Generated -update.

# Built from deploy/Dockerfile, and pushed to a registry that the cluster reads.
image: herald-gateway
imagePullSecrets: []   # for a private registry: [{name: registry}]

# Where the pods may run, as in a pod's spec.
nodeSelector: {}
tolerations: []

# A Secret in the release's namespace. Its entries are files in /etc/herald, so the gateway reads
# changed keys without a restart.
secret: herald
# Settings of which the Secret has the file. SSL_CERT_FILE: ca.pem adds a certificate authority.
files:
  HERALD_API_KEYS_FILE: api-keys
  REDIS_URL_FILE: redis-url

# Further settings. The chart sets HERALD_LISTEN and HERALD_ADMIN_LISTEN itself. For example:
#   HERALD_ALLOWED_ORIGINS: "https://app.example.com"
#   HERALD_TRUSTED_PROXIES: "10.0.0.0/8"   # where the ingress controller's pods are
# Besides HERALD_*, REDIS_*, OTEL_* and GO*, these may be set: HTTPS_PROXY, HTTP_PROXY, NO_PROXY,
# SSL_CERT_FILE, SSL_CERT_DIR, TMPDIR and TZ.
# The file system is read-only, so an import from a pipe needs TMPDIR: /dev/shm, which usually holds 64 MiB.
settings:
  # A new pod gets its share of the connections. Use "off" with affinity or weights, and null to leave
  # the variable out for an image that does not know it.
  HERALD_REBALANCE: "on"
  # Redis sends each pod only the notifications of its own users.
  HERALD_ROUTING: "user"

# Longer than the preStop hook (3 s), HERALD_DRAIN_DELAY and HERALD_DRAIN together.
terminationGracePeriodSeconds: 45

# The garbage collector keeps the gateway below the memory of requests, or settings.GOMEMLIMIT.
resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 640Mi}

# Without autoscaling there are minReplicas gateways.
# With it, at most one pod is removed every five minutes.
autoscaling:
  enabled: true
  minReplicas: 3
  maxReplicas: 10
  cpu: 70   # per cent of what resources requests
  # Connections of a gateway, such as "20000". Needs an adapter that gives Kubernetes the metric
  # herald_connections of pods.
  connections: ""

# Who may connect to the admin port, whose figures and metrics need no API key: the pods
# of this namespace. Everyone may connect to the public port.
networkPolicy:
  enabled: true
  monitoringNamespace: monitoring

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}   # that the operator's Prometheus selects by, such as release: prometheus
