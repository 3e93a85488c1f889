# A release is one node. The sites of a cluster belong into different Kubernetes clusters, or one of them into none.

# Its id: l1 is the first of the local site, d1 of DR, w1 the witness.
node: l1

# The name that agents, operators and the other site dial; it must lead to the service.
# Default: the service's own, which is known within this Kubernetes cluster alone.
host: ""

image:
  repository: holdfast-server
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

service:
  type: ClusterIP # LoadBalancer, for anybody outside. TLS must pass untouched
  annotations: {}
  ports: {rest: 8443, console: 8444, join: 8445, roaming: 8446, raft: 9871, site: 9872, catalog: 9873, storage: 6543, dr-storage: 3456}

# For a bucket without a key file. On EKS, annotate it with eks.amazonaws.com/role-arn.
serviceAccount:
  create: false
  name: "" # default: the release's name if it is created, else the namespace's default
  annotations: {}

# Keys, record, catalog and every backup of the node. It outlives the release.
volume:
  size: 100Gi
  storageClass: ""

# More options for the JVM. Its heap is 512 MB; with -Xmx, raise the memory below, too.
javaOptions: ""

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

nodeSelector: {}
tolerations: []
