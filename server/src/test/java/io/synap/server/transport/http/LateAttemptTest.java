package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireWriter;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.v1.Answer;
import io.synap.protocol.v1.ServerFrame;
import io.synap.protocol.v1.ServerMessage;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The retry of a request is answered, others write, and then the original arrives. It must change nothing. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LateAttemptTest {
    /** The setup | the request | the writes after its reply | a read | a part of its result. Each % is a unique name. */
    private static final String NUMBERED = """
        - | kv.del {'key':'%'} | kv.set {'key':'%','value':'v'} | kv.exists {'key':'%'} | 'exists':true
        - | kv.getdel {'key':'%'} | kv.set {'key':'%','value':'v'} | kv.exists {'key':'%'} | 'exists':true
        - | kv.expire {'key':'%','ttl':100} | kv.set {'key':'%','value':'v'} | kv.ttl {'key':'%'} | 'ttl':null
        kv.set {'key':'%a','value':'v'} | kv.mdel {'keys':['%a','%b']} | kv.set {'key':'%b','value':'v'} | kv.exists {'key':'%b'} | 'exists':true
        kv.set {'key':'%','value':'v'} | kv.setnx {'key':'%','value':'me'} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        kv.set {'key':'%','value':'v'} | kv.set {'key':'%','value':'me','nx':true,'get':true} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        kv.set {'key':'%b','value':'v'} | kv.msetnx {'pairs':{'%a':'1','%b':'2'}} | kv.del {'key':'%b'} | kv.exists {'key':'%a'} | 'exists':false
        kv.set {'key':'%','value':'text'} | kv.incr {'key':'%'} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        limit.take {'key':'%','rate':1,'period_ms':9000000} | limit.take {'key':'%','rate':1,'period_ms':9000000} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        - | list.lpop {'key':'%'} | list.rpush {'key':'%','values':['x']} | kv.exists {'key':'%'} | 'exists':true
        - | list.blpop {'keys':['%'],'wait_ms':1} | list.rpush {'key':'%','values':['x']} | kv.exists {'key':'%'} | 'exists':true
        kv.set {'key':'%','value':'v'} | set.add {'key':'%','members':['x']} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        - | redis.call {'args':['DEL','%']} | kv.set {'key':'%','value':'v'} | kv.exists {'key':'%'} | 'exists':true
        - | script.eval {'script':'return redis.call(ARGV[1],KEYS[1])','keys':['%'],'args':['del']} | kv.set {'key':'%','value':'v'} | kv.exists {'key':'%'} | 'exists':true
        kv.set {'key':'%','value':'v'} | transaction.run {'watch':{'%':0},'commands':[{'command':'kv.incr','payload':{'key':'%'}}]} | kv.del {'key':'%'} | kv.exists {'key':'%'} | 'exists':false
        queue.create {'queue':'%','max_depth':1}; queue.publish {'queue':'%','payload':'x'} | transaction.run {'commands':[{'command':'kv.incr','payload':{'key':'%k'}},{'command':'queue.publish','payload':{'queue':'%','payload':'y'}}]} | queue.purge {'queue':'%'} | kv.exists {'key':'%k'} | 'exists':false
        - | queue.publish {'queue':'%','payload':'x'} | queue.create {'queue':'%'} | queue.len {'queue':'%'} | 'depth':0
        queue.create {'queue':'%'} | queue.ack {'queue':'%','receipts':['1-1']} | queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.stats {'queue':'%'} | 'acked':0
        - | stream.publish {'room':'%','event':'e'} | stream.create {'room':'%'} | stream.consume {'room':'%'} | 'next_offset':0
        topic.create {'topic':'%','num_partitions':1}; group.create {'group_id':'%g','topic':'%'} | group.commit {'group_id':'%g','partition_id':0,'offset':1} | topic.publish {'topic':'%','event':'e','partition_id':0}; group.reset {'group_id':'%g','to':'earliest'} | group.offset {'group_id':'%g','partition_id':0} | 'offset':0
        """;

    private static final String IDEMPOTENT = """
        queue.create {'queue':'%'} | queue.pause {'queue':'%'} | queue.resume {'queue':'%'} | queue.stats {'queue':'%'} | 'paused':false
        queue.create {'queue':'%'} | queue.resume {'queue':'%'} | queue.pause {'queue':'%'} | queue.stats {'queue':'%'} | 'paused':true
        - | queue.create {'queue':'%'} | queue.delete {'queue':'%'} | queue.stats {'queue':'%'} | QUEUE_NOT_FOUND
        - | kv.getex {'key':'%','ttl':100} | kv.set {'key':'%','value':'v'} | kv.ttl {'key':'%'} | 'ttl':null
        stream.create {'room':'%'} | stream.get_or_create {'room':'%'} | stream.delete {'room':'%'} | stream.stats {'room':'%'} | ROOM_NOT_FOUND
        stream.create {'room':'%'} | stream.group_create {'room':'%','group':'g'} | stream.group_delete {'room':'%','group':'g'} | stream.group {'room':'%','group':'g'} | GROUP_NOT_FOUND
        topic.create {'topic':'%','num_partitions':1}; group.create {'group_id':'%','topic':'%'} | group.join {'group_id':'%','member_id':'m'} | group.leave {'group_id':'%','member_id':'m'} | group.heartbeat {'group_id':'%','member_id':'m'} | MEMBER_NOT_FOUND
        """;

    private Path folder;
    private TestServer server;
    private RawWebSocketClient client;
    private int lastId;

    @BeforeAll
    void start(@TempDir Path data) throws IOException {
        folder = data;
        server = TestServer.start("persistence.dir=" + data, "resp.enabled=false", "server.event_loops=4");
        client = RawWebSocketClient.open(server.httpPort(), "/ws");
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private String nextId() {
        return new IdempotencySessionId(1, ++lastId).toString();
    }

    private String numbered() {
        return "'session':'" + nextId() + "','number':1,";
    }

    private static void send(RawWebSocketClient to, String envelope, String line) throws IOException {
        String[] words = line.split(" ", 2);
        to.text("{%s'command':'%s','payload':%s}"
                .formatted(envelope, words[0], words[1])
                .replace('\'', '"'));
    }

    /** The payload of the next reply, or the code of its error. */
    private static String receive(RawWebSocketClient from) throws IOException {
        JsonNode reply = BoundedJsonParser.read(from.read().payload());
        return reply.get("success").booleanValue()
                ? reply.get("payload").toString().replace('"', '\'')
                : reply.get("code").textValue();
    }

    private String ask(String envelope, String line) throws IOException {
        send(client, envelope, line);
        return receive(client);
    }

    private void succeed(String lines) throws IOException {
        for (String line : lines.equals("-") ? new String[0] : lines.split("; ", -1)) {
            assertThat(ask("", line)).as(line).doesNotMatch("[A-Z_]+");
        }
    }

    private record Original(String envelope, String request, String reply, String read, String state) {}

    private Original answerRetry(String line, String retry, String original) throws IOException {
        String[] parts = line.replace("%", "name" + lastId).split(" \\| ", -1);
        succeed(parts[0]);
        String reply = ask(retry, parts[1]);
        assertThat(reply).as(line).isNotIn("INVALID_ARGUMENT", "UNKNOWN_COMMAND");
        succeed(parts[2]);
        return new Original(
                original, parts[1], retry.contains("retry_id") ? "SESSION_NUMBER_PASSED" : reply, parts[3], parts[4]);
    }

    private void assertHarmless(List<Original> originals) throws IOException {
        SoftAssertions softly = new SoftAssertions();
        for (Original each : originals) {
            softly.assertThat(ask(each.envelope(), each.request()))
                    .as(each.request())
                    .isEqualTo(each.reply());
            softly.assertThat(ask("", each.read()))
                    .as("after " + each.request())
                    .contains(each.state());
        }
        softly.assertAll();
    }

    @Test
    void delayedRequestArrivingAfterItsRetryIsNotExecutedAgainEvenAfterRestart() throws IOException {
        List<Original> originals = new ArrayList<>();
        for (String line : NUMBERED.lines().toList()) {
            String counted = numbered();
            originals.add(answerRetry(line, counted + "'attempt':2,", counted + "'attempt':1,"));
            String uncounted = numbered();
            originals.add(answerRetry(line, uncounted, uncounted));
        }
        for (String line : IDEMPOTENT.lines().toList()) {
            String id = "'retry_id':'" + nextId() + "',";
            originals.add(answerRetry(line, id + "'attempt':2,", id + "'attempt':1,"));
        }
        assertHarmless(originals);

        stop();
        start(folder);
        assertHarmless(originals);

        var _ = server.persistence().snapshots().requestSnapshot().join();
        stop();
        start(folder);
        assertHarmless(originals);
    }

    @Test
    void blockedBlpopNoLongerPopsAnElementOnceItsRetryHasBeenAnswered() throws IOException {
        String request = numbered();
        String pop = "list.blpop {'keys':['waited'],'wait_ms':60000}";
        try (RawWebSocketClient former = RawWebSocketClient.open(server.httpPort(), "/ws")) {
            send(former, request + "'attempt':1,", pop);
            send(former, "", pop);
            send(former, "", "kv.exists {'key':'waited'}");
            assertThat(receive(former)).contains("'exists':false");
            String empty = ask(request + "'attempt':2,", "list.blpop {'keys':['waited']}");

            succeed("list.rpush {'key':'waited','values':['item']}");

            assertThat(receive(former)).isEqualTo(empty);
            assertThat(receive(former)).contains("item");
        }
    }

    @Test
    void delayedBlpopPopsNothingIfItsRetryWasAlreadyCancelled() throws IOException {
        String request = numbered();
        String pop = "list.blpop {'keys':['cancelled'],'wait_ms':60000}";
        send(client, request + "'attempt':2,'request_id':'pop',", pop);
        assertThat(ask("", "connection.cancel {'request_id':'pop'}")).isEqualTo("CANCELLED");
        assertThat(receive(client)).isEqualTo("{'cancelled':true}");
        succeed("list.rpush {'key':'cancelled','values':['item']}");

        assertThat(ask(request + "'attempt':1,", pop)).contains("'found':false");
    }

    @Test
    void retryOfASuccessfulOffsetCommitAfterARebalanceGetsAReplyNoLongerCachedError() throws IOException {
        succeed("topic.create {'topic':'t','num_partitions':1}; topic.publish"
                + " {'topic':'t','event':'e','partition_id':0}");
        succeed("group.create {'group_id':'g','topic':'t'}");
        String request = numbered();
        String commit = "group.commit {'group_id':'g','partition_id':0,'offset':1}";
        assertThat(ask(request + "'attempt':1,", commit)).startsWith("{");
        succeed("group.join {'group_id':'g','member_id':'m'}");

        assertThat(ask(request + "'attempt':2,", commit)).isEqualTo("RESULT_FORGOTTEN");
    }

    @Test
    void delayedJobProgressReportIsRejectedIfItsRetryArrivedFirst() throws IOException {
        String id = "'retry_id':'" + nextId() + "',";
        String report = "jobs.report {'type':'mail','receipt':'1-1'}";
        assertThat(ask(id + "'attempt':2,", report)).isNotEqualTo("SESSION_NUMBER_PASSED");

        assertThat(ask(id + "'attempt':1,", report)).isEqualTo("SESSION_NUMBER_PASSED");
    }

    @Test
    void delayedFunctionFlushIsRejectedIfItsRetryAlreadyExecuted() throws IOException {
        String request = numbered();
        String flush = "redis.call {'args':['FUNCTION','FLUSH']}";
        assertThat(ask(request + "'attempt':2,", flush)).contains("OK");

        assertThat(ask(request + "'attempt':1,", flush)).isEqualTo("SESSION_NUMBER_PASSED");
    }

    @Test
    void firstAttemptOfARateLimitCheckOrGetexAddsNothingToTheDeduplicationTable() throws IOException {
        var sessions = server.node()
                .engine()
                .shard(HashSlots.shardOf(Bytes.utf8("idle").toArray()))
                .sessions();
        long before = sessions.count();

        ask(numbered() + "'attempt':1,", "limit.take {'key':'idle','rate':1,'quantity':5}");

        ask("'retry_id':'" + nextId() + "','attempt':1,", "kv.getex {'key':'idle','ttl':1}");

        assertThat(sessions.count()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kv.del {'key':'%'}",
                "kv.mdel {'keys':['%','%2']}",
                "hash.del {'key':'%','fields':['f']}",
                "list.lpop {'key':'%'}",
                "script.eval {'script':'return redis.call(ARGV[1],KEYS[1])','keys':['%'],'args':['del']}",
                "transaction.run {'commands':[{'command':'kv.del','payload':{'key':'%'}}]}",
                "redis.call {'args':['DEL','%']}"
            })
    void retryingADeleteThenHsetPipelineDoesNotDeleteTheNewlyWrittenHash(String delete) throws IOException {
        String key = nextId();
        for (int attempt = 1; attempt <= 2; attempt++) {
            String envelope = "'session':'" + key + "','attempt':" + attempt;
            assertThat(ask(envelope + ",'number':1,", delete.replace("%", key))).startsWith("{");
            ask(envelope + ",'number':2,", "redis.call {'args':['HSET','" + key + "','f','v']}");
        }
        assertThat(ask("", "kv.exists {'key':'" + key + "'}")).contains("'exists':true");
    }

    @Test
    void retriedGetReturnsTheValueEvenIfItIsTooLargeForTheReplyCache() throws IOException {
        succeed("kv.set {'key':'large','value':'" + "x".repeat(20_000) + "'}");
        String request = numbered();
        for (int attempt = 1; attempt <= 2; attempt++) {
            assertThat(ask(request, "redis.call {'args':['GET','large']}")).contains("xxx");
        }
    }

    @Test
    void setnxWithAnIdempotencyIdDoesNotCountAsAChangeForWatchIfTheKeyAlreadyExists() throws IOException {
        succeed("kv.set {'key':'watched','value':'v'}");
        String versions = ask("", "transaction.watch {'keys':['watched']}");

        ask(numbered(), "kv.setnx {'key':'watched','value':'other'}");

        assertThat(ask("", "transaction.watch {'keys':['watched']}")).isEqualTo(versions);
    }

    private RawWebSocketClient openProtobuf() throws IOException {
        return RawWebSocketClient.open(server.httpPort(), "/ws", "Sec-WebSocket-Protocol: synap.v1.proto");
    }

    private static List<Answer> answers(RawWebSocketClient from) throws IOException {
        return ServerFrame.parseFrom(from.read().payload()).getMessagesList().stream()
                .map(ServerMessage::getAnswer)
                .toList();
    }

    @Test
    void protobufRequestIsRejectedIfALaterRetryOfItAlreadyArrived() throws IOException {
        byte[] retryId = new IdempotencySessionId(2, 2).toArray();
        byte[] none = {};
        List<String> codes = new ArrayList<>();
        try (RawWebSocketClient binary = openProtobuf()) {
            for (int attempt : List.of(1, 2, 2, 4, 3, 0)) {
                WireWriter frame = new WireWriter(256);
                Frames.request(
                        frame,
                        1,
                        Frames.command("stream.get_or_create"),
                        new Arguments().text("room", "binary"),
                        0,
                        none,
                        none,
                        attempt,
                        retryId);
                binary.send(RawWebSocketClient.FIN | RawWebSocketClient.BINARY, frame.toArray());
                codes.add(answers(binary).getFirst().getCode());
            }
        }
        assertThat(codes).containsExactly("", "", "", "", "SESSION_NUMBER_PASSED", "INVALID_ARGUMENT");
    }

    private static void sendWaits(RawWebSocketClient to, long id, int count, long waitMillis) throws IOException {
        WireWriter frame = new WireWriter(256);
        Arguments wait = new Arguments().text("room", "quiet").integer("wait_ms", waitMillis);
        for (int i = 0; i < count; i++) {
            Frames.request(frame, id, Frames.command("stream.read"), wait, 0);
        }
        to.send(RawWebSocketClient.FIN | RawWebSocketClient.BINARY, frame.toArray());
    }

    @Test
    void longPollTimeoutIncludesTimeSpentQueuedBehindOtherRequests() throws IOException {
        int moreThanRunAtOnce = 1_100;
        succeed("stream.create {'room':'quiet'}");
        try (RawWebSocketClient binary = openProtobuf()) {
            sendWaits(binary, 1, moreThanRunAtOnce, 800);
            List<Answer> all = new ArrayList<>(answers(binary));
            sendWaits(binary, 2, 1, 400);
            while (all.size() <= moreThanRunAtOnce) {
                all.addAll(answers(binary));
            }
            assertThat(all).allMatch(Answer::getSuccess);
            assertThat(all.getLast().getId()).isEqualTo(2);
        }
    }
}
