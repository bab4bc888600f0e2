package io.synap.server.lifecycle.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How servers store the feature level, raise it, and refuse data of a higher one. */
@Timeout(120)
class FeatureLevelTest {
    private static final int NO_LEVEL = 0;
    private static final int NEXT_LEVEL = FeatureLevel.MAX + 1;
    private static final List<String> LATER = List.of("env", "JAVA_TOOL_OPTIONS=-Dsynap.feature_level=" + NEXT_LEVEL);

    @TempDir
    Path folder;

    private TestServer start(String name, String... settings) throws IOException {
        return TestServer.restarting(folder.resolve(name), settings);
    }

    private int fileLevel(String name) throws IOException {
        return FeatureLevelFile.readIfPresent(new DiskFileStore(), folder.resolve(name));
    }

    /** Gives a stopped server the file that an earlier release would have left. */
    private void setFileLevel(String name, int level) throws IOException {
        Files.deleteIfExists(folder.resolve(name).resolve(FeatureLevelFile.NAME));
        if (level != NO_LEVEL) {
            FeatureLevelFile.write(level, new DiskFileStore(), folder.resolve(name));
        }
    }

    /** Logs the record that an earlier release would have left. */
    private static void setRecord(DataNode primary, int level) {
        SystemRecordService records = primary.records();
        Bytes value = Bytes.utf8(Integer.toString(level));
        (level == NO_LEVEL
                        ? records.remove(FeatureLevel.RECORD_NAME, SystemRecordService.ANY_VERSION)
                        : records.put(FeatureLevel.RECORD_NAME, value, SystemRecordService.ANY_VERSION))
                .toCompletableFuture()
                .join();
    }

    private static String follow(TestServer primary) {
        return "replication.follow=127.0.0.1:"
                + primary.ask("GET /api/v1/replication").path("port").asInt();
    }

    private void assertRefused(String name) {
        assertThatThrownBy(() -> start(name)).hasMessageContaining("the data has feature level " + NEXT_LEVEL);
    }

    @Test
    void newServerHasTheHighestLevelAndStillCountsAsEmpty() throws IOException {
        try (TestServer server = start("new")) {
            assertThat(fileLevel("new")).isEqualTo(FeatureLevel.MAX);
            assertThat(server.storage().operations()).isZero();
            assertThatThrownBy(() -> server.node().featureLevel().use(NEXT_LEVEL))
                    .isInstanceOfSatisfying(
                            SynapException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.FEATURE_NOT_READY));
        }

        try (TestServer primary = start("primary");
                TestServer replica = start("new", follow(primary))) {
            assertThat(primary.redis("SET", "k", "v")).isEqualTo("OK");
            replica.awaitCopyOf(primary);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {NO_LEVEL, 5})
    void singleServerRaisesOldDataOnceWhenItStarts(int oldLevel) throws IOException {
        long operations;
        try (TestServer server = start("old")) {
            assertThat(server.redis("SET", "k", "v")).isEqualTo("OK");
            setRecord(server.node(), oldLevel);
            operations = server.storage().operations();
        }
        setFileLevel("old", oldLevel);

        for (int starts = 0; starts < 2; starts++) {
            try (TestServer server = start("old")) {
                assertThat(server.node().featureLevel().recorded()).isEqualTo(FeatureLevel.MAX);
                assertThat(fileLevel("old")).isEqualTo(FeatureLevel.MAX);
                assertThat(server.storage().operations()).isEqualTo(operations + 1);
                assertThat(server.redis("GET", "k")).isEqualTo("v");
            }
        }
    }

    @Test
    void replicaKeepsItsLevelAndWritesNoRecordIfItsPrimaryHasALowerOne() throws IOException {
        try (TestServer primary = start("primary")) {
            try (TestServer replica = start("replica", follow(primary))) {
                replica.awaitCopyOf(primary);
                setRecord(primary.node(), 2);
                Eventually.until(() -> replica.node().featureLevel().recorded() == 2);
            }
            assertThat(fileLevel("replica")).isEqualTo(FeatureLevel.MAX);

            try (TestServer replica = start("replica", follow(primary))) {
                replica.awaitCopyOf(primary);
                assertThat(replica.node().featureLevel().recorded()).isEqualTo(2);
                assertThat(replica.node().featureLevel().get()).isEqualTo(FeatureLevel.MAX);
                assertThat(fileLevel("replica")).isEqualTo(FeatureLevel.MAX);
            }
        }
    }

    /** Without a record, the members are in the state of a new cluster before its first election. */
    @ParameterizedTest
    @ValueSource(ints = {NO_LEVEL, 3})
    @Tag("nightly")
    void leaderLogsTheLevelAndServesAllCommandsWhileAVoterIsAbsent(int oldLevel) throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            setRecord(cluster.node(cluster.leader()), oldLevel);
            for (String name : ThreeVoterCluster.VOTERS) {
                Eventually.until(() -> cluster.node(name).featureLevel().recorded() == oldLevel);
            }
            for (String name :
                    List.of(cluster.followers().getFirst(), cluster.followers().getLast(), cluster.leader())) {
                var _ = cluster.stop(name);
                setFileLevel(name, oldLevel);
            }

            cluster.start("n1");
            cluster.start("n2");

            DataNode leader = cluster.node(cluster.leader());
            assertThat(leader.featureLevel().recorded()).isEqualTo(FeatureLevel.MAX);
            cluster.call("n1", "hash.set", "{'key':'user','field':'name','value':'Ann'}");
            cluster.call("n1", "queue.create", "{'queue':'mail','in_flight_max':2}");
            assertThat(cluster.request("n1", "PUT", "/config/memory.policy", "{'value':'allkeys-random'}")
                            .join()
                            .statusCode())
                    .isEqualTo(200);
            for (String name : List.of("n1", "n2")) {
                DataNode node = cluster.node(name);
                Eventually.until(() -> node.budget().policy() == EvictionPolicy.ALLKEYS_RANDOM);
                assertThat(fileLevel(name)).isEqualTo(FeatureLevel.MAX);
            }
        }
    }

    @Test
    void serverStopsAndRefusesToRestartIfItsDataFormatIsNewerThanItSupports() throws IOException {
        try (TestServer server = start("data")) {
            server.node().featureLevel().raise(NEXT_LEVEL);
            Eventually.until(server.instance()::failed);
        }
        assertRefused("data");

        // A copy of the data may lack the file.
        setFileLevel("data", NO_LEVEL);
        assertRefused("data");
        assertThat(fileLevel("data")).isEqualTo(NEXT_LEVEL);
    }

    @Test
    @Tag("ci")
    void laterReleaseRaisesTheDataOfASingleServerWhenItStarts() throws IOException {
        try (TestServer server = start("data")) {
            assertThat(server.redis("SET", "k", "v")).isEqualTo("OK");
        }

        try (ServerProcess later = ServerProcess.start(LATER, folder.resolve("data"))) {
            later.kill();
        }

        assertRefused("data");
        setFileLevel("data", NO_LEVEL);
        assertRefused("data");
    }
}
