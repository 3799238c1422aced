# Three nodes with TLS and authentication on one machine, from the image of the Containerfile.
#   rift certs init && for n in n1 n2 n3; do rift certs node $n; done
#   sudo chown -R 10001 n1-tls n2-tls n3-tls
#   docker compose up -d
#   docker compose exec n1 rift cluster init n1:7001,n2:7001,n3:7001
#   docker compose exec n1 rift doctor
x-node: &node
  image: riftkv:local
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  ulimits: {nofile: 16384}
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
    volumes: ["n1:/var/lib/riftkv", "./n1-tls:/tls:ro"]
  n2:
    <<: *node
    environment:
      <<: *settings
      RIFT_NODE_ID: "2"
      RIFT_NODE_ADVERTISE: n2:7001
      RIFT_NODE_PEER_ADVERTISE: n2:7101
    volumes: ["n2:/var/lib/riftkv", "./n2-tls:/tls:ro"]
  n3:
    <<: *node
    environment:
      <<: *settings
      RIFT_NODE_ID: "3"
      RIFT_NODE_ADVERTISE: n3:7001
      RIFT_NODE_PEER_ADVERTISE: n3:7101
    volumes: ["n3:/var/lib/riftkv", "./n3-tls:/tls:ro"]

volumes:
  n1: {}
  n2: {}
  n3: {}
