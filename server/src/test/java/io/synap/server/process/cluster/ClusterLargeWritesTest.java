package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The largest records of the log reach a quorum, and survive a failover. */
@Tag("nightly")
@Timeout(300)
class ClusterLargeWritesTest {
    @Test
    void veryLargeWritesSurviveALeaderFailover(@TempDir Path folder) throws IOException {
        try (ClusterProcesses members = new ClusterProcesses(folder, "memory.max=1gb")) {
            members.awaitVoters();
            int leader = members.awaitLeader();
            try (RespClient client = new RespClient(members.get(leader).respPort())) {
                assertThat(client.call("SET", "string", "x".repeat(20_000_000))).isEqualTo("OK");
                assertThat(client.call(
                                "EVAL",
                                "for i = 1, 7000 do redis.call('hset', 'built', i, ARGV[1]) end",
                                "0",
                                "v".repeat(10_000)))
                        .isNull();
                assertThat(client.call("RENAME", "built", "hash")).isEqualTo("OK");
                assertThat(client.call("EVAL", "for i = 1, 600000 do redis.call('incr', 'count') end", "0"))
                        .isNull();
            }
            members.get(leader).kill();
            members.write("after", "1");
            try (RespClient client =
                    new RespClient(members.get((leader + 1) % 3).respPort())) {
                assertThat(client.call("STRLEN", "string")).isEqualTo(20_000_000L);
                assertThat(client.call("HLEN", "hash")).isEqualTo(7000L);
                assertThat(client.call("GET", "count")).isEqualTo("600000");
            }
        }
    }
}
