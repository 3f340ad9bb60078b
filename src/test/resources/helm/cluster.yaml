cluster: {enabled: true}
tierUrl: s3://my-bucket/tidemark?region=eu-central-1
envSecret: tidemark-env
