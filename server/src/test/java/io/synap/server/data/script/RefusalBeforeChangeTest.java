package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.limit.FakeHeap;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a Synap-specific limit rejects a transaction before its first write. Each transaction begins by popping a
 * job.
 */
@Timeout(120)
final class RefusalBeforeChangeTest {
    private static LogServerFixture server;
    private static RespClient redis;

    @BeforeAll
    static void start() throws IOException {
        server = LogServerFixture.start(
                "resp.enabled=true",
                "resp.port=0",
                "logs.enabled=false",
                "limits.command_batch_max=10000",
                "limits.value_bytes_max=2mb",
                "limits.transaction_bytes_max=1mb",
                "limits.message_bytes_max=1kb",
                "limits.rooms_max=8",
                "limits.groups_max=1");
        redis = new RespClient(server.server().respPort());
    }

    @AfterAll
    static void stop() throws IOException {
        redis.close();
        server.close();
    }

    @BeforeEach
    void fill() throws IOException {
        for (String command : List.of(
                "FLUSHALL",
                "RPUSH jobs job",
                "SETRANGE large 2097151 x",
                "XGROUP CREATE room g 0 MKSTREAM",
                "QDELETE q",
                "QCREATE q MAXLEN 2",
                "QPUBLISH q first")) {
            redis.call(command.split(" ", -1));
        }
    }

    /** LONG stands for 70 KB, WIDE for 2 KB, MANY for 9,000 keys, and a command with # is repeated with eight numbers. */
    private static List<String> expand(String commands) {
        String all = "LPOP jobs;"
                + commands.replace("WIDE", "n".repeat(2000))
                        .replace("LONG", "x".repeat(70_000))
                        .replace(" MANY", " k".repeat(9000));
        return Stream.of(all.split(";", -1))
                .flatMap(
                        each -> IntStream.range(0, each.contains("#") ? 8 : 1).mapToObj(n -> each.replace("#", "" + n)))
                .toList();
    }

    private static String exec(String commands) throws IOException {
        redis.call("MULTI");
        for (String command : expand(commands)) {
            assertThat(redis.call(command.split(" ", -1))).isEqualTo("QUEUED");
        }
        return String.valueOf(redis.call("EXEC"));
    }

    private static String run(String commands) {
        return post(expand(commands).stream()
                .map(each -> "{'command':'redis.call','payload':{'args':['" + each.replace(" ", "','") + "']}}")
                .collect(Collectors.joining(",")));
    }

    private static String post(String steps) {
        return server.post("/api/v1/transactions", ("{'commands':[" + steps + "]}").replace('\'', '"'))
                .text();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        SET LONG job                   | KEY_TOO_LARGE
        APPEND large job               | VALUE_TOO_LARGE
        SETRANGE result 3000000 job    | VALUE_TOO_LARGE
        SETBIT result 30000000 1       | VALUE_TOO_LARGE
        XADD room * f LONG             | MESSAGE_TOO_LARGE
        DEL room;XADD room * f LONG    | MESSAGE_TOO_LARGE
        QPUBLISH q LONG                | MESSAGE_TOO_LARGE
        QPUBLISH q one;QPUBLISH q two  | QUEUE_FULL
        XADD room# * f job             | limits.rooms_max
        XGROUP CREATE room second 0    | limits.groups_max
        XADD WIDE * f job              | at most 512 bytes
        RENAME room WIDE               | at most 512 bytes
        XADD synap-audit * f job       | only the server writes
        COPY room copy                 | limits.groups_max
        DEL MANY;DEL MANY;SET done 1   | limits.transaction_bytes_max
        """)
    void exceededLimitAbortsTheWholeTransaction(String commands, String reason) throws IOException {
        assertThat(exec(commands)).contains("EXECABORT");
        assertThat(run(commands)).contains(reason);
        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PUBLISH news LONG", "PUBLISH LONG job", "SPUBLISH room event LONG"})
    void oversizedPublishAbortsTheWholeTransaction(String command) throws IOException {
        assertThat(exec(command)).contains("EXECABORT");
        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        kv.get          | 'key':'large'                                                | REPLY_TOO_LARGE
        kv.append       | 'key':'large','value':'job'                                  | VALUE_TOO_LARGE
        stream.publish  | 'room':'room','event':'e','data':'LONG'                      | MESSAGE_TOO_LARGE
        queue.mpublish  | 'queue':'q','messages':[{'payload':'a'},{'payload':'b'}]     | QUEUE_FULL
        """)
    void httpTransactionIsAbortedEntirelyIfOneCommandExceedsALimit(String command, String fields, String code)
            throws IOException {
        assertThat(post("{'command':'list.lpop','payload':{'key':'jobs'}},{'command':'" + command + "','payload':{"
                        + fields.replace("LONG", "x".repeat(2000)) + "}}"))
                .contains(code);
        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "QPURGE q;QPUBLISH q one;QPUBLISH q two",
                "QPUBLISH q job# DEDUP same",
                "DEL large;APPEND large job",
                "XGROUP DESTROY room g;XGROUP CREATE room second 0",
                "DEL room;XGROUP CREATE room g 0 MKSTREAM;EVAL redis.call(unpack(ARGV)) 0 XGROUP CREATE b g 0 MKSTREAM",
                "EVAL redis.call(unpack(ARGV)) 0 XADD room# * f job",
                "SADD queues default;HSET job data LONG;LPUSH queue LONG;XADD results MAXLEN ~ 10 * f v;EXPIRE results"
                        + " 60",
                "XADD another * f #"
            })
    void transactionWithinTheQueueStreamAndValueLimitsIsNotRejected(String commands) throws IOException {
        assertThat(exec(commands)).startsWith("[job, ").doesNotContain("ErrorReply");
        fill();
        assertThat(run(commands)).contains("results").doesNotContain("error");
    }

    @Test
    void transactionIsAbortedIfItWouldRedriveDeadLettersIntoAFullQueue() throws IOException {
        for (String command : List.of(
                "QCREATE dead MAXLEN 1",
                "QPUBLISH dead a",
                "QRECEIVE dead c",
                "QREJECT dead 1-1",
                "QPUBLISH dead b",
                "QRECEIVE dead c",
                "QREJECT dead 2-1")) {
            assertThat(redis.call(command.split(" ", -1))).asString().doesNotContain("ErrorReply");
        }
        assertThat(exec("QREDRIVE dead ID 1 2")).contains("EXECABORT");
        assertThat(run("QPUBLISH dead c;QREDRIVE dead ID 1")).contains("QUEUE_FULL");
        assertThat(exec("QREDRIVE dead ID 1 1 99")).startsWith("[job, [1, ");
    }

    @Test
    void transactionContainingATopicPublishIsRejectedBeforeAnyCommandRuns() throws IOException {
        assertThat(post("{'command':'list.lpop','payload':{'key':'jobs'}},{'command':'topic.publish','payload':{}}"))
                .contains("cannot be part of a transaction");
        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
    }

    @Test
    void multiKeyDeleteRemovesNoKeyIfOneShardHasTooManyIdempotencySessions() throws IOException {
        String request = "{'command':'%s','payload':%s,'session':'%032x','number':1}";
        for (int session = 1; session <= 256; session++) {
            server.post(
                            "/api/v1/command",
                            request.formatted("kv.incr", "{'key':'a'}", session).replace('\'', '"'))
                    .ok();
        }
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(66, 0);
            String deletion = request.formatted("kv.mdel", "{'keys':['jobs','a']}", 257);
            assertThat(server.post("/api/v1/command", deletion.replace('\'', '"'))
                            .text())
                    .contains("TOO_MANY_SESSIONS");
        }
        assertThat(redis.call("EXISTS", "jobs", "a")).isEqualTo(2L);
    }

    @Test
    void scriptCreatingStreamsExceedsMaxStreamCountOnlyByABoundedAmount() throws IOException {
        assertThat(redis.call("EVAL", "for i = 1, 25 do redis.call('XADD', i, '*', 'f', 'v') end", "0"))
                .asString()
                .contains("there are 24 rooms");
    }

    @Test
    void transactionSkipsFlushdbIfEarlierReadExceedsReplySizeLimit() throws IOException {
        assertThat(post("{'command':'kv.get','payload':{'key':'large'}},"
                        + "{'command':'redis.call','payload':{'args':['EVAL','redis.call(ARGV[1])','0','FLUSHDB']}}"))
                .contains("REPLY_TOO_LARGE");
        assertThat(redis.call("EXISTS", "large")).isEqualTo(1L);
    }

    @Test
    void checkingLimitsBeforeExecDoesNotRunAnyCommandTwice() throws IOException {
        try (RespClient subscriber = new RespClient(server.server().respPort())) {
            subscriber.call("SUBSCRIBE", "news");
            assertThat(exec("XADD large * f v;APPEND text ab;PUBLISH news once;SELECT 1;APPEND large a;SELECT 0"))
                    .contains("WRONGTYPE")
                    .endsWith(", 2, 1, OK, 1, OK]");
            redis.call("PUBLISH", "news", "end");
            assertThat(subscriber.receive()).asString().contains("once");
            assertThat(subscriber.receive()).asString().contains("end");
        }
    }

    private static String eval(String script, String... arguments) throws IOException {
        return String.valueOf(redis.call(Stream.concat(Stream.of("EVAL", script, "0"), Stream.of(arguments))
                .toArray(String[]::new)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"'q'", "ARGV[1]"})
    void scriptMovingListElementsIntoAFullQueueLosesNoElement(String queue) throws IOException {
        String move = "return redis.call('QPUBLISH', " + queue + ", redis.call('LPOP', 'jobs'))";
        redis.call("RPUSH", "jobs", "b", "c", "d");
        assertThat(eval(move, "q")).containsOnlyDigits();
        assertThat(eval(move, "q")).containsOnlyDigits();
        for (int i = 0; i < 3; i++) {
            assertThat(eval(move, "q")).contains("QUEUEFULL", "max_depth");
        }
        assertThat(redis.call("LRANGE", "jobs", "0", "-1")).isEqualTo(List.of("c", "d"));

        assertThat(eval(
                        "redis.call('INCR', 'n') return redis.call('QRECEIVE', ARGV[1], 'c', 'COUNT', 9, 'NOACK')",
                        "q"))
                .contains("first", "job", " b,");
        assertThat(eval(move, "q")).containsOnlyDigits();
    }

    @Test
    void scriptCanStillMoveMessagesOutOfAQueueThatItFilledBeyondMaxLength() throws IOException {
        String move =
                "redis.call('INCR', 'n') return redis.call('QPUBLISH', ARGV[2], redis.call('QRECEIVE', ARGV[1], 'c',"
                        + " 'NOACK')[1][2])";
        redis.call("QCREATE", "source");
        redis.call("QPUBLISH", "source", "job");
        redis.call("QPUBLISH", "q", "second");
        assertThat(eval(move, "source", "q")).containsOnlyDigits();
        assertThat(eval(move, "q", "source")).containsOnlyDigits();
    }

    @Test
    void receiveAndPublishTransactionMayExceedQueueMaxLengthButIsRejectedIfRepeated() throws IOException {
        String commands = "QRECEIVE q c NOACK;QPUBLISH q a;QPUBLISH q b;QPUBLISH q c";
        assertThat(exec(commands)).doesNotContain("ErrorReply");
        assertThat(exec(commands)).contains("EXECABORT");
        fill();
        assertThat(run(commands)).doesNotContain("error");
        assertThat(run(commands)).contains("QUEUE_FULL").doesNotContain("results");
    }

    @ParameterizedTest
    @ValueSource(strings = {"'QPUBLISH', 'q'", "'XADD', 'room', '*', 'f'", "'APPEND', 'large'"})
    void scriptThatHasAlreadyWrittenMayExceedSizeLimitsByABoundedAmount(String command) throws IOException {
        String store = "return redis.call(" + command + ", string.rep('x', ARGV[1]))";
        assertThat(eval(store, "70000")).contains("exceeds");
        assertThat(eval("redis.call('LPOP', 'jobs') " + store, "70000")).doesNotContain("ErrorReply");
        assertThat(eval("redis.call('INCR', 'n') " + store, "3000000")).contains("exceeds");
    }

    @Test
    void scriptReachingTheTransactionLimitDoesNotLoseAPoppedElement() throws IOException {
        assertThat(eval("""
            while true do
              local job = redis.call('LPOP', 'jobs')
              redis.call('SET', 'progress', string.rep('x', 300000))
              redis.call('RPUSH', 'jobs', job)
            end
            """)).contains("limits.transaction_bytes_max");
        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
    }

    @Test
    void dataThatAScriptWroteBeyondQueueAndValueSizeLimitsSurvivesRestart(@TempDir Path folder) throws IOException {
        String[] settings = {"persistence.segment_bytes=4mb", "limits.value_bytes_max=1kb"};
        try (var first = TestServer.restarting(folder, settings);
                RespClient client = new RespClient(first.respPort())) {
            client.call("QCREATE", "q", "MAXLEN", "1");
            client.call(
                    "EVAL",
                    "for i = 1, 2 do redis.call('QPUBLISH', 'q', 'job' .. i) redis.call('APPEND', 'k', ARGV[1]) end",
                    "0",
                    "x".repeat(1000));
        }
        try (var second = TestServer.restarting(folder, settings);
                RespClient client = new RespClient(second.respPort())) {
            assertThat(client.call("QRECEIVE", "q", "c", "COUNT", "9"))
                    .asString()
                    .contains("job1", "job2");
            assertThat(client.call("STRLEN", "k")).isEqualTo(2000L);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"CONSUME PUBLISH", "PUBLISH CONSUME"})
    void scriptCanStillConsumeFromAQueueThatItFilledBeyondMaxLength(String order) throws IOException {
        String worker = "redis.call('INCR', 'n') "
                + order.replace("PUBLISH", "for i = 1, ARGV[1] do redis.call('QPUBLISH', 'q', 'child') end")
                        .replace("CONSUME", "redis.call('QRECEIVE', 'q', 'c', 'NOACK')")
                + " return redis.call('QLEN', 'q')";
        assertThat(eval(worker, "4")).isEqualTo("4");
        assertThat(eval(worker, "0")).isEqualTo("3");
    }

    @Test
    void batchReceiveRespectsItsByteLimitEvenIfMessagesExceedMaxMessageSize() throws IOException {
        redis.call("QCREATE", "oversized");
        for (int i = 0; i < 8; i++) {
            eval("redis.call('INCR', 'n') redis.call('QPUBLISH', 'oversized', string.rep('x', 2000000))");
        }
        server.post("/api/v1/queues/oversized/receive", "{\"consumer\":\"c\",\"max\":8,\"no_ack\":true}");
        assertThat(redis.call("QLEN", "oversized")).isEqualTo(6L);
    }
}
