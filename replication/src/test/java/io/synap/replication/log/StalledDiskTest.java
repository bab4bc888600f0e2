package io.synap.replication.log;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.TestNode;
import io.synap.replication.files.SimulatedFileStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the WAL reports how long it has been waiting for a stalled disk. */
final class StalledDiskTest {

    private final SimulatedFileStore files = new SimulatedFileStore();

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void diskWaitTimeGrowsDuringStalledFsyncAndResetsAfterwards(FsyncPolicy policy) throws IOException {
        CompletableFuture<Boolean> fails = new CompletableFuture<>();
        try (TestNode node = new TestNode(files, policy, 1)) {
            files.failSyncs(path -> Thread.currentThread().getName().matches("synap-log(-sync)?") && fails.join());
            long position = node.set(1, "key", new byte[1]);
            node.log().requestSync();
            try {
                awaitTrue(() -> node.log().diskWaitNanos() > 20_000_000);
                assertThat(node.log().synced()).isLessThan(position);
            } finally {
                fails.complete(false);
            }
            node.log().awaitSynced(position);
            awaitTrue(() -> node.log().diskWaitNanos() == 0);
        }
    }
}
