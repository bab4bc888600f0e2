package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator changes settings and reads the slow log over HTTP. */
@Timeout(60)
class SettingRoutesTest {
    private static TestServer server;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        server = TestServer.start("persistence.dir=" + data);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void slowLogThresholdCanBeChangedOverHttpAtRuntime() throws Exception {
        assertThat(set("resp.slowlog_slower_than_micros", "0")).startsWith("200");
        assertThat(send("GET", "/config", ""))
                .contains("'value':'0','source':'CONFIG SET','live':true,'default':'10000'");
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("SET", "greeting", "hello");
        }
        assertThat(send("GET", "/slowlog", "")).contains("'arguments':['SET','greeting','hello']");
        assertThat(send("DELETE", "/slowlog", "")).startsWith("200");
        assertThat(send("GET", "/slowlog", "")).startsWith("200 {'count':0,'entries':[],'data':[]");
    }

    @Test
    void rejectedSettingChangeReturns400WithReason() throws Exception {
        assertThat(set("memory.policy", "lru")).startsWith("400").contains("allowed: noeviction");
        assertThat(set("http.port", "1")).startsWith("400").contains("cannot change while the server runs");
        assertThat(set("nothing", "1")).startsWith("400").contains("unknown setting");
    }

    private static String set(String name, String value) throws Exception {
        return send("PUT", "/config/" + name, "{\"value\":\"" + value + "\"}");
    }

    /** The status and the body, with single quotes. */
    private static String send(String method, String path, String body) throws Exception {
        var answer = TestHttpClient.sendOnce(server.request("/api/v1" + path).method(method, body));
        return answer.statusCode() + " " + answer.body().replace('"', '\'');
    }
}
