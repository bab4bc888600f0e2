package io.synap.server.config;

import java.util.Map;

/** A value other than the default for each setting before the section {@code logs}, in their order. */
final class NonDefaultSettings {
    private NonDefaultSettings() {}

    static void putAll(Map<String, String> others) {
        putEdges(others);
        putRest(others);
        putPerformance(others);
        putLogging(others);
        putBackground(others);
        putClients(others);
    }

    private static void putEdges(Map<String, String> others) {
        others.put("server.event_loops", "3");
        others.put("server.transport", "nio");
        others.put("http.enabled", "false");
        others.put("http.host", "127.0.0.2");
        others.put("http.port", "8080");
        others.put("http.connections_max", "5");
        others.put("http.body_bytes_max", "11mb");
        others.put("http.header_bytes_max", "8kb");
        others.put("http.idle_timeout_seconds", "0");
        others.put("http.gzip_bytes_min", "0");
        others.put(
                "http.allowed_origins", "loopback, https://app.example.com:8443, https://*.example.org, http://[::2]");
        others.put("http.server_names", "synap, *.synap.svc");
        others.put("http.public_url", "https://example.com:8443/synap");
        others.put("http.trusted_proxies", "127.0.0.1, 10.0.0.0/8, fd00::/8");
        others.put("http.grpc_port", "4317");
        others.put("sse.output_bytes_max", "2mb");
        others.put("sse.stall_seconds", "0");
        others.put("sse.ping_seconds", "30");
        others.put("websocket.compression", "false");
        others.put("websocket.message_bytes_max", "1mb");
        others.put("websocket.output_bytes_max", "1mb");
        others.put("websocket.buffers_bytes_max", "2mb");
        others.put("websocket.subscriptions_max", "10");
        others.put("websocket.commands_max", "5");
        others.put("websocket.ping_seconds", "6");
        others.put("websocket.idle_timeout_seconds", "7");
        others.put("websocket.stall_seconds", "8");
        others.put("resp.enabled", "false");
        others.put("resp.host", "::1");
        others.put("resp.port", "6379");
        others.put("resp.connections_max", "6");
        others.put("resp.output_buffer_bytes_max", "100mb");
        others.put("resp.output_wait_bytes", "8mb");
        others.put("resp.output_stall_seconds", "5");
        others.put("resp.pubsub_buffer_bytes_max", "16mb");
        others.put("resp.buffers_bytes_max", "1gb");
        others.put("resp.query_buffer_bytes_max", "32mb");
        others.put("resp.idle_timeout_seconds", "300");
        others.put("resp.slowlog_slower_than_micros", "-1");
        others.put("resp.slowlog_entries_max", "7");
        others.put("resp.sentinel_name", "shop");
    }

    private static void putRest(Map<String, String> others) {
        others.put("tls.http", "true");
        others.put("tls.resp", "true");
        others.put("tls.replication", "true");
        others.put("tls.certificate", "/etc/synap/server.crt");
        others.put("tls.key", "/etc/synap/server.key");
        others.put("tls.client_certificates", "required");
        others.put("tls.client_ca", "/etc/synap/clients.crt");
        others.put("tls.primary_ca", "/etc/synap/servers.crt");
        others.put("tls.outbound_ca", "/etc/synap/outbound.crt");
        others.put("memory.max", "2gb");
        others.put("memory.policy", "allkeys-lru");
        others.put("memory.messages_percent_max", "60");
        others.put("persistence.enabled", "false");
        others.put("persistence.dir", "/var/lib/synap");
        others.put("persistence.fsync", "os");
        others.put("persistence.segment_bytes", "128mb");
        others.put("persistence.ring_bytes", "24mb");
        others.put("persistence.snapshot.log_bytes", "1gb");
        others.put("persistence.snapshot.interval_seconds", "60");
        others.put("persistence.snapshot.bytes_per_second_max", "10mb");
        others.put("persistence.history.cache_bytes", "8mb");
        others.put("persistence.history.disk_reserve_bytes", "2gb");
        others.put("persistence.history.read_timeout_millis", "500");
        others.put("persistence.history.room_memory_bytes", "1mb");
        others.put("undo.window_seconds", "3600");
        others.put("undo.bytes_max", "2gb");
        others.put("limits.value_bytes_max", "1000000");
        others.put("limits.transaction_bytes_max", "2mb");

        others.put("limits.arguments_max", "1000");
        others.put("limits.inline_bytes_max", "32KB");
        others.put("limits.command_batch_max", "10");
        others.put("limits.scan_count_max", "100");
        others.put("limits.wait_millis_max", "5000");
        others.put("limits.message_bytes_max", "2MB");
        others.put("limits.queues_max", "10");
        others.put("limits.rooms_max", "10");
        others.put("limits.groups_max", "10");
        others.put("limits.partitions_max", "10");
        others.put("limits.group_members_max", "10");
        others.put("scripts.time_millis_max", "500");
        others.put("scripts.loop_time_millis_max", "100");
        others.put("scripts.memory_bytes_max", "8mb");
        others.put("scripts.undeclared_keys", "false");
        others.put("pubsub.subscriptions_max", "1000");
        others.put("pubsub.channel_bytes_max", "100");
        others.put("pubsub.message_bytes_max", "2mb");
        others.put("pubsub.buffer_messages_max", "10");
        others.put("pubsub.buffer_bytes_max", "64kb");
        others.put("pubsub.slow_consumer", "drop-oldest");
        others.put("pubsub.notify_keyspace_events", "KEA");
        others.put("metrics.enabled", "false");
        others.put("metrics.prefix", "kv_");
        others.put("metrics.labels", "{\"region\": \"eu\", \"tier\": \"it's gold\"}");
        others.put("metrics.host", "false");
        others.put("metrics.names_max", "10");
    }

    private static void putLogging(Map<String, String> others) {
        others.put("logging.level", "debug");
        others.put("logging.levels", "{io.synap.server.transport.http: debug, io.vertx: error}");
        others.put("logging.format", "text");
        others.put("logging.output", "file");
        others.put("logging.file", "/var/log/synap/synap.log");
        others.put("logging.file_bytes_max", "1mb");
        others.put("logging.files_days_max", "7");
        others.put("logging.files_bytes_max", "200mb");
        others.put("logging.url", "https://logs.example.com/synap");
        others.put("logging.authorization_file", "logs.key");
    }

    private static void putBackground(Map<String, String> others) {
        others.put("expiry.interval_millis", "50");
        others.put("expiry.batch", "20");
        others.put("feed.subscribers_max", "20");
        others.put("feed.catch_ups_max", "2");
        others.put("feed.pending_bytes_max", "128kb");
        others.put("replication.enabled", "false");
        others.put("replication.host", "0.0.0.0");
        others.put("replication.port", "15601");
        others.put("replication.follow", "db1:15600");
        others.put("replication.name", "db2");
        others.put("replication.secret_file", "/etc/synap/replication_secret");
        others.put("replication.bytes_per_second_max", "10mb");
        others.put("replication.log_bytes_max", "2gb");
        others.put("cluster.enabled", "true");
        others.put("cluster.node", "n2");
        others.put("cluster.nodes", "['n1@db1:15700']");
        others.put("cluster.host", "localhost");
        others.put("cluster.trust_local_users", "true");
        others.put("cluster.confirm", "lease");
        others.put("cluster.bootstrap", "false");
        others.put("cluster.keep_data", "true");
        others.put("cluster.spare", "true");
        others.put("cluster.replace_after_seconds", "0");
        others.put("cluster.reads", "member");
        others.put("cluster.auto_rebalance", "true");
        others.put("cluster.advertised_host", "db1.example.com");
        others.put("cluster.advertised_http_port", "30500");
        others.put("cluster.advertised_resp_port", "30380");
        others.put("cluster.external_resp_port", "16380");
        putGrid(others);
        others.put("presence.grace_millis", "0");
        others.put("presence.members_max", "20");
        others.put("presence.rooms_max", "30");
        putRealtime(others);
        others.put("completion.events_max", "10");
        others.put("completion.age_seconds", "60");
        others.put("completion.idle_seconds", "90");
    }

    private static void putGrid(Map<String, String> others) {
        others.put("grid.enabled", "true");
        others.put("grid.cluster", "shop");
        others.put("grid.group", "east");
        others.put("grid.host", "db4");
        others.put("grid.port", "5701");
        others.put("grid.bus_port", "0");
        others.put("grid.raft_address", "db4:15701");
        others.put("grid.seeds", "['db1:15800']");
        others.put("grid.kubernetes_service", "shop/synap-members");
        others.put("grid.kubernetes_api", "https://127.0.0.1:6443");
        others.put("grid.kubernetes_account_dir", "/etc/synap/account");
        others.put("grid.multicast", "239.255.15.80:15801");
    }

    private static void putClients(Map<String, String> others) {
        others.put("auth.enabled", "false");
        others.put("auth.admin_key_file", "admin.key");
        others.put("auth.token_secret_file", "token.secret");
        others.put("auth.token_seconds", "60");
        others.put("auth.token_seconds_max", "7200");
        others.put("auth.audit_room", "audit");
        others.put("auth.audit_events_max", "5");
        others.put("auth.oidc.issuer", "http://127.0.0.1:1");
        others.put("auth.oidc.audience", "synap");
        others.put("auth.oidc.audience_claim", "client_id");
        others.put("auth.oidc.jwks_url", "http://127.0.0.1:1/jwks");
        others.put("auth.oidc.jwks_file", "keys.json");
        others.put("auth.oidc.jwks_token_file", "token");
        others.put("auth.oidc.algorithms", "[ES256]");
        others.put("auth.oidc.user_claim", "name");
        others.put("auth.oidc.grants", "{'stream:user_${sub}': 'watch'}");
        others.put("auth.oidc.leeway_seconds", "5");
        others.put("auth.oidc.refresh_seconds", "5");
        others.put("rate_limit.enabled", "true");
        others.put("rate_limit.preset", "public");
        others.put("rate_limit.requests_per_second", "5");
        others.put("rate_limit.burst_size", "5");
        others.put("rate_limit.expensive_cost", "5");
        others.put("rate_limit.ai_per_minute", "5");
    }

    private static void putRealtime(Map<String, String> others) {
        others.put("realtime.namespaces", "{'chat:': {history: '100', presence: 'automatic'}}");
        others.put("realtime.hook_url", "http://127.0.0.1:3000/hooks");
        others.put("realtime.secret_file", "/run/secrets/hooks");
        others.put("realtime.connect_hook", "true");
        others.put("realtime.disconnect_hook", "true");
        others.put("realtime.headers", "[origin]");
        others.put("realtime.cookies", "[session]");
        others.put("realtime.grants", "{'stream:chat:*': 'read,write'}");
        others.put("realtime.timeout_millis", "5");
        others.put("realtime.calls_max", "6");
        others.put("realtime.connections_max", "7");
        others.put("realtime.answer_bytes_max", "8kb");
    }

    private static void putPerformance(Map<String, String> others) {
        others.put("performance.window_seconds", "120");
        others.put("performance.cpu_percent", "70");
        others.put("performance.memory_percent", "75");
        others.put("performance.disk_percent", "80");
        others.put("performance.error_rate_percent", "1");
        others.put("performance.warning_percent", "10");
        others.put("performance.error_percent", "30");
        others.put("performance.critical_percent", "100");
        others.put("performance.samples_min", "5");
        others.put("performance.floor_micros", "0");
        others.put("performance.search_millis", "50");
        others.put("performance.cache_millis", "1");
        others.put("performance.validation_millis", "0");
        others.put("performance.file_millis", "20");
        others.put("performance.custom_series_max", "10");
        others.put("performance.sentry_dsn_file", "/etc/synap/dsn");
    }
}
