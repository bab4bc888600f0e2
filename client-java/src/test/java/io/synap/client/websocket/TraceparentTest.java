package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The trace context of requests. */
@Timeout(30)
final class TraceparentTest {
    /** Returns this trace context for each call; empty for none. */
    private record Tracing(Optional<String> traceparent) implements CallObserver {
        @Override
        public Ending began(Command command) {
            return new Ending() {
                @Override
                public void ended(Optional<Throwable> failure) {}

                @Override
                public Optional<String> traceparent() {
                    return traceparent;
                }
            };
        }
    }

    private static Optional<String> sent(ClientOptions options) throws Exception {
        CompletableFuture<Optional<String>> received = new CompletableFuture<>();
        try (ScriptedServer server = new ScriptedServer(wire -> {
                    CapturedRequest call = wire.performHandshake().next();
                    received.complete(Optional.ofNullable(call.traceparent()));
                    wire.answer(call.id());
                    wire.answerAll();
                });
                SynapClient client = SynapClient.connect(
                        options.endpoint("127.0.0.1:" + server.uri().getPort()))) {
            var _ = Caller.await(client.command("test", Arguments.none()));
        }
        return received.get(20, TimeUnit.SECONDS);
    }

    @Test
    void clientSendsTheW3cTraceparentFromItsTracerInTheWebSocketRequest() throws Exception {
        String trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        assertThat(sent(new ClientOptions()
                        .observer(new Tracing(Optional.of(trace)))
                        .observer(new Tracing(Optional.empty()))))
                .contains(trace);
    }

    @Test
    void untracedRequestOmitsTraceparent() throws Exception {
        assertThat(sent(new ClientOptions())).isEmpty();
        assertThat(sent(new ClientOptions().observer(new Tracing(Optional.empty()))))
                .isEmpty();
    }
}
