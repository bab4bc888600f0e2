package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

/** The Redis connections of a leader that has stepped down. */
final class RespStepDownTest {
    @Test
    void idleConnectionIsClosedAsSoonAsLeaderStepsDown() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            LeaderTracker leadership = new LeaderTracker("n1", new SecureRandom(), System::nanoTime);
            server.node().setLeaderTracker(leadership);

            leadership.links().markReloading();

            assertThat(client.untilClosed()).isEmpty();
        }
    }
}
