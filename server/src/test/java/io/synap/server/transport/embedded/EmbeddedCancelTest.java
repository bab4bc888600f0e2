package io.synap.server.transport.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.TestServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blocking call of an embedded client ends when the call or its future is cancelled. */
class EmbeddedCancelTest {
    @Test
    void cancelledBlockingPopConsumesNoElement(@TempDir Path folder) throws Exception {
        TestServer server = TestServer.start(SynapConfig.load(
                null, Map.of(), List.of("persistence.dir=" + folder, "http.enabled=false", "resp.enabled=false")));
        Transport transport = server.transport();
        try (SynapClient client = SynapClient.over(transport, new ClientOptions())) {
            Call<Value> cancelled = waitingPop(transport);
            transport.cancel(cancelled);
            assertThatThrownBy(() -> Caller.await(cancelled)).hasMessageContaining("CANCELLED");
            waitingPop(transport).cancel(false);

            Caller.await(client.command(
                    "list.rpush", Arguments.none().text("key", "tasks").texts("values", List.of("item"))));

            Call<Value> served = waitingPop(transport);
            transport.cancel(served);
            assertThat(Caller.await(served).get("value").text()).isEqualTo("item");
        } finally {
            assertThat(server.stop()).isTrue();
        }
    }

    private static Call<Value> waitingPop(Transport transport) {
        Call<Value> pop = new Call<>(
                Command.once("list.blpop"),
                Arguments.none().texts("keys", List.of("tasks")).integer("wait_ms", 30_000),
                WireValue::tree,
                System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
        transport.send(pop);
        return pop;
    }
}
