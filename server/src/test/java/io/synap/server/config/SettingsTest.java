package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.replication.log.FsyncPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests every setting's default and its override by file, environment variable and command line. */
class SettingsTest {
    /** A value other than the default for every setting. */
    private static final Map<String, String> OTHERS = others();

    private static final SynapConfig DEFAULTS = SynapConfig.defaults();
    private static final Map<String, Object> DEFAULT_VALUES = SettingCatalogue.INSTANCE.valuesOf(DEFAULTS);

    @TempDir
    static Path folder;

    @Test
    void defaultConfigMatchesExpectedValues() {
        assertThat(SynapConfig.defaults())
                .isEqualTo(new SynapConfig(
                        new ServerConfig(OptionalInt.empty(), Transport.AUTO),
                        defaultHttp(),
                        new SseConfig(1 << 20, 120, 15),
                        new WebSocketConfig(true, 4 << 20, 8 << 20, 0, 10_000, 64, 30, 90, 120),
                        defaultResp(),
                        defaultTls(),
                        new MemoryConfig(OptionalLong.empty(), EvictionPolicy.NOEVICTION, 100),
                        new PersistenceConfig(
                                true,
                                Path.of("./data"),
                                FsyncPolicy.ALWAYS,
                                64 << 20,
                                16 << 20,
                                new SnapshotConfig(512 << 20, 3600, 64 << 20),
                                new HistoryConfig(OptionalLong.empty(), OptionalLong.empty(), 10_000, 0)),
                        new UndoConfig(86_400, OptionalLong.empty()),
                        defaultLimits(),
                        new ScriptsConfig(30_000, 2000, 64 << 20, true),
                        new PubSubConfig(250_000, 1024, 0, 10_000, 1 << 20, SlowConsumer.DISCONNECT, "off"),
                        new MetricsConfig(true, "synap_", Map.of(), true, 100),
                        new PerformanceConfig(
                                60, 80, 85, 90, 5, 20, 25, 50, 30, 1000, 500, 10, 5, 100, 1000, Optional.empty()),
                        defaultLogging(),
                        new ExpiryConfig(10, 200),
                        new FeedConfig(10_000, 8, 1 << 20),
                        defaultReplication(),
                        defaultCluster(),
                        defaultGrid(),
                        new PresenceConfig(5_000, 10_000, 10_000),
                        defaultRealtime(),
                        new CompletionConfig(1_000, 86_400, 3_600),
                        defaultAuth(),
                        new RateLimitConfig(false, RateLimitPreset.NONE, 1000, 100, 10, 60),
                        defaultLogs(),
                        new MonitorConfig(
                                List.of(),
                                "synap",
                                OptionalLong.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                defaultWindows()),
                        new ReplayConfig(List.of(), List.of(), 10_000, 8, "secrets", 64 << 10, 100, 72, 32 << 20),
                        new JobsConfig(true, List.of(), 0, 1000, false)));
    }

    private static ClusterConfig defaultCluster() {
        return new ClusterConfig(
                false,
                "n1",
                List.of(),
                "127.0.0.1",
                false,
                ReadProof.QUORUM,
                true,
                false,
                false,
                600,
                ReadLocation.LEADER,
                false,
                Optional.empty(),
                0,
                0,
                0);
    }

    private static RespConfig defaultResp() {
        return new RespConfig(
                true,
                "127.0.0.1",
                6380,
                10_000,
                64 << 20,
                16 << 20,
                60,
                32 << 20,
                0,
                64 << 20,
                0,
                10_000,
                128,
                "mymaster");
    }

    private static LimitsConfig defaultLimits() {
        OptionalLong auto = OptionalLong.empty();
        return new LimitsConfig(
                auto, 0, 1 << 20, 64 << 10, 1000, 10_000, 300_000, 1 << 20, 10_000, 100_000, 10_000, 1000, 1000);
    }

    private static HttpConfig defaultHttp() {
        return new HttpConfig(
                true,
                "127.0.0.1",
                15500,
                10_000,
                10 << 20,
                16 << 10,
                60,
                32 << 10,
                List.of("loopback"),
                List.of(),
                Optional.empty(),
                List.of(),
                0);
    }

    private static RealtimeConfig defaultRealtime() {
        return new RealtimeConfig(
                Map.of(),
                Optional.empty(),
                Optional.empty(),
                false,
                false,
                List.of(),
                List.of(),
                Map.of(),
                2000,
                4096,
                64,
                256 << 10);
    }

    private static LogsConfig defaultLogs() {
        return new LogsConfig(
                true,
                1,
                OptionalLong.empty(),
                OptionalLong.empty(),
                Map.of(),
                OptionalLong.empty(),
                96 << 20,
                48 << 20,
                20_000,
                Optional.empty(),
                "personal",
                Map.of(),
                7,
                OptionalLong.empty(),
                1 << 20,
                OptionalLong.empty(),
                16 << 20,
                256 << 20,
                5000,
                64 << 20,
                1 << 30,
                8,
                200_000,
                512 << 20,
                true,
                90,
                Optional.empty(),
                Optional.empty(),
                "127.0.0.1",
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty(),
                587,
                "starttls",
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                "synap@localhost",
                new AiConfig(
                        Map.of(), List.of(), List.of(), 16_384, "auto", 60_000, 3, 500, 5, 30, 3600, 1000, 16 << 20));
    }

    private static WindowsConfig defaultWindows() {
        return new WindowsConfig(10, 500, 2, 35, 400, 32 << 20, 32 << 20, 32 << 20);
    }

    private static TlsConfig defaultTls() {
        return new TlsConfig(
                false,
                false,
                false,
                Path.of("./tls/server.crt"),
                Path.of("./tls/server.key"),
                ClientCertificates.NONE,
                Path.of("./tls/clients.crt"),
                Path.of("./tls/servers.crt"),
                Optional.empty());
    }

    private static GridConfig defaultGrid() {
        return new GridConfig(
                false,
                "synap",
                "main",
                "127.0.0.1",
                15800,
                15900,
                Optional.empty(),
                List.of(),
                Optional.empty(),
                "https://kubernetes.default.svc",
                "/var/run/secrets/kubernetes.io/serviceaccount",
                Optional.empty());
    }

    private static ReplicationConfig defaultReplication() {
        return new ReplicationConfig(
                true, "127.0.0.1", 15600, Optional.empty(), Optional.empty(), Optional.empty(), 0, 1 << 30);
    }

    private static LoggingConfig defaultLogging() {
        return new LoggingConfig(
                LogLevel.INFO,
                Map.of(),
                LogFormat.AUTO,
                LogOutput.STDERR,
                Path.of("./logs/synap.log"),
                100 << 20,
                30,
                1 << 30,
                Optional.empty(),
                Optional.empty());
    }

    private static AuthConfig defaultAuth() {
        return new AuthConfig(
                true,
                Optional.empty(),
                Optional.empty(),
                3600,
                86_400,
                "synap-audit",
                100_000,
                new OidcConfig(
                        Optional.empty(),
                        List.of(),
                        "aud",
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of("RS256"),
                        "sub",
                        Map.of(),
                        30,
                        300));
    }

    @Test
    void testDataCoversEveryDeclaredSetting() {
        assertThat(settings().map(SettingDefinition::path)).containsExactlyElementsOf(OTHERS.keySet());
    }

    @ParameterizedTest
    @MethodSource("settings")
    void everySettingCanBeSetInTheConfigFile(SettingDefinition setting) throws IOException {
        assertChanged(setting, SynapConfig.load(fileWith(setting), Map.of(), List.of()));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void everySettingCanBeSetByAnEnvironmentVariable(SettingDefinition setting) {
        String name = "SYNAP_" + setting.path().replace('.', '_').toUpperCase(Locale.ROOT);
        assertChanged(setting, load(Map.of(name, other(setting)), List.of()));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void everySettingCanBeSetOnTheCommandLine(SettingDefinition setting) {
        assertChanged(setting, load(Map.of(), List.of(setting.path() + "=" + other(setting))));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void runtimeChangeIsRejectedForSettingsThatNeedARestart(SettingDefinition setting) {
        LiveSettings liveSettings = new LiveSettings(DEFAULTS);
        Map<String, String> change = Map.of(setting.path(), other(setting));
        if (setting.live()) {
            liveSettings.applyLocally(change);
            assertChanged(setting, liveSettings.config());
        } else {
            assertThat(ConfigErrorsTest.problems(() -> liveSettings.applyLocally(change)))
                    .containsExactly(setting.path() + ": cannot change while the server runs");
        }
    }

    @ParameterizedTest
    @MethodSource("settings")
    void settingValueRoundTripsThroughCanonicalText(SettingDefinition setting) {
        Object value = setting.type().read(other(setting)).orElseThrow();
        assertThat(setting.type().read(setting.type().write(value))).contains(value);
        assertThat(setting.type().read(setting.defaultText())).contains(setting.defaultValue());
    }

    @Test
    void commandLineOverridesEnvironmentWhichOverridesFile() throws IOException {
        Path file = file("http:\n  port: 1\nresp:\n  port: 2\nexpiry:\n  batch: 3\n");
        SynapConfig config = SynapConfig.load(
                file, Map.of("SYNAP_HTTP_PORT", "4", "SYNAP_RESP_PORT", "5"), List.of("http.port=6", "http.port=7"));
        assertThat(config.http().port()).isEqualTo(7);
        assertThat(config.resp().port()).isEqualTo(5);
        assertThat(config.expiry().batch()).isEqualTo(3);
        assertThat(config.expiry().intervalMillis()).isEqualTo(10);
    }

    @Test
    void configFileLookupFallsBackToWorkingDirectoryThenDefaults(@TempDir Path working) throws IOException {
        assertThat(SynapConfig.load(null, working, Map.of(), List.of())).isEqualTo(SynapConfig.defaults());
        Files.writeString(working.resolve("config.yml"), "http: {port: 1}");
        assertThat(SynapConfig.load(null, working, Map.of(), List.of()).http().port())
                .isEqualTo(1);
        Path named = file("http: {port: 2}");
        Map<String, String> environment = Map.of("SYNAP_CONFIG", named.toString());
        assertThat(SynapConfig.load(null, working, environment, List.of())
                        .http()
                        .port())
                .isEqualTo(2);
    }

    @Test
    void emptyConfigFileOrEmptySectionsYieldTheDefaultSettings() throws IOException {
        for (String text : List.of("", "# nothing\n", "---\n", "http:\n  # port: 1\nresp:\n")) {
            assertThat(SynapConfig.load(file(text), Map.of(), List.of())).isEqualTo(SynapConfig.defaults());
        }
    }

    @Test
    void booleansHaveAllSpellingsOfYaml() throws IOException {
        for (String word : List.of("true", "True", "TRUE", "false", "False", "FALSE")) {
            SynapConfig expected = load(Map.of(), List.of("metrics.host=" + Boolean.parseBoolean(word)));
            Path file = file("metrics: {host: " + word + "}");
            assertThat(SynapConfig.load(file, Map.of(), List.of())).isEqualTo(expected);
            assertThat(load(Map.of("SYNAP_METRICS_HOST", word), List.of())).isEqualTo(expected);
        }
    }

    @Test
    void sizeUnitsDurationsAndTildePathsAreParsed() {
        SynapConfig config = load(
                Map.of("SYNAP_MEMORY_MAX", "512MiB"),
                List.of(
                        "http.body_bytes_max=20m",
                        "http.idle_timeout_seconds=1h30m",
                        "expiry.interval_millis=1s",
                        "persistence.dir=~/synap"));
        assertThat(config.memory().limitBytes()).isEqualTo(512L << 20);
        assertThat(config.http().bodyBytesMax()).isEqualTo(20 << 20);
        assertThat(config.http().idleTimeoutSeconds()).isEqualTo(5400);
        assertThat(config.expiry().intervalMillis()).isEqualTo(1000);
        assertThat(config.persistence().dir()).isAbsolute().endsWithRaw(Path.of("synap"));
    }

    @Test
    void defaultDataMemoryIs60PercentOfContainerMemoryButAtLeast16Mb() {
        assertThat(ContainerMemory.share(1000L << 20)).isEqualTo(600L << 20);
        assertThat(ContainerMemory.share(1 << 20)).isEqualTo(16 << 20);
        assertThat(SynapConfig.defaults().memory().limitBytes()).isGreaterThan(16 << 20);
    }

    @Test
    void autoEventLoopCountResolvesToPositiveNumber() {
        ServerConfig server = SynapConfig.defaults().server();
        assertThat(server.eventLoopCount()).isPositive();
    }

    private static void assertChanged(SettingDefinition setting, SynapConfig config) {
        Map<String, Object> expected = new LinkedHashMap<>(DEFAULT_VALUES);
        Object value = setting.type().read(other(setting)).orElseThrow();
        assertThat(value).isNotEqualTo(setting.defaultValue());
        expected.put(setting.path(), value);
        assertThat(SettingCatalogue.INSTANCE.valuesOf(config)).isEqualTo(expected);
    }

    private SynapConfig load(Map<String, String> environment, List<String> sets) {
        return SynapConfig.load(null, folder, environment, sets);
    }

    private Path fileWith(SettingDefinition setting) throws IOException {
        List<String> lines = new ArrayList<>();
        String indent = "";
        for (String name : setting.path().split("\\.", -1)) {
            lines.add(indent + name + ":");
            indent += "  ";
        }
        return file(String.join("\n", lines) + " " + other(setting) + "\n");
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("test.yml"), text);
    }

    private static String other(SettingDefinition setting) {
        return Objects.requireNonNull(OTHERS.get(setting.path()));
    }

    static Stream<SettingDefinition> settings() {
        return SettingCatalogue.INSTANCE.settings().stream();
    }

    private static Map<String, String> others() {
        Map<String, String> others = new LinkedHashMap<>();
        NonDefaultSettings.putAll(others);
        putLogs(others);
        putAi(others);
        putMonitor(others);
        putJobs(others);
        return others;
    }

    private static void putMonitor(Map<String, String> others) {
        others.put("monitor.paths", "[/kv/*]");
        others.put("monitor.project", "edge");
        others.put("monitor.retention_bytes", "1mb");
        others.put("monitor.geo_header", "X-Country");
        others.put("monitor.geo_file", "/var/lib/city.mmdb");
        Stream.of("grace_minutes", "endpoints_max", "minute_days", "hour_days", "day_days")
                .forEach(name -> others.put("monitor.windows." + name, "7"));
        Stream.of("minute", "hour", "day").forEach(level -> others.put("monitor.windows." + level + "_bytes", "2mb"));
        others.put("replay.allowed_hosts", "[staging]");
        others.put("replay.blocked_paths", "[/admin]");
        others.put("replay.timeout_millis", "5");
        others.put("replay.concurrent_max", "2");
        others.put("replay.redaction", "personal");
        others.put("replay.body_bytes_max", "2kb");
        others.put("replay.snapshots_per_second", "3");
        others.put("replay.retention_hours", "4");
        others.put("replay.retention_bytes", "2mb");
    }

    private static void putAi(Map<String, String> others) {
        others.put("logs.ai.providers", "{local: {type: compatible, url: 'http://localhost:11434/v1'}}");
        others.put("logs.ai.default_providers", "['openai:small']");
        others.put("logs.ai.special_addresses", "[100.64.0.7]");
        others.put("logs.ai.answer_tokens", "4096");
        others.put("logs.ai.reasoning_effort", "high");
        others.put("logs.ai.timeout_millis", "10s");
        others.put("logs.ai.attempts", "1");
        others.put("logs.ai.retry_delay_millis", "0");
        others.put("logs.ai.breaker_failures", "2");
        others.put("logs.ai.breaker_seconds", "1m");
        others.put("logs.ai.cache_seconds", "60");
        others.put("logs.ai.cache_entries_max", "0");
        others.put("logs.ai.cache_bytes_max", "2mb");
    }

    private static void putJobs(Map<String, String> others) {
        others.put("jobs.enabled", "false");
        others.put("jobs.webhook_hosts", "[hooks.example.com]");
        others.put("jobs.waiting_max", "10");
        others.put("jobs.history_max", "20");
        others.put("jobs.defaults_paused", "true");
    }

    private static void putLogs(Map<String, String> others) {
        others.put("logs.enabled", "false");
        others.put("logs.worker_threads", "0");
        others.put("logs.stored_bytes_max", "1gb");
        others.put("logs.project_bytes_max", "8mb");
        others.put("logs.project_ceilings", "{shop: 2gb}");
        others.put("logs.heap_bytes_max", "16mb");
        others.put("logs.memory_bytes_max", "8mb");
        others.put("logs.vector_bytes_max", "4mb");
        others.put("logs.knowledge_entries_max", "5");
        others.put("logs.model_folder", "/opt/model");
        others.put("logs.redaction", "secrets");
        others.put("logs.redaction_patterns", "{customer: 'C-[0-9]+'}");
        others.put("logs.retention_days", "0");
        others.put("logs.retention_bytes", "1gb");
        others.put("logs.history_memory_bytes", "0");
        others.put("logs.history_bytes_max", "20gb");
        others.put("logs.backlog_bytes_max", "1mb");
        others.put("logs.index_free_bytes_min", "1gb");
        others.put("logs.search_timeout_millis", "100");
        others.put("logs.request_bytes_max", "1mb");
        others.put("logs.upload_bytes_max", "50mb");
        others.put("logs.uploads_max", "2");
        others.put("logs.analyses_max", "10");
        others.put("logs.analyses_bytes_max", "1mb");
        others.put("logs.sharing", "false");
        others.put("logs.share_days_max", "30");
        others.put("logs.scan_command", "clamscan -");
        others.put("logs.scan_icap", "icap://127.0.0.1/scan");
        others.put("logs.listen_host", "127.0.0.2");
        others.put("logs.allowed_ports", "[514, 5140-5149]");
        others.put("logs.allowed_folders", "[/var/log]");
        others.put("logs.commands", "{app-journal: journalctl -f}");
        others.put("logs.allowed_hosts", "[127.0.0.1:8080]");
        others.put("logs.webhook_hosts", "[127.0.0.1:8080]");
        others.put("logs.mail_recipients", "[ops@example.com]");
        others.put("logs.smtp_host", "127.0.0.1");
        others.put("logs.smtp_port", "465");
        others.put("logs.smtp_tls", "tls");
        others.put("logs.smtp_ca_file", "ca.crt");
        others.put("logs.smtp_user", "ada");
        others.put("logs.smtp_password_file", "password");
        others.put("logs.smtp_from", "ada@example.com");
    }
}
