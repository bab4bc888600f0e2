package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests fan-outs with more subscribers than one slice serves, over real sockets. */
final class BroadcastTest {
    private static final int SUBSCRIBERS = 150;

    private final List<AutoCloseable> opened = new ArrayList<>();

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.add(resource);
        return resource;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : opened.reversed()) {
            resource.close();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        /ws/pubsub?channels=r   | /api/v1/pubsub/live?channels=r | pubsub.publish | {'topic':'r','payload':'%s'}
        /ws/streams/r?from=next | /api/v1/streams/r/events/live  | stream.publish | {'room':'r','event':'e','data':'%s'}
        """)
    void burstReachesEveryWebSocketAndEventStreamInOrder(
            String socketPath, String streamPath, String command, String payload) throws IOException {
        HttpServerFixture server = closeLater(new HttpServerFixture(HttpLimits.DEFAULTS));
        RawWebSocketClient publisher = closeLater(RawWebSocketClient.open(server, "/ws"));
        publisher.ask("stream.create", "{'room':'r'}");
        List<RawWebSocketClient> sockets = new ArrayList<>();
        List<SseTestClient> streams = new ArrayList<>();
        for (int i = 0; i < SUBSCRIBERS; i++) {
            sockets.add(closeLater(RawWebSocketClient.open(server, socketPath)));
            assertThat(sockets.getLast().readText()).contains("connected");
            streams.add(closeLater(SseTestClient.open(server, streamPath)));
            assertThat(streams.getLast().next()).contains("connected");
        }

        List<String> burst = List.of("first", "x".repeat(20_000), "third", "fourth");
        for (String text : burst) {
            publisher.command(command, payload.formatted(text));
        }

        for (int i = 0; i < SUBSCRIBERS; i++) {
            for (String text : burst) {
                assertThat(sockets.get(i).readText()).contains(text);
                assertThat(streams.get(i).next()).contains(text);
            }
        }
    }

    @Test
    @Tag("nightly")
    void burstReachesTheSubscribersOfFourEventLoopsWholeAndInOrder() throws IOException {
        TestServer server = closeLater(TestServer.start("persistence.enabled=false", "server.event_loops=4"));
        RawWebSocketClient publisher = closeLater(RawWebSocketClient.open(server.httpPort(), "/ws"));
        publisher.ask("stream.create", "{'room':'r'}");
        List<RawWebSocketClient> sockets = new ArrayList<>();
        // Each kind connects in one run, so that round-robin assignment gives each loop its share.
        for (String path : List.of("/ws/pubsub?channels=r", "/ws/streams/r?from=next")) {
            for (int i = 0; i < 4 * SUBSCRIBERS; i++) {
                sockets.add(closeLater(RawWebSocketClient.open(server.httpPort(), path)));
                assertThat(sockets.getLast().readText()).contains("connected");
            }
        }
        List<RespClient> subscribers = new ArrayList<>();
        for (int i = 0; i < 4 * SUBSCRIBERS; i++) {
            subscribers.add(closeLater(new RespClient(server.respPort(), 15_000)));
            subscribers.getLast().call("SUBSCRIBE", "r");
        }

        List<String> burst = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            burst.add("message-" + i + "x".repeat(i == 20 ? 20_000 : 1) + "-end");
            publisher.command("pubsub.publish", "{'topic':'r','payload':'" + burst.getLast() + "'}");
            publisher.command("stream.publish", "{'room':'r','event':'e','data':'" + burst.getLast() + "'}");
        }

        for (String text : burst) {
            for (RawWebSocketClient socket : sockets) {
                assertThat(socket.readText()).contains(text);
            }
            for (RespClient subscriber : subscribers) {
                assertThat(subscriber.receive()).asString().contains(text);
            }
        }
    }

    @Test
    void largeEventsThatAreWrittenBeforeTheirTurnKeepTheirOrder() throws IOException {
        HttpServerFixture server = closeLater(new HttpServerFixture(HttpLimits.DEFAULTS));
        RawWebSocketClient publisher = closeLater(RawWebSocketClient.open(server, "/ws"));
        List<RawWebSocketClient> sockets = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            sockets.add(closeLater(RawWebSocketClient.open(server, "/ws")));
            sockets.getLast().ask("stream.subscribe", "{'room':'r','create':true}");
        }
        List<String> events = List.of("first", "x".repeat(800_000), "third");

        for (String text : events) {
            publisher.command("stream.publish", "{'room':'r','event':'e','data':'" + text + "'}");
        }

        for (RawWebSocketClient socket : sockets) {
            for (String text : events) {
                assertThat(socket.readText()).contains(text);
            }
        }
    }

    @Test
    void unsubscribeDoesNotOvertakeABroadcast() throws IOException {
        HttpServerFixture server = closeLater(new HttpServerFixture(HttpLimits.DEFAULTS));
        RawWebSocketClient socket = closeLater(RawWebSocketClient.open(server, "/ws"));
        for (int i = 0; i < SUBSCRIBERS; i++) {
            socket.ask("pubsub.subscribe", "{'topics':['c']}");
        }
        int subscribed = SUBSCRIBERS;

        for (String target : List.of("{'subscription':'s1'}", "{'topics':['c']}")) {
            socket.commands("pubsub.publish", "{'topic':'c','payload':'farewell'}", "pubsub.unsubscribe", target);

            List<String> received = new ArrayList<>();
            while (received.size() < subscribed + 2) {
                received.add(socket.readText());
            }
            assertThat(received).filteredOn(text -> text.contains("farewell")).hasSize(subscribed);
            subscribed--;
        }
    }

    @Test
    void redisReplyDoesNotOvertakeABroadcast() throws IOException {
        TestServer server = closeLater(TestServer.start("persistence.enabled=false", "server.event_loops=1"));
        RespClient publisher = closeLater(new RespClient(server.respPort()));
        List<RespClient> subscribers = new ArrayList<>();
        for (int i = 0; i < 4 * SUBSCRIBERS; i++) {
            subscribers.add(closeLater(new RespClient(server.respPort())));
            subscribers.getLast().call("SUBSCRIBE", "c");
        }
        String text = "x".repeat(30_000);

        publisher.call("PUBLISH", "c", text);

        for (RespClient subscriber : subscribers.reversed()) {
            assertThat(subscriber.call("UNSUBSCRIBE")).isEqualTo(List.of("message", "c", text));
            assertThat(subscriber.receive()).isEqualTo(List.of("unsubscribe", "c", 0L));
        }
    }
}
