package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.server.testkit.TestServer;
import org.junit.jupiter.api.Test;

final class TrainingLoadTest {
    @Test
    void serverAcceptsEveryRequestOfTheJvmWarmUpWorkload() throws Exception {
        TestServer server = TestServer.start("persistence.enabled=false");
        try {
            assertThat(TrainingLoadMain.run(server.httpPort(), server.respPort(), 10))
                    .isEqualTo(10 * 20);
        } finally {
            server.close();
        }
    }

    @Test
    void jvmWarmUpWorkloadFailsOnHttp503() throws Exception {
        TestServer server = TestServer.start("persistence.enabled=false", "http.connections_max=1");
        try {
            assertThatIOException()
                    .isThrownBy(() -> TrainingLoadMain.run(server.httpPort(), server.respPort(), 4))
                    .withMessageStartingWith("the server answered HTTP/1.1 503");
        } finally {
            server.close();
        }
    }
}
