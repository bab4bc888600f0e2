package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReplicaAckWaitTest {
    @Test
    void waitCommandCountsOnlyReplicasThatAcknowledgedThePrecedingWrite(@TempDir Path folder) throws IOException {
        try (TestServer primary = TestServer.restarting(folder.resolve("primary"));
                RespClient client = new RespClient(primary.respPort())) {
            try (TestServer replica =
                    TestServer.restarting(folder.resolve("replica"), "replication.follow=" + primary.address())) {
                replica.awaitCopyOf(primary);
                client.call("SET", "k", "1");
                assertThat(client.call("WAIT", "1", "0")).isEqualTo(1L);
                assertThat(replica.redis("GET", "k")).isEqualTo("1");
            }
            client.call("SET", "k", "2");
            assertThat(client.call("WAIT", "1", "10")).isEqualTo(0L);
        }
    }
}
