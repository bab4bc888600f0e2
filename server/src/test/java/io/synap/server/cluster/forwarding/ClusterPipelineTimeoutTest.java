package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The requests of a Redis pipeline share their wait for a leader. With one timeout each, this test would take half an hour. */
@Timeout(120)
@Tag("nightly")
class ClusterPipelineTimeoutTest {
    private static final int REQUESTS = 200;

    private final List<TestServer> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.forEach(TestServer::close);
    }

    @Test
    void withoutALeaderAllPipelinedCommandsFailAfterOneTimeoutRatherThanOneEach(@TempDir Path folder)
            throws IOException {
        List<String> nodes = IntStream.range(0, 2)
                .mapToObj(i -> "n" + i + "@127.0.0.1:" + TestPorts.free())
                .toList();
        for (int i = 0; i < nodes.size(); i++) {
            members.add(TestServer.restarting(
                    folder.resolve("n" + i),
                    "persistence.segment_bytes=4mb",
                    "cluster.enabled=true",
                    "cluster.node=n" + i,
                    "cluster.spare=" + (i == 1),
                    "cluster.nodes=" + nodes.subList(0, i + 1)));
        }
        Eventually.until(() -> members.getLast().node().role() == ReplicationRole.REPLICA);
        members.removeFirst().close();

        try (RespClient client = new RespClient(members.getFirst().respPort(), 60_000)) {
            for (int i = 0; i < REQUESTS; i++) {
                client.send("SET", "k", "v");
            }
            client.flush();
            for (int i = 0; i < REQUESTS && !Thread.currentThread().isInterrupted(); i++) {
                assertThat(client.receive()).asString().contains("CLUSTERDOWN");
            }
        }
    }
}
