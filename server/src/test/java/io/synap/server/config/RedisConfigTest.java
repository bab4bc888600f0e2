package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RedisConfigTest {
    private final LiveSettings liveSettings = new LiveSettings(SynapConfig.defaults());
    private final RedisConfig names = new RedisConfig(liveSettings);

    private Optional<String> set(String... pairs) {
        return names.commit(List.of(pairs)).resultNow();
    }

    @Test
    void configGetWildcardReturnsDefaultValues() {
        assertThat(List.copyOf(names.get("*").entrySet()))
                .startsWith(
                        Map.entry(
                                "maxmemory", Long.toString(liveSettings.config().memoryLimitBytes())),
                        Map.entry("maxmemory-policy", "noeviction"),
                        Map.entry("appendonly", "yes"),
                        Map.entry("appendfsync", "always"),
                        Map.entry("save", "3600 1"),
                        Map.entry("timeout", "0"),
                        Map.entry("maxclients", "10000"),
                        Map.entry("slowlog-log-slower-than", "10000"),
                        Map.entry("slowlog-max-len", "128"),
                        Map.entry(
                                "client-output-buffer-limit",
                                "normal 67108864 16777216 60 slave 0 0 0 pubsub 33554432 8388608 60"),
                        Map.entry("notify-keyspace-events", ""),
                        Map.entry("latency-monitor-threshold", "0"),
                        Map.entry("latency-tracking", "no"),
                        Map.entry("loglevel", "notice"),
                        Map.entry("logging.levels", "{}"),
                        Map.entry("persistence.history.cache_bytes", "auto"),
                        Map.entry("persistence.history.disk_reserve_bytes", "auto"),
                        Map.entry("persistence.history.read_timeout_millis", "10000"),
                        Map.entry("persistence.history.room_memory_bytes", "0"),
                        Map.entry("undo.window_seconds", "86400"),
                        Map.entry("undo.bytes_max", "auto"),
                        Map.entry("repl-backlog-size", "1073741824"),
                        Map.entry("replication.bytes_per_second_max", "0"),
                        Map.entry("daemonize", "no"),
                        Map.entry("databases", "16"),
                        Map.entry("port", "6380"),
                        Map.entry("bind", "127.0.0.1"),
                        Map.entry("dir", Path.of("./data").toAbsolutePath().toString()),
                        Map.entry("proto-max-bulk-len", "33554432"),
                        Map.entry("client-query-buffer-limit", "67108864"));
    }

    @Test
    void configGetPatternsAreCaseInsensitiveGlobs() {
        assertThat(names.get("MAXMEMORY*")).containsOnlyKeys("maxmemory", "maxmemory-policy", "maxmemory-samples");
        assertThat(names.get("?ort")).containsOnlyKeys("port");
        assertThat(names.get("max.*")).isEmpty();
        assertThat(names.get("hash-seed")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "maxmemory, 100mb, 104857600",
        "maxmemory, 20M, 20000000",
        "maxmemory, 1g, 1000000000",
        "maxmemory-policy, allkeys-lfu, allkeys-lfu",
        "maxmemory-policy, VOLATILE-TTL, volatile-ttl",
        "appendonly, yes, yes",
        "save, '', ''",
        "save, 900 1 300 10, 300 1",
        "timeout, 30, 30",
        "MaxClients, 7, 7",
        "slowlog-log-slower-than, -1, -1",
        "slowlog-max-len, 0, 0",
        "loglevel, debug, debug",
        "loglevel, verbose, verbose",
        "loglevel, warning, warning",
        "loglevel, nothing, nothing",
        "logging.levels, {io.synap.server.transport.http: debug}, {io.synap.server.transport.http: 'debug'}",
        "persistence.history.cache_bytes, 8mb, 8mb",
        "databases, 16, 16"
    })
    void configGetReturnsNormalizedValueAfterConfigSet(String name, String value, String readBack) {
        assertThat(set(name, value)).isEmpty();
        assertThat(names.get(name).values()).containsExactly(readBack);
    }

    @Test
    void settingMaxmemoryToZeroDerivesTheLimitFromContainerMemory() {
        assertThat(set("maxmemory", "32mb")).isEmpty();
        assertThat(liveSettings.config().memoryLimitBytes()).isEqualTo(32 << 20);
        assertThat(set("maxmemory", "0")).isEmpty();
        assertThat(liveSettings.config().memoryLimitBytes()).isEqualTo(ContainerMemory.budgetBytes());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "maxmemory | 1mb | argument must be 0, or a memory value of at least 16mb",
                "maxmemory | auto | argument must be 0, or a memory value of at least 16mb",
                "maxmemory-policy | x | argument(s) must be one of the following: noeviction, allkeys-lru,"
                        + " allkeys-lfu, volatile-ttl, volatile-lru, volatile-lfu, volatile-random, allkeys-random",
                "appendfsync | everysec | can't set immutable config",
                "save | 900 | Invalid save parameters",
                "save | a 1 | Invalid save parameters",
                "timeout | -1 | argument must be a whole number from 0",
                "maxclients | 0 | argument must be a whole number from 1 to 1000000",
                "loglevel | info | argument(s) must be one of the following:"
                        + " nothing, warning, notice, verbose, debug",
                "logging.levels | {io.synap: verbose} | argument must be a mapping of packages to"
                        + " error, warn, info, debug, trace, such as {io.synap.server.transport.http: debug}",
                "appendonly | no | can't set immutable config",
                "port | 1 | can't set immutable config"
            })
    void configSetRejectsAnInvalidValueWithTheSameErrorTextAsRedis(String name, String value, String problem) {
        assertThat(set(name, value))
                .contains("ERR CONFIG SET failed (possibly related to argument '%s') - %s".formatted(name, problem));
        assertThat(liveSettings.config()).isEqualTo(SynapConfig.defaults());
    }

    @Test
    void configSetRejectsAnUnknownParameterWithTheSameErrorTextAsRedis() {
        assertThat(set("Hash-Seed", "1"))
                .contains("ERR Unknown option or number of arguments for CONFIG SET - 'Hash-Seed'");
    }

    @Test
    void configSetWithMultipleParametersIsAtomic() {
        assertThat(set("timeout", "5", "maxclients", "0")).isPresent();
        assertThat(liveSettings.config()).isEqualTo(SynapConfig.defaults());
        assertThat(set("timeout", "5", "maxclients", "6")).isEmpty();
        assertThat(liveSettings.config().resp().connectionsMax()).isEqualTo(6);
        assertThat(set("timeout", "invalid", "TIMEOUT", "6"))
                .contains("ERR CONFIG SET failed (possibly related to argument 'timeout') - duplicate parameter");
        assertThat(set("timeout")).contains("ERR wrong number of arguments for 'config|set' command");
    }

    @Test
    void listenersAreNotifiedOnlyOfValidChanges() {
        List<EvictionPolicy> heard = new ArrayList<>();
        liveSettings.onChange(config -> heard.add(config.memory().policy()));
        var _ = set("maxmemory-policy", "allkeys-lru");
        var _ = set("maxmemory-policy", "bad");
        assertThat(heard).containsExactly(EvictionPolicy.ALLKEYS_LRU);
    }

    @Test
    void configSetSupportsExactlyTheRuntimeChangeableSettings() {
        List<String> live = SettingCatalogue.INSTANCE.settings().stream()
                .filter(SettingDefinition::live)
                .map(SettingDefinition::path)
                .toList();
        assertThat(RedisConfigParameter.all().values())
                .filteredOn(RedisConfigParameter.Writable.class::isInstance)
                .extracting(parameter -> ((RedisConfigParameter.Writable) parameter).path())
                .containsExactlyInAnyOrderElementsOf(live);
    }
}
