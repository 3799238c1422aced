# Alert rules for Prometheus. They expect the nodes of one cluster in the job "rift".
groups:
  - name: riftkv
    rules:
      - alert: RiftNodeDown
        expr: up{job="rift"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          remedy: "Start it, or replace it: docs/guides/operate.md."
      - alert: RiftNodeNotReady
        expr: rift_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but serves nobody."
          remedy: "rift doctor says why."
      - alert: RiftNoLeader
        expr: max by (job, partition) (rift_raft_is_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partition {{ $labels.partition }} has no leader."
          remedy: "rift why-leader, and rift status."
      - alert: RiftManyElections
        expr: max by (job, partition) (delta(rift_raft_term[10m])) > 5
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Partition {{ $labels.partition }} changes its leader often."
          remedy: "Look for a slow disk or a lossy line: rift why-leader."
      - alert: RiftReplicaLags
        expr: rift_raft_peer_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} lags in partition {{ $labels.partition }}."
          remedy: "Check its disk and its line."
      - alert: RiftHintsWait
        expr: sum by (job, instance) (rift_replica_hints) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps writes for an owner that it cannot reach."
          remedy: "rift hints names the owner."
      - alert: RiftDiskFills
        expr: rift_disk_free_bytes < 2 * rift_disk_reserve_bytes
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse puts."
          remedy: "Delete keys, or give the disk more room."
      - alert: RiftClockIsOff
        expr: rift_clock_skew_seconds != 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes no ap writes, because its clock is off."
          remedy: "Run chrony or systemd-timesyncd there."
      - alert: RiftSlowRequests
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(rift_request_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One request in a hundred takes more than 250 ms on {{ $labels.instance }}."
          remedy: "rift top, and --explain on one request."
      - alert: RiftUnknownOutcomes
        expr: sum by (job) (rate(rift_requests_total{outcome="unknown"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Requests keep ending with an unknown outcome."
          remedy: "rift doctor."
      - alert: RiftCertificateEnds
        expr: rift_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within 30 days."
          remedy: "Renew it with rift certs node."
      - alert: RiftInsecure
        expr: rift_insecure == 1
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Everybody who reaches {{ $labels.instance }} can read and delete everything."
          remedy: "Set node.tls."
