package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.DEADLINE;
import static io.synap.client.websocket.TransportFixtures.ONCE;
import static io.synap.client.websocket.TransportFixtures.READ;
import static io.synap.client.websocket.TransportFixtures.WRITE;
import static io.synap.client.websocket.TransportFixtures.call;
import static io.synap.client.websocket.TransportFixtures.failure;
import static io.synap.client.websocket.TransportFixtures.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.AwaitilityDefaults;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which error replies the client reports to its caller, and which it answers with a retry. */
@Timeout(60)
final class ErrorReplyTest {
    private static final Map<String, Command> COMMANDS = Map.of("read", READ, "write", WRITE, "once", ONCE);

    private static final Script HEALTHY = wire -> wire.performHandshake().answerAll();
    private static final Script LOSES_THE_REPLY =
            wire -> wire.performHandshake().next();

    private final ManualTimer timer = new ManualTimer();

    @ParameterizedTest
    @ValueSource(strings = {"OVERLOADED", "UNAUTHENTICATED", "READ_ONLY"})
    void errorOfAFirstAttemptIsReportedWithoutCredentialsOrAnotherEndpoint(String code) throws Exception {
        try (ScriptedServer server = new ScriptedServer(failing(code), HEALTHY);
                WebSocketTransport client = TransportFixtures.of(server)) {
            OutboundClientCall sent = send(client, WRITE, null);

            assertThat(failure(sent.call).code()).isEqualTo(code);
            assertThat(Objects.requireNonNull(sent.session).lowWaterMark()).isEqualTo(2);
        }
    }

    @Test
    void missingPermissionDoesNotCauseAnotherLogin() throws Exception {
        try (ScriptedServer server = new ScriptedServer(failing("NO_PERMISSION"), HEALTHY);
                WebSocketTransport client = timer.clientWithKey(server.uri())) {
            assertThat(failure(call(client, WRITE)).code()).isEqualTo("NO_PERMISSION");
        }
    }

    @ParameterizedTest
    @CsvSource({"write, WRONG_TYPE", "once, READ_ONLY"})
    void errorIsReportedAlthoughThereIsAnotherEndpoint(String command, String code) throws Exception {
        try (ScriptedServer first = new ScriptedServer(failing(code));
                ScriptedServer second = new ScriptedServer(HEALTHY);
                WebSocketTransport client = timer.client(first.uri(), second.uri())) {
            assertThat(failure(call(client, named(command))).code()).isEqualTo(code);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "write, WRONG_TYPE, WRONG_TYPE",
        "read, OVERLOADED, OVERLOADED",
        "write, OVERLOADED, CONNECTION_LOST",
    })
    void errorOfARetryIsIndeterminateOnlyIfItHidesTheOutcomeOfAWrite(String command, String code, String reported)
            throws Exception {
        try (ScriptedServer server = new ScriptedServer(LOSES_THE_REPLY, failing(code));
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(failure(call(client, named(command))).code()).isEqualTo(reported);
        }
    }

    @Test
    void readThatHasLostItsLeaderIsStillRetriedOnTheNextConnection() throws Exception {
        Script member = wire -> {
            wire.fail(wire.performHandshake().next().id(), "LEADER_LOST");
            wire.next();
        };
        try (ScriptedServer server = new ScriptedServer(member, HEALTHY);
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(result(call(client, READ))).isEqualTo("done");
        }
    }

    @Test
    void errorsForCallsThatHaveEndedAreIgnored() throws Exception {
        Script late = wire -> {
            long id = wire.performHandshake().next().id();
            for (String code : List.of("LEADER_LOST", "SHARD_MOVING", "WRONG_TYPE")) {
                wire.fail(id + 1, code);
            }
            wire.answer(id);
            wire.ignoreAll();
        };
        try (ScriptedServer server = new ScriptedServer(late, HEALTHY);
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(result(call(client, ONCE))).isEqualTo("done");
        }
    }

    @Test
    void onlyJobCommandsAreRetriedUntilTheirFeatureIsReady() throws Exception {
        Script upgrading = wire -> {
            wire.fail(wire.performHandshake().next().id(), "FEATURE_NOT_READY");
            wire.answer(wire.next().id());
            wire.fail(wire.next().id(), "FEATURE_NOT_READY");
            wire.ignoreAll();
        };
        try (ScriptedServer server = new ScriptedServer(upgrading, HEALTHY);
                WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(result(call(client, Command.inSession("jobs.run")))).isEqualTo("done");
            assertThat(failure(call(client, ONCE)).code()).isEqualTo("FEATURE_NOT_READY");
        }
    }

    @Test
    void pinnedCallIsNeitherRetriedNorSentOnAnotherConnection() throws Exception {
        Script migrating = wire -> {
            wire.fail(wire.performHandshake().next().id(), "SHARD_MOVING");
            wire.next();
        };
        try (ScriptedServer server = new ScriptedServer(migrating, HEALTHY);
                WebSocketTransport client = TransportFixtures.of(server)) {
            WebSocketClientConnection first = awaitConnection(client);
            assertThat(failure(send(client, READ, first).call).code()).isEqualTo("SHARD_MOVING");
            assertThat(result(call(client, READ))).isEqualTo("done");

            assertThat(failure(send(client, READ, first).call)).hasMessageContaining("nothing was sent");
        }
    }

    @Test
    void queuedPinnedCallFailsWhenItsConnectionIsLost() throws Exception {
        CountDownLatch received = new CountDownLatch(1);
        try (ScriptedServer server =
                        new ScriptedServer(ScriptedServer.ignoring(received), ScriptedServerConnection::reset);
                WebSocketTransport client = TransportFixtures.of(server, 1)) {
            WebSocketClientConnection first = awaitConnection(client);
            var _ = call(client, READ);
            received.await();
            OutboundClientCall queued = send(client, READ, first);

            first.abort();

            assertThat(failure(queued.call).code()).isEqualTo("CONNECTION_LOST");
        }
    }

    private static Command named(String name) {
        return Objects.requireNonNull(COMMANDS.get(name));
    }

    private static Script failing(String code) {
        return wire -> {
            wire.fail(wire.performHandshake().next().id(), code);
            wire.answerAll();
        };
    }

    private static WebSocketClientConnection awaitConnection(WebSocketTransport client) {
        AwaitilityDefaults.await().until(() -> client.callSender.connection() != null);
        return Objects.requireNonNull(client.callSender.connection());
    }

    private static OutboundClientCall send(
            WebSocketTransport client, Command command, @Nullable WebSocketClientConnection pinned) {
        Call<Value> call =
                new Call<>(command, Arguments.none(), WireValue::tree, System.nanoTime() + DEADLINE.toNanos());
        OutboundClientCall clientCall = new OutboundClientCall(call, pinned);
        client.callSender.sendInternal(clientCall);
        return clientCall;
    }
}
