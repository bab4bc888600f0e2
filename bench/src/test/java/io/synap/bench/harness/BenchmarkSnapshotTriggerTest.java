package io.synap.bench.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.RedisLauncher;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class BenchmarkSnapshotTriggerTest {
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void triggeringARedisSnapshotBlocksUntilItHasFinished(@TempDir Path folder) throws Exception {
        assumeTrue(ExecutableFinder.isInstalled(RedisLauncher.PROGRAM));
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder);
                BenchServer server =
                        new RedisLauncher(children).launch(ServerLaunchOptions.of(BenchPersistenceMode.NONE, folder))) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);

            BenchmarkSnapshotTrigger.take(server);
            BenchmarkSnapshotTrigger.take(server);

            try (BenchRespClient client = server.connect()) {
                assertThat(client.info("persistence"))
                        .containsEntry("rdb_saves", "2")
                        .containsEntry("rdb_bgsave_in_progress", "0");
            }
        }
    }
}
