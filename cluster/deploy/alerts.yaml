# Alert rules for Prometheus. They expect the nodes of one cluster in the job "rift".
groups:
  - name: riftkv
    rules:
      # For each pair of running nodes: in how many directions messages pass (0, 1 or 2).
      - record: rift:link_directions
        expr: >-
          min by (job, from, to) (rift_link_up) + min by (job, from, to) (
            label_replace(label_replace(label_replace(rift_link_up,
              "sender", "$1", "from", "(.+)"), "from", "$1", "to", "(.+)"), "to", "$1", "sender", "(.+)"))
      # The nodes without any link, while other nodes have one.
      - record: rift:isolated
        expr: max by (job, to) (rift:link_directions) == 0 and on (job) rift:link_directions > 0
      # The members that no peer hears, and of which Prometheus gets no metrics.
      - record: rift:unheard
        expr: >-
          max by (job, from) (rift_link_up) == 0
            unless on (job, from) label_replace(max by (job, to) (rift_link_up), "from", "$1", "to", "(.+)")
      # For those that are no longer targets. The next rule has the others.
      - alert: RiftNodeDown
        expr: >-
          rift:unheard unless on (job) (count by (job) (up{job="rift"} == 0) >= count by (job) (rift:unheard))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No peer hears {{ $labels.from }}, and Prometheus does not scrape it."
          remedy: "Restart or replace the node; see docs/guides/operate.md."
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
      - alert: RiftNodeRestarts
        expr: resets(rift_node_rounds_total[15m]) > 2
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted more than twice in 15 minutes."
          remedy: "Read the node's log, and check its machine's memory and power."
      - alert: RiftNodeIsolated
        expr: rift:isolated
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.to }} is running, but no message passes between it and the other nodes."
          remedy: "Check that node's network and firewall. `rift doctor` names its address."
      - alert: RiftNetworkPartition
        expr: >-
          count by (job) (rift:link_directions == 0 unless on (job, to) rift:isolated
            unless on (job, from) label_replace(rift:isolated, "from", "$1", "to", "(.+)")) / 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The network is partitioned: no message passes between {{ $value }} pairs of running nodes."
          remedy: "Run `rift doctor` to see the sides."
      - alert: RiftOneWayCut
        expr: rift:link_directions == 1 and on (job, from, to) rift_link_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No message passes from {{ $labels.from }} to {{ $labels.to }}, although the way back works."
          remedy: "Check the firewalls between them, and the log of {{ $labels.to }} for node.peer_refused."
      - alert: RiftLinkFlaps
        expr: max by (job) (rift_node_recent_reconnects) >= 3
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Connections between running nodes keep breaking."
          remedy: "Run `rift doctor`, and check any proxy or firewall between the nodes."
      # Raise the limit if your nodes are farther apart, or give them regions.
      - alert: RiftLinkSlow
        expr: >-
          max by (job) (quantile_over_time(0.9, rift_link_round_trip_seconds{cross_region=""}[5m])) > 0.1
            or max by (job) (quantile_over_time(0.9, rift_link_round_trip_seconds[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "On a link between nodes, at least a tenth of the round trips take more than 100 ms, or 1 s between regions."
          remedy: "Find the link in rift_link_round_trip_seconds, and check it for congestion and packet loss."
      # The leader may run an earlier release, whose metrics have no partition_name.
      - alert: RiftNoLeader
        expr: >-
          max by (job, partition, partition_name) (rift_raft_is_leader)
            unless on (job, partition) rift_raft_is_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partition {{ or $labels.partition_name $labels.partition }} has no Raft leader."
          remedy: "Run `rift status` to check that a quorum is up, and `rift why-leader {{ $labels.partition_name }}`."
      # A rolling restart moves the leadership on purpose.
      - alert: RiftManyElections
        expr: >-
          max by (job, partition, partition_name) (delta(rift_raft_term[10m])) > 5
            unless on (job) resets(rift_node_rounds_total[15m]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Partition {{ or $labels.partition_name $labels.partition }} had more than 5 leader elections in 10 minutes."
          remedy: "Run `rift why-leader {{ $labels.partition_name }}`, and check for a slow disk or packet loss."
      - alert: RiftReplicaLags
        expr: rift_raft_peer_lag_seconds > 10 or rift_raft_peer_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} lags behind the leader of partition {{ or $labels.partition_name $labels.partition }}."
          remedy: "Run `rift members caught-up {{ $labels.peer }}`, and check that node's disk and network."
      - alert: RiftIntentsStuck
        expr: rift_txn_intents_stuck > 0 and rift_raft_is_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Transactions that cannot end keep keys of {{ $labels.partition_name }} locked."
          remedy: "Run `rift doctor`, which names the partition that they wait for, and restore its quorum."
      - alert: RiftDataDamaged
        expr: rift_replica_damaged == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt data in {{ $labels.partition_name }} that is not yet repaired."
          remedy: "Keep the other replicas running, and run `rift doctor`."
      # A node may repair its data at its start, before the first scrape. So this is no rate.
      - alert: RiftDamageFound
        expr: rift_replica_damage_total > 0 or on (job, instance) rift_node_corrupt_reads_total > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt data in {{ or $labels.partition_name `its store` }} since its start."
          remedy: "Run `rift doctor`, and check that disk. A restart of the node ends this alert."
      - alert: RiftHintsGrow
        expr: >-
          sum by (job, instance) (delta(rift_replica_hints[3m])) > 0
            and sum by (job, instance) (rift_replica_hints) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backlog of hints on {{ $labels.instance }} has grown for 5 minutes."
          remedy: "Run `rift hints` to find the replica that is missing writes."
      - alert: RiftHintsWait
        expr: sum by (job, instance) (rift_replica_hints) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had pending hints for 30 minutes."
          remedy: "Run `rift hints` to find the replica that is missing writes."
      - alert: RiftDiskHangs
        expr: rift_disk_sync_seconds >= 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} hangs, so its replicas do not count towards any quorum."
          remedy: "Check that disk and the kernel's log. Stop no other node meanwhile."
      - alert: RiftDiskSlow
        expr: rift_disk_sync_seconds >= 0.25 unless min_over_time(rift_disk_sync_seconds[1m]) >= 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A disk sync takes more than 250 ms on {{ $labels.instance }}."
          remedy: "Check that disk and its other users."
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
      # A request may cross regions twice, and the histogram's buckets may overstate that 2.5 times.
      - alert: RiftSlowRequests
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(rift_request_duration_seconds_bucket[5m]))) > 0.25
            unless histogram_quantile(0.99, sum by (job, instance, le) (rate(rift_request_duration_seconds_bucket[5m])))
              < on (job) group_left 0.25 + 5 * max by (job) (rift_link_round_trip_seconds{cross_region="true"})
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
      - alert: RiftCertificateInvalid
        expr: rift_node_certificate_failures > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load its TLS files, and would fail to restart."
          remedy: "Run `rift doctor` for the reason."
      - alert: RiftInsecure
        expr: rift_insecure == 1
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Anyone who can reach {{ $labels.instance }} can read and delete all data."
          remedy: "Set node.tls to enable TLS and authentication."
