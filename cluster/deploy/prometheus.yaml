# Scrapes a secured cluster. Put alerts.yaml, the cluster's ca.crt and a token beside this file:
#   rift auth add prometheus > prometheus.token
#   prometheus --config.file=prometheus.yaml
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: rift
    scheme: https
    tls_config:
      ca_file: ca.crt
      server_name: riftkv  # in every node's certificate, whatever its address
    authorization:
      credentials_file: prometheus.token
    # With a fixed list, an alert fires even if all nodes vanish.
    static_configs:
      # compose.yaml, from the host:
      - targets: ["127.0.0.1:8001", "127.0.0.1:8002", "127.0.0.1:8003"]
      # statefulset.yaml, from a pod in the same namespace:
      # - targets: ["riftkv-0.riftkv:8001", "riftkv-1.riftkv:8001", "riftkv-2.riftkv:8001"]
      # Machines from `rift init` and `rift join`, with http = "0.0.0.0:8001" in node.toml:
      # - targets: ["kv1:8001", "kv2:8001", "kv3:8001"]
