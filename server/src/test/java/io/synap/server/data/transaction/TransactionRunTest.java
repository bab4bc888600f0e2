package io.synap.server.data.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.wire.Frames;
import io.synap.client.wire.Value;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.data.transaction.TransactionClient.Reply;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the conditions, errors, permissions and retries of transactions. */
@Timeout(60)
final class TransactionRunTest {
    private static TestServer server;
    private static TestHttpClient http;
    private static TransactionClient client;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        String key = "key-of-the-administrator";
        server = TestServer.start(
                "persistence.dir=" + folder.resolve("data"),
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), key));
        http = new TestHttpClient();
        client = new TransactionClient(http, server.httpPort(), key);
        callAll(
                "kv.set {'key':'five','value':5}",
                "kv.set {'key':'word','value':'hello'}",
                "kv.set {'key':'big','value':'9007199254740993'}",
                "kv.set {'key':'json','value':'{ \\'b\\': [1.0], \\'a\\': null }'}",
                "kv.set {'key':'bytes','value_base64':'/wA='}",
                "hash.set {'key':'seat','field':'price','value':'2.5'}",
                "stream.create {'room':'lobby'}",
                "stream.publish {'room':'lobby','event':'e','data':1}",
                "group.create {'group_id':'new','room':'lobby'}",
                "group.create {'group_id':'done','room':'lobby'}",
                "group.commit {'group_id':'done','partition_id':0,'offset':1}",
                "queue.create {'queue':'full','max_depth':1}",
                "queue.publish {'queue':'full','payload':1}");
    }

    @AfterAll
    static void stop() {
        http.close();
        server.close();
    }

    private static void callAll(String... lines) {
        for (String line : lines) {
            var _ = client.call(line);
        }
    }

    private static boolean exists(String key) {
        return client.call("kv.exists {'key':'" + key + "'}").path("exists").asBoolean();
    }

    private static String receive(String queue) {
        callAll("queue.create {'queue':'" + queue + "'}", "queue.publish {'queue':'" + queue + "','payload':1}");
        return client.call("queue.receive {'queue':'" + queue + "'}")
                .at("/messages/0/receipt")
                .asText();
    }

    /** The outcome is "holds", the type of the failed condition, or an error code. */
    @ParameterizedTest
    @CsvSource(delimiterString = "->", quoteCharacter = '"', textBlock = """
        {}                                                            -> holds
        {'key':'none','absent':true}                                  -> holds
        {'key':'five','absent':true}                                  -> absent
        {'key':'seat','absent':true}                                  -> absent
        {'key':'lobby','absent':true}                                 -> holds
        {'key':'five','absent':false}                                 -> holds
        {'key':'none','absent':false}                                 -> absent
        {'key':'five','equals':5}                                     -> holds
        {'key':'five','equals':'5'}                                   -> holds
        {'key':'five','equals':5.0}                                   -> holds
        {'key':'five','equals':'5.0'}                                 -> equals
        {'key':'word','equals':'hell'}                                -> equals
        {'key':'word','equals':5}                                     -> equals
        {'key':'none','equals':null}                                  -> equals
        {'key':'none','equals':''}                                    -> equals
        {'key':'json','equals':{'a':null,'b':[1]}}                    -> holds
        {'key':'json','equals':{'a':null,'b':[2]}}                    -> equals
        {'key':'bytes','equals':{'encoding':'base64','value_base64':'/wA='}} -> holds
        {'key':'five','at_least':5,'at_most':5}                       -> holds
        {'key':'five','at_least':5.01}                                -> at_least
        {'key':'five','at_least':0,'at_most':4}                       -> at_most
        {'key':'big','at_most':'9007199254740992'}                    -> at_most
        {'key':'none','at_most':0}                                    -> holds
        {'key':'none','at_least':1}                                   -> at_least
        {'key':'seat','field':'price','at_least':2.5}                 -> holds
        {'key':'seat','field':'price','at_most':2}                    -> at_most
        {'key':'seat','field':'price','equals':2.5}                   -> holds
        {'key':'seat','field':'price','absent':true}                  -> absent
        {'key':'seat','field':'owner','absent':true}                  -> holds
        {'key':'none','field':'owner','absent':true}                  -> holds
        {'group_id':'new','partition_id':0,'committed_offset':null}   -> holds
        {'group_id':'new','partition_id':0,'committed_offset':0}      -> committed_offset
        {'group_id':'done','partition_id':0,'committed_offset':1}     -> holds
        {'group_id':'done','partition_id':0,'committed_offset':null}  -> committed_offset
        {'group_id':'done','partition_id':1,'committed_offset':1}     -> PARTITION_NOT_FOUND
        {'group_id':'none','partition_id':0,'committed_offset':null}  -> GROUP_NOT_FOUND
        {'key':'word','at_least':0}                                   -> NOT_FLOAT
        {'key':'seat','equals':1}                                     -> WRONG_TYPE
        {'key':'five','field':'f','absent':true}                      -> WRONG_TYPE
        {'group_id':'done','partition_id':0}                          -> INVALID_ARGUMENT
        {'key':'five'}                                                -> INVALID_ARGUMENT
        {'key':null}                                                  -> INVALID_ARGUMENT
        {'at_least':1}                                                -> INVALID_ARGUMENT
        {'key':'five','at_least':null}                                -> INVALID_ARGUMENT
        null                                                          -> INVALID_ARGUMENT
        {'key':'five','at_least':null,'at_most':600}                  -> INVALID_ARGUMENT
        {'key':'five','at_least':1,'at_most':null}                    -> INVALID_ARGUMENT
        {'key':'none','field':null,'absent':true}                     -> INVALID_ARGUMENT
        {'key':'five','absent':null,'equals':5}                       -> INVALID_ARGUMENT
        {'key':'five','at_least':'nan'}                               -> INVALID_ARGUMENT
        {'key':'five','at_least':'None'}                              -> INVALID_ARGUMENT
        {'key':'five','at_least':'many'}                              -> INVALID_ARGUMENT
        {'key':'five','equals':5,'at_least':1}                        -> INVALID_ARGUMENT
        {'key':'five','at_least':1,'below':9}                         -> INVALID_ARGUMENT
        """)
    void conditionDecidesWhetherTheEarlierWriteStays(String condition, String outcome) {
        callAll("kv.del {'key':'written'}");

        Reply reply = client.run("kv.set {'key':'written','value':1}", "transaction.require " + condition);

        if (reply.error().isEmpty()) {
            assertThat(reply.payload().at("/failed_condition/type").asText("holds"))
                    .isEqualTo(outcome);
        } else {
            assertThat(reply.error()).startsWith(outcome + " step 1 (transaction.require): ");
        }
        assertThat(exists("written")).isEqualTo(outcome.equals("holds"));
    }

    /** Sets a key to the JSON value [1], in a text of 1 MiB. */
    private static void setPaddedJson(String key) {
        callAll("kv.set {'key':'" + key + "','value':'[1" + " ".repeat((1 << 20) - 3) + "]'}");
    }

    @Test
    void manyConditionsOnOneJsonValueCountOnceTowardsTheLimit() {
        setPaddedJson("padded");
        List<String> steps =
                new ArrayList<>(Collections.nCopies(998, "transaction.require {'key':'padded','equals':[1]}"));
        steps.add("transaction.require {'key':'padded','equals':[1.0]}");
        steps.add("transaction.require {'key':'padded','equals':[2]}");

        assertThat(client.run(steps).failedCondition()).isEqualTo("{'type':'equals','key':'padded','step':999}");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "->", quoteCharacter = '"', textBlock = """
        'key':'doc'                -> kv.set {'key':'doc','value':'[ 2 ]'}                -> 'key':'doc'
        'key':'doc'                -> kv.setrange {'key':'doc','offset':2,'value':'2'}    -> 'key':'doc'
        'key':'docs','field':'one' -> hash.set {'key':'docs','field':'one','value':'[ 2 ]'} -> 'key':'docs','field':'one'
        'key':'docs','field':'one' -> transaction.require {}                              -> 'key':'docs','field':'two'
        """)
    void jsonMatchDoesNotCarryOverToAnotherVersionOrField(String first, String step, String second) {
        callAll(
                "kv.set {'key':'doc','value':'[ 1 ]'}",
                "hash.mset {'key':'docs','fields':{'one':'[ 1 ]','two':'[ 2 ]'}}");

        Reply reply = client.run(
                "kv.set {'key':'doc','value':'[ 1 ]'}",
                "transaction.require {" + first + ",'equals':[1]}",
                step,
                "transaction.require {" + second + ",'equals':[2]}");

        assertThat(reply.results()).hasSize(4);
    }

    @Test
    void transactionThatComparesTooMuchJsonIsRefusedWithoutAChange() {
        List<String> steps = new ArrayList<>(List.of("kv.set {'key':'before-the-limit','value':1}"));
        for (int i = 0; i < 17; i++) {
            setPaddedJson("padded" + i);
            steps.add("transaction.require {'key':'padded" + i + "','equals':[1]}");
        }

        assertThat(client.run(steps).error())
                .startsWith("LIMIT_REACHED step 17 (transaction.require): ")
                .contains("at most 16 MiB");
        assertThat(exists("before-the-limit")).isFalse();
        assertThat(client.run(steps.subList(0, 17)).results()).hasSize(17);
    }

    @Test
    void conditionWithoutAPayloadIsRefused() {
        assertThat(client.send("transaction.run {'commands':[{'command':'transaction.require'}]}", "")
                        .error())
                .startsWith("INVALID_ARGUMENT step 0 ");
    }

    @Test
    void abortSaysWhichConditionHasFailed() {
        String receipt = receive("pay");
        List<String> none = List.of();
        assertThat(client.runWith("'watch':{'five':0},", none).failedCondition())
                .matches("\\{'type':'watch','key':'five','version':[1-9]\\d*}");
        assertThat(client.runWith("'watch_rooms':{'lobby':0},", none).failedCondition())
                .isEqualTo("{'type':'watch_rooms','room':'lobby','next_offset':1}");
        assertThat(client.runWith("'watch':{'five':0},'watch_receipts':{'pay':['" + receipt + "','9-1']},", none)
                        .failedCondition())
                .isEqualTo("{'type':'watch_receipts','queue':'pay','receipt':'9-1'}");
        assertThat(client.runWith("'watch_receipts':{'none':[]},", none).failedCondition())
                .isEqualTo("{'type':'watch_receipts','queue':'none'}");
        assertThat(client.run("transaction.require {'group_id':'done','partition_id':0,'committed_offset':0}")
                        .failedCondition())
                .isEqualTo(
                        "{'type':'committed_offset','group_id':'done','partition_id':0,'committed_offset':1,'step':0}");

        Reply seesEarlierStep = client.run(
                "hash.set {'key':'seat','field':'owner','value':'ann'}",
                "transaction.require {'key':'seat','field':'owner','absent':true}");
        assertThat(seesEarlierStep.failedCondition())
                .isEqualTo("{'type':'absent','key':'seat','field':'owner','step':1}");
        assertThat(seesEarlierStep.payload().path("message").asText()).isEqualTo("field 'owner' of key 'seat' exists");
    }

    @Test
    void errorNamesTheStepAndTheItem() {
        String ack = "queue.ack {'queue':'mail','receipts':['" + receive("mail") + "'";
        assertThat(client.run("kv.get {'key':'five'}", ack + ",'9-1']}").error())
                .startsWith("MESSAGE_NOT_FOUND step 1 (queue.ack), item 1: ");
        assertThat(client.run(ack + "]}", "queue.len {'queue':'none'}").error())
                .isEqualTo("QUEUE_NOT_FOUND step 1 (queue.len): no such queue 'none'");
        assertThat(client.run(ack + "]}", "queue.receive {'queue':'mail'}").error())
                .isEqualTo("NOT_SUPPORTED step 1 (queue.receive): 'queue.receive' cannot be part of a transaction");
        assertThat(client.run(ack + "]}").results().at("/0/done").asInt()).isOne();
    }

    @Test
    void writeWhoseResultIsTooLargeIsRolledBack() {
        callAll("redis.call {'args':['SETRANGE','huge',9000000,'x']}");
        for (String step : List.of("kv.getdel {'key':'huge'}", "redis.call {'args':['GETDEL','huge']}")) {
            assertThat(client.run(step).error()).startsWith("REPLY_TOO_LARGE step 0 ");
            assertThat(exists("huge")).isTrue();
        }
    }

    @Test
    void retryInASessionGetsTheFirstOutcomeAlthoughItWouldNowCommit() {
        callAll("queue.create {'queue':'one','max_depth':1}", "queue.publish {'queue':'one','payload':1}");
        String[] failing = {"kv.incr {'key':'retried'}", "queue.publish {'queue':'one','payload':2}"};
        String[] aborting = {"kv.incr {'key':'retried'}", "transaction.require {'key':'gate','absent':false}"};
        String error = client.runInSession(1, failing).error();
        String failedCondition = client.runInSession(2, aborting).failedCondition();
        callAll("queue.purge {'queue':'one'}", "kv.set {'key':'gate','value':1}");

        assertThat(client.runInSession(1, failing).error()).isEqualTo(error).startsWith("QUEUE_FULL step 1 ");
        assertThat(client.runInSession(2, aborting).failedCondition())
                .isEqualTo(failedCondition)
                .contains("gate");
        assertThat(exists("retried")).isFalse();

        assertThat(client.runInSession(3, failing).results())
                .isEqualTo(client.runInSession(3, failing).results());
        assertThat(client.call("kv.get {'key':'retried'}").asText()).isEqualTo("1");
    }

    @Test
    void abortOnALongKeyFitsIntoTheSession() {
        String step = "transaction.require {'key':'" + "k".repeat(20_000) + "','absent':false}";
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(client.runInSession(4, step).failedCondition()).isEqualTo("{'type':'absent','step':0}");
        }
    }

    private static TransactionClient granted(PermissionGrant... grants) {
        return client.withKey(server.accounts().issueScopedToken(ClientIdentity.OPEN, "", "bob", List.of(grants), 600));
    }

    @Test
    void conditionNeedsReadPermission() {
        TransactionClient writer = granted(
                PermissionGrant.of("kv:*", List.of("write")),
                PermissionGrant.of("kv:word", List.of("read")),
                PermissionGrant.of("stream:done", List.of("read")));

        assertThat(writer.run("transaction.require {'key':'word','equals':'hello'}")
                        .results())
                .hasSize(1);
        for (String step : List.of(
                "transaction.require {'key':'five','equals':5}",
                "transaction.require {'group_id':'new','partition_id':0,'committed_offset':null}",
                "transaction.require {'group_id':'done','partition_id':0,'committed_offset':1}",
                "pubsub.publish {'topic':'news','payload':1}",
                "topic.publish {'topic':'other','data':1}")) {
            assertThat(writer.run("kv.set {'key':'denied','value':1}", step).error())
                    .as(step)
                    .startsWith("NO_PERMISSION step 1 ");
        }
        assertThat(exists("denied")).isFalse();
    }

    @Test
    void workerWithOnlyAQueueGrantRunsTransactionsOnItsQueues() {
        String ack = "queue.ack {'queue':'work.in','receipt':'" + receive("work.in") + "'}";
        TransactionClient worker = granted(PermissionGrant.of("queue:work.*", List.of("read", "write")));

        assertThat(worker.run(ack, "kv.set {'key':'work.key','value':1}").error())
                .startsWith("NO_PERMISSION step 1 ");
        assertThat(worker.run(ack, "queue.publish {'queue':'work.in','payload':2}")
                        .results())
                .hasSize(2);
        assertThat(granted(PermissionGrant.of("*", List.of("watch"))).run().error())
                .startsWith("NO_PERMISSION ");
    }

    @Test
    void execContinuesAfterAnErrorOfRedisAndRollsBackAtALimitOfSynap() {
        callAll(
                "transaction.multi {'client_id':'c'}",
                "kv.incr {'key':'word','client_id':'c'}",
                "kv.set {'key':'kept','value':1,'client_id':'c'}");
        assertThat(client.call("transaction.exec {'client_id':'c'}")
                        .at("/results/0/code")
                        .asText())
                .isEqualTo("NOT_INTEGER");

        callAll(
                "transaction.multi {'client_id':'c'}",
                "kv.del {'key':'kept','client_id':'c'}",
                "queue.publish {'queue':'full','payload':1,'client_id':'c'}");
        assertThat(client.send("transaction.exec {'client_id':'c'}", "").error())
                .startsWith("QUEUE_FULL step 1 (queue.publish): ");
        assertThat(exists("kept")).isTrue();
    }

    @Test
    void protobufResultsKeepBytes() {
        JsonNode results = client.runWith(
                        "'protobuf_results':true,",
                        List.of("hash.get {'key':'seat','field':'price'}", "transaction.require {}"))
                .results();
        byte[] encoded = Base64.getDecoder().decode(results.get(0).asText());

        Value result = Frames.payload(encoded, encoded.length).tree();
        assertThat(result.get("value").text()).isEqualTo("2.5");
        assertThat(results.at("/1/success").asBoolean()).isTrue();
    }

    /** Runs the loop of docs/guides/transactions.md in several processors, which compete for the same partition. */
    @Test
    void offsetGuardProcessesEachEventExactlyOnce() {
        int events = 40;
        callAll(
                "topic.create {'topic':'orders','num_partitions':1}",
                "topic.create {'topic':'invoices','num_partitions':1}",
                "group.create {'group_id':'billing','topic':'orders'}");
        IntStream.range(0, events).forEach(order -> callAll("topic.publish {'topic':'orders','data':" + order + "}"));
        // This processor has read the first event, and stalls until the others are done.
        List<String> stalled = nextTransaction();

        Stream.generate(() -> CompletableFuture.runAsync(TransactionRunTest::processAll, Thread::startVirtualThread))
                .limit(4)
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(client.run(stalled).failedCondition()).contains("'committed_offset':" + events);
        assertThat(client.call("topic.consume {'topic':'invoices','partition_id':0,'limit':100}")
                        .path("events")
                        .valueStream()
                        .map(event -> event.path("event").asText()))
                .containsExactlyElementsOf(IntStream.range(0, events)
                        .mapToObj(order -> "for " + order)
                        .toList());
        assertThat(client.call("kv.get {'key':'invoiced'}").asInt()).isEqualTo(events);
    }

    private static void processAll() {
        for (List<String> steps = nextTransaction(); !steps.isEmpty(); steps = nextTransaction()) {
            assertThat(client.run(steps).error()).isEmpty();
        }
    }

    /** Returns no steps if all events are processed. */
    private static List<String> nextTransaction() {
        String partition = "'group_id':'billing','partition_id':0";
        JsonNode committed = client.call("group.offset {" + partition + "}").path("offset");
        JsonNode page = client.call(
                "topic.consume {'topic':'orders','partition_id':0,'limit':3,'from_offset':" + committed.asLong() + "}");
        if (page.path("events").isEmpty()) {
            return List.of();
        }
        List<String> steps = new ArrayList<>();
        steps.add("transaction.require {" + partition + ",'committed_offset':" + committed + "}");
        for (JsonNode event : page.path("events")) {
            steps.add("topic.publish {'topic':'invoices','event':'for " + event.path("offset") + "','data':1}");
            steps.add("kv.incr {'key':'invoiced'}");
        }
        steps.add("group.commit {" + partition + ",'offset':" + page.path("next_offset") + "}");
        return steps;
    }
}
