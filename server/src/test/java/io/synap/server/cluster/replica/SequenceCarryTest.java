package io.synap.server.cluster.replica;

import static io.synap.protocol.oplog.EpochSequenceNumbers.SKIPPED;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server in which one shard passes 2^32 operations. */
@Tag("nightly")
@Timeout(60)
final class SequenceCarryTest {
    @Test
    void transactionsReplicationAndRestartStillWorkWhenSequenceNumbersExceed32Bits(@TempDir Path folder)
            throws IOException {
        String small = "persistence.segment_bytes=4mb";
        try (TestServer one = TestServer.restarting(folder.resolve("one"), small, TestServer.NO_AUDIT_EVENTS);
                TestServer two = TestServer.restarting(folder.resolve("two"), small, TestServer.NO_AUDIT_EVENTS);
                RespClient watcher = new RespClient(one.respPort())) {
            ShardSequenceJump.to(SKIPPED - 3, "hot", one.node(), one.log());
            one.redis("INCR", "hot");
            one.redis("SAVE");
            two.redis("REPLICAOF", "127.0.0.1", Integer.toString(one.respPort()));
            two.awaitCopyOf(one);
            watcher.call("WATCH", "hot");
            for (int i = 0; i < 5; i++) {
                one.redis("INCR", "hot");
            }

            watcher.call("MULTI");
            watcher.call("SET", "hot", "0");
            assertThat(watcher.call("EXEC")).isNull();
            two.awaitCopyOf(one);
            assertThat(two.redis("GET", "hot")).isEqualTo("6");
            List<?> replicas = List.of(List.of("127.0.0.1", Integer.toString(two.respPort()), "3"));
            Eventually.until(() -> List.of("master", 3L, replicas).equals(one.redis("ROLE")));
            assertThat(one.redis("INFO", "persistence")).asString().contains("rdb_changes_since_last_save:5\r");
        }
        try (TestServer again = TestServer.restarting(folder.resolve("one"), small, TestServer.NO_AUDIT_EVENTS)) {
            assertThat(again.redis("INCR", "hot")).isEqualTo(7L);
        }
    }
}
