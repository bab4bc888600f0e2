package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A configuration file that changes while the server runs. */
class ConfigReloadTest {
    @TempDir
    Path folder;

    private Path file;

    @BeforeEach
    void write() throws IOException {
        file = folder.resolve("c.yml");
        Files.writeString(file, "http: {port: 1}\nlogging: {level: warn}\n");
    }

    private LiveSettings start(String... sets) {
        return new LiveSettings(ConfigSource.of(file, Map.of("SYNAP_RESP_PORT", "2"), List.of(sets))
                .load());
    }

    private static String source(LiveSettings liveSettings, String name) {
        return liveSettings.describeAll().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow()
                .source();
    }

    @Test
    void reloadAppliesRuntimeSettingsAndListsThoseThatNeedARestart() throws IOException {
        LiveSettings liveSettings = start();
        List<LogLevel> heard = new ArrayList<>();
        liveSettings.onChange(changed -> heard.add(changed.logging().level()));
        Files.writeString(file, "\nlogging: {level: debug}\nhttp: {port: 3}\n");
        assertThat(liveSettings.reload())
                .containsExactlyInAnyOrder(
                        new LiveSettings.ReloadedSetting("http.port", "3", false),
                        new LiveSettings.ReloadedSetting("logging.level", "debug", true));
        assertThat(heard).containsExactly(LogLevel.DEBUG);
        assertThat(liveSettings.config().http().port()).isEqualTo(1);
        assertThat(source(liveSettings, "logging.level")).endsWith("c.yml:2:18");
    }

    @Test
    void commandLineSettingStillOverridesTheConfigFileAfterAReload() throws IOException {
        LiveSettings liveSettings = start("logging.level=error");
        Files.writeString(file, "http: {port: 1}\nlogging: {level: debug}\n");
        assertThat(liveSettings.reload()).isEmpty();
        assertThat(source(liveSettings, "logging.level")).isEqualTo("--set logging.level=error");
        assertThat(source(liveSettings, "resp.port")).isEqualTo("environment variable SYNAP_RESP_PORT");
    }

    @Test
    void reloadOfInvalidFileChangesNothing() throws IOException {
        LiveSettings liveSettings = start();
        Files.writeString(file, "http: {port: 1}\nlogging: {level: debug, format: jsn}\n");
        assertThat(ConfigErrorsTest.problems(liveSettings::reload))
                .singleElement()
                .asString()
                .contains("c.yml:2:", "'json'");
        assertThat(liveSettings.config().logging().level()).isEqualTo(LogLevel.WARN);
    }

    @Test
    void reloadOverridesEarlierConfigSet() {
        LiveSettings liveSettings = start();
        liveSettings.applyLocally(Map.of("logging.level", "trace"));
        assertThat(source(liveSettings, "logging.level")).isEqualTo("CONFIG SET");
        assertThat(liveSettings.reload())
                .containsExactly(new LiveSettings.ReloadedSetting("logging.level", "warn", true));
    }

    @Test
    void reloadUpdatesTheReportedLineNumberOfASettingThatMovedInTheFile() throws IOException {
        LiveSettings liveSettings = start();
        liveSettings.applyLocally(Map.of("logging.level", "warn"));
        Files.writeString(file, "\n\nhttp: {port: 1}\nlogging: {level: warn}\n");
        assertThat(liveSettings.reload()).isEmpty();
        assertThat(source(liveSettings, "http.port")).endsWith("c.yml:3:14");
        assertThat(source(liveSettings, "logging.level")).endsWith("c.yml:4:18");
    }

    /** A listener keeps what it was called with last. */
    @Test
    void listenersReceiveConcurrentSettingChangesInTheOrderTheyWereApplied() throws InterruptedException {
        LiveSettings liveSettings = start();
        Thread other = Thread.ofPlatform().unstarted(() -> liveSettings.applyLocally(Map.of("logging.level", "error")));
        List<LogLevel> heard = new ArrayList<>();
        liveSettings.onChange(changed -> {
            if (other.getState() == Thread.State.NEW) {
                other.start();
                while (other.isAlive() && other.getState() != Thread.State.BLOCKED) {
                    Thread.onSpinWait();
                }
            }
        });
        liveSettings.onChange(changed -> heard.add(changed.logging().level()));
        liveSettings.applyLocally(Map.of("logging.level", "debug"));
        other.join();
        assertThat(heard).containsExactly(LogLevel.DEBUG, LogLevel.ERROR);
    }

    @Test
    void reloadFailsIfTheConfigWasNotLoadedFromAFile() {
        LiveSettings liveSettings = new LiveSettings(SynapConfig.defaults());
        assertThat(ConfigErrorsTest.problems(liveSettings::reload))
                .singleElement()
                .asString()
                .contains("from a file");
        assertThat(source(liveSettings, "http.port")).isEqualTo("default");
    }

    @Test
    void settingChangeBeforeTheNodeHasJoinedWaitsForItsCommit() {
        LiveSettings member = new LiveSettings(SynapConfig.load(
                null, Map.of(), List.of("cluster.enabled=true", "cluster.nodes=[n1@127.0.0.1:15701]")));
        Map<String, String> change = Map.of("resp.idle_timeout_seconds", "700");
        CompletableFuture<Map<String, String>> sent = new CompletableFuture<>();

        CompletionStage<Void> reply = member.commit(change);
        assertThat(reply).isNotDone();
        assertThat(member.pendingChanges()).isEmpty();

        member.setReplicator(changes -> CompletableFuture.completedFuture(sent.complete(changes)));
        assertThat(sent).isCompletedWithValue(change);
        assertThat(reply).isCompleted();
    }

    @Test
    void settingChangeNotYetReplicatedSurvivesInProcessRestart() {
        LiveSettings member = new LiveSettings(SynapConfig.load(
                null, Map.of(), List.of("cluster.enabled=true", "cluster.nodes=[n1@127.0.0.1:15701]")));
        member.applyLocally(Map.of("resp.idle_timeout_seconds", "700"));

        LiveSettings restarted = new LiveSettings(member.localConfigWith(Map.of()));

        assertThat(restarted.pendingChanges()).isEqualTo(member.pendingChanges());
        assertThat(restarted.config().resp()).isEqualTo(member.config().resp());
    }
}
