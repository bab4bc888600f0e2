package io.synap.server.cluster.sharding;

import static io.synap.server.cluster.sharding.TopicCluster.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.room.NewEvent;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireEvent;
import io.synap.client.work.Worker;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.server.Eventually;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Topics whose partitions and consumer groups are in both shard groups, through the members of both. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
class TopicsAcrossGroupsTest {
    /** Its key is in partition 1 of 2, and in partition 3 of 4. */
    private static final String KEYED_EVENT = "'event':'e','key':'account-7'";

    private static final int EARLY_SESSION = 8;

    private static TopicCluster cluster;
    private static TwoGroupCluster groups;
    private static JsonNode replyBeforeGrowth;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(folder);
        cluster = new TopicCluster(groups);
        cluster.ok(1, "POST", "/topics/stored", "{'num_partitions':4,'retention':{'count':50}}");
        cluster.ok(1, "POST", "/consumer-groups/earlier", "{'topic':'stored'}");
        cluster.publish(1, "stored", 3, "before");
        cluster.ok(1, "POST", "/topics/wider", "{'num_partitions':2}");
        replyBeforeGrowth = publishNumbered(1, EARLY_SESSION, 1, KEYED_EVENT);
        cluster.ok(1, "PATCH", "/topics/wider", "{'num_partitions':4}");
        groups.join();
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    @Test
    @Order(0)
    void retriedPublishIsExecutedOnceAfterGrowthANewShardGroupAndAMigration() {
        cluster.spread("wider");

        JsonNode retried = publishNumbered(2, EARLY_SESSION, 1, KEYED_EVENT);

        List<Integer> counts = cluster.counts(1, "wider");
        cluster.ok(1, "DELETE", "/topics/wider", "");
        assertThat(retried).isEqualTo(replyBeforeGrowth);
        assertThat(counts).containsExactly(0, 1, 0, 0);
    }

    @Test
    @Order(1)
    void topicCreatedBeforeShardingCanBeSpreadOverShardGroupsAndDeleted() {
        JsonNode before = cluster.get(1, "/topics/stored");
        groups.move("earlier", 2);
        cluster.spread("stored");

        for (int group = 1; group <= 2; group++) {
            JsonNode after = cluster.get(group, "/topics/stored");
            assertThat(after.get("partitions")).isEqualTo(before.get("partitions"));
            assertThat(after.get("retention")).isEqualTo(before.get("retention"));
            assertThat(cluster.get(group, "/topics/stored/partitions/3/records").toString())
                    .contains("before");
            assertThat(cluster.get(group, "/topics").findValuesAsText("topic")).containsExactly("stored");
            assertThat(cluster.request(group, "POST", "/topics/stored", "{}")).contains("TOPIC_EXISTS");
            // Partitions are no keys.
            assertThat(groups.call(group, "DBSIZE")).isEqualTo(0L);
            assertThat(groups.call(group, "FLUSHALL")).isEqualTo("OK");
        }
        assertThat(cluster.counts(1, "stored")).containsExactly(0, 0, 0, 1);
        assertThat(cluster.request(1, "DELETE", "/streams/stored%2F3", "")).contains("CROSS_SLOT", "trim it");

        cluster.ok(2, "DELETE", "/topics/stored", "");

        for (int group = 1; group <= 2; group++) {
            assertThat(cluster.request(group, "GET", "/topics/stored", "")).contains("TOPIC_NOT_FOUND");
            assertThat(cluster.request(group, "DELETE", "/topics/stored", "")).contains("TOPIC_NOT_FOUND");
            assertThat(cluster.request(group, "GET", "/consumer-groups/earlier", ""))
                    .contains("GROUP_NOT_FOUND");
            assertThat(cluster.get(group, "/streams").toString()).doesNotContain("stored");
        }
        cluster.ok(1, "POST", "/topics/stored", "{'num_partitions':3,'retention':{'count':7}}");
        assertThat(cluster.counts(2, "stored")).containsExactly(0, 0, 0);
        assertThat(cluster.get(1, "/streams/stored%2F2").at("/retention/count").asInt())
                .isEqualTo(7);
    }

    @Test
    void retriedPublishIsExecutedOnceAfterItsKeyHasMovedToAnotherShardGroup() {
        cluster.spread("wider");
        groups.move("wider", 1);
        cluster.ok(1, "POST", "/topics/wider", "{'num_partitions':2,'retention':{'count':50}}");
        String single = KEYED_EVENT;
        String batch = "'events':[{" + single + "},{'event':'e','partition_id':0}]";
        List<JsonNode> replies = List.of(publishNumbered(1, 1, single), publishNumbered(2, 2, batch));

        cluster.ok(2, "PATCH", "/topics/wider", "{'num_partitions':4}");

        for (int group = 1; group <= 2; group++) {
            assertThat(publishNumbered(group, 3, single).path("partition_id").asInt())
                    .isEqualTo(3);
            assertThat(List.of(publishNumbered(group, 1, single), publishNumbered(group, 2, batch)))
                    .isEqualTo(replies);
        }
        assertThat(cluster.counts(1, "wider")).containsExactly(1, 2, 0, 1);

        publishNumbered(1, 4, single);
        cluster.ok(1, "PATCH", "/topics/wider", "{'compaction':'key','retention':{'age_ms':600000,'memory_bytes':0}}");
        assertThat(cluster.counts(2, "wider")).containsExactly(1, 1, 0, 1);
        assertThat(cluster.get(1, "/streams/wider%2F3").get("retention").toString())
                .contains(":50,", ":600000");
        assertThat(cluster.request(2, "PATCH", "/topics/wider", "{'retention':{'memory_bytes':9}}"))
                .contains("INVALID_ARGUMENT");
        cluster.ok(2, "DELETE", "/topics/wider", "");
        assertThat(cluster.get(2, "/streams").toString()).doesNotContain("wider");
    }

    private static JsonNode publishNumbered(int group, int number, String fields) {
        return publishNumbered(group, 7, number, fields);
    }

    private static JsonNode publishNumbered(int group, int session, int number, String fields) {
        String request = "{'session':'%032x','number':%d,'command':'topic.publish','payload':{'topic':'wider',%s}}"
                .formatted(session, number, fields);
        JsonNode reply = cluster.ok(group, "POST", "/command", request);
        assertThat(reply.toString()).contains("partition_id");
        return reply.get("payload");
    }

    @Test
    void workersAndSubscribersMissNoEventWhilePartitionsAreAdded() {
        cluster.spread("busy");
        groups.move("busy-readers", 2);
        cluster.ok(1, "POST", "/topics/busy", "{'num_partitions':1}");
        cluster.ok(1, "POST", "/consumer-groups/busy-readers", "{'topic':'busy','session_timeout_ms':3000}");
        Set<String> handled = ConcurrentHashMap.newKeySet();
        try (SynapClient client = cluster.client(1);
                SynapClient other = cluster.client(2);
                Worker _ = client.rooms().orderedWorker("busy-readers").handle(event -> handled.add(event.value()));
                LiveItems<WireEvent> events = Live.items(
                        other.events("topic.subscribe", Arguments.none().text("topic", "busy")))) {
            assertThat(events.next().get("partitions").elements()).hasSize(1);
            List<CompletionStage<?>> published = new ArrayList<>();
            for (int partitions = 2; partitions <= 6; partitions++) {
                CompletableFuture<Void> growth =
                        other.topics().growTo("busy", partitions).toCompletableFuture();
                for (int i = 0; i < 20 || !growth.isDone(); i++) {
                    String number = Integer.toString(published.size());
                    published.add(
                            client.topics().publish("busy", NewEvent.of(number).key(number)));
                    join(published.get(Math.max(0, published.size() - 10)));
                }
                growth.join();
            }
            published.forEach(TopicsAcrossGroupsTest::join);

            assertThat(cluster.counts(2, "busy").stream()
                            .mapToInt(count -> count)
                            .sum())
                    .isEqualTo(published.size());
            assertThat(published.stream().map(_ -> events.next().get("data").text()))
                    .doesNotHaveDuplicates();
            Eventually.until(() -> handled.size() == published.size());
        }
    }

    @Test
    void reconnectedSubscriptionReadsThePartitionsThatWereAddedMeanwhile() throws IOException {
        groups.move("resumed/0", 1);
        groups.move("resumed/1", 2);
        cluster.ok(1, "POST", "/topics/resumed", "{'num_partitions':1}");
        cluster.publish(1, "resumed", 0, "before the subscription");
        try (FaultProxy proxy = new FaultProxy(groups.httpPort(1));
                SynapClient client = TestServer.clientOf(proxy.port());
                LiveItems<WireEvent> events = Live.items(
                        client.events("topic.subscribe", Arguments.none().text("topic", "resumed")))) {
            assertThat(events.next().get("partitions").elements()).hasSize(1);
            for (int partitions = 2; partitions <= 3; partitions++) {
                proxy.refuse();
                proxy.reset();
                cluster.ok(1, "PATCH", "/topics/resumed", "{'num_partitions':" + partitions + "}");
                List<String> missed = new ArrayList<>();
                for (int partition = 0; partition < partitions; partition++) {
                    missed.add("partition " + partition + " of " + partitions);
                    cluster.publish(1, "resumed", partition, missed.getLast());
                }

                proxy.heal();

                assertThat(Stream.generate(() -> events.next().get("data"))
                                .flatMap(data -> data.textIfAny().stream())
                                .limit(partitions))
                        .containsExactlyInAnyOrderElementsOf(missed);
            }
        }
        cluster.ok(1, "DELETE", "/topics/resumed", "");
    }

    @Test
    void partitionInAnotherShardGroupSpillsToDiskAtTheTopicsMemoryLimit() {
        cluster.spread("long");
        cluster.ok(2, "POST", "/topics/long", "{'num_partitions':4,'retention':{'memory_bytes':1000}}");
        for (int i = 0; i < 4; i++) {
            cluster.publish(2, "long", 3, "x".repeat(200_000));
        }

        Eventually.until(() ->
                cluster.get(1, "/topics/long").at("/partitions/3/sealed_bytes").asLong() > 0);
        assertThat(cluster.get(2, "/topics/long").at("/retention/memory_bytes").asLong())
                .isEqualTo(1000);
        assertThat(cluster.get(2, "/topics/long").findValues("sealed_bytes")).hasSize(4);
        cluster.ok(2, "DELETE", "/topics/long", "");
    }

    @Test
    void topicCreationFailsIfPartitionNameCollidesWithStreamInAnotherShardGroup() {
        cluster.spread("taken");
        groups.call(2, "XADD", "taken/3", "*", "n", "1");

        assertThat(cluster.request(1, "POST", "/topics/taken", "{'num_partitions':4}"))
                .contains("ROOM_EXISTS");

        assertThat(cluster.request(2, "GET", "/topics/taken", "")).contains("TOPIC_NOT_FOUND");
        assertThat(cluster.request(1, "GET", "/streams/taken%2F0", "")).contains("ROOM_NOT_FOUND");
        assertThat(groups.call(2, "DEL", "taken/3")).isEqualTo(1L);
    }

    @Test
    void keylessEventsAreSpreadOverAllPartitionsButABatchCannotSpanShardGroups() throws InterruptedException {
        cluster.createSpread("even");
        try (JsonWebSocketClient socket = groups.socket(2, null)) {
            for (int i = 0; i < 16; i++) {
                cluster.ok(1, "POST", "/topics/even/events", "{'event':'e','data':1}");
            }
            for (int i = 0; i < 16; i++) {
                assertThat(socket.ask("topic.publish", "{'topic':'even','event':'e','data':1}")
                                .toString())
                        .contains("partition_id");
            }
        }
        // Each event loop has its own turn.
        assertThat(cluster.counts(1, "even")).hasSize(4).allMatch(count -> count >= 4 && count <= 12);
        List<Integer> before = cluster.counts(2, "even");

        String batch = "{'events':[{'event':'e','data':1,'partition_id':%d},{'event':'e','data':2},"
                + "{'event':'e','data':3,'partition_id':%d}]}";
        for (int group = 1; group <= 2; group++) {
            assertThat(cluster.request(group, "POST", "/topics/even/events", batch.formatted(1, 2)))
                    .contains("CROSS_SLOT", "a batch is atomic");
        }
        assertThat(cluster.counts(2, "even")).isEqualTo(before);
        for (int i = 0; i < 4; i++) {
            assertThat(numbers(cluster.ok(1, "POST", "/topics/even/events", batch.formatted(2, 3)), "partition_id"))
                    .hasSize(3)
                    .isSubsetOf(2, 3);
        }
    }

    @Test
    void consumerGroupCommitsAndResetsOffsetsOfPartitionsInBothShardGroups() {
        cluster.createSpread("trades");
        cluster.ok(1, "POST", "/consumer-groups/ledger", "{'topic':'trades'}");
        for (int partition : List.of(0, 2, 2, 3)) {
            cluster.publish(1, "trades", partition, "x");
        }
        String commit = "{'member_id':'a','generation':1,'offsets':[{'partition_id':0,'offset':1},"
                + "{'partition_id':2,'offset':%d}]}";
        cluster.ok(2, "POST", "/consumer-groups/ledger/members", "{'member_id':'a','session_timeout_ms':600000}");

        assertThat(cluster.request(2, "POST", "/consumer-groups/ledger/offsets/commit", commit.formatted(3)))
                .contains("OFFSET_OUT_OF_RANGE");
        cluster.ok(1, "POST", "/consumer-groups/ledger/offsets/commit", commit.formatted(1));

        assertThat(numbers(cluster.get(1, "/consumer-groups/ledger/offsets"), "lag"))
                .containsExactly(0, 0, 1, 1);
        assertThat(cluster.get(2, "/consumer-groups/ledger").get("lag").asInt()).isEqualTo(2);
        assertThat(cluster.get(2, "/consumer-groups/ledger/offsets/2")
                        .get("next_offset")
                        .asInt())
                .isEqualTo(2);
        int owner = groups.node(1).groups().owner(TestCluster.shardOf("ledger"));
        Eventually.until(() -> groups.metrics(owner)
                .lines()
                .anyMatch(line -> line.matches("synap_consumer_group_lag.*ledger.* 2(\\.0)?")));
        assertThat(groups.metrics(2))
                .containsPattern("partition=\"3\".*topic=\"trades\"")
                .doesNotContainPattern("partition=\"0\".*topic=\"trades\"");

        groups.move("ledger", 3 - owner);
        assertThat(numbers(cluster.ok(1, "POST", "/consumer-groups/ledger/offsets/reset", "{'to':'latest'}"), "offset"))
                .containsExactly(1, 0, 2, 1);
        assertThat(cluster.request(1, "POST", "/consumer-groups/ledger/offsets/commit", commit.formatted(1)))
                .contains("STALE_GENERATION");
    }

    @Test
    void inProcessClientPublishesKeylessEventsOnlyToPartitionsOfItsOwnShardGroup() {
        cluster.spread("inner");
        try (SynapClient embedded = SynapClient.over(groups.member(2).transport(), new ClientOptions())) {
            join(embedded.topics().create("inner", 4));
            for (int i = 0; i < 4; i++) {
                assertThat(join(embedded.topics().publish("inner", NewEvent.of("x")))
                                .partition())
                        .isIn(2, 3);
            }
            assertThat(join(embedded.topics().info("inner")).partitions()).hasSize(4);
            join(embedded.topics().delete("inner"));
        }
        assertThat(cluster.request(1, "GET", "/topics/inner", "")).contains("TOPIC_NOT_FOUND");
    }

    @Test
    void topicAndItsConsumerGroupMayBeStoredInDifferentShardGroups() {
        groups.move("{one}", 2);
        groups.move("{other}", 1);
        cluster.ok(1, "POST", "/topics/%7Bone%7Dt", "{'num_partitions':2}");
        cluster.publish(1, "%7Bone%7Dt", 1, "x");

        assertThat(cluster.request(1, "POST", "/consumer-groups/%7Bother%7Dg", "{'topic':'{one}none'}"))
                .contains("TOPIC_NOT_FOUND");
        cluster.ok(2, "POST", "/consumer-groups/%7Bother%7Dg", "{'topic':'{one}t'}");

        assertThat(numbers(cluster.get(2, "/consumer-groups/%7Bother%7Dg/offsets"), "lag"))
                .containsExactly(0, 1);
        cluster.ok(1, "DELETE", "/topics/%7Bone%7Dt", "");
        assertThat(cluster.request(2, "GET", "/consumer-groups/%7Bother%7Dg", ""))
                .contains("GROUP_NOT_FOUND");
    }

    @Test
    void deadLettersAndIdempotentRetriesWorkOnAPartitionInAnotherShardGroup() {
        cluster.createSpread("jobs");
        String room = "/streams/jobs%2F3";
        cluster.ok(1, "PUT", room + "/groups/w", "{'max_deliveries':1,'from':'first'}");
        cluster.publish(1, "jobs", 3, "poison");
        String receipt = cluster.ok(1, "POST", room + "/groups/w/receive", "{'consumer':'c'}")
                .at("/data/0/receipt")
                .asText();
        cluster.ok(1, "POST", room + "/groups/w/nack", "{'receipts':['" + receipt + "']}");
        assertThat(cluster.get(1, room + "/groups/w/dead-letters/0").toString())
                .contains("\"reason\":\"max_deliveries\"");

        String append =
                "{'command':'stream.publish','session':'00000000000000000000000000000001','number':1,'answered_below':1,"
                        + "'payload':{'room':'jobs/3','event':'e','data':1}}";
        assertThat(cluster.ok(1, "POST", "/command", append)
                        .at("/payload/offset")
                        .asInt(-1))
                .isEqualTo(1);
        groups.move("jobs/3", 1);
        assertThat(cluster.ok(2, "POST", "/command", append)
                        .at("/payload/offset")
                        .asInt(-1))
                .isEqualTo(1);
        assertThat(cluster.counts(2, "jobs")).containsExactly(0, 0, 0, 2);
    }

    @Test
    void subscriptionSpanningShardGroupsRespectsItsStartPositionAndFlowControl() throws InterruptedException {
        cluster.createSpread("live");
        String large = "x".repeat(100_000);
        cluster.publish(1, "live", 2, "skipped");
        cluster.publish(1, "live", 2, large);
        try (JsonWebSocketClient socket = groups.socket(1, null)) {
            assertThat(socket.ask("topic.subscribe", "{'topic':'live','from':'9'}")
                            .toString())
                    .contains("OFFSET_OUT_OF_RANGE");
            String cursor =
                    cluster.get(1, "/topics/live/partitions/2/records")
                                    .at("/data/0/id")
                                    .asText()
                                    .split(":", 3)[1] + "-0";
            JsonNode opened = socket.ask(
                    "topic.subscribe",
                    "{'topic':'live','subscription':'s','credit':1,'cursors':{'2':'" + cursor + "'}}");
            assertThat(numbers(opened, "offset")).containsExactly(0, 0, 1, 0);
            assertThat(socket.next().get("data").asText()).isEqualTo(large);

            cluster.publish(2, "live", 0, "second");
            assertThat(socket.ask("subscription.credit", "{'subscription':'s','credit':5}")
                            .get("success")
                            .asBoolean())
                    .isTrue();
            assertThat(socket.next().get("data").asText()).isEqualTo("second");

            cluster.ok(2, "DELETE", "/topics/live", "");
            assertThat(socket.next().get("type").asText()).isEqualTo("deleted");
            assertThat(socket.next().get("code").asText()).isEqualTo("ROOM_NOT_FOUND");
        }
    }

    @Test
    void eventsWithTheSameKeyStayInOrderWhilePartitionsMigrate() {
        cluster.createSpread("moving");
        cluster.ok(1, "POST", "/consumer-groups/movers", "{'topic':'moving'}");
        Set<String> handled = ConcurrentHashMap.newKeySet();
        try (SynapClient client = cluster.client(1);
                SynapClient other = cluster.client(2);
                Worker _ = client.rooms().orderedWorker("movers").handle(event -> handled.add(event.value()));
                LiveItems<WireEvent> events = Live.items(
                        other.events("topic.subscribe", Arguments.none().text("topic", "moving")))) {
            assertThat(events.next().get("partitions").elements()).hasSize(4);
            CompletableFuture<Void> moves = CompletableFuture.runAsync(
                    () -> {
                        groups.move("moving/0", 2);
                        groups.move("moving/3", 1);
                        groups.move("movers", 2);
                        groups.move("moving/0", 1);
                    },
                    Thread::startVirtualThread);
            List<CompletionStage<?>> published = new ArrayList<>();
            while (!moves.isDone() || published.size() < 64) {
                int number = published.size();
                published.add(client.topics()
                        .publish("moving", NewEvent.of(Integer.toString(number)).key("k" + number % 16)));
                // Some requests are always in flight.
                join(published.get(Math.max(0, number - 20)));
            }
            moves.join();
            published.forEach(TopicsAcrossGroupsTest::join);

            int[] next = IntStream.range(0, 16).toArray();
            for (int i = 0; i < published.size(); i++) {
                int number = Integer.parseInt(events.next().get("data").text());
                assertThat(number).isEqualTo(next[number % 16]);
                next[number % 16] += 16;
            }
            Eventually.until(() -> handled.size() == published.size()
                    && cluster.get(1, "/consumer-groups/movers").get("lag").asInt() == 0);
        }
    }

    /** A stop after group 1 has committed the first step, and a restart of each leader. */
    @Test
    @Order(Integer.MAX_VALUE)
    void interruptedTopicCreationAndDeletionCompleteAfterBothGroupLeadersRestart() throws IOException {
        cluster.createSpread("kept");
        cluster.createSpread("doomed");
        cluster.ok(1, "POST", "/consumer-groups/readers", "{'topic':'doomed'}");
        cluster.spread("begun");
        cluster.spread("kept");
        cluster.publish(1, "kept", 2, "before");
        SharedTopic doomed =
                Objects.requireNonNull(groups.node(1).groups().sharedTopics().find(Bytes.utf8("doomed")));

        groups.stop(2);
        store(doomed.deleting());
        store(new SharedTopic(
                Bytes.utf8("begun"), SharedTopic.State.CREATING, 4, 0, 1, new Settings(null, null, null, null)));
        assertThat(cluster.request(1, "POST", "/topics/doomed/events", "{'event':'e','data':1}"))
                .contains("TOPIC_NOT_FOUND");
        assertThat(cluster.request(1, "GET", "/topics/begun", "")).contains("TOPIC_NOT_FOUND");
        cluster.publish(1, "kept", 0, "while group 2 is down");
        groups.stop(1);
        groups.start(1);
        groups.start(2);
        groups.awaitLeader(1);
        groups.awaitLeader(2);
        groups.awaitKnown();

        Eventually.until(() -> cluster.request(2, "GET", "/topics/begun", "").startsWith("200"));
        assertThat(cluster.counts(1, "begun")).containsExactly(0, 0, 0, 0);
        assertThat(cluster.counts(2, "kept")).containsExactly(1, 0, 1, 0);
        assertThat(cluster.get(2, "/streams").toString()).doesNotContain("doomed");
        assertThat(cluster.request(2, "GET", "/consumer-groups/readers", "")).contains("GROUP_NOT_FOUND");
        cluster.ok(2, "POST", "/topics/doomed", "{'num_partitions':2}");
    }

    private static void store(SharedTopic topic) throws IOException {
        join(groups.node(1)
                .records()
                .put(
                        SharedTopicTable.recordNameOf(topic.name()).toString(),
                        RawRpc.body(topic::writeTo),
                        SystemRecordService.ANY_VERSION));
    }
}
