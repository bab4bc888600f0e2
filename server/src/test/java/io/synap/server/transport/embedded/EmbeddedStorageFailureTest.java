package io.synap.server.transport.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.ServerFaultException;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.queue.ReceiveOptions;
import io.synap.client.room.From;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a failure of the write-ahead log, the clients of an embedded server get an error and wait for nothing. */
final class EmbeddedStorageFailureTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final SimulatedFileStore disk = new SimulatedFileStore();
    private final SynapServer server;

    EmbeddedStorageFailureTest(@TempDir Path folder) throws IOException {
        List<String> settings = List.of(
                "persistence.dir=" + folder,
                "persistence.segment_bytes=1mb",
                "http.enabled=false",
                "resp.enabled=false",
                "metrics.host=false");
        server = ServerInternals.startWith(SynapConfig.load(null, Map.of(), settings), disk, RaftProvider.RATIS);
    }

    @AfterEach
    void stop() {
        assertThat(server.close()).as("the shutdown is clean").isFalse();
    }

    @Test
    void failedFsyncEndsWaitingCallsSubscriptionsAndLaterCalls() {
        try (SynapClient client = connect()) {
            client.queues().blocking().create("mail");
            client.rooms().blocking().create("chat");
            Listening following = Live.forEachInBackground(client.rooms().follow("chat", From.first()), _ -> {});
            var receive = client.queues().receive("mail", ReceiveOptions.none().waitUpTo(Duration.ofMinutes(1)));

            disk.failSyncs(_ -> true);

            assertStorageFailed(client.kv().set("k", "v"));
            assertStorageFailed(receive);
            assertStorageFailed(following.ended());
            assertStorageFailed(client.kv().get("k"));
        }
    }

    @Test
    void firstClientOfAFailedServerGetsTheError() {
        var _ = server.dataNode().failStop(new IOException("Input/output error"));

        try (SynapClient client = connect()) {
            assertStorageFailed(client.kv().get("k"));
        }
    }

    private SynapClient connect() {
        return SynapClient.over(server.transport(), new ClientOptions().deadline(HOUR));
    }

    private static void assertStorageFailed(CompletionStage<?> call) {
        assertThat(call)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(ServerFaultException.class)
                .withMessageContaining("STORAGE_FAILED");
    }
}
