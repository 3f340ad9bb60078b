image: {repository: registry.example.org/tidemark, tag: "1", pullPolicy: Always, pullSecrets: [registry]}
cluster: {name: events, shards: 24}
tierUrl: s3://my-bucket/tidemark?region=eu-central-1
envSecret: tidemark-env
tokensSecret: ""
filesSecret: tidemark-files
hosts: [events.example.org]
resp: true
settings:
  redis: {pack: off}
  auth: {jwt: {key: /etc/tidemark/files/jwt.pem}}
  http: {tls: {certificate: /etc/tidemark/files/tls.crt, key: /etc/tidemark/files/tls.key}}
memoryMiB: 8192
cpu: 2.5
storage: {size: 1Ti, className: fast}
terminationGracePeriodSeconds: 120
serviceType: LoadBalancer
serviceAnnotations: {example.org/internal: "true"}
enabled: true
serviceAccountName: tidemark
podAnnotations: {prometheus.io/scrape: "true"}
nodeSelector: {kubernetes.io/arch: amd64}
tolerations: [{key: dedicated, operator: Exists}]
