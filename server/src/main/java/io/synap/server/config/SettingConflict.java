package io.synap.server.config;

import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.text.ByteSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** A combination of settings that are valid separately, but not together. The problem is reported at the first path. */
record SettingConflict(List<String> paths, String message) {
    /**
     * Matches loopback addresses. The only accepted host name is localhost: a name that merely starts with "127." could
     * resolve to any address.
     */
    static final Pattern LOOPBACK = Pattern.compile("localhost|::1|127(\\.[0-9]{1,3}){3}");

    /** The allowance for the part of a command that is neither key nor value. */
    private static final long COMMAND_OVERHEAD_BYTES = 1024;

    /** All conflicts in a configuration. */
    static List<SettingConflict> findAll(SynapConfig config) {
        List<SettingConflict> conflicts = new ArrayList<>();
        checkListeners(config, conflicts);
        checkSizes(config, conflicts);
        checkBuffers(config.resp(), conflicts);
        checkTokens(config.auth(), conflicts);
        checkLogging(config.logging(), conflicts);
        if (config.replication().follow().isPresent() && !config.persistence().enabled()) {
            conflicts.add(new SettingConflict(
                    List.of("replication.follow", "persistence.enabled"),
                    "a replica stores what it receives, so persistence.enabled must be true"));
        }
        checkCluster(config, conflicts);
        config.backup().path().ifPresent(folder -> checkBackupFolder(folder, config.persistence(), conflicts));
        conflicts.addAll(config.grid().conflicts(config));
        conflicts.addAll(config.logs().ai().conflicts());
        conflicts.addAll(config.auth().oidc().conflicts());
        conflicts.addAll(config.realtime().conflicts(config.auth()));
        config.logs().redactionPatterns().forEach((name, regex) -> {
            try {
                var _ = new BoundedRegexCompiler().compile(regex);
            } catch (IllegalArgumentException e) {
                conflicts.add(new SettingConflict(List.of("logs.redaction_patterns"), name + ": " + e.getMessage()));
            }
        });
        return conflicts;
    }

    private static void checkCluster(SynapConfig config, List<SettingConflict> conflicts) {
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
                    "members forward requests to the leader's ports, whose certificate they check with tls.primary_ca,"
                            + " so tls.replication must be true"));
        }
        if (cluster.externalRespPort() != 0
                && cluster.externalRespPort() == config.resp().port()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.external_resp_port", "resp.port"),
                    "both are " + cluster.externalRespPort() + "; two listeners need two ports"));
        }
        if (!config.persistence().enabled()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.enabled", "persistence.enabled"),
                    "a member stores the Raft log, so persistence.enabled must be true"));
        }
        if (config.replication().follow().isPresent()) {
            conflicts.add(new SettingConflict(
                    List.of("cluster.enabled", "replication.follow"), "a cluster member cannot also be a replica"));
        }
    }

    private static void checkBackupFolder(Path folder, PersistenceConfig persistence, List<SettingConflict> conflicts) {
        if (!persistence.enabled()) {
            conflicts.add(new SettingConflict(
                    List.of("backup.folder", "persistence.enabled"),
                    "a backup copies the stored files, so persistence.enabled must be true"));
        } else if (folder.startsWith(persistence.dir().toAbsolutePath().normalize())) {
            conflicts.add(new SettingConflict(
                    List.of("backup.folder", "persistence.dir"),
                    "the backups would be lost with the data folder; choose a folder outside it"));
        }
    }

    private static void checkListeners(SynapConfig config, List<SettingConflict> conflicts) {
        HttpConfig http = config.http();
        RespConfig resp = config.resp();
        checkHostHasNoPort(conflicts, "http", http.enabled(), http.host());
        checkHostHasNoPort(conflicts, "resp", resp.enabled(), resp.host());
        boolean grpcClashesWithResp =
                resp.enabled() && http.grpcPort() == resp.port() && hostsOverlap(http.host(), resp.host());
        if (http.enabled() && http.grpcPort() != 0 && (grpcClashesWithResp || http.grpcPort() == http.port())) {
            conflicts.add(new SettingConflict(
                    List.of("http.grpc_port", grpcClashesWithResp ? "resp.port" : "http.port"),
                    "both are " + http.grpcPort() + "; two listeners need two ports"));
        }
        if (http.enabled()
                && resp.enabled()
                && http.port() == resp.port()
                && http.port() != 0
                && hostsOverlap(http.host(), resp.host())) {
            conflicts.add(new SettingConflict(
                    List.of("resp.port", "http.port"), "both are " + http.port() + "; two listeners need two ports"));
        }
    }

    private static void checkHostHasNoPort(
            List<SettingConflict> conflicts, String section, boolean enabled, String host) {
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

    private static boolean hostsOverlap(String left, String right) {
        return left.equals(right) || isWildcardAddress(left) || isWildcardAddress(right);
    }

    private static boolean isWildcardAddress(String host) {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    private static void checkSizes(SynapConfig config, List<SettingConflict> conflicts) {
        PersistenceConfig persistence = config.persistence();
        LimitsConfig limits = config.limits();
        // If limits.value_bytes_max is auto, this is a fixed default, which can be below the effective limit. Only that
        // default must fit into the query buffer; larger values are limited by the buffer at runtime.
        long valueBytes = limits.valueBytesMax();
        long commandBytes = valueBytes + EncodedOperation.KEY_BYTES_MAX + COMMAND_OVERHEAD_BYTES;
        checkAtLeast(
                conflicts,
                List.of("persistence.snapshot.log_bytes", "persistence.segment_bytes"),
                persistence.snapshot().logBytes(),
                persistence.segmentBytes(),
                "the log is trimmed by whole segments");
        checkAtLeast(
                conflicts,
                List.of("resp.query_buffer_bytes_max", "limits.value_bytes_max"),
                config.resp().queryBufferBytesMax(),
                commandBytes,
                "a command with the largest key and value must fit into it");
    }

    private static void checkBuffers(RespConfig resp, List<SettingConflict> conflicts) {
        // The value 0 means that the budget is derived at startup. Validate against its fixed minimum in that case, so
        // that validity does not depend on the machine.
        long totalBufferBytes =
                resp.buffersBytesMax() == 0 ? DirectMemory.RESP_DEFAULT_BYTES_MIN : resp.buffersBytesMax();
        checkAtLeast(
                conflicts,
                List.of("resp.output_buffer_bytes_max", "resp.output_wait_bytes"),
                resp.outputBufferBytesMax(),
                resp.outputWaitBytes(),
                "requests must wait before their replies reach the limit");
        checkAtLeast(
                conflicts,
                List.of("resp.buffers_bytes_max", "resp.pubsub_buffer_bytes_max"),
                totalBufferBytes,
                resp.pubsubBufferBytesMax(),
                "one subscriber must be able to use its share");
        checkAtLeast(
                conflicts,
                List.of("resp.buffers_bytes_max", "resp.output_buffer_bytes_max", "resp.query_buffer_bytes_max"),
                totalBufferBytes,
                Math.max(resp.outputBufferBytesMax(), resp.queryBufferBytesMax()),
                "one connection must be able to use its share");
    }

    private static void checkTokens(AuthConfig auth, List<SettingConflict> conflicts) {
        if (auth.tokenSeconds() > auth.tokenSecondsMax()) {
            conflicts.add(new SettingConflict(
                    List.of("auth.token_seconds", "auth.token_seconds_max"),
                    auth.tokenSeconds() + " is more than the maximum of " + auth.tokenSecondsMax()));
        }
    }

    private static void checkLogging(LoggingConfig logging, List<SettingConflict> conflicts) {
        if (logging.output() == LogOutput.HTTP && logging.url().isEmpty()) {
            conflicts.add(new SettingConflict(
                    List.of("logging.url", "logging.output"), "the output http needs the address of a collector"));
        }
        if (logging.file().toString().contains("%")) {
            conflicts.add(new SettingConflict(List.of("logging.file"), "the path must not contain '%'"));
        }
        checkAtLeast(
                conflicts,
                List.of("logging.files_bytes_max", "logging.file_bytes_max"),
                logging.filesBytesMax(),
                logging.fileBytesMax(),
                "all files together cannot be smaller than one");
    }

    /**
     * Adds a conflict if {@code actual}, the byte size set at the first path, is below the {@code minimum} that the
     * other paths imply.
     */
    private static void checkAtLeast(
            List<SettingConflict> conflicts, List<String> paths, long actual, long minimum, String reason) {
        if (actual < minimum) {
            String others = String.join(" and ", paths.subList(1, paths.size()));
            String message = "%s is less than the %s that %s require: %s"
                    .formatted(ByteSize.format(actual), ByteSize.format(minimum), others, reason);
            conflicts.add(new SettingConflict(paths, message));
        }
    }
}
