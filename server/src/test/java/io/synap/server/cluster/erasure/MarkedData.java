package io.synap.server.cluster.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * Stores a marked value in each family beside a value that is kept, and deletes the marked ones. Confined to the test's
 * thread. The marks share no letters in sequence, so that no compression hides one behind another.
 */
final class MarkedData {
    static final String STRING = "qzjxvkwb";
    static final String SESSION = "wvbqkzxj";
    static final String EXPIRED = "xkqwjbvz";
    static final String HASH = "jbzwqxkv";
    static final String LIST = "vxwzbjqk";
    static final String SET = "kjvbxqzw";
    static final String SORTED_SET = "bwkxzvjq";
    static final String MESSAGE = "zqbvwkjx";
    static final String EVENT = "fgmhpycd";
    static final String SEALED_EVENT = "ydhcfmgp";
    static final String TOPIC_EVENT = "pmcgdfyh";
    static final String LOG_LINE = "quixote";

    static final List<String> MARKS = List.of(
            STRING, SESSION, EXPIRED, HASH, LIST, SET, SORTED_SET, MESSAGE, EVENT, SEALED_EVENT, TOPIC_EVENT, LOG_LINE);

    /** The session whose first request has cached {@link #SESSION}. */
    static final String SESSION_REQUEST = "{'session':'5f0c9a7e41d2b6a8c3e7f1092b4d6e8a','number':1,'answered_below':1,"
            + "'command':'kv.getset','payload':{'key':'replaced','value':'kept'}}";

    private static final int SEALED_EVENTS = 12;

    private final TestServer server;

    MarkedData(TestServer server) {
        this.server = server;
    }

    HttpResponse<String> send(String method, String path, String json) throws IOException, InterruptedException {
        TestRequest request = server.request("/api/v1" + path).asJson().method(method, json.replace('\'', '"'));
        return TestHttpClient.sendOnce(server.instance().isClusterMember() ? authorized(request) : request);
    }

    private static TestRequest authorized(TestRequest request) {
        return request.bearer(ThreeVoterCluster.KEY);
    }

    String succeed(String method, String path, String json) throws IOException, InterruptedException {
        HttpResponse<String> response = send(method, path, json);
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        assertThat(response.body()).doesNotStartWith("{\"success\":false");
        return response.body();
    }

    String call(String command, String payload) throws IOException, InterruptedException {
        return succeed("POST", "/command", "{'command':'" + command + "','payload':" + payload + "}");
    }

    String redis(String line) throws IOException, InterruptedException {
        return call("redis.call", "{'args':['" + line.replace(" ", "','") + "']}");
    }

    String erase() throws IOException, InterruptedException {
        return succeed("POST", "/erasures", "");
    }

    void store() throws IOException, InterruptedException {
        redis("SET string " + STRING);
        redis("SET replaced " + SESSION);
        redis("SET expiring " + EXPIRED);
        redis("HSET hash a kept b " + HASH);
        redis("RPUSH list kept " + LIST);
        redis("SADD set kept " + SET);
        redis("ZADD ranks 1 kept 2 " + SORTED_SET);
        call("queue.create", "{'queue':'jobs'}");
        call("queue.publish", "{'queue':'jobs','payload':'" + MESSAGE + "'}");
        call("queue.publish", "{'queue':'jobs','payload':'kept'}");
        redis("XADD room 1-1 data " + EVENT);
        redis("XADD room 2-1 data kept");
        call("topic.create", "{'topic':'orders','num_partitions':1}");
        call("topic.publish", "{'topic':'orders','event':'e','data':'" + TOPIC_EVENT + "'}");
        succeed("PUT", "/streams/sealed", "{'retention':{'memory_bytes':1}}");
        for (int i = 1; i <= SEALED_EVENTS; i++) {
            redis("XADD sealed " + i + "-1 data " + (i == 2 ? SEALED_EVENT : "kept") + "x".repeat(30_000));
        }
        // Both projects share a partition of the search index.
        storeLog("gone", LOG_LINE);
        storeLog("stays", "sancho");
    }

    private void storeLog(String project, String word) throws IOException, InterruptedException {
        succeed("POST", "/projects", "{'id':'" + project + "'}");
        succeed("POST", "/projects/" + project + "/logs", "['ERROR export of " + word + " failed']");
        awaitSearchHit(project, word);
    }

    private void awaitSearchHit(String project, String word) {
        Eventually.holds(() -> send("GET", "/projects/" + project + "/search?q=" + word, "")
                .body()
                .contains("export of"));
    }

    void delete() throws IOException, InterruptedException {
        redis("DEL string");
        assertThat(succeed("POST", "/command", SESSION_REQUEST)).contains(SESSION);
        redis("HDEL hash b");
        redis("RPOP list");
        redis("SREM set " + SET);
        redis("ZREM ranks " + SORTED_SET);
        assertThat(call("queue.receive", "{'queue':'jobs','consumer':'c','max':1}"))
                .contains("\"1-1\"");
        call("queue.ack", "{'queue':'jobs','receipt':'1-1'}");
        redis("XTRIM room MAXLEN 1");
        redis("XDEL sealed 2-1");
        call("topic.delete", "{'topic':'orders'}");
        succeed("DELETE", "/projects/gone?hard=true", "");
        redis("PEXPIRE expiring 1");
        Eventually.holds(() -> redis("EXISTS expiring").contains("\"result\":0"));
    }

    void assertOtherDataIsIntact() throws IOException, InterruptedException {
        for (String read : List.of(
                "GET replaced",
                "HGET hash a",
                "LINDEX list 0",
                "SMEMBERS set",
                "ZRANGE ranks 0 0",
                "XRANGE room - +")) {
            assertThat(redis(read)).as(read).contains("kept");
        }
        assertThat(redis("XRANGE sealed - +").split("keptx", -1)).hasSize(SEALED_EVENTS);
        assertThat(call("queue.receive", "{'queue':'jobs','consumer':'c','max':1}"))
                .contains("\"2-1\"");
        awaitSearchHit("stays", "sancho");
    }

    /** Waits until the files have each of these marks, and returns where. */
    static Set<String> awaitStored(Path directory, List<String> marks) throws IOException {
        Eventually.holds(() -> {
            String hits = StoredText.find(directory, marks).toString();
            return marks.stream().allMatch(hits::contains);
        });
        return StoredText.find(directory, marks);
    }

    static void awaitHistoryFile(TestServer server) {
        Eventually.until(() -> server.persistence().historyFiles().stats().files() > 0);
    }
}
