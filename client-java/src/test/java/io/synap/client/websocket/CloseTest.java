package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.call;
import static io.synap.client.websocket.TransportFixtures.failure;
import static io.synap.client.websocket.TransportFixtures.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.AwaitilityDefaults;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.UnavailableException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Closing a client. */
@Timeout(60)
final class CloseTest {
    private static final Script HEALTHY_SERVER = wire -> wire.performHandshake().answerAll();

    /** Waits until all transport threads have exited, because close waits only 500 ms for each thread. */
    private static void awaitNoThreads() {
        AwaitilityDefaults.await().until(() -> threads() == 0);
    }

    /** Closes the client. If that took less than the 500 ms join timeout, all its threads have exited. */
    private static void close(WebSocketTransport client) {
        long began = System.nanoTime();
        client.close();
        if (System.nanoTime() - began < TimeUnit.MILLISECONDS.toNanos(500)) {
            assertThat(threads()).isZero();
        }
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(each -> each.getName().startsWith("synap-client"))
                .count();
    }

    @Test
    void closeFailsInFlightWritesAsIndeterminateAndReadsAsUnavailable() throws Exception {
        CountDownLatch received = new CountDownLatch(3);
        try (ScriptedServer server = new ScriptedServer(ScriptedServer.ignoring(received))) {
            WebSocketTransport client = TransportFixtures.of(server);
            Call<Value> read = call(client, TransportFixtures.READ);
            Call<Value> write = call(client, TransportFixtures.WRITE);
            Call<Value> once = call(client, TransportFixtures.ONCE);
            received.await();
            close(client);
            client.close();
            assertThat(List.of(failure(read), failure(write), failure(once)))
                    .allMatch(each -> each.code().equals("CLIENT_CLOSED"));
            assertThat(failure(read)).isInstanceOf(UnavailableException.class);
            assertThat(failure(write)).isInstanceOf(IndeterminateException.class);
            assertThat(failure(once)).isInstanceOf(IndeterminateException.class);
            assertThat(failure(call(client, TransportFixtures.WRITE))).isInstanceOf(UnavailableException.class);
            awaitNoThreads();
        }
    }

    private static WebSocketTransport closingPatiently(ScriptedServer server) {
        WebSocketOptions options = new WebSocketOptions(
                List.of(server.uri()),
                Duration.ofSeconds(5),
                Duration.ofMillis(5),
                Duration.ofMillis(50),
                4096,
                4 * 1024 * 1024,
                Duration.ofSeconds(5),
                Duration.ofSeconds(15),
                Optional.empty(),
                Duration.ofSeconds(30));
        return new WebSocketTransport(options, Duration.ofSeconds(20));
    }

    @Test
    void closeWaitsUntilItemPoppedByACancelledCallIsReturnedToServer() throws Exception {
        CountDownLatch received = new CountDownLatch(1);
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Script late = wire -> {
            long id = wire.performHandshake().next().id();
            received.countDown();
            cancelled.join();
            wire.answer(id);
            wire.answerAll();
        };
        try (ScriptedServer server = new ScriptedServer(late)) {
            WebSocketTransport client = closingPatiently(server);
            Thread closing = new Thread(client::close);
            CompletableFuture<Call<Value>> givingBack = new CompletableFuture<>();
            Call.Undo<Value> undo = _ -> {
                closing.start();
                AwaitilityDefaults.await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
                givingBack.complete(call(client, TransportFixtures.WRITE));
                return givingBack.join();
            };
            var pop = new Caller(client, TransportFixtures.DEADLINE, List.of())
                    .take(TransportFixtures.WRITE, Arguments.none(), Duration.ZERO, WireValue::tree, undo);
            received.await();
            assertThat(pop.toCompletableFuture().cancel(false)).isTrue();
            cancelled.complete(null);
            assertThat(result(givingBack.get(30, TimeUnit.SECONDS))).isEqualTo("done");
            closing.join();
        }
    }

    @Test
    void closeLetsAlreadySubmittedWritesCompleteAndRejectsLaterCalls() throws Exception {
        try (ScriptedServer server = new ScriptedServer(HEALTHY_SERVER)) {
            WebSocketTransport client = closingPatiently(server);
            List<Call<Value>> writes = new ArrayList<>();
            for (int i = 0; i < 2000; i++) {
                writes.add(call(client, TransportFixtures.WRITE));
            }
            client.close();
            assertThat(writes).allMatch(each -> each.isDone() && !each.isCompletedExceptionally());
            assertThat(failure(call(client, TransportFixtures.WRITE)).code()).isEqualTo("CLIENT_CLOSED");
        }
    }

    @Test
    void clientCanBeClosedFromAResponseCallback() throws Exception {
        try (ScriptedServer server = new ScriptedServer(HEALTHY_SERVER)) {
            WebSocketTransport client = TransportFixtures.of(server);
            Call<Value> read = new Call<>(
                    TransportFixtures.READ,
                    Arguments.none(),
                    WireValue::tree,
                    System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
            // Before the call is sent: otherwise the callback could run on this thread.
            CompletableFuture<Boolean> onItsThread = read.thenApply(value -> {
                client.close();
                return ClientTransportThread.isCurrent();
            });
            client.send(read);
            assertThat(onItsThread.get(30, TimeUnit.SECONDS)).isTrue();
            assertThat(failure(call(client, TransportFixtures.READ)).code()).isEqualTo("CLIENT_CLOSED");
            awaitNoThreads();
        }
    }

    @Test
    void callsConcurrentWithCloseSucceedOrFailWithClientClosed() throws Exception {
        try (ScriptedServer server = new ScriptedServer(HEALTHY_SERVER)) {
            for (int round = 0; round < 20; round++) {
                WebSocketTransport client = TransportFixtures.of(server, 16);
                AwaitilityDefaults.await().until(client::isConnected);
                ConcurrentLinkedQueue<Call<Value>> all = new ConcurrentLinkedQueue<>();
                CountDownLatch sending = new CountDownLatch(4);
                List<Thread> callers = new ArrayList<>();
                for (int i = 0; i < 4; i++) {
                    callers.add(Thread.ofPlatform().start(() -> {
                        Call<Value> last;
                        do {
                            last = call(client, TransportFixtures.WRITE);
                            all.add(last);
                            sending.countDown();
                        } while (!last.isCompletedExceptionally());
                    }));
                }
                assertThat(sending.await(30, TimeUnit.SECONDS)).isTrue();
                client.close();
                for (Thread each : callers) {
                    each.join();
                }
                for (Call<Value> each : all) {
                    assertThat(each.handle((value, failure) -> failure == null ? "done" : failure.getMessage())
                                    .get(30, TimeUnit.SECONDS))
                            .matches("done|CLIENT_CLOSED.*");
                }
            }
        }
    }

    @Test
    void closingFiftyClientsLeaksNoThreads() throws Exception {
        try (ScriptedServer server = new ScriptedServer(HEALTHY_SERVER)) {
            int before = Thread.activeCount();
            for (int i = 0; i < 50; i++) {
                try (WebSocketTransport client = TransportFixtures.of(server)) {
                    assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
                    close(client);
                }
                awaitNoThreads();
            }
            AwaitilityDefaults.await().pollInSameThread().until(() -> Thread.activeCount() <= before);
        }
    }

    @Test
    void closeDuringHandshakeFailsPendingCallsAndStopsThreads() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServerConnection::ignoreAll)) {
            WebSocketTransport client = TransportFixtures.of(server);
            Call<Value> waiting = call(client, TransportFixtures.ONCE);
            AwaitilityDefaults.await().until(() -> server.accepted() > 0);
            close(client);
            assertThat(failure(waiting)).isInstanceOf(UnavailableException.class);
            awaitNoThreads();
        }
    }

    @Test
    void closeCompletesWhenServerStopsReading() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        Script deaf = wire -> {
            wire.performHandshake();
            try {
                end.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        try (ScriptedServer server = new ScriptedServer(deaf)) {
            WebSocketTransport client = TransportFixtures.of(server);
            AwaitilityDefaults.await().until(client::isConnected);
            List<CompletableFuture<?>> all = new ArrayList<>();
            Thread caller = Thread.ofPlatform().start(() -> {
                for (int i = 0; i < 64; i++) {
                    Call<Value> call = new Call<>(
                            TransportFixtures.READ,
                            Arguments.none().bytes("value", new byte[512 * 1024]),
                            WireValue::tree,
                            System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
                    all.add(call);
                    client.send(call);
                }
            });
            AwaitilityDefaults.await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
            close(client);
            caller.join();
            for (CompletableFuture<?> each : all) {
                assertThat(failure(each).code()).isEqualTo("CLIENT_CLOSED");
            }
            awaitNoThreads();
            end.countDown();
        }
    }

    @Test
    void closedClientCanBeGarbageCollected() throws Exception {
        try (ScriptedServer server = new ScriptedServer(HEALTHY_SERVER)) {
            WeakReference<WebSocketTransport> gone = usedAndClosed(server);
            AwaitilityDefaults.await().until(() -> {
                System.gc();
                return gone.refersTo(null);
            });
        }
    }

    private static WeakReference<WebSocketTransport> usedAndClosed(ScriptedServer server) throws Exception {
        try (WebSocketTransport client = TransportFixtures.of(server)) {
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            return new WeakReference<>(client);
        }
    }
}
