# Tidemark in a container: docker compose -f packaging/compose.yaml up
#
# Every client needs a token. This creates one that may read and append to all streams:
#
#     docker compose -f packaging/compose.yaml exec tidemark tidemark token create NAME --read '*' --write '*'
services:
  tidemark:
    image: tidemark:0.8.0
    build:
      context: ..
      dockerfile: packaging/Containerfile
    ports:
      - "127.0.0.1:8440:8440"
    volumes:
      - data:/data
    environment:
      # The names by which clients call the server, besides localhost. Other containers use the name of this service.
      TIDEMARK_HTTP_HOSTS: tidemark
    # Above shutdown_timeout (30s), in which the server folds what is open.
    stop_grace_period: 90s
    restart: unless-stopped
    # Each connection takes an open file.
    ulimits: {nofile: 65536}

volumes:
  data:
