package io.synap.server.transport.http;

import static io.synap.server.transport.http.RawWebSocketClient.FIN;
import static io.synap.server.transport.http.RawWebSocketClient.PONG;
import static io.synap.server.transport.http.RawWebSocketClient.TEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.transport.websocket.WebSocketSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests commands over a WebSocket: parity with HTTP POST, ordering and limits. */
final class WebSocketCommandsTest {
    private static final WebSocketSettings USUAL = WebSocketSettings.DEFAULTS;

    @TempDir
    Path folder;

    @Test
    void repliesHaveTheSameFormatAsOverHttpPost() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client =
                        RawWebSocketClient.open(server, "/ws", "Sec-WebSocket-Protocol: synap.v1.json")) {
            assertThat(client.header("Sec-WebSocket-Protocol")).isEqualTo("synap.v1.json");
            assertThat(client.ask("kv.set", "{'key':'k','value':{'a':[1,2]}}")).startsWith("{'success':true");
            assertThat(client.ask("kv.get", "{'key':'k'}"))
                    .isEqualTo("{'success':true,'request_id':'kv.get','payload':'{\\'a\\':[1,2]}','error':null,"
                            + "'code':null}");
            assertThat(client.ask("kv.incr", "{'key':'k'}"))
                    .isEqualTo("{'success':false,'request_id':'kv.incr','payload':null,"
                            + "'error':'value is not an integer or out of range','code':'NOT_INTEGER'}");
            assertThat(client.ask("client.list", "{}")).contains("'protocol':'websocket'", "'path':'/ws'");
        }
    }

    /** The end of the input often arrives in the same read as the command. */
    @Test
    void commandSentJustBeforeTheClientHalfClosesTheSocketStillGetsAResponse() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(USUAL)) {
            for (int i = 1; i <= 50; i++) {
                try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
                    client.command("kv.incr", "{'key':'n'}").finish();

                    assertThat(client.readText()).contains("'success':true");
                }
            }
        }
    }

    @Test
    void invalidCommandGetsAnErrorAndConnectionStaysOpen() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.text("[]").readText())
                    .isEqualTo("{'success':false,'request_id':null,'payload':null,"
                            + "'error':'a JSON object is expected','code':'MALFORMED'}");
            assertThat(client.text("{").readText()).contains("'MALFORMED'");
            assertThat(client.text("").readText()).contains("'MALFORMED'");
            assertThat(client.text("{\"request_id\":7}").readText()).contains("'request_id':'7'", "INVALID_ARGUMENT");
            assertThat(client.ask("kv.got", "{}")).contains("UNKNOWN_COMMAND", "kv.get");
            assertThat(client.ask("kv.get", "[1]")).contains("INVALID_ARGUMENT");
            assertThat(client.ask("subscription.close", "{'subscription':'s9'}"))
                    .contains("SUBSCRIPTION_NOT_FOUND");
            assertThat(client.ask("subscription.list", "{}")).contains("'subscriptions':[]");
        }
    }

    @Test
    void largeCommandWaitsWhileTheHeapBudgetIsExhaustedAndSucceedsOnceItIsFreed() throws IOException {
        RequestHeapBudget heapBudget = RequestHeapBudget.GLOBAL;
        long before = heapBudget.reservedBytes();
        long others = heapBudget.bytesMax() - before;
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            for (String value : List.of("'" + "x".repeat(1024 * 1024) + "'", "[" + "{},".repeat(30_000) + "{}]")) {
                assertThat(heapBudget.tryReserveMore(others)).isTrue();
                try {
                    client.command("kv.set", "{'key':'k','value':" + value + "}");
                    Eventually.until(() -> heapBudget.reservedBytes() > heapBudget.bytesMax() + value.length());
                } finally {
                    heapBudget.release(others);
                }
                assertThat(client.readText()).startsWith("{'success':true");
                Eventually.until(() -> heapBudget.reservedBytes() == before);
            }
        }
    }

    @Test
    void blockingCommandDoesNotDelayLaterCommands() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("queue.create", "{'name':'q'}")).contains("'success':true");
            client.command("queue.receive", "{'queue':'q','consumer':'c','wait_ms':20000}");
            assertThat(client.ask("kv.get", "{'key':'none'}")).contains("'request_id':'kv.get','payload':null");
            assertThat(client.ask("queue.publish", "{'queue':'q','payload':'here'}"))
                    .contains("'request_id':'queue.publish'");
            assertThat(client.readText()).contains("'request_id':'queue.receive'", "'payload':'here'");
        }
    }

    @Test
    void clientDisconnectedDuringBlockingReceiveConsumesNoMessage() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("queue.create", "{'name':'q'}")).contains("'success':true");
            try (RawWebSocketClient leaving = RawWebSocketClient.open(server, "/ws")) {
                leaving.command("queue.receive", "{'queue':'q','consumer':'c','wait_ms':60000}");
                server.awaitWaiters(1);
                leaving.drop();
            }
            server.awaitWaiters(0);
            client.ask("queue.publish", "{'queue':'q','payload':'still here'}");
            assertThat(client.ask("queue.receive", "{'queue':'q','consumer':'d'}"))
                    .contains("still here");
        }
    }

    @Test
    void inFlightCommandsPerConnectionAreLimited() throws IOException {
        WebSocketSettings few =
                new WebSocketSettings(true, 1 << 20, 8L << 20, 64L << 20, 100, 4, 30_000, 90_000, 120_000, false);
        try (HttpServerFixture server = new HttpServerFixture(few);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient other = RawWebSocketClient.open(server, "/ws")) {
            client.ask("queue.create", "{'name':'q'}");
            // So many waits do not count.
            for (int i = 0; i < 1024; i++) {
                client.command("list.blpop", "{'keys':['empty'],'wait_ms':300000}");
            }
            for (int i = 0; i < 20; i++) {
                client.command("queue.receive", "{'queue':'q','consumer':'c','wait_ms':60000}");
            }
            server.awaitWaiters(1024 + 4);
            client.command("kv.set", "{'key':'late','value':'v'}");
            assertThat(other.ask("kv.exists", "{'key':'late'}")).contains("'exists':false");
            List<String> answers = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                other.ask("queue.publish", "{'queue':'q','payload':'m'}");
                answers.add(client.readText());
            }
            answers.add(client.readText());
            // It was read when no more than three waited, and not before.
            assertThat(answers.subList(0, 17)).allMatch(answer -> answer.contains("'request_id':'queue.receive'"));
            assertThat(answers.subList(17, 21)).anyMatch(answer -> answer.contains("'request_id':'kv.set'"));
        }
    }

    @Test
    void largeValueRoundTripsInAFragmentedReply() throws IOException {
        String value = "0123456789".repeat(90_000);
        try (HttpServerFixture server = new HttpServerFixture(USUAL);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("kv.set", "{'key':'large','value':'" + value + "'}"))
                    .contains("'success':true");
            client.command("kv.get", "{'key':'large'}");
            assertThat(client.read().text())
                    .isEqualTo("{\"success\":true,\"request_id\":\"kv.get\",\"payload\":\"" + value
                            + "\",\"error\":null,\"code\":null}");
            assertThat(client.ask("kv.strlen", "{'key':'large'}")).contains("'length':900000");
        }
    }

    @Test
    void fsyncAlwaysDelaysRepliesUntilDataIsSynced() throws Exception {
        StorageEngine engine = HttpServerFixture.newEngine();
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 15, 2048, 8, 64 * 1024, 1 << 20, 600_000);
        NodePersistence kept = NodePersistence.open(
                folder,
                new PersistenceOptions(log, SnapshotOptions.defaults(), 1),
                new DiskFileStore(),
                engine,
                Clock.systemUTC(),
                new Random(1));
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, true);
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            for (int i = 0; i < 20; i++) {
                assertThat(client.ask("kv.set", "{'key':'k','value':'v" + i + "'}"))
                        .contains("'success':true");
                assertThat(kept.log().synced())
                        .isGreaterThanOrEqualTo(kept.log().appended());
                assertThat(client.ask("kv.get", "{'key':'k'}")).contains("'payload':'v" + i + "'");
            }
            // Far more than the log has room for at once: reading waits for it, and nothing is lost.
            String value = "x".repeat(8_000);
            Thread writer = Thread.ofVirtual().start(() -> writeMany(client, value));
            for (int i = 0; i < 300; i++) {
                assertThat(client.readText()).contains("'success':true");
            }
            writer.join();
            assertThat(client.ask("kv.dbsize", "{}")).contains("'size':301");
        }
    }

    private static void writeMany(RawWebSocketClient client, String value) {
        try {
            for (int i = 0; i < 300; i++) {
                client.command("kv.set", "{'key':'many" + i + "','value':'" + value + "'}");
            }
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    void serverPingsAnIdleClientAndDisconnectsItAtTheIdleTimeout() throws IOException {
        try (HttpServerFixture pinging = withKeepAlive(1, 0);
                HttpServerFixture closing = withKeepAlive(0, 1);
                RawWebSocketClient pinged = RawWebSocketClient.open(pinging, "/ws");
                RawWebSocketClient closed = RawWebSocketClient.open(closing, "/ws")) {
            assertThat(pinged.readFrame().opcode()).isEqualTo(RawWebSocketClient.PING);
            assertThat(closed.readClose()).isEqualTo(4408);
        }
    }

    @Test
    @Tag("ci")
    @Timeout(60)
    void onlyAClientThatAnswersPingsOutlastsTheIdleTimeout() throws IOException {
        try (HttpServerFixture server = withKeepAlive(1, 5_000);
                RawWebSocketClient alive = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient silent = RawWebSocketClient.open(server, "/ws")) {
            RawWebSocketClient.Frame frame = silent.readFrame();
            assertThat(frame.opcode()).isEqualTo(RawWebSocketClient.PING);
            while (frame.opcode() == RawWebSocketClient.PING) {
                alive.send(FIN | PONG, alive.readFrame().payload());
                frame = silent.readFrame();
            }
            assertThat(frame.closeCode()).isEqualTo(4408);
            assertThat(alive.readFrame().opcode()).isEqualTo(RawWebSocketClient.PING);
            alive.send(FIN | TEXT, "{}".getBytes(StandardCharsets.UTF_8));
            assertThat(alive.readText()).contains("INVALID_ARGUMENT");
        }
    }

    private static HttpServerFixture withKeepAlive(long pingMillis, long idleMillis) {
        return new HttpServerFixture(new WebSocketSettings(
                true, 1 << 20, 8L << 20, 64L << 20, 100, 64, pingMillis, idleMillis, 120_000, false));
    }

    @Test
    @Tag("ci")
    void clientThatStopsReadingIsDisconnected() throws IOException {
        WebSocketSettings strict =
                new WebSocketSettings(true, 1 << 20, 256L << 10, 64L << 20, 100, 64, 30_000, 90_000, 2_000, false);
        try (HttpServerFixture server = new HttpServerFixture(strict);
                RawWebSocketClient good = RawWebSocketClient.open(server, "/ws")) {
            good.ask("kv.set", "{'key':'k','value':'" + "x".repeat(15_000) + "'}");
            try (RawWebSocketClient slow = RawWebSocketClient.openNarrow(server.port(), "/ws")) {
                // The list lacks a connection for a moment after its handshake.
                assertThat(slow.ask("client.list", "{}")).contains("'count':3");
                Thread sender = Thread.ofVirtual().start(() -> askMuch(slow));
                Eventually.holds(() -> !good.ask("client.list", "{}").contains("'count':3"));
                slow.drop();
                assertThat(good.ask("client.list", "{}")).contains("'count':2");
                sender.interrupt();
            }
        }
    }

    /** Sends requests until a write fails. */
    private static void askMuch(RawWebSocketClient client) {
        try {
            for (int i = 0; i < 20_000; i++) {
                client.command("kv.get", "{'key':'k'}");
            }
        } catch (IOException e) {
            // That is what it is for.
        }
    }

    @Test
    void shutdownClosesWebSocketsWithCode1001() throws IOException {
        HttpServerFixture server = new HttpServerFixture(USUAL);
        RawWebSocketClient client = RawWebSocketClient.open(server, "/ws");
        try (client) {
            Thread stopping = Thread.ofVirtual().start(server::close);
            assertThat(client.readClose()).isEqualTo(1001);
            stopping.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
