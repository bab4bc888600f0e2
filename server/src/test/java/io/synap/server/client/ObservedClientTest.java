package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.metrics.MicrometerObserver;
import io.synap.server.Eventually;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class ObservedClientTest {
    @TempDir
    private Path folder;

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private double connections(String event) {
        return registry.get("synap.client.connections")
                .tag("event", event)
                .counter()
                .count();
    }

    @Test
    void micrometerObserverRecordsCallsAndConnectionEvents() throws IOException {
        try (TestServer server = TestServer.restarting(folder.resolve("data"));
                FaultProxy network = new FaultProxy(server.httpPort());
                SynapClient client = SynapClient.connect(
                        new ClientOptions().endpoint(network.endpoint()).observer(new MicrometerObserver(registry)))) {
            client.kv().blocking().set("a", "1");
            client.kv().blocking().set("a", "2");
            // The caller can continue before the observer has run.
            Eventually.until(() ->
                    registry.find("synap.client.calls").tag("command", "kv.set").tag("outcome", "ok").timers().stream()
                            .anyMatch(timer -> timer.count() == 2));
            assertThat(connections("opened")).isEqualTo(1);
            assertThat(connections("lost")).isZero();
            network.refuse();
            network.reset();
            Eventually.until(() -> connections("lost") == 1);
        }
    }
}
