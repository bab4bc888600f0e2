package io.synap.client.websocket;

import io.synap.client.error.SynapClientException;
import io.synap.client.tls.TlsFiles;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.assertj.core.api.Assertions;

/** Creates transports and calls for tests. Stateless. */
final class TransportFixtures {
    static final Command READ = Command.repeatable("kv.get");
    static final Command WRITE = Command.inSession("kv.set");
    static final Command ONCE = Command.once("kv.rename");

    static final Duration DEADLINE = Duration.ofSeconds(50);
    static final Duration CONNECT_TIMEOUT = Duration.ofHours(1);
    private static final Duration CLOSE_MAX = Duration.ofMillis(300);

    private TransportFixtures() {}

    /** Reconnects quickly, and detects a silent connection quickly only if requested. */
    static WebSocketOptions options(List<URI> endpoints, int inFlightMax, Duration silence) {
        return options(endpoints, inFlightMax, silence, WebSocketOptions.ANONYMOUS);
    }

    static WebSocketOptions options(
            List<URI> endpoints, int inFlightMax, Duration silence, Supplier<String> authorization) {
        return new WebSocketOptions(
                endpoints,
                CONNECT_TIMEOUT,
                Duration.ofMillis(5),
                Duration.ofMillis(50),
                inFlightMax,
                4 * 1024 * 1024,
                silence.dividedBy(3),
                silence,
                Optional.empty(),
                CLOSE_MAX,
                TlsFiles.NONE,
                authorization);
    }

    static WebSocketTransport of(ScriptedServer server) {
        return of(server, 4096);
    }

    static WebSocketTransport of(ScriptedServer server, int inFlightMax) {
        return new WebSocketTransport(options(List.of(server.uri()), inFlightMax, Duration.ofSeconds(60)), DEADLINE);
    }

    /** Makes a call with the usual {@link #DEADLINE}. */
    static Call<Value> call(Transport transport, Command command) {
        return call(transport, command, DEADLINE);
    }

    static Call<Value> call(Transport transport, Command command, Duration deadline) {
        Call<Value> call = new Call<>(
                command, Arguments.none().text("key", "k"), WireValue::tree, System.nanoTime() + deadline.toNanos());
        transport.send(call);
        return call;
    }

    /** Waits for a call that must fail. */
    static SynapClientException failure(CompletableFuture<?> call) throws Exception {
        Throwable failure = call.handle((result, failed) -> failed).get(30, TimeUnit.SECONDS);
        Assertions.assertThat(failure).isInstanceOf(SynapClientException.class);
        return (SynapClientException) failure;
    }

    static String result(CompletableFuture<Value> call) throws Exception {
        return call.get(30, TimeUnit.SECONDS).text();
    }
}
