package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Redis connections in a cluster whose members have no HTTP port, and so no member links. */
@Timeout(120)
@Tag("nightly")
class ClusterWithoutHttpTest {
    private final String nodes = "n0@127.0.0.1:" + TestPorts.free() + ",n1@127.0.0.1:" + TestPorts.free();

    private TestServer start(Path folder, String name) throws IOException {
        return TestServer.restarting(
                folder.resolve(name),
                "persistence.segment_bytes=4mb",
                "http.enabled=false",
                "cluster.enabled=true",
                "cluster.node=" + name,
                "cluster.nodes=" + nodes);
    }

    @Test
    void followerServesNodeLocalCommandsAndForwardsSubscriptions(@TempDir Path folder) throws IOException {
        try (TestServer first = start(folder, "n0");
                TestServer second = start(folder, "n1")) {
            for (TestServer member : List.of(first, second)) {
                Eventually.untilAskingRarely(() -> "OK".equals(member.redis("SET", "a", "1")));
                try (RespClient client = new RespClient(member.respPort(), 30_000)) {
                    assertThat(client.call("GET", "a")).isEqualTo("1");
                    assertThat(client.call("CONFIG", "GET", "port")).hasToString("[port, " + member.respPort() + "]");
                    client.call("SUBSCRIBE", "news");
                    first.redis("PUBLISH", "news", "hello");
                    assertThat(client.receive()).isEqualTo(List.of("message", "news", "hello"));
                    assertThat(client.call("INFO")).asString().contains("only (P|S)SUBSCRIBE");
                    assertThat(client.call("RESET")).isEqualTo("RESET");
                    assertThat(client.call("GET", "a")).isEqualTo("1");
                }
            }
        }
    }
}
