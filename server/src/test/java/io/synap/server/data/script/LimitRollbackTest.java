package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

/** A limit that only Synap has rolls back a transaction or script. Each of them begins by popping a job. */
@Timeout(120)
final class LimitRollbackTest {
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

    /** LONG stands for 70 KB, WIDE for 2 KB, and a command with # is repeated with eight numbers. */
    private static List<String> expand(String commands) {
        String all = "LPOP jobs;" + commands.replace("WIDE", "n".repeat(2000)).replace("LONG", "x".repeat(70_000));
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

    /** Runs the commands in a script that tries to catch their errors. */
    private static String script(String commands) throws IOException {
        return eval(
                "for _, command in ipairs(ARGV) do local words = {}"
                        + " for word in command:gmatch('%S+') do words[#words + 1] = word end"
                        + " pcall(redis.pcall, unpack(words)) end return 'finished'",
                expand(commands).toArray(String[]::new));
    }

    /** The digests of the shards that the transactions write to. The audit log records refusals in another one. */
    private static List<Long> digests() {
        return Stream.of("jobs", "large", "room", "q", "result", "copy", "room0")
                .map(name -> {
                    Shard shard =
                            server.node().engine().shard(HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8)));
                    shard.lock();
                    try {
                        return shard.digest();
                    } finally {
                        shard.unlock();
                    }
                })
                .toList();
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
        COPY large copy;DEL large      | limits.transaction_bytes_max
        FLUSHALL;SET LONG job          | KEY_TOO_LARGE
        QPURGE q;QPUBLISH q job#       | QUEUE_FULL
        """)
    void exceededLimitLeavesNoChange(String commands, String reason) throws IOException {
        List<Long> before = digests();

        assertThat(exec(commands)).contains("EXECABORT");
        assertThat(run(commands)).contains(reason);
        assertThat(script(commands)).startsWith("ErrorReply");

        assertThat(digests()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PUBLISH news LONG", "PUBLISH LONG job", "SPUBLISH room event LONG"})
    void oversizedPublishAbortsTheWholeTransaction(String command) throws IOException {
        assertThat(exec(command)).contains("EXECABORT");
        assertThat(script(command)).startsWith("ErrorReply");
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
                "DEL room;EVAL redis.call(unpack(ARGV)) 0 XGROUP CREATE b g 0 MKSTREAM",
                "DEL large;SET done 1",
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
    void transactionFlushesNothingIfAnEarlierReadExceedsReplySizeLimit() throws IOException {
        assertThat(post("{'command':'kv.get','payload':{'key':'large'}},"
                        + "{'command':'redis.call','payload':{'args':['EVAL','redis.call(ARGV[1])','0','FLUSHDB']}}"))
                .contains("REPLY_TOO_LARGE");
        assertThat(redis.call("EXISTS", "large")).isEqualTo(1L);
    }

    @Test
    void rolledBackAppendsAreNotCounted() throws IOException {
        assertThat(exec("XADD uncounted * f v;QPUBLISH q job#")).contains("EXECABORT");
        assertThat(script("XADD uncounted * f v;QPUBLISH q job#")).contains("QUEUEFULL");
        assertThat(exec("XADD counted * f v;XADD other * f v;XADD counted * f v"))
                .doesNotContain("ErrorReply");

        assertThat(server.get("/metrics").text().lines().filter(line -> line.startsWith("synap_stream_events_total")))
                .noneMatch(line -> line.contains("\"uncounted\""))
                .anyMatch(line -> line.contains("\"counted\"") && line.matches(".* 2(\\.0)?"));
    }

    private static String eval(String script, String... arguments) throws IOException {
        return String.valueOf(redis.call(Stream.concat(Stream.of("EVAL", script, "0"), Stream.of(arguments))
                .toArray(String[]::new)));
    }

    @Test
    void scriptMovingListElementsIntoAFullQueueLosesNoElement() throws IOException {
        String move = "return redis.call('QPUBLISH', 'q', redis.call('LPOP', 'jobs'))";
        redis.call("RPUSH", "jobs", "b", "c");

        assertThat(eval(move)).containsOnlyDigits();
        assertThat(eval(move)).contains("QUEUEFULL");

        assertThat(redis.call("LRANGE", "jobs", "0", "-1")).isEqualTo(List.of("b", "c"));
        assertThat(redis.call("QLEN", "q")).isEqualTo(2L);
    }

    @Test
    void rolledBackReceiveLeavesItsMessageUndelivered() throws IOException {
        assertThat(exec("QRECEIVE q c;QPUBLISH q a;QPUBLISH q b")).contains("EXECABORT", "QUEUEFULL");

        // The second part of a receipt counts the deliveries.
        assertThat(redis.call("QRECEIVE", "q", "c")).asString().containsPattern("\\d+-1, first");
    }

    @Test
    void retryOfARolledBackScriptInASessionGetsTheSameErrorAndChangesNothing() throws IOException {
        String request = """
            {"command": "script.eval", "session": "%032x", "number": 1, "payload": {"keys": ["jobs"], "script":
              "redis.call('LPOP', 'jobs') redis.call('QPUBLISH', 'q', 'a') return redis.call('QPUBLISH', 'q', 'b')"}}
            """.formatted(1000);

        assertThat(server.post("/api/v1/command", request).text()).contains("QUEUE_FULL");
        redis.call("QPURGE", "q");
        assertThat(server.post("/api/v1/command", request).text()).contains("QUEUE_FULL");

        assertThat(redis.call("LLEN", "jobs")).isEqualTo(1L);
        assertThat(redis.call("QLEN", "q")).isEqualTo(0L);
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
        assertThat(redis.call("EXISTS", "progress")).isEqualTo(0L);
    }

    @Test
    void undoJournalCountsTowardsTheTransactionLimit() throws IOException {
        String overwrite = "for i = 1, 3000 do redis.call('SET', 'k' .. i, 'short') end return 'done'";
        for (int i = 1; i <= 3000; i++) {
            redis.call("SET", "k" + i, "v".repeat(220));
        }

        assertThat(eval(overwrite)).contains("limits.transaction_bytes_max");
        redis.call("FLUSHALL");
        assertThat(eval(overwrite)).isEqualTo("done");
    }

    @Test
    void batchReceiveRespectsItsByteLimitEvenIfMessagesExceedALoweredSizeLimit(@TempDir Path folder)
            throws IOException {
        try (var first = TestServer.restarting(folder, "limits.message_bytes_max=2mb", "limits.value_bytes_max=2mb")) {
            first.redis("QCREATE", "oversized");
            for (int i = 0; i < 8; i++) {
                first.redis("QPUBLISH", "oversized", "x".repeat(2_000_000));
            }
        }
        try (var second = TestServer.restarting(folder, "limits.message_bytes_max=1kb", "limits.value_bytes_max=2mb")) {
            second.ask("POST /api/v1/queues/oversized/receive {\"consumer\":\"c\",\"max\":8,\"no_ack\":true}");
            assertThat(second.redis("QLEN", "oversized")).isEqualTo(6L);
        }
    }

    @Test
    void restartReplaysTheWritesAroundARollback(@TempDir Path folder) throws IOException {
        String publish = "redis.call('APPEND', 'k', ARGV[1]) return redis.call('QPUBLISH', 'q', ARGV[1])";
        try (var first = TestServer.restarting(folder, "persistence.segment_bytes=4mb")) {
            first.redis("QCREATE", "q", "MAXLEN", "1");
            first.redis("EVAL", publish, "0", "a");
            assertThat(first.redis("EVAL", publish, "0", "b")).asString().contains("QUEUEFULL");
            first.redis("QPURGE", "q");
            first.redis("EVAL", publish, "0", "c");
        }
        try (var second = TestServer.restarting(folder, "persistence.segment_bytes=4mb")) {
            assertThat(second.redis("GET", "k")).isEqualTo("ac");
            assertThat(second.redis("QRECEIVE", "q", "w")).asString().contains("2-1, c");
        }
    }
}
