package io.synap.server.cluster.sharding;

import static io.synap.server.cluster.sharding.TopicCluster.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A third group joins a cluster that has shared topics, gets its share of them, and fails. */
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
class TopicsInThreeGroupsTest {
    private static final int PARTITIONS = 48;

    private static ShardGroupCluster groups;
    private static TopicCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new ShardGroupCluster(folder, 3, null);
        cluster = new TopicCluster(groups);
        groups.startFirst(3);
        cluster.ok(1, "POST", "/topics/large", "{'num_partitions':" + PARTITIONS + "}");
        cluster.ok(1, "POST", "/consumer-groups/readers", "{'topic':'large'}");
        groups.add(2);
        groups.awaitKnown(2);
        cluster.createSpread("small");
        groups.add(3);
        groups.awaitKnown(3);
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    @Test
    @Order(1)
    void rebalanceSpreadsATopicsPartitionsOverAllShardGroupsWhileAClientIsSubscribed() throws InterruptedException {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            cluster.publish(1 + partition % 3, "large", partition, "x".repeat(200_000));
        }
        try (JsonWebSocketClient socket = groups.socket(3, null)) {
            assertThat(numbers(socket.ask("topic.subscribe", "{'topic':'small'}"), "offset"))
                    .containsExactly(0, 0, 0, 0);

            groups.command(2, "cluster.rebalance", "{}");
            Eventually.untilAskingRarely(() -> groups.command(1, "cluster.rebalance_status", "{}")
                    .path("state")
                    .asText()
                    .equals("done"));

            for (int partition = 0; partition < 4; partition++) {
                cluster.publish(3, "small", partition, "moved");
                assertThat(socket.next().path("room").asText()).isEqualTo("small/" + partition);
            }
        }
        for (int group = 1; group <= 3; group++) {
            assertThat(partitionsIn(group)).hasSizeBetween(PARTITIONS / 4, PARTITIONS / 2);
            assertThat(cluster.counts(group, "large")).hasSize(PARTITIONS).containsOnly(1);
            assertThat(cluster.get(group, "/consumer-groups/readers").get("lag").asInt())
                    .isEqualTo(PARTITIONS);
        }
        try (JsonWebSocketClient socket = groups.socket(2, null)) {
            var _ = socket.ask("topic.subscribe", "{'topic':'large','from':'first'}");
            Set<String> rooms = new HashSet<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                rooms.add(socket.next().path("room").asText());
            }
            assertThat(rooms).hasSize(PARTITIONS);
        }
    }

    private static List<Integer> partitionsIn(int group) {
        return IntStream.range(0, PARTITIONS)
                .filter(partition -> groups.node(1).groups().owner(TestCluster.shardOf("large/" + partition)) == group)
                .boxed()
                .toList();
    }

    @Test
    @Order(2)
    void unavailableShardGroupBlocksTopicDeletionButNotPublishingToOtherPartitions() {
        groups.stop(3);
        Eventually.until(() -> groups.node(1).groups().leader(3) == null);

        assertThat(cluster.request(2, "DELETE", "/topics/large", "")).contains("NO_LEADER");

        for (int i = 0; i < PARTITIONS; i++) {
            assertThat(cluster.ok(1, "POST", "/topics/large/events", "{'event':'e','data':1}")
                            .get("partition_id")
                            .asInt())
                    .isNotIn(partitionsIn(3));
        }
    }
}
