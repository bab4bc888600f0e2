package io.synap.server.lifecycle.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.control.account.SystemRecordAccountStore;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.XReadGroupParams;

/** Data that a later version has written is not used. */
@Timeout(120)
class FeatureLevelTest {
    @TempDir
    Path folder;

    private TestServer start() throws IOException {
        return TestServer.start("persistence.dir=" + folder);
    }

    private void assertRefused() {
        assertThatThrownBy(this::start).hasMessageContaining("the data has feature level " + (FeatureLevel.MAX + 1));
    }

    @Test
    void serverStopsAndRefusesToRestartIfItsDataFormatIsNewerThanItSupports() throws IOException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no use raises the level");
        TestServer server = start();
        FeatureLevel level = server.node().featureLevel();
        assertThat(level.get()).isEqualTo(1);
        try (Jedis client = new Jedis("127.0.0.1", server.respPort(), 60_000)) {
            client.sadd("s", "a");
        }
        Eventually.until(() -> level.allows(2));
        assertThat(level.get()).isEqualTo(2);
        new SystemRecordAccountStore(server.node())
                .write("role/r", 0, "{\"grants\":[{\"resource\":\"replay:a\",\"actions\":[\"write\"]}]}")
                .toCompletableFuture()
                .join();
        Eventually.until(() -> level.allows(3));
        assertThat(level.allows(FeatureLevel.SHARED_STATE)).isFalse();
        level.raise(FeatureLevel.MAX + 1);
        Eventually.until(server.instance()::failed);
        server.close();
        assertRefused();
        // A copy of the data may lack the file.
        Files.delete(folder.resolve("FEATURE_LEVEL"));
        assertRefused();
        assertThat(folder.resolve("FEATURE_LEVEL")).exists();
    }

    @Test
    void creatingAConsumerGroupOverHttpRaisesTheDataFormatVersion() throws IOException, InterruptedException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no use raises the level");
        TestServer server = start();
        try (Jedis client = new Jedis("127.0.0.1", server.respPort(), 60_000);
                TestHttpClient http = new TestHttpClient()) {
            FeatureLevel level = server.node().featureLevel();
            client.xadd("room", StreamEntryID.NEW_ENTRY, Map.of("data", "a"));
            for (int round = 0; round < 2; round++) {
                client.xgroupCreate("room", "group", new StreamEntryID(), false);
                client.xreadGroup(
                        "group",
                        "c",
                        new XReadGroupParams(),
                        Map.of("room", StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY));
                client.xgroupDestroy("room", "group");
            }
            // Raises of the level are ordered, so one by XGROUP would come before this one.
            client.sadd("s", "a");
            Eventually.until(() -> level.allows(2));
            assertThat(level.get()).isEqualTo(2);

            URI group = URI.create("http://127.0.0.1:" + server.httpPort() + "/api/v1/streams/room/groups/group");
            TestRequest create = TestRequest.to(group).put("{}");
            assertThat(http.send(create, HttpResponse.BodyHandlers.discarding()).statusCode())
                    .isEqualTo(201);
            Eventually.until(() -> level.allows(FeatureLevel.CONTINUED_DELIVERIES));
        } finally {
            server.close();
        }
    }
}
