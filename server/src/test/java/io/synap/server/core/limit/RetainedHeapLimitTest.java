package io.synap.server.core.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.net.URI;
import java.net.http.WebSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A heap that fills up leads to refusals, not to the end of the process. */
@Timeout(60)
final class RetainedHeapLimitTest {
    private static TestServer server;
    private static String address;

    private final FakeHeap heap = new FakeHeap();

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start("persistence.enabled=false", TestServer.NO_AUDIT_EVENTS);
        address = server.httpAddress();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void close() {
        heap.close();
    }

    @Test
    void collectableGarbageDoesNotCountTowardsLimit() {
        heap.collected(10, 25);
        assertThat(heap.fullCollections()).isZero();
        heap.collected(10, 60);
        assertThat(RetainedHeapLimit.isReached()).isFalse();
        assertThat(heap.fullCollections()).isEqualTo(1);
    }

    @Test
    void heapUsageBelowTheLimitTriggersNoFullGc() {
        heap.collected(45, 0);
        heap.collected(45, 10);
        heap.shrinks(45, 60);
        assertThat(RetainedHeapLimit.isReached()).isFalse();
        assertThat(heap.fullCollections()).isZero();
    }

    @Test
    void stableHeapUsageTriggersOnlyOneFullGc() {
        heap.collected(55, 5);
        RetainedHeapLimit.refreshMeasurement();
        heap.collected(55, 3);
        RetainedHeapLimit.refreshMeasurement();
        assertThat(RetainedHeapLimit.withheldBytes()).isEqualTo(15 * FakeHeap.MB);
        assertThat(heap.fullCollections()).isEqualTo(1);
    }

    @Test
    void clusterNodeMayUseMoreHeapThanAStandaloneServer() {
        try (FakeHeap ofMember = new FakeHeap(true)) {
            ofMember.collected(63, 0);
            assertThat(RetainedHeapLimit.isReached()).isFalse();
            ofMember.collected(69, 0);
            assertThat(RetainedHeapLimit.isReached()).isTrue();
        }
    }

    @Test
    void serverNoticesFreedHeapEvenIfTheJvmRunsNoGcByItself() {
        heap.collected(61, 0);
        heap.shrinks(20, 9);
        assertThat(RetainedHeapLimit.isReached()).isTrue();
        assertThat(heap.fullCollections()).isEqualTo(1);
        heap.shrinks(20, 2);
        assertThat(RetainedHeapLimit.isReached()).isFalse();
        assertThat(RetainedHeapLimit.withheldBytes()).isZero();
    }

    @Test
    void whenHeapIsFullNewQueuesAndStreamsAreRejectedButExistingOnesKeepWorking() throws Exception {
        try (RespClient redis = new RespClient(server.respPort());
                TestHttpClient http = new TestHttpClient()) {
            prepare(redis, http);
            heap.collected(61, 0);
            long before = LimitHitCounter.HEAP.count();
            for (String command : List.of(
                    "QCREATE other",
                    "XADD other * a b",
                    "XGROUP CREATE r other 0",
                    "XGROUP CREATECONSUMER r g other",
                    "XREADGROUP GROUP g other STREAMS r >",
                    "XREADGROUP GROUP g other STREAMS r 0",
                    "XCLAIM r g other 0 1-1",
                    "XAUTOCLAIM r g other 0 0",
                    "QRECEIVE q other",
                    "QRECEIVE q other WAIT 1",
                    "QCONSUME q other",
                    "SUBSCRIBE channel")) {
                assertThat(call(redis, command)).as(command).contains("LIMITREACHED", "heap");
            }
            assertThat(post(http, "topics/other", "{}")).contains("heap");
            assertThat(post(http, "consumer-groups/other", "{'topic':'t'}")).contains("heap");
            assertThat(post(http, "consumer-groups/x/members", "{'member_id':'other'}"))
                    .contains("heap");
            assertThat(post(http, "queues/q/receive", "{'consumer':'other'}")).contains("heap");
            assertThat(send(http, request("streams/r/events/live"))).contains("heap");
            assertThat(firstAnswer(http, "/ws/streams/r", "")).contains("heap");
            assertThat(firstAnswer(http, "/ws", "{'command':'presence.join','payload':{'room':'r','member':'m'}}"))
                    .contains("heap");
            assertThat(LimitHitCounter.HEAP.count() - before).isEqualTo(19);
            useWhatExists(redis, http);
        }
    }

    @Test
    void copyAndRestoreOfStreamAreRejectedIfItsConsumersWouldExceedHeapLimit() throws IOException {
        try (RawRespConnection redis = new RawRespConnection(server.respPort())) {
            redis.call("XGROUP", "CREATE", "{a}large", "g", "0", "MKSTREAM");
            redis.call("XGROUP", "CREATE", "{a}small", "g", "0", "MKSTREAM");
            for (int i = 0; i < 1_000; i++) {
                redis.call("XGROUP", "CREATECONSUMER", "{a}large", "g", i + "c".repeat(1_000));
            }
            String reply = redis.call("DUMP", "{a}large");
            String dump = reply.substring(reply.indexOf('\n') + 1, reply.length() - 2);
            heap.collected(59, 0);
            assertThat(List.of(
                            redis.call("COPY", "{a}large", "{a}copy"),
                            redis.call("RESTORE", "{a}restored", "0", dump),
                            redis.call("RENAME", "{a}large", "{b}large")))
                    .allSatisfy(refusal -> assertThat(refusal).contains("LIMITREACHED", "heap"));
            heap.collected(70, 0);
            assertThat(redis.call("RENAME", "{a}large", "{a}renamed")).startsWith("+OK");
            assertThat(redis.call("RENAME", "{a}small", "{b}small")).startsWith("+OK");
            heap.collected(50, 0);
            assertThat(redis.call("COPY", "{a}renamed", "{a}copy")).startsWith(":1");
            assertThat(redis.call("RESTORE", "{a}restored", "0", dump)).startsWith("+OK");
            assertThat(redis.call("DEL", "{a}renamed", "{a}copy", "{a}restored", "{b}small"))
                    .startsWith(":4");
        }
    }

    @Test
    void largeReplyIsChargedToRequestHeapBudget() throws Exception {
        RequestHeapBudget heapBudget = RequestHeapBudget.GLOBAL;
        try (RespClient redis = new RespClient(server.respPort());
                TestHttpClient http = new TestHttpClient()) {
            for (int i = 0; i < 50; i++) {
                redis.call("SET", i + "k".repeat(10_000), "v");
            }
            long before = heapBudget.reservedBytes();
            long others = heapBudget.bytesMax() - before - 100_000;
            assertThat(heapBudget.tryReserveMore(others)).isTrue();
            try {
                assertThat(send(http, request("kv"))).contains("OVERLOADED");
            } finally {
                heapBudget.release(others);
            }
            assertThat(send(http, request("kv"))).hasSizeGreaterThan(500_000);
            assertThat(send(http, request("kv").header("Accept-Encoding", "gzip")))
                    .hasSizeLessThan(50_000);
            assertThat(heapBudget.reservedBytes()).isLessThanOrEqualTo(before);
        }
    }

    private void prepare(RespClient redis, TestHttpClient http) throws Exception {
        call(redis, "QCREATE q");
        call(redis, "QCREATE few");
        call(redis, "XADD r * a b");
        call(redis, "XGROUP CREATE r g 0");
        call(redis, "XGROUP CREATE r few 0");
        post(http, "topics/t", "{}");
        post(http, "consumer-groups/x", "{'topic':'t'}");
        for (int i = 0; i < RetainedHeapLimit.CONSUMERS_MIN; i++) {
            call(redis, "QPUBLISH q a");
            call(redis, "QRECEIVE q c" + i);
            call(redis, "XGROUP CREATECONSUMER r g c" + i);
            post(http, "consumer-groups/x/members", "{'member_id':'c" + i + "'}");
        }
    }

    private void useWhatExists(RespClient redis, TestHttpClient http) throws Exception {
        for (String command : List.of(
                "SET key value",
                "QCREATE q LEASE 5000",
                "QPUBLISH q a",
                "QRECEIVE q c0",
                "QRECEIVE q other NOACK",
                "QRECEIVE few other",
                "XADD r * a b",
                "XREADGROUP GROUP g c0 STREAMS r >",
                "XREADGROUP GROUP few other STREAMS r >",
                "QDELETE q",
                "DEL r")) {
            assertThat(redis.call(command.split(" ", -1)) instanceof RespClient.ErrorReply)
                    .as(command)
                    .isFalse();
        }
        assertThat(post(http, "consumer-groups/x/members", "{'member_id':'c0'}"))
                .contains("generation");
    }

    private static String call(RespClient redis, String command) throws IOException {
        return String.valueOf(redis.call(command.split(" ", -1)));
    }

    private TestRequest request(String path) {
        return TestRequest.to("http://" + address + "/api/v1/" + path);
    }

    private String post(TestHttpClient http, String path, String body) throws Exception {
        return send(http, request(path).post(body.replace('\'', '"')));
    }

    private static String send(TestHttpClient http, TestRequest request) throws Exception {
        return http.send(request).body();
    }

    /** The first message of a WebSocket, or the reason why it was closed. */
    private String firstAnswer(TestHttpClient http, String path, String command) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        WebSocket socket = http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://" + address + path), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                        answer.complete(text.toString());
                        return answer;
                    }

                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
                        answer.complete(reason);
                        return answer;
                    }
                })
                .join();
        if (!command.isEmpty()) {
            socket.sendText(command.replace('\'', '"'), true).join();
        }
        String first = answer.join();
        socket.abort();
        return first;
    }
}
