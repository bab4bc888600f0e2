package io.synap.server.config;

import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Settings that are allowed separately, but not together. The problem is reported at the first one. */
record SettingConflict(List<String> paths, String message) {
    /** Only localhost is allowed as a name: another one that starts with 127. could have any address. */
    static final Pattern LOOPBACK = Pattern.compile("localhost|::1|127(\\.[0-9]{1,3}){3}");

    /** The maximum size of a command in addition to key and value. */
    private static final long COMMAND_OVERHEAD_BYTES = 1024;

    /** All conflicts in a configuration. */
    static List<SettingConflict> of(SynapConfig config) {
        List<SettingConflict> conflicts = new ArrayList<>();
        listeners(config, conflicts);
        sizes(config, conflicts);
        buffers(config.resp(), conflicts);
        tokens(config.auth(), conflicts);
        logs(config.logging(), conflicts);
        if (config.replication().follow().isPresent() && !config.persistence().enabled()) {
            conflicts.add(new SettingConflict(
                    List.of("replication.follow", "persistence.enabled"),
                    "a replica stores what it receives, so persistence.enabled must be true"));
        }
        cluster(config, conflicts);
        conflicts.addAll(config.grid().conflicts(config));
        conflicts.addAll(config.logs().ai().conflicts());
        conflicts.addAll(config.realtime().conflicts(config.auth()));
        config.logs().redactionPatterns().forEach((name, regex) -> {
            try {
                var _ = new BoundedRegexCompiler().compile(regex);
            } catch (IllegalArgumentException invalid) {
                conflicts.add(
                        new SettingConflict(List.of("logs.redaction_patterns"), name + ": " + invalid.getMessage()));
            }
        });
        return conflicts;
    }

    private static void cluster(SynapConfig config, List<SettingConflict> conflicts) {
        ClusterConfig cluster = config.cluster();
        if (!cluster.enabled()) {
            return;
        }
        if (!isLoopback(cluster.host()) && !config.tls().replication()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.host", "tls.replication"),
                    "members on other machines need certificates, so tls.replication must be true"));
        }
        if ((config.tls().http() || config.tls().resp()) && !config.tls().replication()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.enabled", "tls.replication"),
                    "members pass on requests to the leader's ports, whose certificate they check with tls.primary_ca,"
                            + " so tls.replication must be true"));
        }
        if (!config.persistence().enabled()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.enabled", "persistence.enabled"),
                    "a member stores what was agreed on, so persistence.enabled must be true"));
        }
        if (config.replication().follow().isPresent()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.enabled", "replication.follow"), "a member of a cluster follows nobody else"));
        }
    }

    private static void listeners(SynapConfig config, List<SettingConflict> conflicts) {
        HttpConfig http = config.http();
        RespConfig resp = config.resp();
        withoutPort(conflicts, "http", http.enabled(), http.host());
        withoutPort(conflicts, "resp", resp.enabled(), resp.host());
        boolean isRespPort = resp.enabled() && http.grpcPort() == resp.port() && overlap(http.host(), resp.host());
        if (http.enabled() && http.grpcPort() != 0 && (isRespPort || http.grpcPort() == http.port())) {
            conflicts.add(new SettingConflict(
                    List.of("http.grpc_port", isRespPort ? "resp.port" : "http.port"),
                    "both are " + http.grpcPort() + "; two listeners need two ports"));
        }
        if (http.enabled()
                && resp.enabled()
                && http.port() == resp.port()
                && http.port() != 0
                && overlap(http.host(), resp.host())) {
            conflicts.add(new SettingConflict(
                    List.of("resp.port", "http.port"), "both are " + http.port() + "; two listeners need two ports"));
        }
    }

    private static void withoutPort(List<SettingConflict> conflicts, String section, boolean enabled, String host) {
        if (enabled && host.matches("[^:]*:[0-9]+|.*://.*")) {
            conflicts.add(new SettingConflict(
                    List.of(section + ".host"),
                    "'" + host + "' is more than a name or an IP address; the port is the setting " + section
                            + ".port"));
        }
    }

    static boolean isLoopback(String host) {
        return LOOPBACK.matcher(host).matches();
    }

    private static boolean overlap(String left, String right) {
        return left.equals(right) || isEveryInterface(left) || isEveryInterface(right);
    }

    private static boolean isEveryInterface(String host) {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    private static void sizes(SynapConfig config, List<SettingConflict> conflicts) {
        PersistenceConfig log = config.persistence();
        LimitsConfig limits = config.limits();
        // A query buffer that holds only the smaller default is accepted, and then limits values.
        long value = limits.valueBytesMax();
        long command = value + EncodedOperation.KEY_BYTES_MAX + COMMAND_OVERHEAD_BYTES;
        atLeast(
                conflicts,
                List.of("persistence.snapshot.log_bytes", "persistence.segment_bytes"),
                log.snapshot().logBytes(),
                log.segmentBytes(),
                "the log is trimmed by whole segments");
        atLeast(
                conflicts,
                List.of("resp.query_buffer_bytes_max", "limits.value_bytes_max"),
                config.resp().queryBufferBytesMax(),
                command,
                "a command with the largest key and value must fit into it");
    }

    private static void buffers(RespConfig resp, List<SettingConflict> conflicts) {
        // A configuration is valid on every machine or on none.
        long all = resp.buffersBytesMax() == 0 ? DirectMemory.RESP_BYTES : resp.buffersBytesMax();
        atLeast(
                conflicts,
                List.of("resp.output_buffer_bytes_max", "resp.output_wait_bytes"),
                resp.outputBufferBytesMax(),
                resp.outputWaitBytes(),
                "requests must wait before their replies reach the limit");
        atLeast(
                conflicts,
                List.of("resp.buffers_bytes_max", "resp.pubsub_buffer_bytes_max"),
                all,
                resp.pubsubBufferBytesMax(),
                "one subscriber must be able to use its share");
        atLeast(
                conflicts,
                List.of("resp.buffers_bytes_max", "resp.output_buffer_bytes_max", "resp.query_buffer_bytes_max"),
                all,
                Math.max(resp.outputBufferBytesMax(), resp.queryBufferBytesMax()),
                "one connection must be able to use its share");
    }

    private static void tokens(AuthConfig auth, List<SettingConflict> conflicts) {
        if (auth.tokenSeconds() > auth.tokenSecondsMax()) {
            conflicts.add(new SettingConflict(
                    List.of("auth.token_seconds", "auth.token_seconds_max"),
                    auth.tokenSeconds() + " is more than the maximum of " + auth.tokenSecondsMax()));
        }
    }

    private static void logs(LoggingConfig logging, List<SettingConflict> conflicts) {
        if (logging.output() == LogOutput.HTTP && logging.url().isEmpty()) {
            conflicts.add(new SettingConflict(
                    List.of("logging.url", "logging.output"), "the output http needs the address of a collector"));
        }
        if (logging.file().toString().contains("%")) {
            conflicts.add(new SettingConflict(List.of("logging.file"), "the path must not contain '%'"));
        }
        atLeast(
                conflicts,
                List.of("logging.files_bytes_max", "logging.file_bytes_max"),
                logging.filesBytesMax(),
                logging.fileBytesMax(),
                "all files together cannot be smaller than one");
    }

    private static void atLeast(
            List<SettingConflict> conflicts, List<String> paths, long actual, long least, String reason) {
        if (actual < least) {
            String others = String.join(" and ", paths.subList(1, paths.size()));
            String message = "%s is less than the %s that %s require: %s"
                    .formatted(ByteSize.format(actual), ByteSize.format(least), others, reason);
            conflicts.add(new SettingConflict(paths, message));
        }
    }
}
