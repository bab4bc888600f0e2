# Alerts for servers that are scraped by the job "synap". docs/operations/alerts.md says what to do about each.
groups:
  - name: synap
    rules:
      - alert: SynapDown
        expr: |
          up{job="synap"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          runbook_url: docs/operations/alerts.md#synapdown
      - alert: SynapErrors
        expr: |
          sum by (instance) (rate(synap_http_requests_total{status=~"5..", status!="501"}[5m]))
          / sum by (instance) (rate(synap_http_requests_total[5m])) > 0.01
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} answers {{ $value | humanizePercentage }} of HTTP requests with an error of the server'
          runbook_url: docs/operations/alerts.md#synaperrors
      - alert: SynapSlow
        expr: |
          histogram_quantile(0.95, sum by (instance, le) (
            rate(synap_http_request_duration_seconds_bucket{path!~".*/(receive|live|changes|command|snapshot|backups|consume.*|blpop|stream|files|export/.*|chat|explain|test|replay|profile|anomalies|correlations|multi-log|cluster/.*)"}[5m])
            unless rate(synap_http_request_duration_seconds_bucket{method="GET", path=~".*/events"}[5m]))) > 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '5 % of HTTP requests to {{ $labels.instance }} take longer than {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapslow
      - alert: SynapLoopBlocked
        expr: |
          histogram_quantile(0.99, sum by (instance, loop, le) (
            rate(synap_event_loop_delay_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'event loop {{ $labels.loop }} of {{ $labels.instance }} answers up to {{ $value | humanizeDuration }} late'
          runbook_url: docs/operations/alerts.md#synaploopblocked
      - alert: SynapProcessingFails
        expr: |
          sum by (instance) (rate(synap_events_processed_total{status="failed"}[5m]))
          / sum by (instance) (rate(synap_events_processed_total[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'consumers of {{ $labels.instance }} return or reject {{ $value | humanizePercentage }} of messages and events'
          runbook_url: docs/operations/alerts.md#synapprocessingfails
      - alert: SynapBroadcastFails
        expr: |
          sum by (instance) (rate(synap_pubsub_dropped_total[5m]))
          / (sum by (instance) (rate(synap_pubsub_dropped_total[5m]))
            + sum by (instance) (rate(synap_pubsub_deliveries_total[5m]))) > 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanizePercentage }} of published messages do not reach subscribers of {{ $labels.instance }}'
          runbook_url: docs/operations/alerts.md#synapbroadcastfails
      - alert: SynapQueueDeep
        expr: |
          synap_queue_depth{queue!="other"} - synap_queue_delayed_messages > 100
          unless on (instance) synap_replication_role{role="primary"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'queue {{ $labels.queue }} of {{ $labels.instance }} holds {{ $value }} messages'
          runbook_url: docs/operations/alerts.md#synapqueuedeep
      - alert: SynapConsumersBehind
        expr: |
          synap_queue_oldest_message_age_seconds > 300
          unless on (instance) synap_replication_role{role="primary"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'a message in queue {{ $labels.queue }} of {{ $labels.instance }} has waited for {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapconsumersbehind
      - alert: SynapGroupBehind
        expr: |
          synap_consumer_group_lag > 1000 and deriv(synap_consumer_group_lag[10m]) > 0
          unless on (instance) synap_replication_role{role="primary"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'group {{ $labels.group }} of {{ $labels.instance }} has {{ $value }} unread events, and the number grows'
          runbook_url: docs/operations/alerts.md#synapgroupbehind
      - alert: SynapDeadLetters
        expr: |
          (delta(synap_queue_dlq_messages{queue!~".logs.:jobs:HEALTH_CHECK"}[15m]) > 0
          or delta(synap_consumer_group_dead_letters[15m]) > 0)
          unless on (instance) synap_replication_role{role="primary"} == 0
        labels:
          severity: warning
        annotations:
          summary: 'dead letters on {{ $labels.instance }} increase: {{ with $labels.queue }}queue {{ . }}{{ end }}{{ with $labels.group }}group {{ . }}{{ end }}'
          runbook_url: docs/operations/alerts.md#synapdeadletters
      - alert: SynapMemoryHigh
        expr: |
          synap_kv_memory_bytes{type="used"}
          / ignoring(type) (synap_kv_memory_bytes{type="max_effective"} or ignoring(type) synap_kv_memory_bytes{type="max"}) > 0.8
          unless on (instance) increase(synap_kv_evicted_keys_total[1h]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory for data'
          runbook_url: docs/operations/alerts.md#synapmemoryhigh
      - alert: SynapMemoryFull
        expr: |
          synap_kv_memory_bytes{type="used"}
          / ignoring(type) (synap_kv_memory_bytes{type="max_effective"} or ignoring(type) synap_kv_memory_bytes{type="max"}) > 0.9
          unless on (instance) increase(synap_kv_evicted_keys_total[1h]) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory for data'
          runbook_url: docs/operations/alerts.md#synapmemoryfull
      - alert: SynapMemoryLimitLowered
        expr: |
          synap_kv_memory_bytes{type="max_effective"} / ignoring(type) synap_kv_memory_bytes{type="max"} < 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has memory for only {{ $value | humanizePercentage }} of memory.max'
          runbook_url: docs/operations/alerts.md#synapmemorylimitlowered
      - alert: SynapHeapFull
        expr: |
          min_over_time(synap_process_memory_bytes{type="heap_used"}[10m])
          / ignoring(type) synap_process_memory_bytes{type="heap_max"} > 0.9
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'the heap of {{ $labels.instance }} stays {{ $value | humanizePercentage }} full'
          runbook_url: docs/operations/alerts.md#synapheapfull
      - alert: SynapHostMemoryLow
        expr: |
          synap_host_memory_bytes{type="available"} / ignoring(type) synap_host_memory_bytes{type="total"} < 0.1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'the machine of {{ $labels.instance }} has only {{ $value | humanizePercentage }} of its memory left'
          runbook_url: docs/operations/alerts.md#synaphostmemorylow
      - alert: SynapProcessorBusy
        expr: |
          synap_process_cpu_usage_percent{period="1m"} > 70
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanize }} % of all processors'
          runbook_url: docs/operations/alerts.md#synapprocessorbusy
      - alert: SynapDiskFilling
        expr: |
          1 - (synap_host_disk_bytes{type="free"} + ignoring(type) synap_undo_bytes
            or ignoring(type) synap_host_disk_bytes{type="free"})
          / ignoring(type) synap_host_disk_bytes{type="total"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the disk with the data of {{ $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook_url: docs/operations/alerts.md#synapdiskfilling
      - alert: SynapDiskFull
        expr: |
          synap_log_disk_full == 1
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} refuses writes because its disk is full'
          runbook_url: docs/operations/alerts.md#synapdiskfull
      - alert: SynapDiskStalled
        expr: |
          synap_log_disk_wait_seconds > 30
        labels:
          severity: critical
        annotations:
          summary: 'the disk of {{ $labels.instance }} hangs'
          runbook_url: docs/operations/alerts.md#synapdiskstalled
      - alert: SynapFsyncSlow
        expr: |
          histogram_quantile(0.95, sum by (instance, le) (rate(synap_log_fsync_duration_seconds_bucket[10m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '5 % of fsyncs of {{ $labels.instance }} take longer than {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapfsyncslow
      - alert: SynapSnapshotsFail
        expr: |
          synap_snapshots_failing == 1
        labels:
          severity: warning
        annotations:
          summary: 'snapshots of {{ $labels.instance }} keep failing, so its log grows'
          runbook_url: docs/operations/alerts.md#synapsnapshotsfail
      - alert: SynapSnapshotOld
        expr: |
          time() - synap_snapshot_last_success_timestamp_seconds > 4 * 3600
          and time() - synap_process_start_time_seconds > 4 * 3600
          and increase(synap_log_bytes_written_total[1h] offset 30m) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} writes data, but has taken no snapshot for four hours'
          runbook_url: docs/operations/alerts.md#synapsnapshotold
      - alert: SynapHistoryDamaged
        expr: |
          synap_history_unavailable_files > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} history files of {{ $labels.instance }} are damaged or missing'
          runbook_url: docs/operations/alerts.md#synaphistorydamaged
      - alert: SynapHistoryDiskFull
        expr: |
          synap_history_disk_full == 1
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} refuses appends to rooms with history, because its disk is nearly full'
          runbook_url: docs/operations/alerts.md#synaphistorydiskfull
      - alert: SynapSealingBehind
        expr: |
          rate(synap_history_append_waits_total[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'appends to {{ $labels.instance }} wait, because its disk cannot keep up with sealing'
          runbook_url: docs/operations/alerts.md#synapsealingbehind
      - alert: SynapCertificateExpires
        expr: |
          synap_tls_certificate_expiration_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'a certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapcertificateexpires
      - alert: SynapFilesRunOut
        expr: |
          synap_process_open_fds / synap_process_max_fds > 0.9
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of the files and connections that it can open'
          runbook_url: docs/operations/alerts.md#synapfilesrunout
      - alert: SynapLimitReached
        expr: |
          increase(synap_limits_reached_total{limit!="rate_limit"}[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refuses requests because of the limit {{ $labels.limit }}'
          runbook_url: docs/operations/alerts.md#synaplimitreached
      - alert: SynapLogErrors
        expr: |
          increase(synap_application_errors_total{severity="error"}[10m]) > 0
          or (synap_application_errors_total{severity="error"} unless synap_application_errors_total offset 10m) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.type }} of {{ $labels.instance }} has logged errors'
          runbook_url: docs/operations/alerts.md#synaplogerrors
      - alert: SynapReplicaBehind
        expr: |
          synap_replication_lag_seconds > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'replica {{ $labels.replica_id }} of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind'
          runbook_url: docs/operations/alerts.md#synapreplicabehind
      - alert: SynapReplicaLost
        expr: |
          max_over_time(synap_replication_connected_replicas[1d]) - synap_replication_connected_replicas > 0
          unless on (instance) synap_cluster_leader_known
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} replicas of {{ $labels.instance }} are not connected any more'
          runbook_url: docs/operations/alerts.md#synapreplicalost
      - alert: SynapPrimaryLost
        expr: |
          synap_replication_primary_connected == 0
          unless on (instance) synap_cluster_leader_known
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'the replica {{ $labels.instance }} receives nothing from its primary'
          runbook_url: docs/operations/alerts.md#synapprimarylost
      - alert: SynapLoading
        expr: |
          synap_replication_role{role="loading"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has waited for a complete copy of the data for half an hour'
          runbook_url: docs/operations/alerts.md#synaploading
      - alert: SynapNoLeader
        expr: |
          synap_cluster_leader_known == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} knows no leader of its cluster'
          runbook_url: docs/operations/alerts.md#synapnoleader
      - alert: SynapClockWrong
        expr: |
          abs(synap_clock_timestamp_seconds - timestamp(synap_clock_timestamp_seconds)) > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the clock of {{ $labels.instance }} differs from that of Prometheus by {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapclockwrong
      - alert: SynapClusterClockDiffers
        expr: |
          abs(synap_cluster_clock_ahead_seconds) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the cluster clock differs from the system clock of {{ $labels.instance }} by {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synapclusterclockdiffers
      - alert: SynapShardStuck
        expr: |
          synap_cluster_shards{state="leaving"} > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} has a shard that no group serves'
          runbook_url: docs/operations/alerts.md#synapshardstuck
      # Many members report the next three. Each fires once, and keeps the labels that tell clusters apart.
      - alert: SynapShardGroupUnreachable
        expr: |
          count without (instance, pod, service) (synap_cluster_group_answers == 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} members cannot reach the leader of shard group {{ $labels.group }}'
          runbook_url: docs/operations/alerts.md#synapshardgroupunreachable
      - alert: SynapRebalanceStalled
        expr: |
          min without (instance, pod) (synap_cluster_rebalance_running) == 1
          unless max without (instance, pod, state) (changes(synap_cluster_rebalance_moves{state="done"}[5m])) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'a rebalance has moved no shard for half an hour'
          runbook_url: docs/operations/alerts.md#synaprebalancestalled
      - alert: SynapRebalanceFailed
        expr: |
          min without (instance, pod, state) (synap_cluster_rebalance_moves{state="failed"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the last rebalance could not move {{ $value }} shards'
          runbook_url: docs/operations/alerts.md#synaprebalancefailed
      - alert: SynapMemberDown
        expr: |
          synap_cluster_member_answers == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'the member {{ $labels.member }} of the cluster does not answer the leader {{ $labels.instance }}'
          runbook_url: docs/operations/alerts.md#synapmemberdown
      - alert: SynapMemberBehind
        expr: |
          synap_cluster_entries_behind > 1000 and on (instance, member) synap_cluster_member_answers == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the member {{ $labels.member }} of the cluster is {{ $value }} entries behind'
          runbook_url: docs/operations/alerts.md#synapmemberbehind
      - alert: SynapMemberDiffers
        expr: |
          increase(synap_cluster_differences_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: 'the data of the member {{ $labels.member }} differs from that of the leader {{ $labels.instance }}'
          runbook_url: docs/operations/alerts.md#synapmemberdiffers
      - alert: SynapLogBacklogOld
        expr: |
          synap_logs_backlog_age_seconds > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'log lines on {{ $labels.instance }} have waited {{ $value | humanizeDuration }} for a worker'
          runbook_url: docs/operations/alerts.md#synaplogbacklogold
      - alert: SynapLogLinesDropped
        expr: |
          increase(synap_logs_problem_lines_total{problem="dropped"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} drops log lines'
          runbook_url: docs/operations/alerts.md#synaploglinesdropped
      - alert: SynapLogSourceFailing
        expr: |
          synap_logs_sources{state="failing"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} log sources on {{ $labels.instance }} cannot listen or read'
          runbook_url: docs/operations/alerts.md#synaplogsourcefailing
      - alert: SynapLogIndexBehind
        expr: |
          synap_logs_index_behind_seconds > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the search index on {{ $labels.instance }} has been behind for {{ $value | humanizeDuration }}'
          runbook_url: docs/operations/alerts.md#synaplogindexbehind
      - alert: SynapLogWorkerErrors
        expr: |
          increase(synap_logs_worker_errors_total[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'the log worker on {{ $labels.instance }} fails again and again'
          runbook_url: docs/operations/alerts.md#synaplogworkererrors
      - alert: SynapAiSlow
        expr: |
          histogram_quantile(0.95, sum by (instance, provider, le) (rate(synap_ai_request_duration_seconds_bucket[10m]))) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '5 % of the answers of the AI provider {{ $labels.provider }} on {{ $labels.instance }} take more than 10 s'
          runbook_url: docs/operations/alerts.md#synapaislow
