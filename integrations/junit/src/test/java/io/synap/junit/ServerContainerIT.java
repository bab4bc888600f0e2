package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Needs a Docker engine, and the image that {@code packaging/test image} builds. */
@Tag("nightly")
final class ServerContainerIT {
    @Test
    void clientReachesTheContainer() throws IOException {
        System.setProperty("synap.test.image", "synap-test");
        try (SynapTestServer server = SynapTestServer.start()) {
            server.client().kv().blocking().set("user", "Ann");
            assertThat(server.client().kv().blocking().get("user")).contains("Ann");
        } finally {
            System.clearProperty("synap.test.image");
        }
    }
}
