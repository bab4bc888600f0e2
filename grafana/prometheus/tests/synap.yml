# Each alert fires for the server "ill" and not for the server "well".
rule_files:
  - ../rules/synap.yml

evaluation_interval: 1m

tests:
  - name: SynapDown
    interval: 1m
    input_series:
      - series: 'up{job="synap",instance="ill"}'
        values: '0x60'
      - series: 'up{job="synap",instance="well"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapDown
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              instance: ill
              job: synap
              severity: critical
            exp_annotations:
              summary: 'ill does not answer'
              runbook_url: docs/operations/alerts.md#synapdown
  - name: SynapErrors
    interval: 1m
    input_series:
      - series: 'synap_http_requests_total{status="200",instance="ill"}'
        values: '0+97x60'
      - series: 'synap_http_requests_total{status="200",instance="well"}'
        values: '0+1000x60'
      - series: 'synap_http_requests_total{status="507",instance="ill"}'
        values: '0+3x60'
      - series: 'synap_http_requests_total{status="507",instance="well"}'
        values: '0+3x60'
      - series: 'synap_http_requests_total{status="501",instance="ill"}'
        values: '0x60'
      - series: 'synap_http_requests_total{status="501",instance="well"}'
        values: '0+500x60'
    alert_rule_test:
      - alertname: SynapErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill answers 3% of HTTP requests with an error of the server'
              runbook_url: docs/operations/alerts.md#synaperrors
  - name: SynapSlow
    interval: 1m
    input_series:
      - series: 'synap_http_request_duration_seconds_bucket{method="POST",path="/api/v1/streams/{room}/events",le="2.0",instance="ill"}'
        values: '0+90x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/kv/{key}",le="2.0",instance="well"}'
        values: '0+96x60'
      - series: 'synap_http_request_duration_seconds_bucket{method="POST",path="/api/v1/streams/{room}/events",le="5.0",instance="ill"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/kv/{key}",le="5.0",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{method="POST",path="/api/v1/streams/{room}/events",le="+Inf",instance="ill"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/kv/{key}",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/queues/{queue}/receive",le="2.0",instance="ill"}'
        values: '0x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/queues/{queue}/receive",le="2.0",instance="well"}'
        values: '0x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/queues/{queue}/receive",le="+Inf",instance="ill"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/queues/{queue}/receive",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{method="GET",path="/api/v1/streams/{room}/events",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/projects/{project}/chat",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/projects/{project}/export/csv",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/projects/{project}/logs/stream",le="+Inf",instance="well"}'
        values: '0+100x60'
      - series: 'synap_http_request_duration_seconds_bucket{path="/api/v1/profile",le="+Inf",instance="well"}'
        values: '0+100x60'
    alert_rule_test:
      - alertname: SynapSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: '5 % of HTTP requests to ill take longer than 3.5s'
              runbook_url: docs/operations/alerts.md#synapslow
  - name: SynapLoopBlocked
    interval: 1m
    input_series:
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="0.5",instance="ill"}'
        values: '0+900x60'
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="0.5",instance="well"}'
        values: '0+999x60'
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="1.0",instance="ill"}'
        values: '0+1000x60'
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="1.0",instance="well"}'
        values: '0+1000x60'
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="+Inf",instance="ill"}'
        values: '0+1000x60'
      - series: 'synap_event_loop_delay_seconds_bucket{loop="0",le="+Inf",instance="well"}'
        values: '0+1000x60'
    alert_rule_test:
      - alertname: SynapLoopBlocked
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              loop: '0'
              severity: warning
            exp_annotations:
              summary: 'event loop 0 of ill answers up to 950ms late'
              runbook_url: docs/operations/alerts.md#synaploopblocked
  - name: SynapProcessingFails
    interval: 1m
    input_series:
      - series: 'synap_events_processed_total{status="failed",instance="ill"}'
        values: '0+10x60'
      - series: 'synap_events_processed_total{status="failed",instance="well"}'
        values: '0+4x60'
      - series: 'synap_events_processed_total{status="success",instance="ill"}'
        values: '0+90x60'
      - series: 'synap_events_processed_total{status="success",instance="well"}'
        values: '0+96x60'
    alert_rule_test:
      - alertname: SynapProcessingFails
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'consumers of ill return or reject 10% of messages and events'
              runbook_url: docs/operations/alerts.md#synapprocessingfails
  - name: SynapBroadcastFails
    interval: 1m
    input_series:
      - series: 'synap_pubsub_dropped_total{reason="subscriber_buffer",instance="ill"}'
        values: '0+20x60'
      - series: 'synap_pubsub_dropped_total{reason="subscriber_buffer",instance="well"}'
        values: '0+5x60'
      - series: 'synap_pubsub_deliveries_total{instance="ill"}'
        values: '0+80x60'
      - series: 'synap_pubsub_deliveries_total{instance="well"}'
        values: '0+95x60'
    alert_rule_test:
      - alertname: SynapBroadcastFails
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: '20% of published messages do not reach subscribers of ill'
              runbook_url: docs/operations/alerts.md#synapbroadcastfails
  - name: SynapQueueDeep
    interval: 1m
    input_series:
      - series: 'synap_queue_depth{queue="mail",instance="ill"}'
        values: '150x60'
      - series: 'synap_queue_depth{queue="mail",instance="well"}'
        values: '150x60'
      - series: 'synap_queue_delayed_messages{queue="mail",instance="ill"}'
        values: '0x60'
      - series: 'synap_queue_delayed_messages{queue="mail",instance="well"}'
        values: '60x60'
      - series: 'synap_queue_depth{queue="mail",instance="copy"}'
        values: '150x60'
      - series: 'synap_queue_delayed_messages{queue="mail",instance="copy"}'
        values: '0x60'
      - series: 'synap_replication_role{role="primary",instance="copy"}'
        values: '0x60'
      - series: 'synap_replication_role{role="primary",instance="ill"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapQueueDeep
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              queue: mail
              severity: warning
            exp_annotations:
              summary: 'queue mail of ill holds 150 messages'
              runbook_url: docs/operations/alerts.md#synapqueuedeep
  - name: SynapConsumersBehind
    interval: 1m
    input_series:
      - series: 'synap_queue_oldest_message_age_seconds{queue="mail",instance="ill"}'
        values: '600x60'
      - series: 'synap_queue_oldest_message_age_seconds{queue="mail",instance="well"}'
        values: '20x60'
    alert_rule_test:
      - alertname: SynapConsumersBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              queue: mail
              severity: warning
            exp_annotations:
              summary: 'a message in queue mail of ill has waited for 10m 0s'
              runbook_url: docs/operations/alerts.md#synapconsumersbehind
  - name: SynapGroupBehind
    interval: 1m
    input_series:
      - series: 'synap_consumer_group_lag{group="billing",kind="shared",room="orders",topic="orders",instance="ill"}'
        values: '2000+100x60'
      - series: 'synap_consumer_group_lag{group="billing",kind="shared",room="orders",topic="orders",instance="well"}'
        values: '5000-50x60'
    alert_rule_test:
      - alertname: SynapGroupBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels:
              group: billing
              instance: ill
              kind: shared
              room: orders
              severity: warning
              topic: orders
            exp_annotations:
              summary: 'group billing of ill has 5000 unread events, and the number grows'
              runbook_url: docs/operations/alerts.md#synapgroupbehind
  - name: SynapDeadLetters
    interval: 1m
    input_series:
      - series: 'synap_queue_dlq_messages{queue="mail",instance="ill"}'
        values: '0x15 3x45'
      - series: 'synap_queue_dlq_messages{queue="{logs}:jobs:HEALTH_CHECK",instance="well"}'
        values: '0x15 3x45'
      - series: 'synap_queue_dlq_messages{queue="mail",instance="well"}'
        values: '3x60'
    alert_rule_test:
      - alertname: SynapDeadLetters
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              instance: ill
              queue: mail
              severity: warning
            exp_annotations:
              summary: 'dead letters on ill increase: queue mail'
              runbook_url: docs/operations/alerts.md#synapdeadletters
  - name: SynapMemoryHigh
    interval: 1m
    input_series:
      - series: 'synap_kv_memory_bytes{type="used",instance="ill"}'
        values: '85x60'
      - series: 'synap_kv_memory_bytes{type="used",instance="well"}'
        values: '95x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="ill"}'
        values: '100x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="well"}'
        values: '100x60'
      - series: 'synap_kv_evicted_keys_total{instance="ill"}'
        values: '0x60'
      - series: 'synap_kv_evicted_keys_total{instance="well"}'
        values: '0+5x60'
    alert_rule_test:
      - alertname: SynapMemoryHigh
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'ill uses 85% of its memory for data'
              runbook_url: docs/operations/alerts.md#synapmemoryhigh
  - name: SynapMemoryFull
    interval: 1m
    input_series:
      - series: 'synap_kv_memory_bytes{type="used",instance="ill"}'
        values: '95x60'
      - series: 'synap_kv_memory_bytes{type="used",instance="well"}'
        values: '85x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="ill"}'
        values: '100x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="well"}'
        values: '100x60'
      - series: 'synap_kv_evicted_keys_total{instance="ill"}'
        values: '0x60'
      - series: 'synap_kv_evicted_keys_total{instance="well"}'
        values: '0+1x60'
    alert_rule_test:
      - alertname: SynapMemoryFull
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill uses 95% of its memory for data'
              runbook_url: docs/operations/alerts.md#synapmemoryfull
  - name: SynapMemoryFull below a lowered limit
    interval: 1m
    input_series:
      - series: 'synap_kv_memory_bytes{type="used",instance="ill"}'
        values: '70x60'
      - series: 'synap_kv_memory_bytes{type="max_effective",instance="ill"}'
        values: '70x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="ill"}'
        values: '100x60'
    alert_rule_test:
      - alertname: SynapMemoryFull
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill uses 100% of its memory for data'
              runbook_url: docs/operations/alerts.md#synapmemoryfull
  - name: SynapMemoryLimitLowered
    interval: 1m
    input_series:
      - series: 'synap_kv_memory_bytes{type="max_effective",instance="ill"}'
        values: '70x60'
      - series: 'synap_kv_memory_bytes{type="max_effective",instance="well"}'
        values: '100x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="ill"}'
        values: '100x60'
      - series: 'synap_kv_memory_bytes{type="max",instance="well"}'
        values: '100x60'
    alert_rule_test:
      - alertname: SynapMemoryLimitLowered
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'ill has memory for only 70% of memory.max'
              runbook_url: docs/operations/alerts.md#synapmemorylimitlowered
  - name: SynapHeapFull
    interval: 1m
    input_series:
      - series: 'synap_process_memory_bytes{type="heap_used",instance="ill"}'
        values: '95x60'
      - series: 'synap_process_memory_bytes{type="heap_used",instance="well"}'
        values: '95x5 40 95x5 40 95x5 40 95x40'
      - series: 'synap_process_memory_bytes{type="heap_max",instance="ill"}'
        values: '100x60'
      - series: 'synap_process_memory_bytes{type="heap_max",instance="well"}'
        values: '100x60'
    alert_rule_test:
      - alertname: SynapHeapFull
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'the heap of ill stays 95% full'
              runbook_url: docs/operations/alerts.md#synapheapfull
  - name: SynapHostMemoryLow
    interval: 1m
    input_series:
      - series: 'synap_host_memory_bytes{type="available",instance="ill"}'
        values: '5x60'
      - series: 'synap_host_memory_bytes{type="available",instance="well"}'
        values: '20x60'
      - series: 'synap_host_memory_bytes{type="total",instance="ill"}'
        values: '100x60'
      - series: 'synap_host_memory_bytes{type="total",instance="well"}'
        values: '100x60'
    alert_rule_test:
      - alertname: SynapHostMemoryLow
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'the machine of ill has only 5% of its memory left'
              runbook_url: docs/operations/alerts.md#synaphostmemorylow
  - name: SynapProcessorBusy
    interval: 1m
    input_series:
      - series: 'synap_process_cpu_usage_percent{period="1m",instance="ill"}'
        values: '80x60'
      - series: 'synap_process_cpu_usage_percent{period="1m",instance="well"}'
        values: '30x60'
    alert_rule_test:
      - alertname: SynapProcessorBusy
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              period: 1m
              severity: warning
            exp_annotations:
              summary: 'ill uses 80 % of all processors'
              runbook_url: docs/operations/alerts.md#synapprocessorbusy
  - name: SynapDiskFilling
    interval: 1m
    input_series:
      - series: 'synap_host_disk_bytes{type="free",instance="ill"}'
        values: '10x60'
      - series: 'synap_host_disk_bytes{type="free",instance="well"}'
        values: '10x60'
      - series: 'synap_undo_bytes{instance="well"}'
        values: '40x60'
      - series: 'synap_host_disk_bytes{type="total",instance="ill"}'
        values: '100x60'
      - series: 'synap_host_disk_bytes{type="total",instance="well"}'
        values: '100x60'
    alert_rule_test:
      - alertname: SynapDiskFilling
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'the disk with the data of ill is 90% full'
              runbook_url: docs/operations/alerts.md#synapdiskfilling
  - name: SynapDiskFull
    interval: 1m
    input_series:
      - series: 'synap_log_disk_full{instance="ill"}'
        values: '1x60'
      - series: 'synap_log_disk_full{instance="well"}'
        values: '0x60'
    alert_rule_test:
      - alertname: SynapDiskFull
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill refuses writes because its disk is full'
              runbook_url: docs/operations/alerts.md#synapdiskfull
  - name: SynapDiskStalled
    interval: 1m
    input_series:
      - series: 'synap_log_disk_wait_seconds{instance="ill"}'
        values: '0+60x60'
      - series: 'synap_log_disk_wait_seconds{instance="well"}'
        values: '2x60'
    alert_rule_test:
      - alertname: SynapDiskStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'the disk of ill hangs'
              runbook_url: docs/operations/alerts.md#synapdiskstalled
  - name: SynapFsyncSlow
    interval: 1m
    input_series:
      - series: 'synap_log_fsync_duration_seconds_bucket{le="0.5",instance="ill"}'
        values: '0+50x60'
      - series: 'synap_log_fsync_duration_seconds_bucket{le="0.5",instance="well"}'
        values: '0+60x60'
      - series: 'synap_log_fsync_duration_seconds_bucket{le="1.0",instance="ill"}'
        values: '0+60x60'
      - series: 'synap_log_fsync_duration_seconds_bucket{le="1.0",instance="well"}'
        values: '0+60x60'
      - series: 'synap_log_fsync_duration_seconds_bucket{le="+Inf",instance="ill"}'
        values: '0+60x60'
      - series: 'synap_log_fsync_duration_seconds_bucket{le="+Inf",instance="well"}'
        values: '0+60x60'
    alert_rule_test:
      - alertname: SynapFsyncSlow
        eval_time: 25m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: '5 % of fsyncs of ill take longer than 850ms'
              runbook_url: docs/operations/alerts.md#synapfsyncslow
  - name: SynapSnapshotsFail
    interval: 1m
    input_series:
      - series: 'synap_snapshots_failing{instance="ill"}'
        values: '1x60'
      - series: 'synap_snapshots_failing{instance="well"}'
        values: '0x60'
    alert_rule_test:
      - alertname: SynapSnapshotsFail
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'snapshots of ill keep failing, so its log grows'
              runbook_url: docs/operations/alerts.md#synapsnapshotsfail
  - name: SynapSnapshotOld
    interval: 1m
    input_series:
      - series: 'synap_snapshot_last_success_timestamp_seconds{instance="ill"}'
        values: '0x400'
      - series: 'synap_snapshot_last_success_timestamp_seconds{instance="well"}'
        values: '0x400'
      - series: 'synap_process_start_time_seconds{instance="ill"}'
        values: '0x400'
      - series: 'synap_process_start_time_seconds{instance="well"}'
        values: '0x400'
      - series: 'synap_log_bytes_written_total{instance="ill"}'
        values: '0+100x400'
      - series: 'synap_log_bytes_written_total{instance="well"}'
        values: '900x400'
    alert_rule_test:
      - alertname: SynapSnapshotOld
        eval_time: 6h
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'ill writes data, but has taken no snapshot for four hours'
              runbook_url: docs/operations/alerts.md#synapsnapshotold
  - name: SynapHistoryDamaged
    interval: 1m
    input_series:
      - series: 'synap_history_unavailable_files{instance="ill"}'
        values: '2x60'
      - series: 'synap_history_unavailable_files{instance="well"}'
        values: '0x60'
    alert_rule_test:
      - alertname: SynapHistoryDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: '2 history files of ill are damaged or missing'
              runbook_url: docs/operations/alerts.md#synaphistorydamaged
  - name: SynapHistoryDiskFull
    interval: 1m
    input_series:
      - series: 'synap_history_disk_full{instance="ill"}'
        values: '1x60'
      - series: 'synap_history_disk_full{instance="well"}'
        values: '0x60'
    alert_rule_test:
      - alertname: SynapHistoryDiskFull
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill refuses appends to rooms with history, because its disk is nearly full'
              runbook_url: docs/operations/alerts.md#synaphistorydiskfull
  - name: SynapSealingBehind
    interval: 1m
    input_series:
      - series: 'synap_history_append_waits_total{instance="ill"}'
        values: '0+10x60'
      - series: 'synap_history_append_waits_total{instance="well"}'
        values: '7x60'
    alert_rule_test:
      - alertname: SynapSealingBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'appends to ill wait, because its disk cannot keep up with sealing'
              runbook_url: docs/operations/alerts.md#synapsealingbehind
  - name: SynapCertificateExpires
    interval: 1m
    input_series:
      - series: 'synap_tls_certificate_expiration_timestamp_seconds{instance="ill"}'
        values: '610200x100'
      - series: 'synap_tls_certificate_expiration_timestamp_seconds{instance="well"}'
        values: '5184000x100'
    alert_rule_test:
      - alertname: SynapCertificateExpires
        eval_time: 90m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'a certificate of ill expires in 7d 0h 0m 0s'
              runbook_url: docs/operations/alerts.md#synapcertificateexpires
  - name: SynapFilesRunOut
    interval: 1m
    input_series:
      - series: 'synap_process_open_fds{instance="ill"}'
        values: '950x60'
      - series: 'synap_process_open_fds{instance="well"}'
        values: '100x60'
      - series: 'synap_process_max_fds{instance="ill"}'
        values: '1000x60'
      - series: 'synap_process_max_fds{instance="well"}'
        values: '1000x60'
    alert_rule_test:
      - alertname: SynapFilesRunOut
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill uses 95% of the files and connections that it can open'
              runbook_url: docs/operations/alerts.md#synapfilesrunout
  - name: SynapLimitReached
    interval: 1m
    input_series:
      - series: 'synap_limits_reached_total{limit="limits.queues_max",instance="ill"}'
        values: '0+1x60'
      - series: 'synap_limits_reached_total{limit="limits.queues_max",instance="well"}'
        values: '0x60'
      - series: 'synap_limits_reached_total{limit="rate_limit",instance="ill"}'
        values: '0x60'
      - series: 'synap_limits_reached_total{limit="rate_limit",instance="well"}'
        values: '0+9x60'
    alert_rule_test:
      - alertname: SynapLimitReached
        eval_time: 25m
        exp_alerts:
          - exp_labels:
              instance: ill
              limit: limits.queues_max
              severity: warning
            exp_annotations:
              summary: 'ill refuses requests because of the limit limits.queues_max'
              runbook_url: docs/operations/alerts.md#synaplimitreached
  - name: SynapLogErrors
    interval: 1m
    input_series:
      - series: 'synap_application_errors_total{severity="error",type="Snapshotter",instance="ill"}'
        values: '_x15 1x45'
      - series: 'synap_application_errors_total{severity="error",type="Snapshotter",instance="well"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapLogErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
              type: Snapshotter
            exp_annotations:
              summary: 'Snapshotter of ill has logged errors'
              runbook_url: docs/operations/alerts.md#synaplogerrors
  - name: SynapReplicaBehind
    interval: 1m
    input_series:
      - series: 'synap_replication_lag_seconds{replica_id="r",instance="ill"}'
        values: '90x60'
      - series: 'synap_replication_lag_seconds{replica_id="r",instance="well"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapReplicaBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              replica_id: r
              severity: warning
            exp_annotations:
              summary: 'replica r of ill is 1m 30s behind'
              runbook_url: docs/operations/alerts.md#synapreplicabehind
  - name: SynapReplicaLost
    interval: 1m
    input_series:
      - series: 'synap_replication_connected_replicas{instance="ill"}'
        values: '2x20 1x60'
      - series: 'synap_replication_connected_replicas{instance="well"}'
        values: '1x20 2x60'
      - series: 'synap_replication_connected_replicas{instance="member"}'
        values: '1x20 0x60'
      - series: 'synap_cluster_leader_known{instance="member"}'
        values: '0x80'
    alert_rule_test:
      - alertname: SynapReplicaLost
        eval_time: 15m
        exp_alerts: []
      - alertname: SynapReplicaLost
        eval_time: 40m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: '1 replicas of ill are not connected any more'
              runbook_url: docs/operations/alerts.md#synapreplicalost
  - name: SynapPrimaryLost
    interval: 1m
    input_series:
      - series: 'synap_replication_primary_connected{instance="ill"}'
        values: '0x60'
      - series: 'synap_replication_primary_connected{instance="well"}'
        values: '1x60'
      - series: 'synap_replication_primary_connected{instance="member"}'
        values: '0x60'
      - series: 'synap_cluster_leader_known{instance="member"}'
        values: '0x80'
    alert_rule_test:
      - alertname: SynapPrimaryLost
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'the replica ill receives nothing from its primary'
              runbook_url: docs/operations/alerts.md#synapprimarylost
  - name: SynapLoading
    interval: 1m
    input_series:
      - series: 'synap_replication_role{role="loading",instance="ill"}'
        values: '1x60'
      - series: 'synap_replication_role{role="loading",instance="well"}'
        values: '1x20 0x40'
    alert_rule_test:
      - alertname: SynapLoading
        eval_time: 45m
        exp_alerts:
          - exp_labels:
              instance: ill
              role: loading
              severity: warning
            exp_annotations:
              summary: 'ill has waited for a complete copy of the data for half an hour'
              runbook_url: docs/operations/alerts.md#synaploading
  - name: SynapNoLeader
    interval: 1m
    input_series:
      - series: 'synap_cluster_leader_known{instance="ill"}'
        values: '1 0x60'
      - series: 'synap_cluster_leader_known{instance="well"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: critical
            exp_annotations:
              summary: 'ill knows no leader of its cluster'
              runbook_url: docs/operations/alerts.md#synapnoleader
  - name: SynapClockWrong
    interval: 1m
    input_series:
      - series: 'synap_clock_timestamp_seconds{instance="ill"}'
        values: '7200+60x60'
      - series: 'synap_clock_timestamp_seconds{instance="also-ill"}'
        values: '-7200+60x60'
      - series: 'synap_clock_timestamp_seconds{instance="well"}'
        values: '9+60x60'
    alert_rule_test:
      - alertname: SynapClockWrong
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'the clock of ill differs from that of Prometheus by 2h 0m 0s'
              runbook_url: docs/operations/alerts.md#synapclockwrong
          - exp_labels:
              instance: also-ill
              severity: warning
            exp_annotations:
              summary: 'the clock of also-ill differs from that of Prometheus by 2h 0m 0s'
              runbook_url: docs/operations/alerts.md#synapclockwrong
  - name: SynapClusterClockDiffers
    interval: 1m
    input_series:
      - series: 'synap_cluster_clock_ahead_seconds{instance="ill"}'
        values: '-7200x60'
      - series: 'synap_cluster_clock_ahead_seconds{instance="also-ill"}'
        values: '7200x60'
      - series: 'synap_cluster_clock_ahead_seconds{instance="well"}'
        values: '12 6 0.4x60'
    alert_rule_test:
      - alertname: SynapClusterClockDiffers
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'the cluster clock differs from the system clock of ill by 2h 0m 0s'
              runbook_url: docs/operations/alerts.md#synapclusterclockdiffers
          - exp_labels:
              instance: also-ill
              severity: warning
            exp_annotations:
              summary: 'the cluster clock differs from the system clock of also-ill by 2h 0m 0s'
              runbook_url: docs/operations/alerts.md#synapclusterclockdiffers
  - name: SynapShardStuck
    interval: 1m
    input_series:
      - series: 'synap_cluster_shards{instance="ill",state="leaving"}'
        values: '0 1x60'
      - series: 'synap_cluster_shards{instance="well",state="leaving"}'
        values: '0 1 0x60'
    alert_rule_test:
      - alertname: SynapShardStuck
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: ill
              state: leaving
              severity: critical
            exp_annotations:
              summary: 'ill has a shard that no group serves'
              runbook_url: docs/operations/alerts.md#synapshardstuck
  - name: SynapShardGroupUnreachable
    interval: 1m
    input_series:
      - series: 'synap_cluster_group_answers{instance="a",pod="a",service="members",group="2"}'
        values: '1 0x10'
      - series: 'synap_cluster_group_answers{instance="b",pod="b",service="groups",group="2"}'
        values: '1 0x10'
      - series: 'synap_cluster_group_answers{instance="a",pod="a",service="members",group="3"}'
        values: '1x4 0 1x5'
    alert_rule_test:
      - alertname: SynapShardGroupUnreachable
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              group: '2'
              severity: critical
            exp_annotations:
              summary: '2 members cannot reach the leader of shard group 2'
              runbook_url: docs/operations/alerts.md#synapshardgroupunreachable
  # A member of 'ill' restarts. One of 'cut-off' has missed the end of the rebalance.
  - name: SynapRebalanceStalled
    interval: 1m
    input_series:
      - series: 'synap_cluster_rebalance_running{namespace="ill",instance="a"}'
        values: '1x20 stale _x5 1x40'
      - series: 'synap_cluster_rebalance_running{namespace="ill",instance="b"}'
        values: '1x60'
      - series: 'synap_cluster_rebalance_moves{namespace="ill",instance="b",state="done"}'
        values: '0 1 2x60'
      - series: 'synap_cluster_rebalance_running{namespace="slow",instance="c"}'
        values: '1x60'
      - series: 'synap_cluster_rebalance_moves{namespace="slow",instance="c",state="done"}'
        values: '0x25 1x25'
      - series: 'synap_cluster_rebalance_running{namespace="cut-off",instance="d"}'
        values: '1x60'
      - series: 'synap_cluster_rebalance_running{namespace="cut-off",instance="e"}'
        values: '1 0x60'
    alert_rule_test:
      - alertname: SynapRebalanceStalled
        eval_time: 30m
        exp_alerts: []
      - alertname: SynapRebalanceStalled
        eval_time: 45m
        exp_alerts:
          - exp_labels:
              namespace: ill
              severity: warning
            exp_annotations:
              summary: 'a rebalance has moved no shard for half an hour'
              runbook_url: docs/operations/alerts.md#synaprebalancestalled
  - name: SynapRebalanceFailed
    interval: 1m
    input_series:
      - series: 'synap_cluster_rebalance_moves{instance="a",state="failed"}'
        values: '0 2x10 0x10'
      - series: 'synap_cluster_rebalance_moves{instance="b",state="failed"}'
        values: '0 2x10 0x10'
      - series: 'synap_cluster_rebalance_moves{instance="a",state="done"}'
        values: '30x20'
    alert_rule_test:
      - alertname: SynapRebalanceFailed
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warning
            exp_annotations:
              summary: 'the last rebalance could not move 2 shards'
              runbook_url: docs/operations/alerts.md#synaprebalancefailed
      - alertname: SynapRebalanceFailed
        eval_time: 15m
        exp_alerts: []
  - name: SynapMemberDown
    interval: 1m
    input_series:
      - series: 'synap_cluster_member_answers{instance="well",member="n2"}'
        values: '0x60'
      - series: 'synap_cluster_member_answers{instance="well",member="n3"}'
        values: '1x60'
    alert_rule_test:
      - alertname: SynapMemberDown
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              instance: well
              member: n2
              severity: critical
            exp_annotations:
              summary: 'the member n2 of the cluster does not answer the leader well'
              runbook_url: docs/operations/alerts.md#synapmemberdown
  - name: SynapMemberBehind
    interval: 1m
    input_series:
      - series: 'synap_cluster_entries_behind{instance="well",member="n2"}'
        values: '5000x60'
      - series: 'synap_cluster_entries_behind{instance="well",member="n3"}'
        values: '5000x60'
      - series: 'synap_cluster_member_answers{instance="well",member="n2"}'
        values: '1x60'
      - series: 'synap_cluster_member_answers{instance="well",member="n3"}'
        values: '0x60'
    alert_rule_test:
      - alertname: SynapMemberBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: well
              member: n2
              severity: warning
            exp_annotations:
              summary: 'the member n2 of the cluster is 5000 entries behind'
              runbook_url: docs/operations/alerts.md#synapmemberbehind
  - name: SynapMemberDiffers
    interval: 1m
    input_series:
      - series: 'synap_cluster_differences_total{instance="well",member="n2"}'
        values: '0x10 1x110'
      - series: 'synap_cluster_differences_total{instance="well",member="n3"}'
        values: '0x120'
    alert_rule_test:
      - alertname: SynapMemberDiffers
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              instance: well
              member: n2
              severity: critical
            exp_annotations:
              summary: 'the data of the member n2 differs from that of the leader well'
              runbook_url: docs/operations/alerts.md#synapmemberdiffers
      - alertname: SynapMemberDiffers
        eval_time: 100m
        exp_alerts: []
  - name: SynapLogBacklogOld
    interval: 1m
    input_series:
      - series: 'synap_logs_backlog_age_seconds{instance="ill"}'
        values: '120x60'
      - series: 'synap_logs_backlog_age_seconds{instance="well"}'
        values: '1x7 90x1 1x50'
    alert_rule_test:
      - alertname: SynapLogBacklogOld
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'log lines on ill have waited 2m 0s for a worker'
              runbook_url: docs/operations/alerts.md#synaplogbacklogold
  - name: SynapLogLinesDropped
    interval: 1m
    input_series:
      - series: 'synap_logs_problem_lines_total{instance="ill",problem="dropped"}'
        values: '0x5 40x110'
      - series: 'synap_logs_problem_lines_total{instance="well",problem="unparsed"}'
        values: '0+10x120'
    alert_rule_test:
      - alertname: SynapLogLinesDropped
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              problem: dropped
              severity: warning
            exp_annotations:
              summary: 'ill drops log lines'
              runbook_url: docs/operations/alerts.md#synaploglinesdropped
      - alertname: SynapLogLinesDropped
        eval_time: 30m
        exp_alerts: []
  - name: SynapLogSourceFailing
    interval: 1m
    input_series:
      - series: 'synap_logs_sources{instance="ill",state="failing"}'
        values: '2x60'
      - series: 'synap_logs_sources{instance="well",state="failing"}'
        values: '0x60'
      - series: 'synap_logs_sources{instance="well",state="running"}'
        values: '3x60'
    alert_rule_test:
      - alertname: SynapLogSourceFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              state: failing
              severity: warning
            exp_annotations:
              summary: '2 log sources on ill cannot listen or read'
              runbook_url: docs/operations/alerts.md#synaplogsourcefailing
  - name: SynapLogIndexBehind
    interval: 1m
    input_series:
      - series: 'synap_logs_index_behind_seconds{instance="ill"}'
        values: '0+60x60'
      - series: 'synap_logs_index_behind_seconds{instance="well"}'
        values: '0+60x8 0x50'
    alert_rule_test:
      - alertname: SynapLogIndexBehind
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'the search index on ill has been behind for 12m 0s'
              runbook_url: docs/operations/alerts.md#synaplogindexbehind
  - name: SynapLogWorkerErrors
    interval: 1m
    input_series:
      - series: 'synap_logs_worker_errors_total{instance="ill"}'
        values: '0+3x60'
      - series: 'synap_logs_worker_errors_total{instance="well"}'
        values: '0x8 20x50'
    alert_rule_test:
      - alertname: SynapLogWorkerErrors
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              instance: ill
              severity: warning
            exp_annotations:
              summary: 'the log worker on ill fails again and again'
              runbook_url: docs/operations/alerts.md#synaplogworkererrors
  - name: SynapAiSlow
    interval: 1m
    input_series:
      - series: 'synap_ai_request_duration_seconds_bucket{instance="ill",provider="local",le="10.0"}'
        values: '0+90x60'
      - series: 'synap_ai_request_duration_seconds_bucket{instance="ill",provider="local",le="20.0"}'
        values: '0+100x60'
      - series: 'synap_ai_request_duration_seconds_bucket{instance="ill",provider="local",le="+Inf"}'
        values: '0+100x60'
      - series: 'synap_ai_request_duration_seconds_bucket{instance="well",provider="local",le="10.0"}'
        values: '0+99x60'
      - series: 'synap_ai_request_duration_seconds_bucket{instance="well",provider="local",le="20.0"}'
        values: '0+100x60'
      - series: 'synap_ai_request_duration_seconds_bucket{instance="well",provider="local",le="+Inf"}'
        values: '0+100x60'
    alert_rule_test:
      - alertname: SynapAiSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              instance: ill
              provider: local
              severity: warning
            exp_annotations:
              summary: '5 % of the answers of the AI provider local on ill take more than 10 s'
              runbook_url: docs/operations/alerts.md#synapaislow
