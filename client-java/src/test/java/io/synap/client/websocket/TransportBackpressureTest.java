package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.call;
import static io.synap.client.websocket.TransportFixtures.failure;
import static io.synap.client.websocket.TransportFixtures.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.AwaitilityDefaults;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The limits of the transport: callers wait when they are reached. */
@Timeout(60)
final class TransportBackpressureTest {
    /** Answers all calls but the first, which it answers when it receives "go". */
    private static final Script FIRST_LAST = wire -> {
        wire.performHandshake();
        long first = wire.next().id();
        while (true) {
            CapturedRequest asked = wire.next();
            if (asked.command().equals("go")) {
                wire.answer(first);
            }
            wire.answer(asked.id());
        }
    };

    @Test
    void readsAreStillSentWhenTheLimitOnUnacknowledgedWritesIsReached() throws Exception {
        try (ScriptedServer server = new ScriptedServer(FIRST_LAST);
                WebSocketTransport client = TransportFixtures.of(server)) {
            List<Call<Value>> writes = new ArrayList<>();
            for (int i = 0; i < ClientIdempotencySession.WINDOW + 200; i++) {
                writes.add(call(client, TransportFixtures.WRITE));
            }
            assertThat(result(writes.get(ClientIdempotencySession.WINDOW - 1))).isEqualTo("done");
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            assertThat(writes.subList(ClientIdempotencySession.WINDOW, writes.size()))
                    .as("one window after the first, nothing more is sent")
                    .noneMatch(CompletableFuture::isDone);

            assertThat(result(call(client, Command.repeatable("go")))).isEqualTo("done");
            for (Call<Value> each : writes) {
                assertThat(result(each)).isEqualTo("done");
            }
        }
    }

    @Test
    void concurrentLongPollCallsAreLimited() throws Exception {
        AtomicInteger waiting = new AtomicInteger();
        Script script = wire -> {
            wire.performHandshake();
            List<Long> waits = new ArrayList<>();
            while (true) {
                CapturedRequest asked = wire.next();
                if (asked.command().equals("wait")) {
                    waits.add(asked.id());
                    waiting.set(waits.size());
                } else {
                    for (long each : waits) {
                        wire.answer(each);
                    }
                    waits.clear();
                    waiting.set(0);
                    wire.answer(asked.id());
                }
            }
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server)) {
            List<Call<Value>> waits = new ArrayList<>();
            for (int i = 0; i < 2 * InFlightClientCalls.LONG_POLLS_MAX; i++) {
                Call<Value> call = new Call<>(
                        Command.once("wait"),
                        Arguments.none(),
                        WireValue::tree,
                        System.nanoTime() + TimeUnit.SECONDS.toNanos(20),
                        true);
                client.send(call);
                waits.add(call);
            }
            AwaitilityDefaults.await().until(() -> waiting.get() == InFlightClientCalls.LONG_POLLS_MAX);
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            for (Call<Value> each : waits.subList(0, InFlightClientCalls.LONG_POLLS_MAX)) {
                assertThat(result(each)).isEqualTo("done");
            }
            AwaitilityDefaults.await().until(() -> waiting.get() == InFlightClientCalls.LONG_POLLS_MAX);
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            for (Call<Value> each : waits) {
                assertThat(result(each)).isEqualTo("done");
            }
        }
    }

    @Test
    void callsFromCallbacksFailInsteadOfBlockingAtInFlightLimit() throws Exception {
        Script script = wire -> {
            wire.performHandshake();
            wire.answer(wire.next().id());
            wire.ignoreAll();
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server, 2)) {
            BlockingQueue<Call<Value>> fromCallback = new LinkedBlockingQueue<>(10);
            Call<Value> first = new Call<>(
                    TransportFixtures.WRITE,
                    Arguments.none(),
                    WireValue::tree,
                    System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
            // Before the call is sent: otherwise the callback could run on this thread, which may block.
            var _ = first.thenRun(() -> {
                for (int i = 0; i < 10; i++) {
                    fromCallback.add(call(client, TransportFixtures.READ, Duration.ofMinutes(1)));
                }
            });
            client.send(first);
            // A thread that waits for the call itself can be the one that runs its callback.
            AwaitilityDefaults.await().until(() -> fromCallback.size() == 10);

            // Two wait and two are in flight. The sender frees space at any time, so the last call can be one of them.
            AwaitilityDefaults.await()
                    .until(() -> fromCallback.stream().filter(Call::isDone).count() >= 6);
            for (Call<Value> refused :
                    fromCallback.stream().filter(Call::isDone).toList()) {
                assertThat(failure(refused))
                        .isInstanceOf(UnavailableException.class)
                        .extracting(refusal -> refusal.code())
                        .isEqualTo("TOO_MANY_IN_FLIGHT");
            }
            fromCallback.forEach(each -> each.cancel(false));
        }
    }

    @Test
    void callerInterruptedDuringBackpressureFailsWithoutSending() throws Exception {
        try (ScriptedServer server =
                        new ScriptedServer(wire -> wire.performHandshake().ignoreAll());
                WebSocketTransport client = TransportFixtures.of(server, 2)) {
            AwaitilityDefaults.await().until(client::isConnected);
            // Two are in flight and two wait.
            for (int i = 0; i < 4; i++) {
                var _ = call(client, TransportFixtures.WRITE);
            }
            CompletableFuture<Call<Value>> last = new CompletableFuture<>();
            Thread caller = Thread.ofPlatform().start(() -> last.complete(call(client, TransportFixtures.WRITE)));
            AwaitilityDefaults.await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
            caller.interrupt();
            assertThat(failure(last.get(30, TimeUnit.SECONDS))).isInstanceOf(UnavailableException.class);
            assertThat(failure(last.get()).code()).isEqualTo("INTERRUPTED");
            caller.join();
        }
    }

    @Test
    void callFailsImmediatelyIfClientIsDisconnectedAndItsSendQueueIsFull() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServerConnection::reset);
                WebSocketTransport client = TransportFixtures.of(server, 4)) {
            server.awaitAccepted(2);
            List<Call<Value>> calls = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                calls.add(call(client, TransportFixtures.WRITE));
            }
            assertThat(calls.getLast()).as("its deadline is far away").isCompletedExceptionally();
            assertThat(failure(calls.getLast()).code()).isEqualTo("TOO_MANY_IN_FLIGHT");
            assertThat(calls.subList(0, 4)).noneMatch(CompletableFuture::isDone);
        }
    }

    @Test
    void waitingForAResultOnTheNetworkThreadThrowsInsteadOfDeadlocking() throws Exception {
        // The first answer arrives while the client's thread is still busy with later work.
        Script script = wire -> {
            wire.performHandshake();
            long first = wire.next().id();
            wire.answer(wire.next().id());
            wire.answer(first);
            wire.answerAll();
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Call<Value> slow = call(client, TransportFixtures.READ);
            CompletableFuture<String> waits = new CompletableFuture<>();
            Call<Value> quick = new Call<>(
                    TransportFixtures.READ,
                    Arguments.none(),
                    payload -> {
                        try {
                            return slow.thenApply(value -> value).join();
                        } catch (SynapClientException e) {
                            waits.complete(e.code());
                            return payload.tree();
                        }
                    },
                    System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
            client.send(quick);
            assertThat(waits.get(30, TimeUnit.SECONDS)).isEqualTo("WOULD_BLOCK");
            assertThat(result(quick)).isEqualTo("done");
            assertThat(result(slow)).isEqualTo("done");
        }
    }

    @Test
    void cancelledCallsFreeInFlightCapacity() throws Exception {
        Script script = wire -> {
            wire.performHandshake();
            while (true) {
                CapturedRequest asked = wire.next();
                if (asked.command().equals("kv.get")) {
                    wire.answer(asked.id());
                }
            }
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server, 4)) {
            AwaitilityDefaults.await().until(client::isConnected);
            for (int i = 0; i < 20; i++) {
                assertThat(call(client, TransportFixtures.WRITE).cancel(true)).isTrue();
            }
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
        }
    }

    @Test
    void sendQueueIsBoundedInBytes() throws Exception {
        ClientSendQueue sendQueue = new ClientSendQueue(new ClientSessions(), 1000, 10_000);
        sendQueue.put(flight(4_000), Optional.empty());
        sendQueue.put(flight(4_000), Optional.empty());
        assertThat(sendQueue.offer(flight(4_000))).isInstanceOf(UnavailableException.class);
        assertThat(sendQueue.close()).hasSize(2);
        ClientSendQueue empty = new ClientSendQueue(new ClientSessions(), 1000, 10_000);
        assertThat(empty.offer(flight(100_000)))
                .as("one that is larger goes alone")
                .isNull();
        assertThat(empty.offer(flight(1))).isInstanceOf(UnavailableException.class);
    }

    /** Throws a checked exception without declaring it, as Kotlin and Lombok allow. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <E extends Throwable> E undeclared(Throwable thrown) throws E {
        throw (E) thrown;
    }

    private static OutboundClientCall flight(int bytes) {
        return new OutboundClientCall(
                new Call<>(
                        TransportFixtures.READ,
                        Arguments.none().bytes("value", new byte[bytes]),
                        WireValue::tree,
                        System.nanoTime() + TimeUnit.SECONDS.toNanos(20)),
                null);
    }

    @Test
    void throwingCallbackDoesNotAffectConnectionOrOtherCalls() throws Exception {
        try (ScriptedServer server =
                        new ScriptedServer(wire -> wire.performHandshake().answerAll());
                WebSocketTransport client = TransportFixtures.of(server)) {
            CompletableFuture<Object> thrown = call(client, TransportFixtures.READ)
                    .thenApply(value -> {
                        throw new IllegalStateException("in a callback");
                    });
            Call<Value> broken = new Call<>(
                    TransportFixtures.READ,
                    Arguments.none(),
                    payload -> {
                        throw new AssertionError("in a codec");
                    },
                    System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
            client.send(broken);
            assertThat(failure(broken).code()).isEqualTo("CODEC_FAILED");
            Call<Value> undeclared = new Call<>(
                    TransportFixtures.READ,
                    Arguments.none(),
                    payload -> {
                        throw TransportBackpressureTest.<RuntimeException>undeclared(new IOException("in a codec"));
                    },
                    System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
            client.send(undeclared);
            assertThat(failure(undeclared)).hasMessageContaining("in a codec").hasCauseInstanceOf(IOException.class);
            assertThat(thrown).failsWithin(Duration.ofSeconds(20));
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            assertThat(server.accepted()).isEqualTo(1);
        }
    }
}
