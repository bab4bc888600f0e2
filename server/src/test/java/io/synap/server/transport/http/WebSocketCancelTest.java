package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code connection.cancel} on a single server. */
final class WebSocketCancelTest {
    private static final List<String> WAITS = """
        list.blpop {'keys':['l'],'wait_ms':60000}
        list.brpop {'keys':['l'],'wait_ms':60000}
        list.bmove {'source':'l','destination':'other','wait_ms':60000}
        sortedset.bzpopmin {'keys':['z'],'wait_ms':60000}
        sortedset.bzpopmax {'keys':['z'],'wait_ms':60000}
        queue.receive {'queue':'q','consumer':'c','wait_ms':60000}
        queue.consume {'queue':'q','consumer_id':'c','wait_ms':60000}
        stream.consume {'room':'r','from_offset':0,'wait_ms':60000}
        stream.read {'room':'r','wait_ms':60000}
        stream.receive {'room':'r','group':'g','consumer':'c','wait_ms':60000}
        topic.consume {'topic':'t','partition_id':0,'wait_ms':60000}
        """.lines().toList();

    private static final String POP = "{'keys':['l'],'wait_ms':60000}";

    private final HttpServerFixture server = new HttpServerFixture();
    private final RawWebSocketClient client = RawWebSocketClient.open(server, "/ws");

    WebSocketCancelTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void succeed(String command, String payload) throws IOException {
        assertThat(client.ask(command, payload)).startsWith("{'success':true,'request_id':'" + command + "'");
    }

    private void assertCancelled(String id) throws IOException {
        assertThat(client.ask("connection.cancel", "{'request_id':'" + id + "'}"))
                .contains("'success':false,'request_id':'" + id + "'", "'code':'CANCELLED'");
        assertThat(client.readText()).contains("'request_id':'connection.cancel','payload':{'cancelled':true}");
    }

    private void assertNotCancelled(String id) throws IOException {
        assertThat(client.ask("connection.cancel", "{'request_id':'" + id + "'}"))
                .contains("'payload':{'cancelled':false}");
    }

    private void sendPop(int id, String envelope) throws IOException {
        client.text(("{'command':'list.blpop','request_id':" + id + envelope + ",'payload':" + POP + "}")
                .replace('\'', '"'));
    }

    @Test
    void everyBlockingCommandCanBeCancelledAndConsumesNothing() throws IOException {
        assertThat(TestRoutes.commands().names().stream()
                        .filter(name -> !CommandSamples.isApart(name) && !name.equals("changes.read"))
                        .map(CommandCatalogue::get)
                        .filter(CommandSpec::mayBlock))
                .allMatch(each -> WAITS.stream().anyMatch(line -> line.startsWith(each.name() + " ")));
        succeed("queue.create", "{'queue':'q'}");
        succeed("stream.create", "{'room':'r'}");
        succeed("stream.group_create", "{'room':'r','group':'g'}");
        succeed("topic.create", "{'topic':'t','num_partitions':1}");

        for (String line : WAITS) {
            String[] request = line.split(" ", 2);
            client.command(request[0], request[1]);
            assertCancelled(request[0]);
            assertNotCancelled(request[0]);
        }

        server.awaitWaiters(0);
        succeed("list.rpush", "{'key':'l','values':['item']}");
        succeed("sortedset.zadd", "{'key':'z','member':'item','score':1}");
        succeed("queue.publish", "{'queue':'q','payload':'item'}");
        succeed("stream.publish", "{'room':'r','event':'e','data':'item'}");
        assertThat(client.ask("list.blpop", "{'keys':['l']}")).contains("'item'");
        assertThat(client.ask("sortedset.bzpopmin", "{'keys':['z']}")).contains("'item'");
        assertThat(client.ask("queue.receive", "{'queue':'q'}")).contains("'item'");
        assertThat(client.ask("stream.receive", "{'room':'r','group':'g','consumer':'c'}"))
                .contains("'item'");
    }

    @Test
    void cancelReturnsFalseForACompletedRequestOrARequestOfAnotherConnection() throws IOException {
        try (RawWebSocketClient other = RawWebSocketClient.open(server, "/ws")) {
            other.command("list.blpop", POP);
            server.awaitWaiters(1);
            assertNotCancelled("list.blpop");
            succeed("list.rpush", "{'key':'l','values':['first','second']}");
            assertThat(other.readText()).contains("'first'");
        }
        client.commands("list.blpop", POP, "connection.cancel", "{'request_id':'list.blpop'}");
        assertThat(client.readText()).contains("'second'");
        assertThat(client.readText()).contains("'cancelled':false");
    }

    @Test
    void itemGoesToNextWaiterAfterFirstIsCancelled() throws IOException {
        sendPop(1, "");
        sendPop(2, "");
        assertCancelled("1");
        succeed("list.rpush", "{'key':'l','values':['item']}");
        assertThat(client.readText()).contains("'request_id':'2'", "'item'");
    }

    @Test
    void retriesAreStillDeduplicatedAfterAnEarlierRequestWasCancelled() throws IOException {
        String session = ",'session':'" + "1".repeat(32) + "'";
        sendPop(1, session + ",'number':1");
        assertCancelled("1");
        succeed("list.rpush", "{'key':'l','values':['first','second']}");
        for (int attempt = 0; attempt < 2; attempt++) {
            sendPop(2, session + ",'number':2,'answered_below':2");
            assertThat(client.readText()).contains("'first'");
        }
    }

    @Test
    void cancelAndOtherCommandsRunWhile1024RequestsAreBlocked() throws IOException {
        for (int id = 0; id < 1024; id++) {
            sendPop(id, "");
        }
        succeed("kv.set", "{'key':'k','value':'v'}");
        for (int id = 1023; id >= 0; id--) {
            assertCancelled(Integer.toString(id));
        }
        server.awaitWaiters(0);
    }

    @Test
    void changeFeedLongPollEndsOnCancelOrDisconnect() throws IOException {
        try (HttpServerFixture logged = HttpServerFixture.ofMajority();
                RawWebSocketClient reader = RawWebSocketClient.open(logged, "/ws")) {
            String read = "{'match':'nothing','wait_ms':300000}";
            reader.commands("changes.read", read, "connection.cancel", "{'request_id':'changes.read'}");
            assertThat(reader.readText()).contains("CANCELLED");
            assertThat(reader.readText()).contains("'cancelled':true");
            Eventually.until(() -> logged.feed().subscriberCount() == 0);

            reader.command("changes.read", read);
            Eventually.until(() -> logged.feed().subscriberCount() == 1);
            reader.drop();
            Eventually.until(() -> logged.feed().subscriberCount() == 0);
        }
    }

    @Test
    void cancelIsRejectedWithoutAValidRequestIdOrOverPlainHttp() throws IOException {
        assertThat(client.ask("connection.cancel", "{}")).contains("INVALID_ARGUMENT", "request_id");
        assertThat(client.ask("connection.cancel", "{'request_id':[1]}")).contains("INVALID_ARGUMENT");
        assertThat(server.ask("POST /api/v1/command", "{'command':'connection.cancel','payload':{'request_id':1}}"))
                .contains("NOT_SUPPORTED", "close the waiting request");
    }
}
