package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.DEADLINE;
import static io.synap.client.websocket.TransportFixtures.WRITE;
import static io.synap.client.websocket.TransportFixtures.call;
import static io.synap.client.websocket.TransportFixtures.failure;
import static io.synap.client.websocket.TransportFixtures.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.transport.Call;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Value;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A refusal proves that a write was not executed only if no earlier attempt of that write was lost. */
@Timeout(60)
final class RefusedRetryTest {
    private static final Script LOSES_THE_REPLY =
            wire -> wire.performHandshake().next();

    private static final Script ENDS_THE_LOGIN = wire -> {
        wire.fail(wire.performHandshake().next().id(), "UNAUTHENTICATED");
        wire.close(1001);
    };

    private static final Script CLOSES_FOR_THE_HOOK = wire -> {
        wire.performHandshake().next();
        wire.close(4430);
    };

    private static final Script UNREACHABLE = ScriptedServerConnection::reset;

    private final ManualTimer timer = new ManualTimer();

    @Test
    void writeIsSafeToRetryIfItsOnlyAttemptWasRefusedAfterTheLoginEnded() throws Exception {
        assertThat(failureAtTheDeadline(ENDS_THE_LOGIN, UNREACHABLE)).isInstanceOf(UnavailableException.class);
    }

    @Test
    void writeIsIndeterminateIfOnlyItsRetryWasRefusedAfterTheLoginEnded() throws Exception {
        assertThat(failureAtTheDeadline(LOSES_THE_REPLY, ENDS_THE_LOGIN, UNREACHABLE))
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void writeIsIndeterminateIfOnlyItsRetryMetAMigration() throws Exception {
        Script migrating = wire -> {
            wire.fail(wire.performHandshake().next().id(), "SHARD_MOVING");
            wire.close(1001);
        };

        assertThat(failureAtTheDeadline(LOSES_THE_REPLY, migrating, UNREACHABLE))
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void writeIsRejectedIfTheConnectHookRefusesItsFirstConnection() throws Exception {
        try (ScriptedServer server = new ScriptedServer(
                        CLOSES_FOR_THE_HOOK, wire -> wire.performHandshake().answerAll());
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(failure(call(client, WRITE)).code()).isEqualTo("HOOK_REFUSED");
        }
    }

    @Test
    void writeIsRetriedAgainIfTheConnectHookRefusesTheConnectionOfItsRetry() throws Exception {
        try (ScriptedServer server = new ScriptedServer(
                        LOSES_THE_REPLY,
                        CLOSES_FOR_THE_HOOK,
                        wire -> wire.performHandshake().answerAll());
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(result(call(client, WRITE))).isEqualTo("done");
        }
    }

    /** Sends a write, and lets its deadline pass when the client has reached the last script. */
    private SynapClientException failureAtTheDeadline(Script... connections) throws Exception {
        try (ScriptedServer server = new ScriptedServer(connections);
                WebSocketTransport client = timer.clientWithKey(server.uri())) {
            Call<Value> write = call(client, WRITE);
            server.awaitAccepted(connections.length);
            timer.expire(DEADLINE);
            return failure(write);
        }
    }
}
