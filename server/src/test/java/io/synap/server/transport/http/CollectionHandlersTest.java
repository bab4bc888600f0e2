package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.DataMemoryBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests collections, scripts and transactions through named commands and REST routes. */
class CollectionHandlersTest {
    private static final String BYTE = "{'value_base64':'/w==','encoding':'base64'}";
    private static final HttpServerFixture server = new HttpServerFixture();
    private static final SessionTestClient post = SessionTestClient.byPost(server, new IdempotencySessionId(9, 9));

    @BeforeEach
    void flush() throws IOException {
        ask("kv.flushall {}");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String ask(String line) throws IOException {
        return post.ask(0, 0, line);
    }

    @Test
    void everyCollectionCommandReturnsItsExpectedResult() throws IOException {
        assertThat(differences(post, false)).isEmpty();
    }

    @Test
    void retriedWriteOverJsonWebSocketIsExecutedOnce() throws IOException {
        try (SessionTestClient speaker = SessionTestClient.byText(server.port(), new IdempotencySessionId(1, 1))) {
            assertThat(differences(speaker, true)).isEmpty();
        }
    }

    @Test
    void retriedWriteOverProtobufIsExecutedOnce() throws IOException {
        try (SessionTestClient speaker = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(2, 2))) {
            assertThat(differences(speaker, true)).isEmpty();
        }
    }

    /** @param repeats whether each write is sent twice with the same sequence number */
    private static List<String> differences(SessionTestClient speaker, boolean repeats) throws IOException {
        List<String> wrong = new ArrayList<>();
        long number = 0;
        for (CollectionCommandSamples.Line line : CollectionCommandSamples.lines()) {
            var spec = CommandCatalogue.get(line.command());
            boolean twice = repeats
                    && spec.retrySafety() == RetrySafety.IN_SESSION
                    && !line.request().contains("client_id");
            long own = twice ? ++number : 0;
            for (int i = 0; i < (twice ? 2 : 1); i++) {
                String got = speaker.ask(own, own, line.request());
                if (!got.contains(line.result())) {
                    wrong.add(line + ", but attempt " + (i + 1) + " has " + got + "\n");
                }
            }
        }
        return wrong;
    }

    @Test
    void retryIsRejectedIfItDiffersFromTheOriginalRequestOrTheReplyIsNoLongerCached() throws IOException {
        String large = "'" + "x".repeat(20_000) + "'";
        ask("list.rpush {'key':'l','values':[" + large + ",'b','c']}");
        assertThat(post.ask(1, 1, "list.lpop {'key':'l'}")).contains(large);
        assertThat(post.ask(1, 1, "list.lpop {'key':'l'}")).isEqualTo("RESULT_FORGOTTEN");
        assertThat(post.ask(2, 1, "list.lpop {'key':'l'}")).contains("['b']");
        assertThat(post.ask(2, 1, "list.rpop {'key':'l'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(post.ask(3, 3, "list.lpush {'key':'l','values':['a']}")).contains("'length':2");
        assertThat(post.ask(2, 2, "list.lpop {'key':'l'}")).isEqualTo("SESSION_NUMBER_PASSED");
        assertThat(ask("list.range {'key':'l'}")).contains("['a','c']");
    }

    @Test
    void binaryKeysFieldsAndValuesRoundTripAsBase64() throws IOException {
        assertThat(server.ask("PUT /api/v1/hashes/%FF/fields/%FF", "{'value_base64':'/w=='}"))
                .contains("'key':" + BYTE, "'field':" + BYTE);
        assertThat(ask("hash.getall {'key':" + BYTE + "}"))
                .isEqualTo("{'fields':{},'fields_base64':{'/w==':" + BYTE + "},'count':1}");
        assertThat(ask("hash.scan {'key':" + BYTE + "}")).contains("{'field':" + BYTE + ",'value':" + BYTE + "}");
        ask("list.rpush {'key':'l','values':[" + BYTE + ",'é']}");
        assertThat(ask("list.range {'key':'l'}")).contains("[" + BYTE + ",'é']");
    }

    @Test
    void databaseSelectedForOneRedisCommandOverHttpDoesNotAffectLaterRequests() throws IOException {
        String push = "redis.call {'args':['RPUSH','l','a'],'database':3}";
        assertThat(post.ask(20, 0, push)).isEqualTo("{'result':1}");
        assertThat(post.ask(20, 0, push)).isEqualTo("{'result':1}");
        assertThat(ask("list.len {'key':'l'}")).contains("'length':0");
        assertThat(ask("redis.call {'args':['EVAL','return redis.call([[LLEN]], KEYS[1])',1,'l'],'database':3}"))
                .isEqualTo("{'result':1}");
        String steps = "transaction.run {'commands':[{'command':'list.rpush','payload':{'key':'l','values':['x','y']}},"
                + "{'command':'redis.call_ro','payload':{'args':['LLEN','l'],'database':3}},"
                + "{'command':'list.len','payload':{'key':'l'}}]}";
        assertThat(ask(steps)).contains("{'result':1},{'length':2");
        assertThat(ask(steps.replace(":3", ":16"))).isEqualTo("DB_OUT_OF_RANGE");
        assertThat(ask("list.len {'key':'l'}")).contains("'length':2");
        assertThat(ask("redis.call {'args':['DEL','l'],'database':-1}")).isEqualTo("DB_OUT_OF_RANGE");
        assertThat(ask("redis.call {'args':['DEL','l'],'database':3}")).isEqualTo("{'result':1}");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10_000_000})
    void scriptErrorAfterAWriteIsNotRetryable(int steps) throws IOException {
        String call = "redis.call {'args':['EVAL','%s return redis.error_reply([[OOM no memory]])',0]}";

        assertThat(ask(call.formatted(""))).isEqualTo("OUT_OF_MEMORY");
        assertThat(ask(call.formatted(
                        "redis.call([[INCR]], [[n]]) redis.call([[DEL]], [[n]]) for i=1," + steps + " do end")))
                .isEqualTo("INVALID_ARGUMENT");
    }

    /** The results are too many values, too many bytes of JSON, and too many levels. The last script yields. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "for i = 1, 300000 do all[i] = 1 end",
                "all = string.char(0):rep(6e6)",
                "for i = 1, 60 do all = {all} end",
                "for i = 1, 60 do all = {all} end for i = 1, 1e7 do end"
            })
    void scriptWhoseReplyCannotBeDeliveredIsRolledBack(String enlarge) throws IOException {
        ask("list.rpush {'key':'l','values':['a']}");
        String drain = "script.eval {'keys':['l'],'script':'local all = redis.call([[LRANGE]], KEYS[1], 0, -1)"
                + " redis.call([[DEL]], KEYS[1]) " + enlarge + " return all'}";
        var session = SessionTestClient.byPost(server, new IdempotencySessionId(10, enlarge.hashCode()));

        // Number 0 is sent without the session.
        for (int number = 0; number < 2; number++) {
            assertThat(session.ask(number, number, drain)).isEqualTo("REPLY_TOO_LARGE");
            assertThat(ask("list.range {'key':'l'}")).contains("['a']");
        }
    }

    @Test
    void scriptErrorAfterAPublishIsNotRetryable() throws IOException {
        String call = "redis.call {'args':['EVAL','redis.call([[PUBLISH]], [[news]], 1) return redis.error_reply([[OOM"
                + " no]])',0]}";

        // The first run can be slow enough to yield, and then counts as a script that has written.
        for (int run = 0; run < 3; run++) {
            assertThat(ask(call)).isEqualTo("INVALID_ARGUMENT");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"'KEYS','none*'", "'XRANGE','events','-','+'"})
    void longReadInAnotherDatabaseDoesNotChangeTheSelectedDatabaseOfOtherClients(String read) throws IOException {
        ask("kv.set {'key':'own','value':'zero'}");
        String fill = read.contains("KEYS")
                ? "for i=1,1e5 do redis.call([[SET]], i, i) end"
                : "for i=1,1e4 do redis.call([[XADD]], [[events]], [[*]], [[f]], i) end";
        ask("redis.call {'args':['EVAL','" + fill + "',0],'database':9}");
        // The server assigns connections to its two event loops in turn.
        try (SessionTestClient first = SessionTestClient.byText(server.port(), new IdempotencySessionId(7, 1));
                SessionTestClient second = SessionTestClient.byText(server.port(), new IdempotencySessionId(7, 2))) {
            for (int round = 0; round < 5; round++) {
                var reading = later("redis.call_ro {'args':[" + read + "],'database':9}");
                do {
                    assertThat(first.ask(0, 0, "kv.get {'key':'own'}")).contains("zero");
                    assertThat(second.ask(0, 0, "kv.get {'key':'own'}")).contains("zero");
                } while (!reading.isDone());
                assertThat(reading.join()).startsWith("{'result':[");
            }
        }
        assertThat(ask("redis.call {'args':['FLUSHDB'],'database':9}")).contains("OK");
    }

    @Test
    void redisCommandSentOverHttpCanReturnItsReplyEncodedAsResp2OrResp3() throws IOException {
        ask("sortedset.zadd {'key':'z','member':'m','score':'inf'}");
        assertThat(encoded("'ZSCORE','z','m'", 2)).isEqualTo("$3 inf ");
        assertThat(encoded("'ZSCORE','z','m'", 3)).isEqualTo(",inf ");
        assertThat(encoded("'ZMSCORE','z','no','m'", 2)).isEqualTo("*2 $-1 $3 inf ");
        assertThat(encoded("'BLPOP','no',0", 2)).isEqualTo("*-1 ");
        assertThat(encoded("'SET','k'," + BYTE, 2)).isEqualTo("+OK ");
        assertThat(encoded("'GET','k'", 2)).contains("'value_base64':'JDENCv8NCg=='");
        assertThat(encoded("'GET','z'", 2)).isEqualTo("WRONG_TYPE");
        assertThat(encoded("'GET','k'", 4)).isEqualTo("INVALID_ARGUMENT");
    }

    /** The reply with a space for each line end. */
    private static String encoded(String arguments, int version) throws IOException {
        return ask("redis.call {'args':[" + arguments + "],'resp':" + version + "}")
                .replaceAll("^\\{'result':'(.*)'}$", "$1")
                .replace("\\r\\n", " ");
    }

    @Test
    void redisCommandsLikePingAndInfoAreAllowedOverHttpButShutdownIsRejected() throws IOException {
        assertThat(ask("redis.call_ro {'args':['PING']}")).isEqualTo("{'result':'PONG'}");
        assertThat(ask("script.eval {'script':'return redis.call([[PING]], [[hello]])'}"))
                .contains("'hello'");
        assertThat(ask("redis.call_ro {'args':['INFO','everything']}")).contains("redis_version:");
        assertThat(ask("redis.call_ro {'args':['COMMAND','DOCS','GET']}")).contains("'group':'string'");
        assertThat(ask("redis.call {'args':['SHUTDOWN']}")).isEqualTo("NOT_SUPPORTED");
    }

    @Test
    void keyListingCanFilterByDatabaseAndTypeAndReportMemoryUsage() throws IOException {
        ask("kv.set {'key':'zero','value':'v'}");
        ask("redis.call {'args':['HSET','h','a',1,'b',2],'database':5}");
        // So many keys take several slices.
        ask("redis.call {'args':['EVAL','for i=1,5000 do redis.call([[SET]], i, i) end',0],'database':5}");
        String bytes = ask("redis.call_ro {'args':['MEMORY','USAGE','h'],'database':5}")
                .replaceAll("\\D", "");

        assertThat(server.ask("GET /api/v1/kv?database=5&type=hash&memory=true", ""))
                .containsOnlyOnce("'key'")
                .endsWith("'length':2,'type':'hash','memory_bytes':" + bytes
                        + "}],'metadata':{'limit':100,'cursor':null}}");
        assertThat(server.ask("GET /api/v1/kv?database=5", "")).contains("'total':5001");
        assertThat(server.ask("GET /api/v1/kv", ""))
                .contains("'zero'", "'total':1}")
                .doesNotContain("memory_bytes");
        assertThat(server.ask("GET /api/v1/kv?database=16", ""))
                .startsWith("400")
                .contains("DB_OUT_OF_RANGE");
        assertThat(server.ask("GET /api/v1/kv?type=stream", ""))
                .startsWith("400")
                .contains("string, hash, list");
        ask("redis.call {'args':['FLUSHDB'],'database':5}");
    }

    @Test
    void restRoutesForListsParseAndValidateArgumentsFromPathQueryAndBody() throws IOException {
        ask("list.rpush {'key':'l','values':['a','b','c']}");
        assertThat(server.ask("POST /list/l/trim?start=1&stop=1", "")).startsWith("200");
        assertThat(server.ask("GET /api/v1/lists/l", "")).contains("['b']");
        assertThat(server.ask("GET /api/v1/lists/l/items/1", "")).startsWith("404");
        assertThat(server.ask("GET /api/v1/lists/l/items/x", "")).startsWith("400");
        assertThat(server.ask("GET /api/v1/hashes/l", "")).startsWith("409").contains("WRONG_TYPE");
        assertThat(server.ask("POST /api/v1/lists/l/lpop", "{'key':'other'}")).startsWith("400");
    }

    @Test
    void blockingPopsWaitUntilAnElementIsAdded() throws IOException {
        var element = later("list.blpop {'keys':['no','l'],'wait_ms':60000}");
        server.awaitWaiters(2);
        var member = later("sortedset.bzpopmin {'keys':['z'],'wait_ms':60000}");
        server.awaitWaiters(3);
        ask("list.rpush {'key':'l','values':['a']}");
        ask("sortedset.zadd {'key':'z','member':'m','score':'-inf'}");
        assertThat(element.join()).isEqualTo("{'found':true,'key':'l','value':'a'}");
        assertThat(member.join()).isEqualTo("{'found':true,'key':'z','member':'m','score':'-inf'}");
    }

    private static CompletableFuture<String> later(String line) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        var _ = Thread.ofVirtual().start(() -> {
            try {
                answer.complete(ask(line));
            } catch (IOException | RuntimeException e) {
                answer.completeExceptionally(e);
            }
        });
        return answer;
    }

    @Test
    void largeSetOperationsCompleteButCommandsWithOversizedRepliesAreRejected() throws IOException {
        for (int part = 0; part < 3; part++) {
            String members = IntStream.range(part * 1000, part * 1000 + 1000)
                    .mapToObj(i -> "'m" + i + "'")
                    .collect(Collectors.joining(","));
            ask("set.add {'key':'s','members':[" + members + "]}");
        }
        String keys = "'s',".repeat(50) + "'s'";
        assertThat(ask("set.unionstore {'destination':'all','keys':[" + keys + "]}"))
                .contains("'cardinality':3000");
        assertThat(ask("set.union {'keys':[" + keys + "]}").split(",", -1)).hasSize(3000);
        assertThat(ask("redis.call_ro {'args':['SRANDMEMBER','s',-1000000]}")).isEqualTo("REPLY_TOO_LARGE");
        // JSON needs six bytes for each of its zeros.
        ask("bitmap.setbit {'key':'zeros','offset':48000000,'value':1}");
        assertThat(ask("redis.call_ro {'args':['GET','zeros']}")).isEqualTo("REPLY_TOO_LARGE");
        assertThat(ask("redis.call {'args':['GETDEL','zeros']}")).isEqualTo("REPLY_TOO_LARGE");
        ask("script.eval {'script':'redis.call(ARGV[1], KEYS[1],"
                + " string.char(0):rep(6e6))','keys':['wide'],'args':['RPUSH']}");
        assertThat(ask("list.lpop {'key':'wide'}")).isEqualTo("REPLY_TOO_LARGE");
        assertThat(ask("redis.call_ro {'args':['EXISTS','zeros','wide']}")).contains("'result':2");
    }

    @Test
    void endlessScriptCanBeKilledByAnotherRequest() throws IOException {
        var endless = later("script.eval {'script':'while true do end'}");
        while (ask("script.kill {}").contains("false")) {
            assertThat(endless).isNotDone();
        }
        assertThat(endless.join()).isEqualTo("INVALID_ARGUMENT");
    }

    @Test
    void redisFunctionCanBeLoadedAndCalledOverHttp() throws IOException {
        String load = "{'args':['FUNCTION','LOAD','#!lua name=l\\n"
                + "redis.register_function([[one]],function() return 1 end)']}";
        assertThat(ask("transaction.run {'commands':[{'command':'redis.call','payload':" + load + "}]}"))
                .isEqualTo("NOT_SUPPORTED");
        assertThat(post.ask(9, 0, "redis.call " + load)).isEqualTo("{'result':'l'}");
        assertThat(ask("redis.call {'args':['FCALL','one',0]}")).isEqualTo("{'result':1}");
    }

    @Test
    void openTransactionDefersOnlyTheWritesOfTheClientThatStartedIt() throws IOException {
        ask("kv.set {'key':'k','value':'1'}");
        ask("transaction.multi {'client_id':'c'}");
        assertThat(ask("kv.incr {'key':'k','client_id':'c'}")).contains("'queued':true");
        assertThat(ask("kv.incr {'key':'k'}")).contains("'value':2");
        assertThat(ask("transaction.multi {'client_id':'c'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("transaction.exec {'client_id':'c'}")).contains("'results':[{'value':3");
    }

    /** After a restart or a failover, the server does not know the transaction either. */
    @Test
    void writeWithAClientIdNeverRunsOutsideOfATransaction() throws IOException {
        String write = "kv.set {'key':'k','value':'1','client_id':'lost'}";

        assertThat(ask(write)).isEqualTo("INVALID_ARGUMENT");
        ask("transaction.watch {'keys':['k'],'client_id':'lost'}");
        assertThat(ask(write)).isEqualTo("INVALID_ARGUMENT");
        ask("transaction.multi {'client_id':'lost'}");
        ask("transaction.discard {'client_id':'lost'}");
        assertThat(ask(write)).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("kv.exists {'key':'k'}")).contains("'exists':false");
    }

    @Test
    void unknownFieldInAQueuedWriteAbortsItsTransaction() throws IOException {
        ask("transaction.multi {'client_id':'c'}");
        ask("kv.set {'key':'k','value':'1','client_id':'c'}");

        assertThat(ask("kv.set {'key':'l','value':'1','tll':5,'client_id':'c'}"))
                .isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("transaction.exec {'client_id':'c'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("kv.exists {'key':'k'}")).contains("'exists':false");
    }

    @Test
    void changeToWatchedHashAbortsTheTransaction() throws IOException {
        ask("hash.set {'key':'h','field':'a','value':'1'}");
        ask("transaction.watch {'keys':['h'],'client_id':'c'}");
        ask("transaction.multi {'client_id':'c'}");
        ask("kv.set {'key':'k','value':'1','client_id':'c'}");
        ask("hash.set {'key':'h','field':'a','value':'2'}");
        assertThat(ask("transaction.exec {'client_id':'c'}")).contains("'aborted':true");
        assertThat(ask("kv.get {'key':'k'}")).isEqualTo("null");
    }

    @Test
    void appendToWatchedStreamAbortsTheTransaction() throws IOException {
        ask("stream.create {'room':'r'}");
        String append =
                "transaction.run {'watch_rooms':{'r':0,'absent':0},'commands':[{'command':'stream.publish','payload':"
                        + "{'room':'r','event':'e','data':'1'}},{'command':'kv.incr','payload':{'key':'k'}}]}";
        assertThat(ask(append)).contains("'success':true");
        assertThat(ask(append)).contains("'aborted':true");
        assertThat(ask(append.replace("'r':0", "'r':1"))).contains("'value':2");
    }

    @Test
    void receiptThatIsNotLeasedAbortsTheTransaction() throws IOException {
        ask("redis.call {'args':['QCREATE','watched']}");
        ask("redis.call {'args':['QPUBLISH','watched','job']}");
        String count = "transaction.run {'watch_receipts':{'watched':['1-1']},"
                + "'commands':[{'command':'kv.incr','payload':{'key':'handled'}}]}";
        assertThat(ask(count)).contains("'aborted':true");
        ask("queue.receive {'queue':'watched'}");
        assertThat(ask(count.replace("1-1", "1-2"))).contains("'aborted':true");
        assertThat(ask(count.replace("'watched'", "'absent'"))).contains("'aborted':true");
        assertThat(ask(count)).contains("'value':1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'queue.publish','payload':{'queue':'full','payload':'job'}",
                "'redis.call','payload':{'args':['QPUBLISH','full','job']}",
                "'script.eval','payload':{'script':'redis.pcall([[QPUBLISH]], [[full]], 1)'}"
            })
    void transactionSkipsItsLpopAfterAnEarlierPublishFailsWithQueueFull(String publish) throws IOException {
        ask("redis.call {'args':['QCREATE','full','MAXLEN',1]}");
        ask("redis.call {'args':['QPUBLISH','full','first']}");
        ask("list.rpush {'key':'jobs','values':['job']}");

        assertThat(ask("transaction.run {'commands':[{'command':" + publish
                        + "},{'command':'list.lpop','payload':{'key':'jobs'}}]}"))
                .isEqualTo("QUEUE_FULL");
        assertThat(ask("list.len {'key':'jobs'}")).contains("'length':1");
        ask("redis.call {'args':['QDELETE','full']}");
    }

    @Test
    void transactionDoesNotPurgeDeadLettersAfterFailingToMoveThemBackToAFullQueue() throws IOException {
        ask("redis.call {'args':['QCREATE','dead','MAXLEN',1]}");
        ask("redis.call {'args':['QPUBLISH','dead','first']}");
        ask("script.eval {'script':'redis.call([[QREJECT]], [[dead]], redis.call([[QRECEIVE]], [[dead]], 1)[1][1])'}");
        ask("redis.call {'args':['QPUBLISH','dead','second']}");
        String run = "transaction.run {'commands':[{'command':%s},"
                + "{'command':'redis.call','payload':{'args':['QPURGE','dead','DEAD']}}]}";

        assertThat(ask(run.formatted("'queue.redrive','payload':{'queue':'dead'}")))
                .contains("NOT_SUPPORTED");
        assertThat(ask(run.formatted("'redis.call','payload':{'args':['QREDRIVE','dead','ID',1]}")))
                .isEqualTo("QUEUE_FULL");
        assertThat(ask("redis.call {'args':['QDEAD','dead']}")).contains("first");
    }

    @Test
    void invalidCommandAfterMultiMakesExecFailWithoutApplyingQueuedWrites() throws IOException {
        ask("transaction.multi {'client_id':'c'}");
        ask("kv.set {'key':'k','value':'1','client_id':'c'}");
        assertThat(ask("hash.set {'key':'h','client_id':'c'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("kv.set {'key':'k','value':'2','client_id':'c'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("transaction.exec {'client_id':'c'}")).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("kv.get {'key':'k'}")).isEqualTo("null");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'kv.set','payload':{'key':'result','value':@}",
                "'redis.call','payload':{'args':['HSET','result','f',@]}",
                "'stream.mpublish','payload':{'room':'results','events':[{'event':'e','data':@}]}"
            })
    void transactionExceedingTheMemoryLimitFailsWithoutApplyingAnyCommand(String store) throws IOException {
        ask("list.rpush {'key':'jobs','values':['job']}");
        String pop = "{'command':'list.lpop','payload':{'key':'jobs'}}";
        DataMemoryBudget budget = server.node().budget();
        long usual = budget.maxBytes();
        budget.change(budget.usedBytes() + 10_000, EvictionPolicy.NOEVICTION);
        try {
            String large = store.replace("@", "'" + "x".repeat(50_000) + "'");
            assertThat(ask("transaction.run {'commands':[{'command':" + large + "}," + pop + "]}"))
                    .isEqualTo("OUT_OF_MEMORY");
            assertThat(ask("transaction.run {'commands':[" + pop + "]}")).contains("['job']");
        } finally {
            budget.change(usual, EvictionPolicy.NOEVICTION);
        }
    }

    @Test
    void transactionStartedBelowMaxmemoryMayExceedItAndTheNextTransactionGetsOom() throws IOException {
        DataMemoryBudget budget = server.node().budget();
        long usual = budget.maxBytes();
        budget.change(budget.usedBytes() + 10_000, EvictionPolicy.NOEVICTION);
        try {
            String grow = "{'command':'kv.setrange','payload':{'key':'grown','offset':50000,'value':'x'}}";
            assertThat(ask("transaction.run {'commands':[" + grow + "]}")).contains("50001");
            assertThat(ask("transaction.run {'commands':[" + grow + "]}")).isEqualTo("OUT_OF_MEMORY");
        } finally {
            budget.change(usual, EvictionPolicy.NOEVICTION);
        }
    }

    @Test
    void transactionCanAckAMessageAndReadALargeValue() throws IOException {
        String large = "'" + "x".repeat(20_000) + "'";
        ask("kv.set {'key':'large','value':" + large + "}");
        ask("queue.create {'queue':'q'}");
        ask("queue.publish {'queue':'q','payload':'x'}");
        ask("queue.receive {'queue':'q','consumer':'c'}");
        assertThat(
                        ask(
                                "transaction.run"
                                        + " {'commands':[{'command':'queue.ack','payload':{'queue':'q','receipt':'1-1'}},"
                                        + "{'command':'kv.mdel','payload':{'keys':['no']}},{'command':'kv.get','payload':{'key':'large'}}]}"))
                .endsWith("{'deleted':0}," + large + "]}");
        assertThat(ask("queue.stats {'queue':'q'}")).contains("'acked':1");
    }
}
