# Three nodes with TLS and authentication on one machine, from the image of the Containerfile.
#   rift certs init && for n in n1 n2 n3; do rift certs node $n; done
#   sudo chown -R 10001 n1-tls n2-tls n3-tls
#   docker compose up -d
#   docker compose exec n1 rift cluster init n1:7001,n2:7001,n3:7001
#   docker compose exec n1 rift doctor
# This machine reaches the nodes at 127.0.0.1:7001 to 7003, and their metrics at 8001 to 8003.
# It cannot resolve their names, so pass `--via 127.0.0.1:7001` to its own `rift`.
x-node: &node
  image: riftkv:local
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  ulimits: {nofile: 16384}
  mem_limit: 2g  # a node sizes its caches by this limit
  healthcheck:
    test: [CMD, rift, members, caught-up, "127.0.0.1:7001"]
    interval: 10s
x-settings: &settings
  RIFT_NODE_TLS: /tls
  RIFT_TLS: /tls
  RIFT_ENDPOINTS: n1:7001,n2:7001,n3:7001

services:
  n1:
    <<: *node
    environment:
      <<: *settings
      RIFT_NODE_ID: "1"
      RIFT_NODE_ADVERTISE: n1:7001
      RIFT_NODE_PEER_ADVERTISE: n1:7101
    ports: ["127.0.0.1:7001:7001", "127.0.0.1:8001:8001"]
    volumes: ["n1:/var/lib/riftkv", "./n1-tls:/tls:ro"]
  n2:
    <<: *node
    environment:
      <<: *settings
      RIFT_NODE_ID: "2"
      RIFT_NODE_ADVERTISE: n2:7001
      RIFT_NODE_PEER_ADVERTISE: n2:7101
    ports: ["127.0.0.1:7002:7001", "127.0.0.1:8002:8001"]
    volumes: ["n2:/var/lib/riftkv", "./n2-tls:/tls:ro"]
  n3:
    <<: *node
    environment:
      <<: *settings
      RIFT_NODE_ID: "3"
      RIFT_NODE_ADVERTISE: n3:7001
      RIFT_NODE_PEER_ADVERTISE: n3:7101
    ports: ["127.0.0.1:7003:7001", "127.0.0.1:8003:8001"]
    volumes: ["n3:/var/lib/riftkv", "./n3-tls:/tls:ro"]

volumes:
  n1: {}
  n2: {}
  n3: {}
