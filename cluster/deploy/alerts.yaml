# Alert rules for Prometheus. They expect the nodes of one cluster in the job "rift".
groups:
  - name: riftkv
    rules:
      - alert: RiftNodeDown
        expr: up{job="rift"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable."
          remedy: "Restart or replace the node; see docs/guides/operate.md."
      - alert: RiftNodeNotReady
        expr: rift_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running, but is not ready to serve requests."
          remedy: "Run `rift doctor` to find the cause."
      - alert: RiftNoLeader
        expr: max by (job, partition) (rift_raft_is_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partition {{ $labels.partition }} has no Raft leader."
          remedy: "Run `rift status` to check that a quorum is up, and `rift why-leader` for recent elections."
      - alert: RiftManyElections
        expr: max by (job, partition) (delta(rift_raft_term[10m])) > 5
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Partition {{ $labels.partition }} had more than 5 leader elections in 10 minutes."
          remedy: "Run `rift why-leader`, and check for a slow disk or packet loss."
      - alert: RiftReplicaLags
        expr: rift_raft_peer_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is more than 10,000 Raft log entries behind in partition {{ $labels.partition }}."
          remedy: "Check the disk and the network connection of the lagging node."
      - alert: RiftHintsWait
        expr: sum by (job, instance) (rift_replica_hints) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had pending hints for 30 minutes."
          remedy: "Run `rift hints` to find the replica that is missing writes."
      - alert: RiftDiskFills
        expr: rift_disk_free_bytes < 2 * rift_disk_reserve_bytes
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on disk space and will soon reject puts."
          remedy: "Delete keys and run `rift reclaim`, or add disk space."
      - alert: RiftClockIsOff
        expr: rift_clock_skew_seconds != 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects writes to ap keyspaces because of clock skew."
          remedy: "Synchronize the node's clock with chrony or systemd-timesyncd."
      - alert: RiftSlowRequests
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(rift_request_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 request latency is above 250 ms on {{ $labels.instance }}."
          remedy: "Run `rift top` to see the load, and repeat a slow request with --explain."
      - alert: RiftUnknownOutcomes
        expr: sum by (job) (rate(rift_requests_total{outcome="unknown"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Requests keep ending as UNKNOWN: clients cannot know whether they took effect."
          remedy: "Run `rift doctor` to find the cause."
      - alert: RiftCertificateEnds
        expr: rift_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The node or CA certificate of {{ $labels.instance }} expires within 30 days."
          remedy: "Renew a node certificate with `rift certs node`. For the CA, see docs/reference/security.md."
      - alert: RiftInsecure
        expr: rift_insecure == 1
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Anyone who can reach {{ $labels.instance }} can read and delete all data."
          remedy: "Set node.tls to enable TLS and authentication."
