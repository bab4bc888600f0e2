package io.synap.server.data.feed;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The change feed and key watches in a cluster of two groups. Each test has its own keys. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ChangeFeedAcrossGroupsTest {
    private static TwoGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(
                folder,
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), KEY),
                "auth.token_secret_file=" + Files.writeString(folder.resolve("secret"), "secret".repeat(8)),
                "persistence.segment_bytes=1mb",
                "feed.pending_bytes_max=64kb",
                TestServer.NO_AUDIT_EVENTS);
        groups.authorize("Bearer " + KEY);
        groups.join();
    }

    @AfterEach
    void closeClients() throws Exception {
        groups.closeClients();
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static long set(String key, String value) {
        return groups.command(1, "kv.set", "{'key':'" + key + "','value':'" + value + "'}")
                .path("version")
                .asLong();
    }

    private static JsonNode page(int group, String query) {
        return groups.json(group, "GET", "/changes?" + query, "");
    }

    private static String cursor(JsonNode page) {
        return page.at("/metadata/cursor").asText();
    }

    /** Reads pages of two changes from alternating groups. */
    private static List<String> values(String match, String from, int count) {
        List<String> values = new ArrayList<>();
        String next = from;
        for (int i = 0; values.size() < count && i < 20; i++) {
            JsonNode page = page(1 + i % 2, "limit=2&match=" + match + "&cursor=" + next);
            values.addAll(page.findValuesAsText("value"));
            next = cursor(page);
        }
        assertThat(page(1, "match=" + match + "&cursor=" + next).path("data")).isEmpty();
        return values;
    }

    private static JsonWebSocketClient watch(int group, String arguments) throws InterruptedException {
        JsonWebSocketClient socket = groups.socket(group, KEY);
        assertThat(succeeded(socket.ask("kv.watch", "{" + arguments + "}"))
                        .path("recovered")
                        .asBoolean())
                .isTrue();
        return socket;
    }

    @Test
    @Order(1)
    void subscriptionsAndCursorsFromBeforeTheFirstMigrationFollowTheShard() throws Exception {
        String start = cursor(page(1, ""));
        assertThat(ClusterFeedPosition.isClusterCursor(start)).isFalse();
        Iterator<String> events = groups.events("group1", "/changes/live?family=kv", KEY);
        JsonWebSocketClient path = groups.socket("group2", "/ws/kv?keys=ord*", KEY);
        assertNext(path, "connected");
        List<JsonWebSocketClient> watches =
                List.of(watch(1, "'keys':['ord*']"), watch(2, "'keys':['order','other']"), path);
        List<String> written = List.of("value0", "value1", "value2", "value3", "value4");
        for (int i = 0; i < written.size(); i++) {
            set("order", written.get(i));
            groups.move("order", 2 - i % 2);
        }
        for (String value : written) {
            assertThat(events.next()).contains(value);
            for (JsonWebSocketClient watch : watches) {
                assertNext(watch, value);
            }
        }
        assertThat(values("order", start, 5)).isEqualTo(written);
        assertThat(values("order", "first", 5)).isEqualTo(written);
    }

    @Test
    void cursorOfOneGroupAlsoReturnsTheChangesOfTheOther() {
        groups.move("old:far", 2);
        set("old:local", "seen");
        ChangeFeedPosition inGroup = Objects.requireNonNull(
                ClusterFeedPosition.parse(cursor(page(1, "")), -1L).inGroup(1));
        String released =
                new ChangeFeedPosition(inGroup.history(), groups.node(1).resumableSequences()).cursor();
        set("old:far", "far");
        set("old:local", "near");
        assertThat(values("old:*", released, 2)).containsExactlyInAnyOrder("far", "near");
    }

    @Test
    void slowSubscriberReceivesEveryChangeInOrderAndDelaysNoOther() throws Exception {
        JsonWebSocketClient slow = watch(1, "'keys':['slow*'],'credit':0,'subscription':'s'");
        JsonWebSocketClient fast = watch(1, "'keys':['slow*']");
        int count = 30;
        for (int i = 0; i < count; i++) {
            set("slow", "<" + i + ">" + "x".repeat(20_000));
            assertNext(fast, "<" + i + ">");
            if (i % 10 == 9) {
                groups.move("slow", 2 - i / 10 % 2);
            }
        }
        slow.send("subscription.credit", "{'subscription':'s','credit':100}");
        for (int received = 0; received < count; ) {
            JsonNode message = slow.next();
            if (!message.has("success")) {
                assertThat(message.path("value").asText()).startsWith("<" + received++ + ">");
            }
        }
    }

    @Test
    void watchOfOneKeyResumesInTheTargetGroup() throws Exception {
        JsonWebSocketClient first = watch(1, "'keys':['single']");
        set("single", "1");
        String cursor = first.next().path("cursor").asText();
        groups.command(1, "kv.incr", "{'key':'single'}");
        long version = first.next().path("version").asLong();
        groups.move("single", 2);
        assertNext(first, "SHARD_MOVING");

        JsonWebSocketClient byCursor = watch(1, "'keys':['single'],'cursor':'" + cursor + "'");
        JsonWebSocketClient byVersion = watch(1, "'keys':['single'],'from_version':" + version);
        assertNext(byCursor, "incr", "truncated");
        set("single", "afterwards");
        assertNext(byCursor, "afterwards");
        assertNext(byVersion, "afterwards");
    }

    @Test
    void narrowGrantHidesTheNamesOfTheOtherGroup() throws Exception {
        groups.move("{n}", 2);
        String token = groups.json(
                        1,
                        "POST",
                        "/auth/tokens",
                        "{'username':'ann','permissions':[{'resource':'kv:mine*','actions':['read']}]}")
                .path("token")
                .asText();
        JsonWebSocketClient admin = watch(1, "'keys':['*']");
        JsonWebSocketClient narrow = groups.socket(1, token);
        succeeded(narrow.ask("kv.watch", "{'keys':['*']}"));
        set("hidden{n}", "value");
        groups.command(1, "redis.call", "{'args':['RENAME','hidden{n}','mine{n}']}");
        assertNext(admin, "hidden{n}");
        assertNext(admin, "mine{n}", "hidden{n}");
        assertThat(narrow.next().toString()).contains("mine{n}").doesNotContain("hidden");
    }

    @Test
    void eachGroupReportsAFlushWithItsShards() {
        groups.move("flushed", 2);
        set("flushed", "far");
        set("near", "near");
        String start = cursor(page(1, ""));
        groups.command(1, "kv.flushdb", "{}");
        List<String> operations = new ArrayList<>();
        List<Integer> shards = new ArrayList<>();
        // A page ends early when its search runs out of time.
        String next = start;
        for (int i = 0; operations.size() < 2 && i < 20; i++) {
            JsonNode page = page(2, "family=kv&cursor=" + next);
            operations.addAll(page.findValuesAsText("operation"));
            page.findValues("shards").forEach(list -> list.forEach(shard -> shards.add(shard.asInt())));
            next = cursor(page);
        }
        assertThat(operations).containsExactly("flushed", "flushed");
        assertThat(shards)
                .doesNotHaveDuplicates()
                .contains(TestCluster.shardOf("flushed"), TestCluster.shardOf("near"));
    }

    @Test
    void trimmedLogOfTheOtherGroupIsReported() throws Exception {
        groups.move("trimmed", 2);
        String start = cursor(page(1, ""));
        Eventually.until(() -> {
            set("trimmed", "value".repeat(50_000));
            var _ = Objects.requireNonNull(groups.member(2).storage().persistence())
                    .snapshots()
                    .requestSnapshot()
                    .join();
            return groups.request(1, "GET", "/changes?limit=1&cursor=" + start, "")
                    .startsWith("410");
        });
        String error = groups.request(1, "GET", "/changes?cursor=" + start, "");
        assertThat(page(1, "cursor=" + error.replaceAll(".*oldest cursor: ([\\w-]+).*", "$1"))
                        .has("data"))
                .isTrue();
        JsonNode resumed = groups.socket(1, KEY).ask("changes.subscribe", "{'cursor':'" + start + "'}");
        assertThat(succeeded(resumed).path("recovered").asBoolean(true)).isFalse();
    }

    @Test
    void malformedCursorIsInvalidAndThatOfAnotherClusterHasExpired() {
        String foreign = new ChangeFeedPosition(new ReplicationHistoryId(1, 2), ShardSequenceVector.ZERO).cursor();
        assertThat(groups.request(2, "GET", "/changes?cursor=" + foreign, "")).contains("CURSOR_EXPIRED");
        assertThat(groups.request(
                        2, "GET", "/changes?cursor=" + cursor(page(2, "")).substring(0, 40), ""))
                .contains("INVALID_CURSOR");
    }

    @Test
    @Tag("nightly")
    @Order(Integer.MAX_VALUE - 1)
    void outageOfAGroupEndsTheWatchWhoseCursorThenResumes() throws Exception {
        groups.move("outage", 2);
        JsonWebSocketClient watch = watch(1, "'keys':['out*']");
        set("outage", "before");
        String cursor = watch.next().path("cursor").asText();
        groups.stop(2);
        assertNext(watch, "NO_LEADER", "group 2");
        groups.start(2);
        groups.awaitLeader(2);
        groups.awaitKnown();
        set("outage", "afterwards");
        assertNext(watch(1, "'keys':['out*'],'cursor':'" + cursor + "'"), "afterwards");
    }

    @Test
    @Tag("nightly")
    @Order(Integer.MAX_VALUE)
    void removalOfAGroupIsAGapOnlyForAReaderThatNeedsItsLog() throws Exception {
        groups.move("removed", 2);
        JsonWebSocketClient current = watch(1, "'keys':['rem*']");
        JsonWebSocketClient paused = watch(1, "'keys':['rem*'],'credit':1,'subscription':'s'");
        for (String value : List.of("delivered", "buffered")) {
            set("removed", value);
            assertNext(current, value);
        }
        assertNext(paused, "delivered");
        for (long shards = groups.node(2).groups().servedShards(); shards != 0; shards &= shards - 1) {
            groups.json(1, "POST", "/cluster/move", "{'group':1,'shard':" + Long.numberOfTrailingZeros(shards) + "}");
        }
        // The watch has left the log of group 2 once it continues with the cursors of one log.
        do {
            set("removed", "returned");
        } while (ClusterFeedPosition.isClusterCursor(
                current.next().path("cursor").asText()));
        groups.json(1, "POST", "/cluster/remove-group", "{'group':2}");
        set("removed", "afterwards");
        assertNext(current, "afterwards");
        paused.send("subscription.credit", "{'subscription':'s','credit':100}");
        assertThat(paused.next().toString() + paused.next()).contains("buffered");
        assertNext(paused, "\"gap\"");
        assertNext(paused, "returned");
    }
}
