package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.websocket.ClientSubscriptionRegistryTest.Heard;
import io.synap.client.websocket.ScriptedServer.Script;
import io.synap.client.wire.Arguments;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests subscriptions that the server rejects or ends at a limit. */
@Timeout(60)
final class SubscriptionLimitTest {
    private static final Feed.Request ROOM = new Feed.Request(
            Command.repeatable("stream.subscribe"), Arguments.none().text("room", "r"), 10);

    @Test
    void limitReachedErrorFailsANewSubscriptionButIsRetriedWhenResubscribing() throws Exception {
        Script full = wire -> {
            wire.performHandshake();
            wire.fail(nextOpening(wire).id(), "LIMIT_REACHED");
            String name = accept(wire, nextOpening(wire));
            wire.event(name, "event", "7", "");
            wire.event(name, "end", "", "LIMIT_REACHED");
            wire.fail(nextOpening(wire).id(), "LIMIT_REACHED");
            CapturedRequest last = nextOpening(wire);
            wire.event(accept(wire, last), "event", "after " + last.texts().get("cursor"), "");
            wire.answerAll();
        };
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(WebSocketTransport.class.getName());
        logger.setFilter(record -> record.getMessage().contains("subscription") && !warnings.add(record.getMessage()));
        try (ScriptedServer server = new ScriptedServer(full);
                WebSocketTransport client = TransportFixtures.of(server)) {
            Heard heard = new Heard();
            var _ = client.open(ROOM, heard);
            heard.tells("ended LIMIT_REACHED");
            var _ = client.open(ROOM, heard);
            heard.tells("opened", "event 7", "interrupted", "opened", "event after 7");
        } finally {
            logger.setFilter(null);
        }
        assertThat(warnings).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"OVERLOADED", "DISK_FULL"})
    void backoffGrowsWhileAnExhaustedResourceEndsEachOpening(String code) throws Exception {
        CompletableFuture<Duration> fifthBackoff = new CompletableFuture<>();
        Script exhausted = wire -> {
            wire.performHandshake();
            long endNanos = 0;
            for (int i = 0; i < 5; i++) {
                String name = accept(wire, nextOpening(wire));
                endNanos = System.nanoTime();
                wire.event(name, "end", "", code);
            }
            var _ = accept(wire, nextOpening(wire));
            fifthBackoff.complete(Duration.ofNanos(System.nanoTime() - endNanos));
            wire.answerAll();
        };
        try (ScriptedServer server = new ScriptedServer(exhausted);
                WebSocketTransport client = TransportFixtures.of(server)) {
            var _ = client.open(ROOM, new Heard());
            // The backoff doubles from 50 ms, and jitter can halve it.
            assertThat(fifthBackoff.get()).isGreaterThanOrEqualTo(Duration.ofMillis(400));
        }
    }

    private static CapturedRequest nextOpening(ScriptedServerConnection wire) throws IOException {
        CapturedRequest request = wire.next();
        while (request.command().equals("subscription.close")) {
            wire.fail(request.id(), "SUBSCRIPTION_NOT_FOUND");
            request = wire.next();
        }
        return request;
    }

    /** Returns the name of the subscription. */
    private static String accept(ScriptedServerConnection wire, CapturedRequest opening) throws IOException {
        wire.answerSubscription(opening.id());
        return opening.texts().getOrDefault("subscription", "");
    }
}
