package io.synap.server.core.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.DelayedQuorum;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that all timestamps that clients send and receive use the wall clock, even after a clock step has made it
 * differ from node time.
 */
@Timeout(120)
class WallClockTimestampsTest {
    private static final long HOUR = 3_600_000;
    private static final long NEAR = Duration.ofMinutes(20).toMillis();
    /** Matches epoch milliseconds as a JSON number. Event IDs are strings and do not match. */
    private static final Pattern TIME = Pattern.compile(":(\\d{13})\\b");

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(longs = {HOUR, -HOUR})
    void redisCommandsUseWallClockTimestamps(long ahead) throws Exception {
        TestServer server = start(ahead);
        try (RespClient client = new RespClient(server.respPort())) {
            client.call("SET", "a", "1", "EX", "600");
            assertThat(number(client, "TTL", "a")).isBetween(500L, 600L);
            assertThat(number(client, "EXPIRETIME", "a") * 1000 - System.currentTimeMillis())
                    .isBetween(1L, 601_000L);
            long at = System.currentTimeMillis() + 600_000;
            client.call("SET", "b", "1", "PXAT", Long.toString(at));
            assertThat(client.call("PEXPIRETIME", "b")).isEqualTo(at);
            assertThat(number(client, "PTTL", "b")).isBetween(1L, 600_010L);
            client.call("EXPIREAT", "b", Long.toString(System.currentTimeMillis() / 1000 - 1));
            assertThat(client.call("EXISTS", "b")).isEqualTo(0L);

            String id = String.valueOf(client.call("XADD", "room", "*", "n", "1"));
            assertNear(Long.parseLong(id.substring(0, id.indexOf('-'))), id);
            client.call("XGROUP", "CREATE", "room", "g", "0");
            client.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "room", ">");
            String[] claim = {"XCLAIM", "room", "g", "c", "0", id, "TIME", Long.toString(at - 600_000 - 60_000)};
            assertThat(client.call(claim)).isInstanceOf(List.class);
            assertThat(String.valueOf(client.call("XPENDING", "room", "g", "IDLE", "59000", "-", "+", "9")))
                    .contains(id);
            client.call("QCREATE", "jobs");
            client.call("QPUBLISH", "jobs", "x");
            Matcher published =
                    Pattern.compile("\\b\\d{13}\\b").matcher(String.valueOf(client.call("QRECEIVE", "jobs", "c")));
            assertThat(published.find()).isTrue();
            assertNear(Long.parseLong(published.group()), "QRECEIVE");
        } finally {
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {HOUR, -HOUR})
    void httpResponsesUseWallClockTimestamps(long ahead) throws Exception {
        TestServer server = start(ahead);
        try (TestHttpClient http = new TestHttpClient()) {
            String base = "http://" + server.httpAddress() + "/api/v1/";
            String before = Long.toString(System.currentTimeMillis() - 60_000);
            send(http, "PUT", base + "kv/k", "{'value':'x','ttl':600}");
            send(http, "PUT", base + "queues/jobs", "{}");
            send(http, "POST", base + "queues/jobs/messages", "{'payload':1}");
            send(http, "POST", base + "queues/jobs/messages", "{'payload':2,'ttl_ms':600000}");
            assertShown(send(http, "POST", base + "queues/jobs/receive", "{'consumer':'c'}"));
            send(http, "POST", base + "queues/jobs/messages/1-1/reject", "{'error':'no'}");
            send(http, "PUT", base + "streams/room", "{}");
            send(http, "PUT", base + "streams/room/groups/workers", "{'type':'shared'}");
            send(http, "POST", base + "streams/room/events", "{'event':'e','data':1}");
            assertShown(send(
                    http, "POST", base + "streams/room/groups/workers/receive", "{'consumer':'c','lease_ms':600000}"));
            send(http, "POST", base + "topics/orders", "{'num_partitions':1}");
            send(http, "POST", base + "consumer-groups/billing", "{'topic':'orders','partition_count':1}");
            send(http, "POST", base + "consumer-groups/billing/join", "{'member_id':'m'}");
            for (String page : List.of(
                    "kv?prefix=k",
                    "kv/k/ttl",
                    "queues/jobs/messages/2",
                    "queues/jobs/dead-letters/1",
                    "queues/jobs/dead-letters?died_from_ms=" + before,
                    "streams",
                    "streams/room",
                    "streams/room/events?from=" + Instant.ofEpochMilli(Long.parseLong(before)),
                    "streams/room/groups/workers",
                    "streams/room/groups/workers/pending",
                    "topics",
                    "consumer-groups/billing/stats",
                    "changes?cursor=first&family=kv,queue,stream,topic")) {
                assertShown(send(http, "GET", base + page, ""));
            }
        } finally {
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {HOUR, -HOUR})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere nothing tells that the machine was not started again")
    void keyKeepsItsTtlIfSystemClockIsChangedWhileServerIsDown(long step) throws Exception {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority the server has the time of a cluster");
        SynapConfig config = SynapConfig.load(
                null, Map.of(), List.of("persistence.dir=" + folder.resolve("down"), "http.port=0", "resp.port=0"));
        TestServer before = TestServer.start(config);
        try (RespClient client = new RespClient(before.respPort())) {
            client.call("SET", "a", "1", "EX", "600");
        } finally {
            before.close();
        }
        TestServer after = TestServer.start(config, Clock.offset(Clock.systemUTC(), Duration.ofMillis(step)));
        try (RespClient client = new RespClient(after.respPort())) {
            assertThat(number(client, "TTL", "a")).isBetween(400L, 600L);
            client.call("SET", "b", "1", "EX", "600");
            assertThat(number(client, "TTL", "b")).isBetween(500L, 600L);
        } finally {
            after.close();
        }
    }

    private TestServer start(long ahead) throws IOException {
        Path data = Files.createDirectories(folder.resolve("data"));
        new PersistedClock("", 0, ahead).write(new DiskFileStore(), data);
        return TestServer.start("persistence.dir=" + data);
    }

    private static void assertShown(String json) {
        List<Long> times = TIME.matcher(json)
                .results()
                .map(found -> Long.valueOf(found.group(1)))
                .toList();
        assertThat(times).as(json).isNotEmpty();
        times.forEach(time -> assertNear(time, json));
    }

    private static void assertNear(long time, String where) {
        assertThat(time - System.currentTimeMillis()).as(where).isBetween(-NEAR, NEAR);
    }

    private static String send(TestHttpClient http, String method, String uri, String json) throws Exception {
        TestRequest request =
                TestRequest.to(uri).method(method, json.replace('\'', '"')).asJson();
        var response = http.send(request);
        assertThat(response.statusCode()).as(uri + " " + response.body()).isLessThan(300);
        return response.body();
    }

    private static long number(RespClient client, String... command) throws IOException {
        return Long.parseLong(String.valueOf(client.call(command)));
    }
}
