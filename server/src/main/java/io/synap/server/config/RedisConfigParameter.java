package io.synap.server.config;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.text.ByteSize;
import io.synap.replication.log.FsyncPolicy;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A parameter of Redis's {@code CONFIG GET} and {@code CONFIG SET}, mapped to the corresponding Synap setting.
 * Immutable.
 */
sealed interface RedisConfigParameter {
    String name();

    /** The value in the format of Redis. */
    String value(SynapConfig config);

    /** A read-only parameter. */
    record ReadOnly(String name, Function<SynapConfig, String> reader) implements RedisConfigParameter {
        @Override
        public String value(SynapConfig config) {
            return reader.apply(config);
        }
    }

    /**
     * A parameter that can be changed at runtime.
     *
     * @param path the path of the setting
     * @param valueConverter converts a value from Redis's format to the setting's format; for an invalid value it may
     *     return an empty string, which the setting then rejects
     * @param errorMessage the error for an invalid value
     */
    record Writable(
            String name,
            String path,
            Function<SynapConfig, String> reader,
            UnaryOperator<String> valueConverter,
            String errorMessage)
            implements RedisConfigParameter {
        @Override
        public String value(SynapConfig config) {
            return reader.apply(config);
        }

        /** Converts a Redis value to the setting's text, or returns empty if the value is invalid. */
        Optional<String> toSettingText(String value) {
            String translated = valueConverter.apply(value);
            return setting().type().read(translated).map(_ -> translated);
        }

        private SettingDefinition setting() {
            return SettingCatalogue.INSTANCE.required(path);
        }
    }

    /** A parameter for a Redis feature that Synap does not have. Setting it succeeds, but has no effect. */
    record Ignored(String name, String constantValue) implements RedisConfigParameter {
        @Override
        public String value(SynapConfig config) {
            return constantValue;
        }
    }

    /** All parameters by name. */
    static SequencedMap<String, RedisConfigParameter> all() {
        SequencedMap<String, RedisConfigParameter> all = new LinkedHashMap<>();
        for (RedisConfigParameter parameter : mappedParameters()) {
            all.put(parameter.name(), parameter);
        }
        ignored().forEach(parameter -> all.put(parameter.name(), parameter));
        return all;
    }

    private static List<RedisConfigParameter> mappedParameters() {
        return List.of(
                maxMemoryParameter(),
                evictionPolicyParameter(),
                new ReadOnly("appendonly", config -> config.persistence().enabled() ? "yes" : "no"),
                new ReadOnly(
                        "appendfsync", config -> fsyncName(config.persistence().fsync())),
                new Writable(
                        "save",
                        "persistence.snapshot.interval_seconds",
                        config -> formatSaveRule(config.persistence().snapshot().intervalSeconds()),
                        RedisConfigParameter::shortestSaveInterval,
                        "Invalid save parameters"),
                numberParameter(
                        "timeout",
                        "resp.idle_timeout_seconds",
                        config -> config.resp().idleTimeoutSeconds()),
                numberParameter(
                        "maxclients",
                        "resp.connections_max",
                        config -> config.resp().connectionsMax()),
                numberParameter(
                        "slowlog-log-slower-than",
                        "resp.slowlog_slower_than_micros",
                        config -> config.resp().slowlogSlowerThanMicros()),
                numberParameter(
                        "slowlog-max-len",
                        "resp.slowlog_entries_max",
                        config -> config.resp().slowlogEntriesMax()),
                new ReadOnly("client-output-buffer-limit", config -> formatBufferLimits(config.resp())),
                keyspaceEvents(),
                new ReadOnly("latency-monitor-threshold", _ -> "0"),
                new ReadOnly("latency-tracking", _ -> "no"),
                logLevel(),
                synapOnlyParameter("logging.levels", config -> config.logging().levels()),
                historyParameter("cache_bytes", HistoryConfig::cacheBytes),
                historyParameter("disk_reserve_bytes", HistoryConfig::diskReserveBytes),
                historyParameter("read_timeout_millis", HistoryConfig::readTimeoutMillis),
                historyParameter("room_memory_bytes", HistoryConfig::roomMemoryBytes),
                synapOnlyParameter(
                        "undo.window_seconds", config -> config.undo().windowSeconds()),
                synapOnlyParameter("undo.bytes_max", config -> config.undo().bytesMax()),
                backlogSizeParameter(),
                replicaBandwidthParameter(),
                new ReadOnly("daemonize", _ -> "no"),
                new ReadOnly("databases", _ -> "" + EncodedOperation.DATABASES),
                new ReadOnly("port", config -> Integer.toString(config.resp().port())),
                new ReadOnly("bind", config -> config.resp().host()),
                new ReadOnly(
                        "dir",
                        config -> config.persistence().dir().toAbsolutePath().toString()),
                new ReadOnly("proto-max-bulk-len", config -> Integer.toString(config.valueLimitBytes())),
                new ReadOnly(
                        "client-query-buffer-limit",
                        config -> Long.toString(config.resp().queryBufferBytesMax())));
    }

    private static RedisConfigParameter historyParameter(String name, Function<HistoryConfig, Object> value) {
        return synapOnlyParameter(
                "persistence.history." + name,
                config -> value.apply(config.persistence().history()));
    }

    /**
     * Returns the Redis tuning parameters that have no effect, each with the constant value that is reported for it.
     */
    private static Stream<Ignored> ignored() {
        return Stream.of("""
            hash-max-listpack-entries=128 hash-max-listpack-value=64 hash-max-ziplist-entries=128 hash-max-ziplist-value=64
            zset-max-listpack-entries=128 zset-max-listpack-value=64 zset-max-ziplist-entries=128 zset-max-ziplist-value=64
            set-max-listpack-entries=128 set-max-listpack-value=64 set-max-intset-entries=512 hll-sparse-max-bytes=3000
            list-max-listpack-size=-2 list-max-ziplist-size=-2 list-compress-depth=0
            stream-node-max-entries=100 stream-node-max-bytes=4096 maxmemory-samples=5 lfu-log-factor=10 lfu-decay-time=1
            lazyfree-lazy-eviction=no lazyfree-lazy-expire=no lazyfree-lazy-server-del=no lazyfree-lazy-user-del=no
            lazyfree-lazy-user-flush=no activedefrag=no activerehashing=yes active-expire-effort=1 hz=10 dynamic-hz=yes
            rdbcompression=yes auto-aof-rewrite-percentage=100 auto-aof-rewrite-min-size=67108864 tcp-keepalive=300
            """.strip().split("\\s+", -1))
                .map(pair -> new Ignored(pair.substring(0, pair.indexOf('=')), pair.substring(pair.indexOf('=') + 1)));
    }

    /**
     * Formats {@code client-output-buffer-limit}: the hard limit, soft limit and soft-limit seconds of each client
     * class.
     */
    private static String formatBufferLimits(RespConfig resp) {
        return "normal " + resp.outputBufferBytesMax() + " " + resp.outputWaitBytes() + " "
                + resp.outputStallSeconds() + " slave 0 0 0 pubsub " + resp.pubsubBufferBytesMax() + " "
                + resp.pubsubBufferBytesMax() / 4 + " 60";
    }

    private static Writable maxMemoryParameter() {
        return new Writable(
                "maxmemory",
                "memory.max",
                config -> Long.toString(config.memoryLimitBytes()),
                RedisConfigParameter::parseMaxMemory,
                "argument must be 0, or a memory value of at least "
                        + ByteSize.format(ContainerMemory.BUDGET_BYTES_MIN));
    }

    private static Writable evictionPolicyParameter() {
        return new Writable(
                "maxmemory-policy",
                "memory.policy",
                config -> config.memory().policy().toString(),
                value -> value.toLowerCase(Locale.ROOT),
                mustBeOneOfMessage(SettingCatalogue.INSTANCE
                        .required("memory.policy")
                        .type()
                        .words()));
    }

    private static Writable backlogSizeParameter() {
        return sizeParameter(
                "repl-backlog-size",
                "replication.log_bytes_max",
                config -> config.replication().logBytesMax());
    }

    /** The bandwidth limit per replica. Redis has no equivalent, so the parameter is named after the setting. */
    private static Writable replicaBandwidthParameter() {
        String path = "replication.bytes_per_second_max";
        return sizeParameter(path, path, config -> config.replication().bytesPerSecondMax());
    }

    private static Writable keyspaceEvents() {
        // Redis disables notifications with "", the setting with "off". Redis rejects "off", so it maps to the invalid
        // "".
        return new Writable(
                "notify-keyspace-events",
                "pubsub.notify_keyspace_events",
                config -> config.pubsub().keyspaceEventFlags().text(),
                value -> value.isEmpty() ? PubSubConfig.OFF : value.equals(PubSubConfig.OFF) ? "" : value,
                "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    }

    private static Writable logLevel() {
        return new Writable(
                "loglevel",
                "logging.level",
                config -> toRedisLogLevel(config.logging().level()),
                RedisConfigParameter::fromRedisLogLevel,
                mustBeOneOfMessage(Stream.of(LogLevel.values())
                        .map(RedisConfigParameter::toRedisLogLevel)
                        .toList()));
    }

    /** Exposes a setting that has no Redis equivalent under its own path. */
    private static Writable synapOnlyParameter(String path, Function<SynapConfig, Object> reader) {
        SettingType type = SettingCatalogue.INSTANCE.required(path).type();
        return new Writable(
                path,
                path,
                config -> type.write(reader.apply(config)),
                UnaryOperator.identity(),
                "argument must be " + type.allowed());
    }

    private static Writable sizeParameter(String name, String path, ToLongFunction<SynapConfig> reader) {
        return new Writable(
                name,
                path,
                config -> Long.toString(reader.applyAsLong(config)),
                UnaryOperator.identity(),
                "argument must be "
                        + SettingCatalogue.INSTANCE.required(path).type().allowed());
    }

    private static Writable numberParameter(String name, String path, Function<SynapConfig, Integer> reader) {
        return new Writable(
                name,
                path,
                config -> reader.apply(config).toString(),
                UnaryOperator.identity(),
                "argument must be "
                        + SettingCatalogue.INSTANCE.required(path).type().allowed());
    }

    private static String mustBeOneOfMessage(List<String> words) {
        return "argument(s) must be one of the following: " + String.join(", ", words);
    }

    /**
     * Converts a {@code maxmemory} value. In Redis, {@code k}, {@code m} and {@code g} are powers of 1000, and 0 means
     * no limit, which maps to {@code auto}.
     */
    private static String parseMaxMemory(String value) {
        String text = value.toLowerCase(Locale.ROOT);
        if (text.equals("0")) {
            return "auto";
        }
        if (!text.matches("[0-9]{1,9}[kmg]")) {
            // Redis does not accept "auto", so it maps to the invalid "".
            return text.equals("auto") ? "" : text;
        }
        long bytes = Long.parseLong(text.substring(0, text.length() - 1));
        for (int power = "kmg".indexOf(text.charAt(text.length() - 1)); power >= 0; power--) {
            bytes *= 1000;
        }
        return Long.toString(bytes);
    }

    private static String fsyncName(FsyncPolicy fsync) {
        return fsync == FsyncPolicy.OS ? "no" : fsync.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Formats the snapshot interval as a Redis {@code save} rule: after this many seconds, if there was at least 1
     * change.
     */
    private static String formatSaveRule(int intervalSeconds) {
        return intervalSeconds == 0 ? "" : intervalSeconds + " 1";
    }

    /**
     * Converts the seconds/changes pairs of {@code save} to their shortest interval. The change counts are ignored,
     * because any change triggers a snapshot after the interval.
     */
    private static String shortestSaveInterval(String value) {
        if (value.isBlank()) {
            return "0";
        }
        String[] numbers = value.trim().split("\\s+", -1);
        int shortest = Integer.MAX_VALUE;
        for (int i = 0; i < numbers.length; i++) {
            if (numbers.length % 2 != 0 || !numbers[i].matches("[1-9][0-9]{0,8}")) {
                return "";
            }
            shortest = i % 2 == 0 ? Math.min(shortest, Integer.parseInt(numbers[i])) : shortest;
        }
        return Integer.toString(shortest);
    }

    private static String toRedisLogLevel(LogLevel level) {
        return switch (level) {
            case ERROR -> "nothing";
            case WARN -> "warning";
            case INFO -> "notice";
            case DEBUG -> "verbose";
            case TRACE -> "debug";
        };
    }

    /** Converts a Redis log level to the setting's text, or to the invalid "" if the level is unknown. */
    private static String fromRedisLogLevel(String name) {
        for (LogLevel level : LogLevel.values()) {
            if (toRedisLogLevel(level).equalsIgnoreCase(name)) {
                return level.name().toLowerCase(Locale.ROOT);
            }
        }
        return "";
    }
}
