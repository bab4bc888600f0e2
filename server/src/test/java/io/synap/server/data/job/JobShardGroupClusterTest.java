package io.synap.server.data.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.server.Eventually;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A type with a hash tag has its jobs in another shard group than the types. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class JobShardGroupClusterTest {
    private static final String TYPE = "{shop}mail";

    @Test
    void jobsFollowTheShardOfTheirTag(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster cluster = new TwoGroupCluster(folder).join();
                JobTestClient far = new JobTestClient(cluster.socket(1, null), TYPE).declare("");
                JobTestClient near = new JobTestClient(cluster.socket(2, null), TYPE)) {
            String wait = far.send("jobs.run", "'type':'$','key':'moved','wait_ms':60000");
            assertThat(far.status("moved")).isEqualTo("waiting");

            cluster.move("{shop}", 2);

            assertThat(far.result(wait).path("status").asText()).isEqualTo("waiting");
            wait = far.send("jobs.get_run", "'id':'$:moved','wait_ms':60000");
            var _ = far.complete(far.receiveReceipt(), 7);
            assertThat(far.result(wait).path("result").asInt()).isEqualTo(7);

            awaitsOverHttp(cluster, near);
            startsOnlyWithKeysOfItsGroup(far);
            asksTheGroupOfTheTypes(near);
        }
    }

    @Test
    void completionEventReachesAnotherGroupOnlyAfterTheCommit(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster cluster = new TwoGroupCluster(folder).join();
                JobTestClient jobs = new JobTestClient(cluster.socket(1, null), TYPE).declare("")) {
            cluster.move("user_ada", 2);
            var _ = jobs.run("k", ",'user_id':'ada'");
            BooleanSupplier isAnnounced = () ->
                    cluster.request(2, "GET", "/streams/user_ada/events", "").contains("job.failed");
            QueueOperation cancel = new QueueOperation.Remove(Bytes.utf8(jobs.queue), false, List.of(1L));
            ShardAccessor access = cluster.node(1).newAccessor();
            access.refreshClockAndBudget();
            access.begin(1L << new JobQueues().shardOf(TYPE));
            try {
                long encoded = access.scratch(OperationCodec.encodedLengthMax(cancel));
                var _ = OperationCodec.encode(cancel, encoded);
                assertThat(access.write(encoded, ShardAccessor.noSink()).applied())
                        .isTrue();

                Eventually.until(() -> isAwaitingCommit() || isAnnounced.getAsBoolean());
                assertThat(isAnnounced.getAsBoolean()).isFalse();
            } finally {
                access.commit();
                access.endBatch();
            }
            Eventually.until(isAnnounced);
        }
    }

    private static boolean isAwaitingCommit() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("awaitCommitOfOperations"));
    }

    private static void awaitsOverHttp(TwoGroupCluster cluster, JobTestClient worker) {
        CompletableFuture<String> reply =
                CompletableFuture.supplyAsync(() -> cluster.post(1, "/jobs/%7Bshop%7Dmail/run", "{\"wait_ms\":60000}"));
        String receipt = worker.onQueue("queue.receive", ",'wait_ms':20000")
                .at("/messages/0/receipt")
                .asText();
        var _ = worker.complete(receipt, 9);
        assertThat(reply.join()).startsWith("202").contains("\"result\":9");
        assertThat(cluster.json(1, "GET", "/jobs/%7Bshop%7Dmail/runs?status=completed", "")
                        .path("data"))
                .hasSize(2);
    }

    private static void startsOnlyWithKeysOfItsGroup(JobTestClient client) {
        String steps = "'commands':[{'command':'kv.incr','payload':{'key':'KEY'}},"
                + "{'command':'jobs.run','payload':{'type':'$','key':'order'}}]";
        assertThat(client.error("transaction.run", steps.replace("KEY", "{logs}count")))
                .contains("CROSS_SLOT");
        var _ = client.call("transaction.run", steps.replace("KEY", "{shop}count"));
        assertThat(client.cancel("order").path("status").asText()).isEqualTo("cancelled");
    }

    private static void asksTheGroupOfTheTypes(JobTestClient client) {
        assertThat(client.error("jobs.run", "'type':'{shop}absent'")).contains("JOB_NOT_FOUND");
        assertThat(client.error("jobs.get_run", "'id':'digest@2026-12-28T06:00:00Z'"))
                .contains("JOB_NOT_FOUND");
        var _ = client.onQueue("queue.delete", ",'force':true");
        assertThat(client.run("repaired", "").path("status").asText()).isEqualTo("waiting");
    }
}
