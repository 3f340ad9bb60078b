apiVersion: v2
name: tidemark
description: Event streams that never lose their past, as a single server or a cluster.
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.25.0-0"
