package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.snapshot.SnapshotFiles;
import io.synap.replication.undo.UndoFolder;
import io.synap.replication.undo.UndoSource;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The undo archive of a real server, with its settings, its status and its metrics. */
@Tag("ci")
final class UndoWindowTest {
    private static final String STATUS = "GET /api/v1/info?section=undo";

    @TempDir
    Path folder;

    @Test
    void defaultWindowReachesBackToTheFirstWriteAndSurvivesARestart() throws Exception {
        long startMillis = System.currentTimeMillis();
        long earliestMillis;
        try (TestServer server = start()) {
            earliestMillis = server.ask(STATUS).get("earliest_ms").asLong();
            assertThat(earliestMillis).isBetween(startMillis - 1000, System.currentTimeMillis());
            fillArchive(server);
        }
        try (TestServer server = start()) {
            JsonNode status = server.ask(STATUS);
            assertThat(status.get("earliest_ms").asLong()).isCloseTo(earliestMillis, within(1000L));
            assertThat(status.get("window_ms").asLong()).isEqualTo(86_400_000);
            assertThat(status.get("bytes").asLong()).isGreaterThan(1 << 20);
            assertThat(status.get("data_folder").asText()).isEqualTo(folder.toString());
            assertThat(metric(server, "synap_undo_bytes"))
                    .isEqualTo(status.get("bytes").asDouble());
            assertThat(metric(server, "synap_undo_earliest_timestamp_seconds"))
                    .isCloseTo(earliestMillis / 1000.0, within(1.0));
        }
    }

    @Test
    void archiveOfAnIdleServerExpiresAfterAShortenedWindow() throws Exception {
        try (TestServer server = start()) {
            fillArchive(server);
            assertThat(archivedSnapshots(folder)).isNotEmpty();

            assertThat(server.redis("CONFIG", "SET", "undo.window_seconds", "1"))
                    .isEqualTo("OK");
            Eventually.until(() -> server.ask(STATUS).get("bytes").asLong() == 0);
            assertThat(archivedSnapshots(folder)).isEmpty();
            assertThat(server.ask(STATUS).has("earliest_ms")).isTrue();

            assertThat(server.redis("CONFIG", "SET", "undo.window_seconds", "0"))
                    .isEqualTo("OK");
            assertThat(server.ask(STATUS).has("earliest_ms")).isFalse();
            assertThat(metric(server, "synap_undo_earliest_timestamp_seconds")).isZero();
        }
    }

    @Test
    void serverWithoutPersistenceHasNoWindow() throws IOException {
        try (TestServer server = TestServer.start("persistence.enabled=false")) {
            assertThat(server.ask(STATUS)).hasToString("{\"bytes\":0,\"window_ms\":0}");
        }
    }

    @Test
    void eachMemberOfAClusterKeepsAndReportsItsOwnArchive() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestHttpClient http = new TestHttpClient()) {
            String follower = cluster.followers().getFirst();
            for (int i = 0; i < 3; i++) {
                var _ = cluster.call(follower, "kv.set", "{'key':'k','value':'v'}");
                var _ = cluster.member(follower)
                        .persistence()
                        .snapshots()
                        .requestSnapshot()
                        .get();
            }

            JsonNode status = http.ask(cluster.member(follower), ThreeVoterCluster.KEY, STATUS);
            Path data = Path.of(status.get("data_folder").asText());
            assertThat(data).isEqualTo(cluster.member(follower).persistence().directory());
            assertThat(archivedSnapshots(data)).hasSize(1);
            assertThat(UndoSource.open(new DiskFileStore(), data).bases()).hasSize(4);
        }
    }

    private TestServer start() throws IOException {
        return TestServer.start(
                "persistence.dir=" + folder, "persistence.segment_bytes=1mb", TestServer.NO_AUDIT_EVENTS);
    }

    private static void fillArchive(TestServer server) {
        for (int i = 0; i < 5; i++) {
            assertThat(server.redis("SET", "k", "v".repeat(600_000))).isEqualTo("OK");
            assertThat(server.redis("SAVE")).isEqualTo("OK");
        }
    }

    private static List<String> archivedSnapshots(Path data) throws IOException {
        return SnapshotFiles.list(new DiskFileStore(), data.resolve(UndoFolder.NAME));
    }

    private static double metric(TestServer server, String name) {
        return server.ask("GET /metrics")
                .asText()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }
}
