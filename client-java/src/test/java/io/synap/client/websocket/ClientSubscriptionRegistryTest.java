package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.call;
import static io.synap.client.websocket.TransportFixtures.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.AwaitilityDefaults;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that subscriptions resume after a reconnect. */
@Timeout(60)
final class ClientSubscriptionRegistryTest {
    private static final Feed.Request ROOM = new Feed.Request(
            Command.repeatable("stream.subscribe"), Arguments.none().text("room", "r"), 10);

    /** A listener that records its callbacks. */
    static class Heard implements Feed.Listener {
        final BlockingQueue<String> words = new LinkedBlockingQueue<>(100_000);

        @Override
        public void opened(Value description) {
            words.add("opened");
        }

        @Override
        public void event(WireEvent event) {
            words.add(event.type() + " " + event.cursor().orElse("-"));
        }

        @Override
        public void interrupted() {
            words.add("interrupted");
        }

        @Override
        public void ended(Optional<SynapClientException> reason) {
            words.add("ended " + reason.map(SynapClientException::code).orElse("-"));
        }

        void tells(String... expected) throws InterruptedException {
            for (String each : expected) {
                assertThat(words.poll(30, TimeUnit.SECONDS)).isEqualTo(each);
            }
        }
    }

    /** Accepts the next subscription; returns its request. */
    private static CapturedRequest subscribed(ScriptedServerConnection wire) throws IOException {
        CapturedRequest asked = wire.next();
        assertThat(asked.command()).isEqualTo("stream.subscribe");
        wire.answerSubscription(asked.id());
        return asked;
    }

    private static String name(CapturedRequest subscribe) {
        return subscribe.texts().getOrDefault("subscription", "");
    }

    @Test
    void subscriptionResumesFromLastCursorAfterReconnect() throws Exception {
        BlockingQueue<CapturedRequest> second = new LinkedBlockingQueue<>(10);
        Script first = wire -> {
            wire.performHandshake();
            CapturedRequest asked = subscribed(wire);
            wire.event(name(asked), "event", "7", "");
            wire.event(name(asked), "event", "8", "");
        };
        Script next = wire -> {
            wire.performHandshake();
            CapturedRequest asked = subscribed(wire);
            second.add(asked);
            wire.event(name(asked), "event", "9", "");
            wire.ignoreAll();
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(first, next);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "event 7", "event 8", "interrupted", "opened", "event 9");
            assertThat(second.take().texts()).containsEntry("cursor", "8");
        }
        heard.tells("ended CLIENT_CLOSED");
    }

    @Test
    void resubscribeReducesFlowControlCreditByTheNumberOfStillBufferedEvents() throws Exception {
        BlockingQueue<Long> credits = new LinkedBlockingQueue<>(10);
        Script script = wire -> {
            wire.performHandshake();
            credits.add(subscribed(wire).integers().get("credit"));
        };
        Script last = wire -> {
            wire.performHandshake();
            subscribed(wire);
            CapturedRequest asked = wire.next();
            assertThat(asked.command()).isEqualTo("subscription.credit");
            credits.add(asked.integers().get("credit"));
            wire.answerAll();
        };
        AtomicInteger held = new AtomicInteger();
        Heard heard = new Heard() {
            @Override
            public int credit(int usual) {
                return usual - held.getAndAdd(3);
            }
        };
        try (ScriptedServer server = new ScriptedServer(script, script, last);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, heard);
            heard.tells("opened", "interrupted", "opened", "interrupted", "opened");
            feed.credit(4);
            assertThat(credits.take()).isEqualTo(10);
            assertThat(credits.take()).isEqualTo(7);
            assertThat(credits.take()).isEqualTo(4);
        }
    }

    @Test
    void creditGrantedWhileDisconnectedIsNotSentAfterReconnect() throws Exception {
        CountDownLatch gone = new CountDownLatch(1);
        BlockingQueue<String> commands = new LinkedBlockingQueue<>(10);
        Script first = wire -> {
            wire.performHandshake();
            subscribed(wire);
        };
        Script second = wire -> {
            await(gone);
            wire.performHandshake();
            subscribed(wire);
            CapturedRequest asked = wire.next();
            commands.add(asked.command());
            wire.answer(asked.id());
            wire.answerAll();
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(first, second);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, heard);
            heard.tells("opened", "interrupted");
            feed.credit(5);
            gone.countDown();
            heard.tells("opened");
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            assertThat(commands.take()).isEqualTo("kv.get");
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(30, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void resubscribeIsRetriedAfterATransientError() throws Exception {
        Script first = wire -> {
            wire.performHandshake();
            subscribed(wire);
        };
        Script starting = wire -> {
            wire.performHandshake();
            for (int refused = 0; refused < 3; ) {
                CapturedRequest asked = wire.next();
                if (asked.command().equals("stream.subscribe")) {
                    wire.fail(asked.id(), "OVERLOADED");
                    refused++;
                } else {
                    wire.fail(asked.id(), "SUBSCRIPTION_NOT_FOUND");
                }
            }
            wire.answerAll();
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(first, starting);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "interrupted", "opened");
            assertThat(server.accepted()).isEqualTo(2);
        }
    }

    @Test
    void subscriptionResumesAfterServerShutdown() throws Exception {
        Script stops = wire -> {
            wire.performHandshake();
            wire.event(name(subscribed(wire)), "end", "1", "SHUTTING_DOWN");
            wire.close(1001);
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(
                        stops, wire -> wire.performHandshake().answerAll());
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "interrupted", "opened");
        }
    }

    @Test
    void nonRetryableServerErrorEndsTheSubscriptionWithThatErrorCode() throws Exception {
        Script first = wire -> {
            wire.performHandshake();
            subscribed(wire);
        };
        BlockingQueue<String> names = new LinkedBlockingQueue<>(10);
        Script expired = wire -> {
            wire.performHandshake();
            wire.fail(wire.next().id(), "CURSOR_EXPIRED");
            String accepted = name(subscribed(wire));
            wire.event(accepted, "end", "1", "ROOM_NOT_FOUND");
            names.add(accepted);
            names.add(name(wire.next()));
            wire.answerAll();
        };
        Heard heard = new Heard();
        Heard other = new Heard();
        try (ScriptedServer server = new ScriptedServer(first, expired);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "interrupted", "ended CURSOR_EXPIRED");
            var _ = client.open(ROOM, other);
            other.tells("opened", "ended ROOM_NOT_FOUND");
            String accepted = names.take();
            assertThat(names.take())
                    .as("only the accepted subscription is closed")
                    .isEqualTo(accepted);
        }
        assertThat(heard.words).isEmpty();
        assertThat(other.words).isEmpty();
    }

    @Test
    void initialSubscribeFailsWhenServerIsUnreachable() throws Exception {
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(ScriptedServerConnection::reset);
                WebSocketTransport client = new WebSocketTransport(
                        TransportFixtures.options(List.of(server.uri()), 64, Duration.ofSeconds(60)),
                        Duration.ofMillis(200))) {
            var _ = client.open(ROOM, heard);
            heard.tells("ended NOT_CONNECTED");
        }
    }

    @Test
    void unansweredSubscribeTimesOutIfServerStaysUnreachable() throws Exception {
        Script loses = wire -> {
            wire.performHandshake();
            wire.next();
            wire.reset();
        };
        Heard heard = new Heard();
        ManualTimer timer = new ManualTimer();
        try (ScriptedServer server = new ScriptedServer(loses, ScriptedServerConnection::reset);
                WebSocketTransport client = timer.client(server.uri())) {
            var _ = client.open(ROOM, heard);
            server.awaitAccepted(2);
            timer.expire(TransportFixtures.DEADLINE);
            heard.tells("ended NOT_CONNECTED");
        }
    }

    /** Otherwise the server could lease the caller's next published message to the closed subscription. */
    @Test
    void unsubscribeIsSentWithoutWaitingForTheSubscribeResponse() throws Exception {
        BlockingQueue<CapturedRequest> requests = new LinkedBlockingQueue<>(10);
        Script script = wire -> {
            wire.performHandshake();
            CapturedRequest opening = wire.next();
            requests.add(opening);
            CapturedRequest closing = wire.next();
            requests.add(closing);
            wire.answerSubscription(opening.id());
            wire.answer(closing.id());
            wire.answerAll();
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, new Heard());
            var _ = requests.take();

            feed.close().toCompletableFuture().get(30, TimeUnit.SECONDS);

            assertThat(requests.take().command()).isEqualTo("subscription.close");
        }
    }

    @Test
    void closingASubscriptionBeforeTheServerConfirmsItStillSendsAnUnsubscribe() throws Exception {
        CountDownLatch closed = new CountDownLatch(1);
        BlockingQueue<CapturedRequest> after = new LinkedBlockingQueue<>(10);
        Script script = wire -> {
            wire.performHandshake();
            CapturedRequest asked = wire.next();
            await(closed);
            wire.answerSubscription(asked.id());
            CapturedRequest next = wire.next();
            after.add(next);
            wire.answer(next.id());
            wire.answerAll();
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, heard);
            AwaitilityDefaults.await().until(client::isConnected);
            var stage = feed.close().toCompletableFuture();
            assertThat(stage).isNotDone();
            closed.countDown();
            stage.get(30, TimeUnit.SECONDS);
            assertThat(after.take().command()).isEqualTo("subscription.close");
            heard.tells("ended -");
            assertThat(heard.words).isEmpty();
        }
    }

    @Test
    void flowControlAndUnsubscribeRequestsAreRetriedWhenRateLimited() throws Exception {
        BlockingQueue<String> accepted = new LinkedBlockingQueue<>(10);
        Script throttling = wire -> {
            subscribed(wire.performHandshake());
            while (true) {
                wire.fail(wire.next().id(), "TOO_MANY_REQUESTS");
                CapturedRequest again = wire.next();
                wire.answer(again.id());
                accepted.add(again.command() + " " + again.integers());
            }
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(throttling);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, heard);
            heard.tells("opened");
            feed.credit(4);
            assertThat(accepted.poll(30, TimeUnit.SECONDS)).isEqualTo("subscription.credit {credit=4}");
            feed.close().toCompletableFuture().get(30, TimeUnit.SECONDS);
            assertThat(accepted.poll(30, TimeUnit.SECONDS)).isEqualTo("subscription.close {}");
            heard.tells("ended -");
        }
    }

    @Test
    void clientSendsAnUnsubscribeWhenItsSubscribeRequestTimesOut() throws Exception {
        BlockingQueue<CapturedRequest> received = new LinkedBlockingQueue<>(10);
        Script stalled = wire -> {
            received.add(wire.performHandshake().next());
            received.add(wire.next());
            wire.ignoreAll();
        };
        Heard heard = new Heard();
        ManualTimer timer = new ManualTimer();
        try (ScriptedServer server = new ScriptedServer(stalled);
                WebSocketTransport client = timer.client(server.uri())) {
            var _ = client.open(ROOM, heard);
            String name = name(received.take());
            timer.expire(TransportFixtures.DEADLINE);
            heard.tells("ended DEADLINE_PASSED");
            assertThat(received.poll(30, TimeUnit.SECONDS))
                    .extracting(CapturedRequest::command, ClientSubscriptionRegistryTest::name)
                    .containsExactly("subscription.close", name);
        }
    }

    @Test
    void reconnectMidwayThroughTheChangeEventsOfOneWriteDeliversNoDuplicates() throws Exception {
        AtomicInteger connections = new AtomicInteger();
        CountDownLatch creditReturned = new CountDownLatch(1);
        // The operation has four changes, and only its last one has a cursor.
        Script growing = wire -> {
            String name = name(subscribed(wire.performHandshake()));
            int changes = connections.incrementAndGet();
            for (int i = 1; i <= changes; i++) {
                wire.event(name, "change", i == 4 ? "7" : "", "");
            }
            for (long repeated = changes - 1L; repeated > 0; ) {
                CapturedRequest credit = wire.next();
                repeated -= credit.integers().getOrDefault("credit", 0L);
                wire.answer(credit.id());
            }
            if (changes == 4) {
                creditReturned.countDown();
                wire.answerAll();
            }
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(growing);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            for (int i = 0; i < 3; i++) {
                heard.tells("opened", "change -", "interrupted");
            }
            heard.tells("opened", "change 7");
            await(creditReturned);
        }
    }

    @Test
    void reconnectAfterTheLastChangeEventOfAWriteSkipsNoChangeOfTheNextWrite() throws Exception {
        AtomicInteger connections = new AtomicInteger();
        Script oneWrite = wire -> {
            String name = name(subscribed(wire.performHandshake()));
            int connection = connections.incrementAndGet();
            wire.event(name, "change", "", "");
            wire.event(name, "change", Integer.toString(connection), "");
            if (connection > 1) {
                wire.answerAll();
            }
        };
        Heard heard = new Heard();
        try (ScriptedServer server = new ScriptedServer(oneWrite);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "change -", "change 1", "interrupted");
            heard.tells("opened", "change -", "change 2");
        }
    }

    @Test
    void tenThousandSubscriptionsResubscribeInBoundedBatches() throws Exception {
        int feeds = 10_000;
        AtomicInteger most = new AtomicInteger();
        Script all = wire -> {
            wire.performHandshake();
            List<Long> unanswered = new ArrayList<>();
            for (int i = 0; i < feeds; i++) {
                unanswered.add(wire.next().id());
                most.accumulateAndGet(unanswered.size(), Math::max);
                if (unanswered.size() == 200) {
                    for (long each : unanswered) {
                        wire.answerSubscription(each);
                    }
                    unanswered.clear();
                }
            }
        };
        Heard heard = new Heard();
        try (ScriptedServer server =
                        new ScriptedServer(all, wire -> wire.performHandshake().answerAll());
                WebSocketTransport client = TransportFixtures.of(server)) {
            for (int i = 0; i < feeds; i++) {
                var _ = client.open(ROOM, heard);
            }
            AwaitilityDefaults.await().until(() -> heard.words.size() == 3 * feeds);
            assertThat(heard.words.stream().filter("opened"::equals)).hasSize(2 * feeds);
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
            assertThat(most.get()).isLessThanOrEqualTo(256);
        }
    }

    @Test
    void callingASubscriptionWhileHoldingItsListenersLockDoesNotDeadlock() throws Exception {
        int events = 2_000;
        Object lock = new Object();
        AtomicInteger told = new AtomicInteger();
        Script script = wire -> {
            wire.performHandshake();
            CapturedRequest asked = subscribed(wire);
            for (int i = 0; i < events; i++) {
                wire.event(name(asked), "event", "" + i, "");
            }
            wire.answerAll();
        };
        Feed.Listener listener = new Heard() {
            @Override
            public void event(WireEvent event) {
                synchronized (lock) {
                    told.incrementAndGet();
                }
            }
        };
        try (ScriptedServer server = new ScriptedServer(script);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Feed feed = client.open(ROOM, listener);
            while (told.get() < events) {
                synchronized (lock) {
                    feed.credit(1);
                }
            }
            synchronized (lock) {
                var _ = feed.close();
            }
            assertThat(result(call(client, TransportFixtures.READ))).isEqualTo("done");
        }
    }
}
