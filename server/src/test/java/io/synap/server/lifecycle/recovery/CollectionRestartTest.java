package io.synap.server.lifecycle.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalTailer;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.http.SessionTestClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests named collection commands on a full server that has no Redis protocol port. */
class CollectionRestartTest {
    private static final String TRANSACTION = "transaction.run {'commands':["
            + "{'command':'list.rpush','payload':{'key':'l','values':['a','b']}},{'command':'kv.incr','payload':{'key':'n'}}]}";

    @Test
    void transactionRetriedAfterARestartIsNotExecutedAgain(@TempDir Path folder) throws IOException {
        SynapConfig config = config(folder);
        // The second start reads the log, and the third a snapshot.
        for (int start = 1; start <= 3; start++) {
            TestServer server = TestServer.start(config);
            int port = server.httpPort();
            try (SessionTestClient speaker = SessionTestClient.byProtobuf(port, new IdempotencySessionId(1, 1));
                    SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
                assertThat(speaker.ask(1, 1, TRANSACTION)).contains("[{'length':2,'key':'l'},{'value':1,");
                assertThat(speaker.ask(2, 1, "list.lpop {'key':'l'}")).contains("['a']");
                assertThat(embedded.command("list.range", new Arguments().text("key", "l"))
                                .toCompletableFuture()
                                .join()
                                .toString())
                        .contains("elements=[Text[value=b]]");
                if (start == 2) {
                    assertThat(recordsWithReplies(server.log())).containsExactly(3, 2);
                    var _ = server.persistence().snapshots().requestSnapshot().join();
                }
            } finally {
                server.close();
            }
        }
    }

    @Test
    @Tag("ci")
    void shutdownAbortsLongRunningScriptOfEmbeddedClient(@TempDir Path folder) throws IOException {
        // The script has written, so the stop waits for its timeout.
        TestServer server = TestServer.start(
                "persistence.dir=" + folder,
                "persistence.fsync=always",
                "resp.enabled=false",
                "server.event_loops=1",
                "scripts.time_millis_max=10000");
        try (SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
            Arguments script = new Arguments().text("script", "redis.call('set','k',1) while true do end");
            // The calling thread runs the first slices, which can take until the timeout.
            Thread.ofPlatform().start(() -> {
                var _ = embedded.command("script.eval", script);
            });
            Eventually.until(() -> server.node()
                    .engine()
                    .shard(HashSlots.shardOf(new byte[] {'k'}))
                    .shardLock()
                    .isHeldLong());
            assertThat(server.stop()).isTrue();
        } finally {
            server.close();
        }
    }

    private static SynapConfig config(Path folder) {
        return SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + folder,
                        "persistence.fsync=always",
                        "http.port=0",
                        "resp.enabled=false",
                        "server.event_loops=1"));
    }

    /** The number of operations in each record that has a reply. */
    private static List<Integer> recordsWithReplies(OperationLog log) throws IOException {
        List<Integer> sizes = new ArrayList<>();
        try (WalTailer tailer = log.openTailer(log.oldestSequences())) {
            while (tailer.next(log.pollReadableEnd())) {
                if (EncodedOperation.type(tailer.operationAddress()) == OperationType.REMEMBER) {
                    sizes.add(tailer.partCount());
                }
            }
        }
        return sizes;
    }
}
