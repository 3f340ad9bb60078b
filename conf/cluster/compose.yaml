# A cluster in containers, all on one machine: three nodes, six Redis servers that form a Redis Cluster, and an S3 server. From the repository's
# root:
#
#     packaging/build
#     docker compose -f conf/cluster/compose.yaml up -d --wait
#
# Clients reach the nodes at http://127.0.0.1:8440, :8450 and :8460, and Redis clients at :8442, :8452 and :8462. Each needs a token:
#
#     docker compose -f conf/cluster/compose.yaml exec node-1 tidemark token create NAME --read '*' --write '*'
name: tidemark-cluster

x-tidemark: &tidemark
  image: tidemark:0.8.0
  pull_policy: never # node-1 builds it. Several builds of one tag would collide.
  restart: unless-stopped

x-node: &node
  <<: *tidemark
  # All nodes read the same file of tokens, so they share a volume. Each has a directory of its own there.
  volumes: [nodes:/data]
  depends_on:
    redis-cluster: {condition: service_completed_successfully}
    s3: {condition: service_healthy}
  healthcheck: {interval: 5s} # with the test of the image
  stop_grace_period: 90s
  ulimits: {nofile: 65536} # Each connection takes an open file.

x-settings: &settings
  TIDEMARK_RESP_PORT: 8442
  TIDEMARK_CLUSTER_NAME: events
  TIDEMARK_CLUSTER_SECRET: only-for-trying-choose-your-own-secret
  TIDEMARK_REDIS_URL: redis+cluster://redis-1,redis-2,redis-3
  TIDEMARK_TIER_URL: s3://events/tidemark?region=us-east-1&path_style=true&endpoint=http://s3
  AWS_ACCESS_KEY_ID: local
  AWS_SECRET_ACCESS_KEY: secret

x-redis: &redis
  <<: *tidemark
  # Only this file's containers reach Redis, so it asks for no password.
  entrypoint: redis-server --dir /data --protected-mode no --appendonly yes --appendfsync always --save ''
    --cluster-enabled yes --cluster-node-timeout 2000 --cluster-require-full-coverage no
  command: []
  healthcheck: {test: redis-cli ping, interval: 5s}

services:
  node-1:
    <<: *node
    build:
      context: ../..
      dockerfile: packaging/Containerfile
    ports: ["127.0.0.1:8440:8440", "127.0.0.1:8442:8442"]
    environment: {<<: *settings, TIDEMARK_DATA: /data/node-1, TIDEMARK_CLUSTER_LISTEN: "node-1:8500"}
  node-2:
    <<: *node
    ports: ["127.0.0.1:8450:8440", "127.0.0.1:8452:8442"]
    environment: {<<: *settings, TIDEMARK_DATA: /data/node-2, TIDEMARK_CLUSTER_LISTEN: "node-2:8500"}
  node-3:
    <<: *node
    ports: ["127.0.0.1:8460:8440", "127.0.0.1:8462:8442"]
    environment: {<<: *settings, TIDEMARK_DATA: /data/node-3, TIDEMARK_CLUSTER_LISTEN: "node-3:8500"}

  # The servers of a Redis Cluster know each other by their addresses, so these have to stay the same.
  redis-1: {<<: *redis, volumes: ["redis-1:/data"], networks: {default: {ipv4_address: 10.84.40.11}}}
  redis-2: {<<: *redis, volumes: ["redis-2:/data"], networks: {default: {ipv4_address: 10.84.40.12}}}
  redis-3: {<<: *redis, volumes: ["redis-3:/data"], networks: {default: {ipv4_address: 10.84.40.13}}}
  redis-4: {<<: *redis, volumes: ["redis-4:/data"], networks: {default: {ipv4_address: 10.84.40.14}}}
  redis-5: {<<: *redis, volumes: ["redis-5:/data"], networks: {default: {ipv4_address: 10.84.40.15}}}
  redis-6: {<<: *redis, volumes: ["redis-6:/data"], networks: {default: {ipv4_address: 10.84.40.16}}}

  # Makes them a cluster, the first time. Tried again until all are there.
  redis-cluster:
    <<: *tidemark
    depends_on: [redis-1, redis-2, redis-3, redis-4, redis-5, redis-6] # so they also stop after the nodes
    entrypoint: [sh, -c]
    command:
      - redis-cli -h redis-1 cluster info | grep slots_assigned:16384 || redis-cli --cluster create 10.84.40.11:6379 10.84.40.12:6379
        10.84.40.13:6379 10.84.40.14:6379 10.84.40.15:6379 10.84.40.16:6379 --cluster-replicas 1 --cluster-yes
    healthcheck: {disable: true}
    restart: on-failure

  s3:
    image: andrewgaul/s3proxy:2.9.0
    command: [sh, -c, mkdir -p /data/events && exec /opt/s3proxy/run-docker-container.sh] # the bucket is a directory
    environment: {S3PROXY_IDENTITY: local, S3PROXY_CREDENTIAL: secret}
    volumes: [s3:/data]
    healthcheck: {test: "bash -c '< /dev/tcp/127.0.0.1/80'", interval: 5s, start_period: 60s}
    restart: unless-stopped

networks:
  default:
    ipam: {config: [{subnet: 10.84.40.0/24}]}

volumes: {nodes: , redis-1: , redis-2: , redis-3: , redis-4: , redis-5: , redis-6: , s3: }
