package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keyed messages and their settings in the log, in snapshots, and in another shard group. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
final class QueueKeysDurabilityTest {
    @TempDir
    private Path folder;

    private static JsonNode ask(TestServer server, String request) {
        return server.ask(request.replace('\'', '"').replace("~", "/api/v1/queues/q"));
    }

    private static String redis(TestServer server, String command) {
        return String.valueOf(server.redis(command.split(" ", -1)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysSuccessorsAndTurnsSurviveARestart(boolean snapshot) {
        JsonNode messages;
        try (TestServer server = TestServer.persistent(folder)) {
            redis(server, "QCREATE q LEASE 3600000 FAIRNESSINFLIGHTMAX 2");
            redis(server, "QPUBLISH q running MESSAGEKEY k FAIRNESSKEY big");
            redis(server, "QMPUBLISH q COUNT 2 big2 big3 FAIRNESSKEY big");
            redis(server, "QPUBLISH q small FAIRNESSKEY small");
            assertThat(redis(server, "QRECEIVE q c")).contains("running");
            redis(server, "QPUBLISH q replaced MESSAGEKEY k REPLACE");
            redis(server, "QPUBLISH q successor MESSAGEKEY k REPLACE");
            if (snapshot) {
                assertThat(redis(server, "SAVE")).isEqualTo("OK");
            }
            messages = ask(server, "GET ~/messages").path("data");
        }
        try (TestServer server = TestServer.persistent(folder)) {
            for (String field : List.of("message_id", "message_key", "fairness_key", "waiting_reason")) {
                assertThat(ask(server, "GET ~/messages").findValuesAsText(field))
                        .isNotEmpty()
                        .isEqualTo(messages.findValuesAsText(field));
            }
            assertThat(redis(server, "QPUBLISH q duplicate MESSAGEKEY k")).isEqualTo("5");
            assertThat(ask(server, "POST ~/receive {'max':9}").findValuesAsText("payload"))
                    .containsExactly("small", "big2");
            assertThat(redis(server, "QACK q 1-1")).isEqualTo("1");
            assertThat(ask(server, "POST ~/receive {'max':9}").findValuesAsText("payload"))
                    .containsExactlyInAnyOrder("big3", "successor");
        }
    }

    @Test
    void changeFeedCountsKeyedMessagesAndShowsNoneOfTheirBytes() throws InterruptedException {
        try (TestServer server = TestServer.persistent(folder);
                TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient feed = new JsonWebSocketClient(http, server.httpPort(), "/ws", null)) {
            redis(server, "QCREATE q");
            assertThat(feed.ask("changes.subscribe", "{'match':['q']}").toString())
                    .contains("\"success\":true");
            ask(server, "POST ~/messages {'messages':[{'payload':'a','message_key':'k'},{'payload':'b'}]}");
            ask(server, "POST ~/receive {}");
            QueueService service = new QueueService(server.node().newAccessor(), new QueueLimits(1000, 1000));
            Bytes queue = Bytes.utf8("q");
            Bytes secret = Bytes.utf8("secret".repeat(9));
            QueueOperation.Receipt receipt = new QueueOperation.Receipt(1, 1);
            service.execute(new QueueOperation.Annotate(queue, receipt, secret, secret));
            service.execute(new QueueOperation.Complete(queue, receipt, secret, secret));
            service.execute(new QueueOperation.Adopt(queue, 2, secret, true, secret, secret, 0));
            service.access().endBatch();

            List<JsonNode> changes = new ArrayList<>();
            while (!changes.toString().contains("adopted")) {
                changes.add(feed.next());
            }
            assertThat(changes.toString().replace('"', '\''))
                    .containsSubsequence("published", "'count':2", "annotated", "acked", "'count':1", "adopted")
                    .doesNotContain("secret");
        }
    }

    @Test
    @Tag("ci")
    void onlyTheServersOwnClientConfiguresAJobQueueInAnotherShardGroup() throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(folder).join();
                SynapClient own = ServerInternals.ownClient(groups.member(1).instance())) {
            groups.move("far", 2);
            Arguments create = Arguments.none().text("queue", "far").text("job_handler", "worker");

            assertThat(groups.request(1, "PUT", "/queues/far", "{\"job_handler\":\"worker\"}"))
                    .startsWith("403");
            own.command("queue.create", create).toCompletableFuture().join();

            assertThat(groups.json(2, "GET", "/queues/far", "")
                            .at("/settings/job_handler")
                            .asText())
                    .isEqualTo("worker");
        }
    }
}
